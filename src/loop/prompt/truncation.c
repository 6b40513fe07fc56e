/*
 * loop/prompt/truncation.c - detects that a server silently cut a prompt to its context window.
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

static bool is_first_of_role(const struct history *history, const struct call *call)
{
	if (call->is_repeat)
		return false;
	if (call->role == ROLE_CRITIC)
		return history->n_critique == 0 && history->n_comparison == 0;
	if (call->role == ROLE_REFINER)
		return history->n_repairs + history->n_refinements <= 1;
	return history->n_draft == 0;
}

/* Whether @n_read fits the text after the job's data, which an earlier call may have cached. */
static bool counts_only_the_rest(const struct history *history, const struct call *call,
				 struct str user, int64_t n_read)
{
	const struct nonce nonce = data_nonce_of(history->job, call);

	if (is_first_of_role(history, call) || strcmp(nonce.text, call->nonce.text) == 0)
		return false;
	for (int64_t at; (at = str_find(user, str_c(nonce.text), 0)) >= 0;)
		user = str_sub(user, (size_t)at + NONCE_DIGITS, user.n);
	return n_read >= tokens_at_least(user) && n_read <= (int64_t)user.n / 2;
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
	const bool was_truncated = n_read < tokens_at_least(buf_view(&p.user)) &&
				   !counts_only_the_rest(history, call, buf_view(&p.user), n_read);
	prompt_release(&p);
	return was_truncated;
}
