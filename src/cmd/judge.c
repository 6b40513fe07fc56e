/*
 * cmd/judge.c - `draftmill judge` uses an independent model to measure whether the loop helps,
 * or whether the drafts of an evaluation are better than those of its baseline.
 */
#include "command.h"

#include "base/number/decimal.h"
#include "tools/judge/judge.h"

enum { SAMPLE_MAX = 100000, BUDGET_DEFAULT_MICRO_USD = 5 * ONE_USD };

static int run(struct context *ctx, const struct arguments *args)
{
	const char *sample = command_value(args, "sample"), *passed = command_value(args, "passed");
	const char *budget = command_value(args, "budget");
	struct judge_options o = {.batch = command_value(args, "batch"),
				  .n_pairs = passed ? 0 : JUDGE_PAIRS_DEFAULT,
				  .budget_micro_usd = BUDGET_DEFAULT_MICRO_USD};

	if (sample && !str_to_int(str_c(sample), 1, SAMPLE_MAX, &o.n_pairs))
		context_fail(ctx, EXIT_USAGE, "--sample: expected an integer from 1 to 100000");
	if (passed && !str_to_int(str_c(passed), 1, SAMPLE_MAX, &o.n_passed))
		context_fail(ctx, EXIT_USAGE, "--passed: expected an integer from 1 to 100000");
	if (budget && !usd_read(str_c(budget), &o.budget_micro_usd))
		context_fail(ctx, EXIT_USAGE, "--budget: expected US dollars, such as 2.50");

	const struct judge_result result = judge_run(ctx, &o);

	/* After an error in the settings, a second run would fail too, so none is suggested. */
	if (result.summary)
		command_print(ctx, args, result.summary,
			      result.exit_status == EXIT_CONFIG ? judge_summary_text
								: judge_summary_text_with_advice);
	if (result.error)
		context_fail(ctx, result.exit_status, "%s", result.error);
	return result.exit_status;
}

static const struct option options[] = {
	{"batch", "BATCH", "sample from this batch (default: the last 8 days)"},
	{"sample", "N", "number of draft pairs per comparison (default: 100)"},
	{"passed", "N", "recheck N passed outputs with a stricter critic"},
	{"budget", "DOLLARS", "maximum cost of the sample (default: 5)"},
	{"json", nullptr, "print the result as JSON"},
	{.name = nullptr},
};

const struct command judge_command = {
	.name = "judge",
	.usage = "[OPTION...]",
	.summary = "Measure whether the loop helps, using an independent model",
	.option = options,
	.run = run,
	.notes = "The setting judge.model selects the model. Without it, the judge is the first\n"
		 "model of another family at a provider that all the jobs used. --passed without\n"
		 "--sample skips the comparisons. Verdicts are stored, so a second run requests\n"
		 "only the missing ones, and the budget covers both runs. After the prompt or\n"
		 "judge.model changes, it starts over. If BATCH is an evaluation, the judge\n"
		 "compares each job's final draft with its baseline's, by default for all pairs.",
};
