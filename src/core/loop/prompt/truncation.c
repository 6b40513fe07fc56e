/*
 * core/loop/prompt/truncation.c - detects that a server silently cut a prompt to its context
 * window.
 *
 * Such a server answers normally, and only its count of input tokens gives it away. We do not know
 * its tokenizer, so the count is compared with a number that every tokenizer exceeds, and with
 * the window, if we know that.
 *
 * That misses a prompt that has lost less than half, on a server whose window is not what the
 * settings say. But windows are multiples of 1,024 tokens, so such a count is suspect. The loop
 * then sends the call again with padding. If the count stays the same, the prompt was cut.
 */
#include "rendering.h"

#include "core/job/cost.h"

#include <sys/param.h>

/* A lower count is no context window, but a placeholder or only the uncached tokens. */
enum { CONTEXT_TOKENS_MIN = 256 };
enum { RESERVED_TOKENS = 16 }; /* that a server may keep free when it cuts */
enum { WINDOW_STEP_TOKENS = 1024 };

/* No prompt that was read whole fills the window, because there would be no room for a response. A
 * higher count only shows that the window is larger than the settings say. */
static bool fills_window(const struct call *call, int64_t n_read)
{
	const int64_t window = call->model->context_tokens;

	return window > 0 && ((n_read <= window && n_read > window - RESERVED_TOKENS) ||
			      n_read == window - call->max_output_tokens);
}

bool prompt_was_truncated(const struct history *history, const struct call *call,
			  const struct response *response)
{
	const int64_t n_read = response->usage.in;
	struct prompt p = PROMPT;

	if (call->role == ROLE_TOOL || n_read < CONTEXT_TOKENS_MIN)
		return false;
	if (fills_window(call, n_read) || n_read == call->suspect_tokens ||
	    n_read == history->counts[call->role].window)
		return true;
	if (n_read >= call->prompt_bytes / COST_MOST_BYTES_PER_TOKEN)
		return false;
	/* The system message is left out, because some servers do not count what they cached. */
	prompt_write(history, call, &p);
	const bool was_truncated = n_read < cost_least_tokens(buf_view(&p.user));
	prompt_release(&p);
	return was_truncated;
}

/* A count cannot be the window if the same server has reported a higher one. A prompt that a filter
 * or the model has refused is not sent again. */
bool prompt_is_suspect(const struct history *history, const struct call *call,
		       const struct response *response)
{
	const int64_t n_read = response->usage.in;

	if (call->is_whole || response->is_from_vendor || response_is_safety_stop(response->class))
		return false;
	return n_read > 0 && n_read % WINDOW_STEP_TOKENS == 0 &&
	       n_read >= history->counts[call->role].highest;
}

void prompt_learn_count(struct history *history, const struct call *call, int64_t n_read)
{
	for (int role = 0; role < N_CALLERS; role++) {
		struct input_counts *counts = &history->counts[role];

		if (!str_eq(profile_model(history->profile, role)->name, call->model->name))
			continue;
		counts->highest = MAX(counts->highest, n_read);
		if (n_read > 0 && n_read == call->suspect_tokens)
			counts->window = n_read;
	}
}
