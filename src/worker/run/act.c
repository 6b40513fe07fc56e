/*
 * worker/run/act.c - acts on a step once it is committed: hands its events to the owner, and then
 * begins its call or lets the finished job go.
 */
#include "private.h"

#include "base/os/log.h"
#include "core/job/anchor.h"
#include "core/job/kept.h"
#include "core/job/standard.h"

/* Later critiques mostly pass because the draft was refined, so only the first shows leniency. */
static void count_first_critique(struct metrics *m, const struct history *h,
				 const struct critique *critique)
{
	bool passed = true;

	for (int i = 0; i < h->n_critique - 1; i++)
		if (h->critique[i].valid)
			return;
	for (int i = 0; i < critique->n_issue; i++)
		passed &= critique->issue[i].severity < h->profile->severity_threshold ||
			  issue_is_unanchored(&critique->issue[i]);
	metrics_add(m, first_critiques_total, 1, 0);
	metrics_add(m, first_critiques_passed_total, passed, 0);
}

/* A job that was cut short says nothing about the quality or the latency of the loop. */
static bool ran_to_its_end(const struct run *r)
{
	return r->out.finished && r->out.finish.reason != STOP_canceled &&
	       r->out.finish.reason != STOP_superseded;
}

/* Updates the metrics behind the quality alerts. */
static void count_quality(const struct run *r)
{
	struct metrics *m = r->runs->config.metrics;
	const struct critique *critique = r->out.role == ROLE_CRITIC ? r->out.critique : NULL;

	if (critique && r->rows.step.input_tokens != ROW_NULL) {
		metrics_add(m, critiques_total, 1, 0);
		metrics_add(m, critic_tokens_total, r->rows.step.input_tokens, 0);
	}
	for (int i = 0; critique && critique->valid && i < critique->n_issue; i++)
		if (loop_history(r->loop)->profile->critique == CRITIQUE_JSON &&
		    !critique->issue[i].figure_no &&
		    !str_is(critique->issue[i].category, RULING_CATEGORY))
			metrics_add(m, issues_total, 1, (int)critique->issue[i].severity - 1);
	if (critique && critique->valid && r->job->round == 0)
		count_first_critique(m, loop_history(r->loop), critique);
	if (!ran_to_its_end(r) || r->out.finish.draft_no < 0 || !r->loop)
		return;

	const struct history *h = loop_history(r->loop);
	const struct draft *first = &h->draft[h->choice ? h->choice->draft_no : 0];
	const struct draft *final = &h->draft[r->out.finish.draft_no];

	if (h->profile->mode != MODE_ONESHOT && h->job->round == 0) {
		metrics_add(m, first_drafts_failed_checks_total, first->n_failed > 0, 0);
		metrics_add(m, final_drafts_failed_checks_total, final->n_failed > 0, 0);
	}
}

static void count_stored(const struct run *r)
{
	struct metrics *m = r->runs->config.metrics;
	const struct step_row *s = &r->rows.step;
	const int64_t tokens[N_TOKEN_KINDS] = {[TOKENS_INPUT] = s->input_tokens,
					       [TOKENS_CACHED] = s->cached_tokens,
					       [TOKENS_OUTPUT] = s->output_tokens};
	const int model = metrics_model(m, r->out.model);

	metrics_add(m, cost_usd_total, s->cost_micro_usd, model);
	for (int kind = 0; kind < N_TOKEN_KINDS; kind++)
		if (tokens[kind] != ROW_NULL)
			metrics_add(m, tokens_total, tokens[kind], model, kind);
	/* The quality of a text counts only for the job in which a model wrote it. */
	if (kept_has_text(r->job) || standard_is_used(r->job)) {
		metrics_add(m, kept_cost_usd_total, s->cost_micro_usd, 0);
		if (standard_is_used(r->job))
			metrics_add(m, standard_jobs_ended_total, r->out.finished, 0);
		else
			metrics_add(m, kept_jobs_ended_total, r->out.finished, 0);
		return;
	}
	count_quality(r);
	if (r->out.finished)
		metrics_add(m, jobs_ended_total, 1, (int)r->out.finish.reason);
	if (ran_to_its_end(r))
		metrics_observe(m, stage_seconds, r->rows.outcome->active_ms, STAGE_job);
}

/* PostgreSQL rejected the step's data, so replace the step with one that ends the job. The
 * replacement has no draft but keeps the cost, because the money was spent. */
static enum run_state replace_rejected_step(struct run *r, const struct stored_detail *why)
{
	log_error("job_rejected", L_INT("job_no", r->job_no), L_STR("sqlstate", why->sqlstate),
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
	if (!r->job->is_evaluation) /* alerts are based on these metrics */
		count_stored(r);
	if (c->hooks->stepped)
		c->hooks->stepped(c->owner, &r->rows, &r->out,
				  r->loop ? loop_history(r->loop) : NULL);
	if (r->out.finished) {
		c->hooks->ended(c->owner, &r->rows, r->request.was_blocked_in_streak);
		return RUN_GONE;
	}
	const enum stop_reason stop = admit_stop_reason(&r->request);
	if (stop != STOP_NONE)
		return step_stop(r, stop);
	return r->rows.step.intents ? call_send(r, event) : call_admit(r, event);
}
