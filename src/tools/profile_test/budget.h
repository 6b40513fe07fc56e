/*
 * tools/profile_test/budget.h - every request of a test goes through its budget.
 */
#ifndef TOOLS_PROFILE_TEST_BUDGET_H
#define TOOLS_PROFILE_TEST_BUDGET_H

#include "cases.h"
#include "rows.h"
#include "tools/grader.h"

struct test_budget {
	struct context *ctx;
	const struct profile *profile;
	int n_row; /* that are drafted; test_plan() sets it */

	/* In micro-USD. */
	int64_t limit, spent;
	int64_t price[N_ROLES]; /* of one call: estimated at first, and then measured */

	bool is_out_of_money;
	int exit_status; /* of a model's failure, which has been printed; otherwise EXIT_DONE */
};

/* Sets the prices from the rows or else the cases, and drops the rows that the budget does not
 * cover. Returns what the rest of the test will probably cost. */
int64_t test_plan(struct test_budget *, struct test_sample *, const struct test_cases *);

enum test_stage { STAGE_DRAFT, STAGE_SEED, STAGE_CRITIQUE };

/* Has the grader ask @n questions. It does nothing after a model has failed. */
void test_run_stage(struct test_budget *, enum test_stage, int n, const struct grader_hooks *,
		    void *owner);

#endif
