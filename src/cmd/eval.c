/*
 * cmd/eval.c - `draftmill eval` runs past jobs again under another profile, and compares the pairs.
 */
#include "command.h"

#include "base/number/decimal.h"
#include "tools/eval/comparison.h"
#include "tools/eval/eval.h"

enum { SAMPLE_DEFAULT = 200, SAMPLE_MAX = 100000, BUDGET_DEFAULT_MICRO_USD = 5 * ONE_USD };

static int run(struct context *ctx, const struct arguments *args)
{
	const char *sample = command_value(args, "sample"), *budget = command_value(args, "budget");
	struct evaluation_request request = {.baseline = command_value(args, "baseline"),
					     .profile = command_profile_name(ctx, args),
					     .n_sample = SAMPLE_DEFAULT,
					     .budget_micro_usd = BUDGET_DEFAULT_MICRO_USD,
					     .actor = ctx->actor};

	if (!request.baseline)
		context_fail(ctx, EXIT_USAGE,
			     "--baseline is required; it names the batch whose jobs run again");
	if (!request.profile)
		context_fail(ctx, EXIT_USAGE,
			     "--profile is required unless there is just one profile; it names the "
			     "profile to evaluate");
	if (sample && !str_to_int(str_c(sample), 1, SAMPLE_MAX, &request.n_sample))
		context_fail(ctx, EXIT_USAGE, "--sample: expected an integer from 1 to 100000");
	if (budget && !usd_read(str_c(budget), &request.budget_micro_usd))
		context_fail(ctx, EXIT_USAGE, "--budget: expected US dollars, such as 20 or 0.50");

	const struct eval_result result = eval_run(ctx, &request);

	command_print(ctx, args, result.comparison, comparison_text);
	return result.exit_status;
}

static const struct option options[] = {
	{"baseline", "BATCH", "the batch whose finished jobs run again"},
	{"profile", "PROFILE", "the profile to evaluate"},
	{"sample", "N", "number of jobs, drawn at random (default: 200)"},
	{"budget", "DOLLARS", "stop before it costs more than this (default: 5)"},
	{"json", NULL, "print the comparison as JSON"},
	{.name = NULL},
};

const struct command eval_command = {
	.name = "eval",
	.usage = "--baseline BATCH [--profile PROFILE] [OPTION...]",
	.summary = "Run past jobs under another profile, and compare the results",
	.option = options,
	.run = run,
	.notes =
		"The jobs run on the workers, but release no output, publish no event and open no\n"
		"review. They count against spend.daily_cap_usd.",
};
