/*
 * worker/watch/metrics_observer.c - the observer that counts attempts, steps and reviews.
 */
#include "worker/watch/observer.h"

#include "core/job/anchor.h"
#include "core/job/kept.h"
#include "core/job/standard.h"
#include "worker/watch/metrics.h"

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
static bool ran_to_its_end(const struct observed_step *step)
{
	return step->out->finished && step->out->finish.reason != STOP_canceled &&
	       step->out->finish.reason != STOP_superseded;
}

/* Updates the metrics behind the quality alerts. */
static void count_quality(struct metrics *m, const struct observed_step *step)
{
	const struct critique *critique =
		step->out->role == ROLE_CRITIC ? step->out->critique : nullptr;

	if (critique && step->rows->step.input_tokens != ROW_NULL) {
		metrics_add(m, critiques_total, 1, 0);
		metrics_add(m, critic_tokens_total, step->rows->step.input_tokens, 0);
	}
	for (int i = 0; critique && critique->valid && i < critique->n_issue; i++)
		if (step->history->profile->critique == CRITIQUE_JSON &&
		    !critique->issue[i].figure_no &&
		    !str_is(critique->issue[i].category, RULING_CATEGORY))
			metrics_add(m, issues_total, 1, (int)critique->issue[i].severity - 1);
	if (critique && critique->valid && step->job->round == 0)
		count_first_critique(m, step->history, critique);
	if (!ran_to_its_end(step) || step->out->finish.draft_no < 0 || !step->history)
		return;

	const struct history *h = step->history;
	const struct draft *first = &h->draft[h->choice ? h->choice->draft_no : 0];
	const struct draft *final = &h->draft[step->out->finish.draft_no];

	if (h->profile->mode != MODE_ONESHOT && h->job->round == 0) {
		metrics_add(m, first_drafts_failed_checks_total, first->n_failed > 0, 0);
		metrics_add(m, final_drafts_failed_checks_total, final->n_failed > 0, 0);
	}
}

static void count_stored(struct metrics *m, const struct observed_step *step)
{
	const struct step_row *s = &step->rows->step;
	const int64_t tokens[N_TOKEN_KINDS] = {[TOKENS_INPUT] = s->input_tokens,
					       [TOKENS_CACHED] = s->cached_tokens,
					       [TOKENS_OUTPUT] = s->output_tokens};
	const int model = metrics_model(m, step->out->model);

	metrics_add(m, cost_usd_total, s->cost_micro_usd, model);
	for (int kind = 0; kind < N_TOKEN_KINDS; kind++)
		if (tokens[kind] != ROW_NULL)
			metrics_add(m, tokens_total, tokens[kind], model, kind);
	/* The quality of a text counts only for the job in which a model wrote it. */
	if (kept_has_text(step->job) || standard_is_used(step->job)) {
		metrics_add(m, kept_cost_usd_total, s->cost_micro_usd, 0);
		if (standard_is_used(step->job))
			metrics_add(m, standard_jobs_ended_total, step->out->finished, 0);
		else
			metrics_add(m, kept_jobs_ended_total, step->out->finished, 0);
		return;
	}
	count_quality(m, step);
	if (step->out->finished)
		metrics_add(m, jobs_ended_total, 1, (int)step->out->finish.reason);
	if (ran_to_its_end(step))
		metrics_observe(m, stage_seconds, step->rows->outcome->active_ms, STAGE_job);
}

static void stepped(void *owner, const struct job_row *job, const struct observed_step *step)
{
	if (!step->job->is_evaluation) /* alerts are based on these metrics */
		count_stored(owner, step);
}

static_assert(STAGE_critic - STAGE_generator == ROLE_CRITIC - ROLE_GENERATOR &&
		      STAGE_refiner - STAGE_generator == ROLE_REFINER - ROLE_GENERATOR &&
		      STAGE_tool - STAGE_generator == ROLE_TOOL - ROLE_GENERATOR,
	      "the roles' stages are in their order");

static void attempt_ended(void *owner, const struct job_row *job, const struct observed_attempt *a)
{
	struct metrics *m = owner;
	const struct call *call = a->call;

	metrics_add(m, calls_total, 1, metrics_model(m, call->model), call->role,
		    a->ending->response.class);
	if (!a->job->is_evaluation && !kept_has_text(a->job) && !a->is_batched)
		metrics_observe(m, stage_seconds, a->ending->latency_ms,
				STAGE_generator + (int)call->role);
}

static void review_ended(void *owner, const struct review *review, struct str reason)
{
	for (int i = 0; i < N_REVIEW_ENDS; i++)
		metrics_add(owner, reviews_ended_total, str_is(reason, review_end_names[i]), i);
}

const struct observer_events metrics_observer = {
	.attempt_ended = attempt_ended,
	.stepped = stepped,
	.review_ended = review_ended,
};
