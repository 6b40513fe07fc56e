/*
 * core/loop/prompt/truncation.c - detects that a server silently cut a prompt to its context
 * window.
 *
 * Such a server answers normally, and only its count of input tokens gives it away. We do not know
 * its tokenizer, so the count is compared with a number that every tokenizer exceeds.
 */
#include "rendering.h"

#include "core/job/cost.h"

/* A lower count is no context window, but a placeholder or only the uncached tokens. */
enum { CONTEXT_TOKENS_MIN = 256 };

bool prompt_was_truncated(const struct history *history, const struct call *call,
			  const struct response *response)
{
	const int64_t n_read = response->usage.in;
	struct prompt p = PROMPT;

	if (call->role == ROLE_TOOL || n_read < CONTEXT_TOKENS_MIN ||
	    n_read >= call->prompt_bytes / COST_MOST_BYTES_PER_TOKEN)
		return false;
	/* The system message is left out, because some servers do not count what they cached. */
	prompt_write(history, call, &p);
	const bool was_truncated = n_read < cost_least_tokens(buf_view(&p.user));
	prompt_release(&p);
	return was_truncated;
}
