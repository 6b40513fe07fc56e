/*
 * tools/profile_test/profile_test.c - tests the critic of each profile, and of each of its arms.
 *
 * A case is a draft, or a copy of it with a few words replaced, so that the defect is the only
 * difference. The critic gets its usual prompt, but no results of checks or tools.
 *
 *  1. The cases come from critic-test.yaml (cases.c), from people's decisions (decisions.c), or
 *     from a sample of rows (rows.c) whose drafts get defects (seed.c).
 *  2. The critic reads them (critique.c). Every request goes through budget.c.
 *  3. verdict.c decides what that means, and summary.c prints it.
 */
#include "tools/profile_test/profile_test.h"

#include "base/number/decimal.h"
#include "base/os/terminal.h"
#include "seed.h"
#include "summary.h"

#include <stdio.h>
#include <sys/param.h>
#include <unistd.h>

static void print_plan(struct test_result *test, struct str name)
{
	const int64_t cost = test_plan(&test->budget, &test->sample, &test->cases);
	struct terminal term = TERMINAL(false);

	terminal_say(&term, "{}: testing the critic {} on ", name,
		     test->profile.model[ROLE_CRITIC].id);
	terminal_count(&term, test->cases.n_text ? test_n_asked(&test->cases) : test->sample.n_row,
		       test->cases.n_text ? "text" : "row");
	terminal_printf(&term, ", for about %s and at most %s.\n",
			usd_format(MIN(cost, test->budget.limit)).text,
			usd_format(test->budget.limit).text);
	terminal_print(&term);
	fflush(stdout);
}

/* Tests one profile or one arm of it, and returns an exit status. */
static int test_profile(struct test_result *test, struct str name, bool saves)
{
	struct context *ctx = test->ctx;
	const struct profile_test_options *o = test->options;
	const struct profile *profile = &test->profile;
	const char *path = critic_test_path(ctx->a, ctx->profiles, profile);

	if (o->from) {
		test->sample = test_sample_rows(ctx, profile, o->from, (int)o->n_wanted);
	} else if (o->batch) {
		test->cases = test_load_decisions(ctx, profile, &test->decisions, o->n_wanted);
	} else if (access(path, F_OK) != 0) {
		const struct str error =
			arena_printf(ctx->a,
				     "%s has no " CRITIC_TEST_FILE
				     "; make cases with --from FILE or --batch BATCH",
				     name.p);

		context_error(ctx, error.p);
		return o->profile ? EXIT_DATA : EXIT_DONE;
	} else if (!test_read_cases(ctx, profile, &test->cases)) {
		return EXIT_DATA;
	}
	if (saves)
		test_check_saving(ctx, path);
	print_plan(test, name);
	if (o->from)
		test->cases = test_make_cases(&test->budget, &test->sample);
	if (saves && (o->batch || test->cases.n_text > test->cases.n_clean))
		test_save_cases(ctx, profile, &test->cases, path);
	test->finding = test_critique(&test->budget, &test->cases);
	return test->budget.exit_status == EXIT_CONFIG ? EXIT_CONFIG : test_summarize(test);
}

/* Returns the name of the profile to test, or the absent string for all. */
static struct str choose_profile(struct context *ctx, const struct profile_test_options *o,
				 const struct test_decisions *decisions)
{
	const char *name = o->profile ? o->profile : decisions->profile;

	if (!name && o->from && !(name = profiles_sole_name(ctx->a, &ctx->settings)))
		context_fail(ctx, EXIT_USAGE, "--from: name the profile that the rows are for");
	context_profiles(ctx, name);
	if (name && !profiles_named(ctx->profiles, str_c(name), &ctx->err))
		context_fail(ctx, EXIT_DATA, "%s", ctx->err.text);
	return str_c(name);
}

/* Takes entry @i of profiles_at(). Every draft is to reach the critic, so nothing may stand between
 * the checks and it. */
static void use_profile(struct test_result *test, int i)
{
	struct context *ctx = test->ctx;
	const char *name = test->options->critic;
	const struct model *critic = name ? settings_model(&ctx->settings, str_c(name)) : nullptr;
	struct str arm;

	if (name && !critic)
		context_fail(ctx, EXIT_USAGE,
			     "--critic: \"%s\" is not defined under `models` in %s", name,
			     ctx->settings.path);
	profiles_share_at(ctx->profiles, i, &arm);
	if (arm.p && profiles_select_arm(ctx->profiles, arm, &ctx->err) != ST_OK)
		BUG("%s", ctx->err.text);
	test->profile = *profiles_at(ctx->profiles, i);
	test->profile.gate = false;
	test->profile.n_tool = 0;
	if (critic)
		test->profile.model[ROLE_CRITIC] = *critic;
}

static bool is_tested(const struct profile *profile, struct str wanted)
{
	return (!wanted.p || str_eq(wanted, profile->name)) &&
	       profile_has_role(profile, ROLE_CRITIC);
}

/* Each profile or arm gets an equal share of the money that is left. --save saves the first. */
int profile_test_run(struct context *ctx, const struct profile_test_options *o)
{
	struct test_decisions decisions = {0};
	int exit_status = EXIT_DONE, n_all = 0, n_done = 0;
	int64_t spent = 0;
	bool has_failed = false;

	if (o->batch)
		decisions = test_find_decisions(ctx, o->batch, o->profile);

	const struct str wanted = choose_profile(ctx, o, &decisions);

	for (int i = 0; profiles_at(ctx->profiles, i); i++)
		n_all += is_tested(profiles_at(ctx->profiles, i), wanted);
	if (n_all == 0)
		context_fail(ctx, EXIT_DATA,
			     "there is no critic to test, because of the profile's `mode`");
	for (int i = 0; n_done < n_all; i++) {
		if (!is_tested(profiles_at(ctx->profiles, i), wanted))
			continue;

		struct test_result test = {.ctx = ctx, .options = o, .decisions = decisions};

		test.budget = (struct test_budget){ctx, &test.profile,
						   .limit = MAX(o->budget_micro_usd - spent, 0) /
							    (n_all - n_done)};
		use_profile(&test, i);
		if (n_done++)
			printf("\n");

		const int status = test_profile(&test, profiles_name_at(ctx->profiles, i),
						n_done == 1 && o->saves);

		has_failed |= status == EXIT_NO;
		exit_status = MAX(exit_status, status);
		spent += test.budget.spent;
	}
	if (spent)
		printf("\nThis test cost %s.\n", usd_format(spent).text);
	return has_failed ? EXIT_NO : exit_status;
}
