/*
 * core/loop/charge.c - reserves a call's worst-case cost within the job's budget, and charges
 * responses and lost attempts to the job's history.
 */
#include "charge.h"

#include "core/job/cost.h"
#include "core/loop/cap.h"
#include "core/loop/prompt.h"

#include <sys/param.h>

/* Shrinks the call's output cap toward the given budget, and computes its reserves. */
static void reserve(const struct history *history, int64_t at_ms, int64_t tokens, int64_t micro_usd,
		    struct call *call, struct prompt *prompt)
{
	const int64_t bytes = prompt_bytes(history, call, prompt);

	call->prompt_bytes = bytes;
	if (call->role != ROLE_TOOL) {
		const int64_t in = cost_estimate_tokens(call->model, bytes);
		const int64_t by_money =
			cost_affordable_output_tokens(call->model, bytes, micro_usd, at_ms);
		const int64_t by_half_money =
			cost_affordable_output_tokens(call->model, bytes, micro_usd / 2, at_ms);

		cap_fit(history, tokens - in, by_money, MIN(tokens / 2 - in, by_half_money), call);
	}
	call->reserve_tokens = cost_reserve_tokens(call->model, bytes, call->max_output_tokens);
	call->reserve_micro_usd =
		cost_reserve_micro_usd(call->model, bytes, call->max_output_tokens, at_ms);
}

void charge_ahead(const struct history *history, int64_t at_ms, struct call *call,
		  struct prompt *prompt)
{
	const struct limits *limits = &history->job->limits;
	const int64_t tokens =
		limits->max_total_tokens - history->input_tokens - history->output_tokens;
	const int64_t micro_usd = limits->max_cost_micro_usd - history->cost_micro_usd;
	const bool is_optional = call->want == WANT_COMPARISON || call->candidate > 0;

	/* Either candidate may win, so reserve for the more expensive critique. */
	call->ahead_tokens = call->ahead_micro_usd = 0;
	for (int no = 0; is_optional && no < history->n_draft; no++) {
		struct call critique = {.role = ROLE_CRITIC,
					.want = WANT_CRITIQUE,
					.model = profile_model(history->profile, ROLE_CRITIC),
					.draft_no = no,
					.nonce = call->nonce};

		reserve(history, at_ms, tokens, micro_usd, &critique, nullptr);
		call->ahead_tokens = MAX(call->ahead_tokens, critique.reserve_tokens);
		call->ahead_micro_usd = MAX(call->ahead_micro_usd, critique.reserve_micro_usd);
	}
	reserve(history, at_ms, tokens - call->ahead_tokens, micro_usd - call->ahead_micro_usd,
		call, prompt);
}

void charge_reserve(struct history *history, const struct call *call, int n)
{
	history->input_tokens += n * call->reserve_tokens;
	history->cost_micro_usd += n * call->reserve_micro_usd;
}

void charge_response(struct history *history, const struct loop_input *input,
		     const struct call *call)
{
	const struct usage *usage = &input->response.usage;
	const int64_t cost = cost_response_micro_usd(history->profile, call->model,
						     &input->response, input->at_ms);

	if (cost < 0) {
		history->input_tokens += call->reserve_tokens;
		history->cost_micro_usd += input->response.provider_batch.p
						   ? cost_at_batch_price(call->reserve_micro_usd)
						   : call->reserve_micro_usd;
		return;
	}
	history->input_tokens += usage->in;
	history->cached_tokens += usage->cached;
	history->output_tokens += usage->out;
	history->cost_micro_usd += cost;
}
