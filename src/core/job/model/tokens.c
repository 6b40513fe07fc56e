/*
 * core/job/model/tokens.c - estimates the tokens of a text without a tokenizer.
 */
#include "core/job/cost.h"

#include "base/text/text.h"

#include <ctype.h>
#include <sys/param.h>

enum {
	USUAL_BYTES_PER_TOKEN = 4,
	UNSPACED_PER_TOKEN = 3, /* characters; tokenizers average one to about three */
	MARGIN_PERCENT = 10,
};

/* Any character beyond ASCII takes about a token. */
int64_t cost_usual_tokens(struct str text)
{
	int64_t n_ascii = 0, n_other = 0;

	for (size_t i = 0; i < text.n; i++) {
		n_ascii += (unsigned char)text.p[i] < 0x80;
		n_other += (unsigned char)text.p[i] >= 0xc0;
	}
	return howmany(n_ascii, USUAL_BYTES_PER_TOKEN) + n_other;
}

/* Tokenizers split at spaces and ASCII punctuation before they merge, so a word is at least one
 * token, however often it recurs. Runs of symbols or of one character can be almost free. */
int64_t cost_least_tokens(struct str text)
{
	int64_t n_tokens = 0, n_unspaced = 0;
	bool is_word = false;
	int32_t c = 0, before = 0;

	for (size_t at = 0; c >= 0; before = c) {
		c = text_next(text, &at);
		if (c >= 0x80 || c == '\'' || (c >= 0 && isalnum(c))) {
			is_word = true;
			n_unspaced += text_is_word(c) && !text_is_spaced(c) && c != before;
		} else if (is_word) {
			n_tokens += MAX(1, n_unspaced / UNSPACED_PER_TOKEN);
			n_unspaced = 0;
			is_word = false;
		}
	}
	return MIN(n_tokens * (100 - MARGIN_PERCENT) / 100,
		   (int64_t)text.n / COST_MOST_BYTES_PER_TOKEN);
}
