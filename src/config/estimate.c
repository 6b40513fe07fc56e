/*
 * config/estimate.c - prices a job's real prompts with responses of an assumed length.
 */
#include "config/estimate.h"

#include "base/os/clock.h"
#include "job/cost.h"
#include "loop/loop.h"

#include <sys/param.h>

enum { BYTES_PER_TOKEN = 4, MEASURE_EVERY = 100 };
/* An email with its formulas. A profile that allows much more is meant for longer texts. */
enum { DRAFT_TOKENS = 200, LIMITS_PER_DRAFT = 10, CRITIQUE_TOKENS = 150 };

static int64_t prompt_tokens(const struct history *history, enum role role)
{
	const struct call call = {.role = role,
				  .want = role == ROLE_CRITIC ? WANT_CRITIQUE : WANT_DRAFT,
				  .model = profile_model(history->profile, role),
				  .draft_no = history->n_draft - 1};

	return MIN(prompt_bytes(history, &call, NULL), PROMPT_BYTES_MAX) / BYTES_PER_TOKEN;
}

static int64_t draft_tokens(const struct job_line *line)
{
	const int64_t limit = line->profile->max_output_tokens[ROLE_GENERATOR];
	size_t n_supplied = 0;

	for (int i = 0; i < line->job.n_draft_part; i++)
		n_supplied += line->job.draft[i].value.n;
	if (n_supplied)
		return MAX(DRAFT_TOKENS, (int64_t)n_supplied / BYTES_PER_TOKEN);
	return MIN(limit, MAX(DRAFT_TOKENS, limit / LIMITS_PER_DRAFT));
}

/* The critic's prompt is rendered for an empty draft. The refiner reads about what the generator
 * does, and the draft. */
void estimate_usage(const struct job_line *line, struct usage *of_role)
{
	const int64_t n_draft = draft_tokens(line);
	struct arena *a = arena_new();
	struct history history = *loop_history(loop_new(a, &line->job, line->profile));
	struct draft empty = draft_of_answer(&(struct answer){.text = STR("")});
	const int64_t n_task = prompt_tokens(&history, ROLE_GENERATOR);

	of_role[ROLE_GENERATOR] = (struct usage){.in = n_task, .out = n_draft};
	of_role[ROLE_REFINER] = (struct usage){.in = n_task + n_draft, .out = n_draft};
	of_role[ROLE_CRITIC] = (struct usage){.in = 0};
	history_add_draft(&history, &empty);
	if (profile_has_role(line->profile, ROLE_CRITIC))
		of_role[ROLE_CRITIC] =
			(struct usage){.in = prompt_tokens(&history, ROLE_CRITIC) + n_draft,
				       .out = CRITIQUE_TOKENS};
	arena_free(a);
}

/* The worst case of the call for the job's first draft, at the list price. A job that brings its
 * draft is measured without it, because its refinement will reserve about as much. */
static int64_t first_draft_micro_usd(const struct job_line *line)
{
	const struct loop_input input = {
		.type = INPUT_started, .at_ms = clock_unix_ms(), .call_no = -1};
	struct arena *a = arena_new();
	struct job job = line->job;
	struct loop_output out;
	int64_t micro_usd = 0;

	job.n_draft_part = 0;
	if (loop_step(loop_new(a, &job, line->profile), &input, &out) == ST_OK && out.call)
		micro_usd = cost_bound_micro_usd(out.call->model, out.call->prompt_bytes,
						 out.call->max_output_tokens, input.at_ms);
	arena_free(a);
	return micro_usd;
}

static void measure(struct estimate *e, const struct job_line *line)
{
	const struct profile *profile = line->profile;
	const double n_drafts = line->job.n_draft_part ? 0 : (double)profile->candidates;
	const double n_fixes = profile->mode == MODE_ONESHOT ? 0 : 1.0 / ESTIMATE_FIXED_ONE_IN;
	const double n_comparisons = n_drafts > 1 ? LOOP_COMPARISONS : 0;
	const double n_calls[N_ROLES] = {[ROLE_GENERATOR] = n_drafts,
					 [ROLE_REFINER] = n_fixes,
					 [ROLE_CRITIC] = n_comparisons + 1 + n_fixes};
	struct usage usage[N_ROLES];

	estimate_usage(line, usage);
	for (enum role role = 0; role < N_ROLES; role++)
		e->last.probable[role] =
			(int64_t)(n_calls[role] *
				  (double)cost_micro_usd(profile_model(profile, role), usage[role],
							 clock_unix_ms()));
	e->last.worst_draft = first_draft_micro_usd(line);
	e->draft_tokens = MAX(e->draft_tokens, usage[ROLE_GENERATOR].out);
}

void estimate_add(struct estimate *e, const struct job_line *line)
{
	if (e->n_jobs < MEASURE_EVERY || e->n_jobs % MEASURE_EVERY == 0)
		measure(e, line);
	e->n_jobs++;
	for (int role = 0; role < N_ROLES; role++)
		e->sum.probable[role] =
			MIN(e->sum.probable[role] + e->last.probable[role], COST_MAX);
	e->sum.worst_draft = MIN(e->sum.worst_draft + e->last.worst_draft, COST_MAX);
}
