/*
 * worker/run/act.c - acts on a step once it is committed: hands its events to the owner, and then
 * begins its call or lets the finished job go.
 */
#include "private.h"

#include "base/os/log.h"

/* PostgreSQL rejected the step's data, so replace the step with one that ends the job. The
 * replacement has no draft but keeps the cost, because the money was spent. */
static enum run_state replace_rejected_step(struct run *r, const struct stored_detail *why)
{
	log_error("job_rejected", L_JOB(&r->row), L_STR("sqlstate", why->sqlstate),
		  L_STR("message", why->text));
	/* If even the final step was rejected, the queue row stays for an operator to inspect. */
	if (!r->loop || (r->input.type == INPUT_stopped && r->input.stop == STOP_poison))
		return RUN_GONE;
	return step_end_outside(
		r,
		&(struct loop_output){.step_no = r->out.step_no,
				      .cost_micro_usd = r->out.cost_micro_usd,
				      .finish = {.reason = STOP_poison, .draft_no = -1}},
		loop_history(r->loop));
}

static void report_step(struct run *r)
{
	const bool ends_call =
		r->call_before.model && (!r->out.call || r->out.call->no != r->call_before.no);
	const struct observed_step step = {.job = r->job,
					   .rows = &r->rows,
					   .input = &r->input,
					   .out = &r->out,
					   .history = r->loop ? loop_history(r->loop) : nullptr,
					   .ended_call = ends_call ? &r->call_before : nullptr,
					   .first_sent_ms = r->first_sent_ms};

	run_report_absence(r);
	observe(r->runs->config.observers, stepped, &r->row, &step);
	if (ends_call)
		r->first_sent_ms = 0;
}

enum run_state act_on_step(struct run *r, const struct run_event *event)
{
	const struct runs_config *c = &r->runs->config;

	if (event->stored == STORED_REJECTED)
		return replace_rejected_step(r, event->detail);
	if (event->stored == STORED_BLOCKED)
		return step_withhold(r);
	r->chain = chain_from(r->rows.step.hash);
	run_request_stored(r);
	r->has_batch_call = false;
	buf_release(&r->response);
	report_step(r);
	if (c->hooks->stepped)
		c->hooks->stepped(c->owner, &r->rows, &r->out,
				  r->loop ? loop_history(r->loop) : nullptr);
	if (r->out.finished) {
		c->hooks->ended(c->owner, &r->rows, r->request.was_blocked_in_streak);
		return RUN_GONE;
	}
	const enum stop_reason stop = admit_stop_reason(&r->request);
	if (stop != STOP_NONE)
		return step_stop(r, stop);
	return r->rows.step.intents ? call_send(r, event) : call_admit(r, event);
}
