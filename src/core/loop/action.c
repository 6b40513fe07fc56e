/*
 * core/loop/action.c - ends a step: opens the job's next call within its limits, or ends the job.
 */
#include "action.h"

#include "charge.h"
#include "core/job/kept.h"
#include "core/job/stakes.h"
#include "core/loop/cap.h"
#include "reading/reading.h"

#include <sys/param.h>

/* ---- calls ---- */

/* Returns STOP_NONE if the job stays within its limits even if @n_attempts cost their reserve. */
static enum stop_reason check_limits(const struct loop *loop, const struct call *call,
				     int n_attempts, int64_t active_ms)
{
	const struct history *history = &loop->history;
	const struct limits *limits = &history->job->limits;
	const int64_t tokens = history->input_tokens + history->output_tokens +
			       n_attempts * call->reserve_tokens + call->ahead_tokens;
	const int64_t micro_usd = history->cost_micro_usd + n_attempts * call->reserve_micro_usd +
				  call->ahead_micro_usd;

	if (tokens > limits->max_total_tokens || micro_usd > limits->max_cost_micro_usd)
		return STOP_budget;
	if (active_ms >= call->end_ms)
		return STOP_timeout;
	return STOP_NONE;
}

enum stop_reason loop_may_retry(const struct loop *loop, int n_maybe_billed, int64_t active_ms)
{
	return check_limits(loop, &loop->open, 1 + n_maybe_billed, active_ms);
}

/* The stored step has acted on its estimates, so they hold. It went on after any call that a limit
 * prevented, so it does not matter which limit that was. */
static enum stop_reason recall_estimates(const struct loop *loop, struct call *call)
{
	const struct stored_step *stored = loop->input->stored;

	if (loop->out->n_denied < stored->n_denied)
		return STOP_budget;
	call->prompt_bytes = stored->opened.prompt_bytes;
	call->max_output_tokens = stored->opened.max_output_tokens;
	call->capped_by = stored->opened.capped_by;
	call->reserve_tokens = stored->opened.reserve_tokens;
	call->reserve_micro_usd = stored->opened.reserve_micro_usd;
	/* 0.1.0 did not store the reasoning that had crowded out the text of a truncated
	 * response. */
	call->needs_ceiling |= call->min_output_tokens > 0 && call->capped_by == CAPPED_BY_MODEL;
	return STOP_NONE;
}

enum stop_reason loop_open_call(struct loop *loop, struct call call)
{
	const int64_t active_ms = loop->history.active_ms;
	enum stop_reason reason;

	if (!call.model)
		call.model = profile_model(loop->history.profile, call.role);
	if (loop->input->stored) {
		reason = recall_estimates(loop, &call);
	} else {
		charge_ahead(&loop->history, loop->input->at_ms, &call, loop->input->prompt);
		reason = check_limits(loop, &call, 1, active_ms);
	}
	loop->last = call;
	if (reason != STOP_NONE) {
		loop->out->n_denied++;
		return reason;
	}
	call.timeout_ms = MIN(call.model->timeout_ms, call.end_ms - active_ms);
	loop->open = call;
	loop->is_open = true;
	loop->out->call = &loop->open;
	return STOP_NONE;
}

/* Parts are sized by estimates, so a replay takes the stored one. */
struct call loop_reader_call(const struct loop *loop)
{
	const struct stored_step *stored = loop->input->stored;

	return (struct call){.role = ROLE_READER,
			     .want = WANT_PASSAGES,
			     .draft_no = loop->history.n_draft - 1,
			     .part = stored ? stored->opened.part
					    : reading_next_part(&loop->history)};
}

static bool must_read_first(const struct loop *loop, const struct call *call)
{
	const struct stored_step *stored = loop->input->stored;

	if (loop->has_called_model || call->role == ROLE_TOOL)
		return false;
	return stored ? stored->opened.part.span.n > 0 : reading_is_needed(&loop->history);
}

enum stop_reason loop_try_call(struct loop *loop, struct call call)
{
	struct history *history = &loop->history;

	if (must_read_first(loop, &call)) {
		reading_begin(history);
		loop->waiting = call;
		call = loop_reader_call(loop);
		if (call.part.span.n == 0) /* the sources are only white space */
			return STOP_nothing_chosen;
	}
	call.no = history->n_calls;
	call.nonce = format_nonce(history->job, call.no);
	call.end_ms = cap_end_ms(history, &call);

	const enum stop_reason reason = loop_open_call(loop, call);

	if (reason == STOP_NONE) {
		history->n_calls++;
		loop->has_called_model |= call.role != ROLE_TOOL;
		loop->n_earlier_failures = 0;
	}
	return reason;
}

void loop_call(struct loop *loop, struct call call)
{
	const enum stop_reason reason = loop_try_call(loop, call);

	if (reason != STOP_NONE)
		loop_give_up(loop, reason);
}

/* ---- ending a job ---- */

/* A request for a person stands, however well or badly its kept text does in the loop. */
static void end_with(struct loop *loop, struct finish finish)
{
	if (history_referral(&loop->history).p && !stop_reason_is_external(finish.reason))
		finish = (struct finish){.reason = STOP_referred, .draft_no = finish.draft_no};
	if (finish.draft_no >= 0)
		history_restore_sources(&loop->history, &loop->history.draft[finish.draft_no]);
	loop->is_open = false;
	loop->out->call = nullptr;
	loop->out->finished = true;
	loop->out->finish = finish;
}

void loop_finish(struct loop *loop, enum stop_reason reason, int draft_no)
{
	end_with(loop, (struct finish){reason, draft_no,
				       cap_name(&loop->history, reason, &loop->last, loop->input)});
}

/* The name is stored, so a version that does not know it must still not release the text. */
static enum stop_reason review_reason(const struct kept *kept)
{
	const enum stop_reason reason = stop_reason_read(kept->review_reason);

	return reason != STOP_NONE && stop_reason_outcome(reason) == OUTCOME_escalated
		       ? reason
		       : STOP_needs_approval;
}

void loop_return_to_review(struct loop *loop, int draft_no)
{
	end_with(loop, (struct finish){.reason = review_reason(loop->history.job->kept),
				       .draft_no = draft_no});
}

void loop_give_up(struct loop *loop, enum stop_reason reason)
{
	loop_finish(loop, reason, history_best_draft(&loop->history));
}

/* This is the last guard against a figure that is neither copied nor supported, an open
 * objection, and a value that must not be printed, whatever the settings. */
void loop_accept(struct loop *loop, enum stop_reason reason, const struct draft *draft)
{
	const struct job *job = loop->history.job;
	const struct answer answer = answer_of_draft(draft);
	const bool is_approved = draft->origin == ORIGIN_kept && job->kept->approval.job_no;
	struct err unused;

	if (!history_is_accounted(&loop->history, draft) ||
	    passages_open(&loop->history, draft->no).n > 0 ||
	    !output_may_release(loop->history.profile, job, &answer, &unused))
		reason = STOP_checks_failed;
	else if (!is_approved && job->spec.excerpts && job->spec.excerpts->has_dropped)
		reason = STOP_passages_dropped;
	else if (job->round)
		reason = STOP_changes_requested;
	else if (!is_approved && job->kept && job->kept->review_reason.p)
		reason = review_reason(job->kept);
	else if ((!is_approved || job->kept->approval.is_replacement) &&
		 stakes_of_draft(job, loop->history.profile, &answer) == STAKES_HIGH)
		reason = STOP_high_stakes;
	loop_finish(loop, reason, draft->no);
}
