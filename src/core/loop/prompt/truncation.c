/*
 * core/loop/prompt/truncation.c - detects that a server silently cut a prompt to its context
 * window.
 *
 * Such a server answers normally, and only its count of input tokens gives it away. We do not know
 * its tokenizer, so the count is compared with a number that every tokenizer exceeds.
 */
#include "rendering.h"

#include "base/text/text.h"

#include <ctype.h>
#include <sys/param.h>

enum {
	/* A lower count is no context window, but a placeholder or only the uncached tokens. */
	CONTEXT_TOKENS_MIN = 256,
	BYTES_PER_TOKEN = 5,	/* some gateways do not count, but divide the length by four */
	UNSPACED_PER_TOKEN = 3, /* characters; tokenizers average one to about three */
	MARGIN_PERCENT = 10,
};

/* Tokenizers split at spaces and ASCII punctuation before they merge, so a word is at least one
 * token, however often it recurs. Runs of symbols or of one character can be almost free. */
static int64_t tokens_at_least(struct str text)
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
	return MIN(n_tokens * (100 - MARGIN_PERCENT) / 100, (int64_t)text.n / BYTES_PER_TOKEN);
}

bool prompt_was_truncated(const struct history *history, const struct call *call,
			  const struct response *response)
{
	const int64_t n_read = response->usage.in;
	struct prompt p = PROMPT;

	if (call->role == ROLE_TOOL || n_read < CONTEXT_TOKENS_MIN ||
	    n_read >= call->prompt_bytes / BYTES_PER_TOKEN)
		return false;
	/* The system message is left out, because some servers do not count what they cached. */
	prompt_write(history, call, &p);
	const bool was_truncated = n_read < tokens_at_least(buf_view(&p.user));
	prompt_release(&p);
	return was_truncated;
}
