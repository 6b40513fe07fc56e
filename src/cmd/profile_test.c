/*
 * cmd/profile_test.c - `draftmill profile test` measures how many defects the real critic catches,
 * and how many unchanged drafts it flags.
 */
#include "command.h"

#include "base/number/decimal.h"
#include "io/config/critic_test.h"
#include "tools/profile_test/profile_test.h"

static int run(struct context *ctx, const struct arguments *args)
{
	const char *sample = command_value(args, "sample"), *budget = command_value(args, "budget");
	struct profile_test_options o = {.profile = args->operand[0],
					 .from = command_value(args, "from"),
					 .batch = command_value(args, "batch"),
					 .critic = command_value(args, "critic"),
					 .budget_micro_usd = ONE_USD,
					 .saves = command_value(args, "save") != nullptr,
					 .is_verbose = command_value(args, "verbose") != nullptr};

	o.n_wanted = o.batch ? TEST_DECISIONS_DEFAULT : TEST_ROWS_DEFAULT;
	if (o.from && o.batch)
		context_fail(ctx, EXIT_USAGE, "--batch: cannot be combined with --from");
	if (!o.from && !o.batch && (sample || o.saves))
		context_fail(ctx, EXIT_USAGE, "--%s: needs --from FILE or --batch BATCH",
			     sample ? "sample" : "save");
	if (sample && !str_to_int(str_c(sample), 1, TEST_SAMPLE_MAX, &o.n_wanted))
		context_fail(ctx, EXIT_USAGE, "--sample: expected an integer from 1 to %d",
			     TEST_SAMPLE_MAX);
	if (budget && !usd_read(str_c(budget), &o.budget_micro_usd))
		context_fail(ctx, EXIT_USAGE, "--budget: expected US dollars, such as 2.50");
	return profile_test_run(ctx, &o);
}

static const struct option options[] = {
	{"from", "FILE", "make the cases from the rows of this export"},
	{"batch", "BATCH", "take the cases from people's decisions in this batch"},
	{"sample", "N", "rows to draft (default: 20), or texts of BATCH (100)"},
	{"save", nullptr, "save the cases as the profile's " CRITIC_TEST_FILE},
	{"critic", "MODEL", "test this model of the settings instead"},
	{"budget", "DOLLARS", "maximum cost (default: 1)"},
	{"verbose", nullptr, "list all misses and flagged drafts, in full"},
	{.name = nullptr},
};

const struct command profile_test_command = {
	.name = "profile test",
	.usage = "[OPTION...] [PROFILE]",
	.summary = "Test a critic on seeded defects or people's decisions",
	.option = options,
	.operands_max = 1,
	.operands = "expected at most one profile",
	.run = run,
	.notes = "With --from, the generator drafts some rows and seeds defects into copies of\n"
		 "each. With --batch, a text that a person approved unchanged or read as fine is\n"
		 "clean, and a passage that they corrected is a defect. Otherwise the cases are\n"
		 "those in profiles/PROFILE/critic-test.yaml, and without PROFILE, all profiles\n"
		 "are tested. The providers bill the calls.\n"
		 "\n"
		 "To compare critics on the same cases, run it once with --save, and then with\n"
		 "--critic alone.",
};
