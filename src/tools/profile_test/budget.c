/*
 * tools/profile_test/budget.c - plans the test within its budget, and runs each stage.
 *
 * A request is sent only if its worst case fits the budget. Drafts and defects are worthless unless
 * the critic reads them, so the first two stages also stop once they have spent their share of it.
 */
#include "profile_test.h"

#include "base/os/clock.h"
#include "core/job/cost.h"
#include "io/config/estimate.h"

#include <sys/param.h>

enum { PLANNED_PERCENT = 75 }; /* of the budget; the rest is for retries and reservations */

/* ---- the plan ---- */

static void estimate_prices(struct profile_test *test)
{
	const int n = test->n_row ? test->n_row : test->n_text;

	for (int i = 0; i < n; i++) {
		const struct job *job = test->n_row ? test->row[i].text.job : test->text[i].job;
		const struct job_size size = estimate_size(job, &test->profile);

		for (enum role role = 0; role < N_ROLES; role++)
			if (role != ROLE_GENERATOR || !job->n_draft_part)
				test->price[role] += estimate_call_cost(&size, NULL, role, false);
	}
	for (enum role role = 0; role < N_ROLES; role++)
		test->price[role] = howmany(test->price[role], n);
}

/* Returns the cost of all stages up to @last. Seeding a defect is about as much as a refinement,
 * and each row yields a draft, a copy with swapped values, and at least two other copies. */
static int64_t cost_until(const struct profile_test *test, enum test_stage last)
{
	const int64_t n_seeded = MAX(test->n_row, test_n_targets(test)) + test->n_row;
	const int64_t *price = test->price;
	int64_t cost =
		test->n_row * (price[ROLE_GENERATOR] + price[ROLE_REFINER] / ESTIMATE_FIXED_ONE_IN);

	if (last >= STAGE_SEED)
		cost += n_seeded * MAX(price[ROLE_GENERATOR], price[ROLE_REFINER]);
	if (last >= STAGE_CRITIQUE)
		cost += (2 * (int64_t)test->n_row + n_seeded) * price[ROLE_CRITIC];
	return cost;
}

int64_t test_plan(struct profile_test *test)
{
	const int64_t planned = test->budget / 100 * PLANNED_PERCENT;

	estimate_prices(test);
	if (test->n_text)
		return test_n_asked(test) * test->price[ROLE_CRITIC];
	while (test->n_row > 1 && cost_until(test, STAGE_CRITIQUE) > planned) {
		test->n_row--;
		test->is_trimmed = true;
	}
	return cost_until(test, STAGE_CRITIQUE);
}

/* ---- a stage ---- */

struct stage {
	struct profile_test *test;
	const struct grader_hooks *hooks;
	const char *unit; /* for the progress bar */
	int n, n_started, n_done;
	int64_t limit;		 /* no question starts once the test has spent this much */
	int64_t spent, reserved; /* by this stage, and for its requests in flight */
};

static enum status prepare(void *owner, struct question *q, struct err *err)
{
	struct stage *s = owner;

	if (s->test->spent > s->limit) {
		s->test->is_out_of_money = true;
		return ST_OK;
	}
	s->n_started++;
	return s->hooks->prepare(s->test, q, err);
}

static enum status begin(void *owner, struct question *q, bool *fits, struct err *err)
{
	struct stage *s = owner;

	*fits = s->test->spent + s->reserved + q->worst_micro_usd <= s->test->budget;
	s->reserved += *fits ? q->worst_micro_usd : 0;
	return ST_OK;
}

static enum question_state read_response(void *owner, struct question *q,
					 const struct response *response)
{
	const struct stage *s = owner;

	return s->hooks->read(s->test, q, response);
}

static enum status end(void *owner, const struct question *q, struct err *err)
{
	struct stage *s = owner;

	s->reserved -= q->worst_micro_usd;
	s->spent += q->cost_micro_usd;
	s->test->spent += q->cost_micro_usd;
	s->n_done += q->state == QUESTION_ANSWERED;
	progress_show(&s->test->ctx->progress, s->n_done, s->n, "%d of %d %s", s->n_done, s->n,
		      s->unit);
	return s->hooks->end ? s->hooks->end(s->test, q, err) : ST_OK;
}

static int64_t limit_of(const struct profile_test *test, enum test_stage stage)
{
	const double share =
		(double)cost_until(test, stage) / (double)MAX(cost_until(test, STAGE_CRITIQUE), 1);

	if (stage == STAGE_CRITIQUE)
		return test->budget;
	return (int64_t)((double)test->budget * share * PLANNED_PERCENT / 100);
}

void test_run_stage(struct profile_test *test, enum test_stage stage, int n,
		    const struct grader_hooks *own)
{
	static const char *const units[] = {"drafts", "defects", "critiques"};
	const struct grader_hooks hooks = {.prepare = prepare,
					   .begin = begin,
					   .read = own->read ? read_response : NULL,
					   .end = end};
	const enum role role = stage == STAGE_CRITIQUE ? ROLE_CRITIC : ROLE_GENERATOR;
	struct stage s = {test, own, units[stage], .n = n, .limit = limit_of(test, stage)};
	/* The first stage connects to all models, so that it pays nothing if a key is missing. */
	struct grader grader = {.settings = &test->ctx->settings,
				.model = &test->profile.model[role],
				.n_model = stage == STAGE_DRAFT ? N_ROLES : 1,
				.hooks = &hooks,
				.owner = &s};
	struct err err;

	if (test->exit_status != EXIT_DONE)
		return;

	const enum status status = grader_run(&grader, n, &err);

	progress_clear(&test->ctx->progress);
	test->is_out_of_money |= grader.is_out_of_money;
	if (stage != STAGE_SEED && s.n_done) /* a supplied draft is started, but needs no call */
		test->price[role] = s.spent / (stage == STAGE_DRAFT ? s.n_started : s.n_done);
	if (status != ST_OK) {
		context_error(test->ctx, err.text);
		test->exit_status = status == ST_INVALID ? EXIT_CONFIG : EXIT_TEMPORARY;
	}
}
