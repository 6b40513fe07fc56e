/*
 * tools/profile_test/budget.c - plans the test within its budget, and runs each stage.
 *
 * A request is sent only if its worst case fits the budget. Drafts and defects are worthless unless
 * the critic reads them, so the first two stages also stop once they have spent their share of it.
 */
#include "budget.h"

#include "io/config/estimate.h"
#include "targets.h"

#include <sys/param.h>

enum { PLANNED_PERCENT = 75 }; /* of the budget; the rest is for retries and reservations */

/* ---- the plan ---- */

static void estimate_prices(struct test_budget *budget, const struct test_sample *sample,
			    const struct test_cases *cases)
{
	const int n = sample->n_row ? sample->n_row : cases->n_text;

	for (int i = 0; i < n; i++) {
		const struct job *job =
			sample->n_row ? sample->row[i].text.job : cases->text[i].job;
		const struct job_size size = estimate_size(job, budget->profile);

		for (enum role role = 0; role < N_ROLES; role++)
			if (role != ROLE_GENERATOR || !job->n_draft_part)
				budget->price[role] +=
					estimate_call_cost(&size, nullptr, role, false);
	}
	for (enum role role = 0; role < N_ROLES; role++)
		budget->price[role] = howmany(budget->price[role], n);
}

/* Returns the cost of all stages up to @last. Seeding a defect is about as much as a refinement,
 * and each row yields a draft, a copy with swapped values, and at least two other copies. */
static int64_t cost_until(const struct test_budget *budget, enum test_stage last)
{
	const int64_t n_seeded =
		MAX(budget->n_row, test_n_targets(budget->profile)) + budget->n_row;
	const int64_t *price = budget->price;
	int64_t cost = budget->n_row *
		       (price[ROLE_GENERATOR] + price[ROLE_REFINER] / ESTIMATE_FIXED_ONE_IN);

	if (last >= STAGE_SEED)
		cost += n_seeded * MAX(price[ROLE_GENERATOR], price[ROLE_REFINER]);
	if (last >= STAGE_CRITIQUE)
		cost += (2 * (int64_t)budget->n_row + n_seeded) * price[ROLE_CRITIC];
	return cost;
}

int64_t test_plan(struct test_budget *budget, struct test_sample *sample,
		  const struct test_cases *cases)
{
	const int64_t planned = budget->limit / 100 * PLANNED_PERCENT;

	budget->n_row = sample->n_row;
	estimate_prices(budget, sample, cases);
	if (cases->n_text)
		return test_n_asked(cases) * budget->price[ROLE_CRITIC];
	while (budget->n_row > 1 && cost_until(budget, STAGE_CRITIQUE) > planned) {
		sample->n_row = --budget->n_row;
		sample->is_trimmed = true;
	}
	return cost_until(budget, STAGE_CRITIQUE);
}

/* ---- a stage ---- */

static int64_t limit_of(const struct test_budget *budget, enum test_stage stage)
{
	const double share = (double)cost_until(budget, stage) /
			     (double)MAX(cost_until(budget, STAGE_CRITIQUE), 1);

	if (stage == STAGE_CRITIQUE)
		return budget->limit;
	return (int64_t)((double)budget->limit * share * PLANNED_PERCENT / 100);
}

void test_run_stage(struct test_budget *budget, enum test_stage stage, int n,
		    const struct grader_hooks *hooks, void *owner)
{
	static const char *const units[] = {"drafts", "defects", "critiques"};
	struct context *ctx = budget->ctx;
	const enum role role = stage == STAGE_CRITIQUE ? ROLE_CRITIC : ROLE_GENERATOR;
	/* The first stage connects to all models, so that it pays nothing if a key is missing. */
	struct grader grader = {.settings = &ctx->settings,
				.model = &budget->profile->model[role],
				.n_model = stage == STAGE_DRAFT ? N_ROLES : 1,
				.hooks = hooks,
				.owner = owner,
				.progress = &ctx->progress,
				.unit = units[stage],
				.budget_micro_usd = budget->limit,
				.kept_micro_usd = budget->limit - limit_of(budget, stage),
				.spent_micro_usd = budget->spent};
	struct err err;

	if (budget->exit_status != EXIT_DONE)
		return;

	const enum status status = grader_run(&grader, n, &err);
	/* A supplied draft is started, but needs no call. */
	const int n_bought = stage == STAGE_DRAFT ? grader.n_started : grader.n_answered;

	progress_clear(&ctx->progress);
	if (stage != STAGE_SEED && grader.n_answered)
		budget->price[role] = (grader.spent_micro_usd - budget->spent) / n_bought;
	budget->spent = grader.spent_micro_usd;
	budget->is_out_of_money |= grader.is_out_of_money;
	if (status != ST_OK) {
		context_error(ctx, err.text);
		budget->exit_status = status == ST_INVALID ? EXIT_CONFIG : EXIT_TEMPORARY;
	}
}
