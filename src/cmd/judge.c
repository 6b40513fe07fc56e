/* `draftmill judge`: lets an independent model say whether the loop makes texts better. */
#include "cmd/shared/command.h"

#include "base/decimal.h"
#include "cmd/judge/judge.h"
#include "trail/ask.h"

enum { PAIRS_DEFAULT = 100, SAMPLE_MAX = 100000, BUDGET_DEFAULT_MICRO_USD = 5000000 };

/* Returns what is wrong, or NULL. */
static const char *read_order(const struct command_line *line, struct judge_order *out)
{
	const char *sample = command_value(line, "sample"), *passed = command_value(line, "passed");
	const char *budget = command_value(line, "budget");

	*out = (struct judge_order){.batch = command_value(line, "batch"),
				    .n_pairs = passed ? 0 : PAIRS_DEFAULT,
				    .budget_micro_usd = BUDGET_DEFAULT_MICRO_USD};
	if (sample && !str_to_int(str_c(sample), 1, SAMPLE_MAX, &out->n_pairs))
		return "--sample: give a number from 1 to 100000";
	if (passed && !str_to_int(str_c(passed), 1, SAMPLE_MAX, &out->n_passed))
		return "--passed: give a number from 1 to 100000";
	if (budget && !usd_read(str_c(budget), &out->budget_micro_usd))
		return "--budget: give an amount in USD, such as 2.50";
	return NULL;
}

static int exit_status_of(const struct json *summary)
{
	if (ask_true(json_get(summary, "passed"), "warns"))
		return EXIT_NO;
	if (ask_true(summary, "is_out_of_money"))
		return EXIT_PAUSED;
	return ask_number(summary, "n_missing") > 0 ? EXIT_TEMPORARY : EXIT_DONE;
}

static int judge_and_print(const struct command *self, const struct command_line *line,
			   const struct judge_order *order)
{
	struct json *summary;
	struct err err;
	const enum status status = judge_run(order, &summary, &err);
	int exit_status = EXIT_DONE;

	if (summary && !ask_true(summary, "is_batch_known"))
		exit_status = command_fail(
			self, EXIT_DATA, "--batch: no batch has this name; see `draftmill batch`");
	else if (summary)
		exit_status = command_print(self, line, summary, judge_text);
	if (status != ST_OK)
		exit_status = command_fail(self, status == ST_DOWN ? EXIT_TEMPORARY : EXIT_CONFIG,
					   err.text);
	else if (exit_status == EXIT_DONE)
		exit_status = exit_status_of(summary);
	json_free(summary);
	return exit_status;
}

static int judge(const struct command *self, const struct command_line *line)
{
	struct judge_order order;
	const char *fault = read_order(line, &order);

	if (fault)
		return command_fail(self, EXIT_USAGE, fault);
	order.profiles = command_profiles(line, NULL);
	if (!order.profiles)
		return EXIT_CONFIG;
	order.pg = command_connect(self, line);
	const int exit_status = order.pg ? judge_and_print(self, line, &order) : EXIT_UNAVAILABLE;
	pg_free(order.pg);
	profiles_free(order.profiles);
	return exit_status;
}

static const struct option options[] = {
	{"batch", "BATCH", "draw from its jobs (without it: today and the seven days before)"},
	{"sample", "N", "pairs of drafts for each comparison (100; none with --passed alone)"},
	{"passed", "N", "passed texts for a stricter critic"},
	{"budget", "USD", "the most that this sample may cost, over all runs (5)"},
	{"json", NULL, "as one JSON object"},
	{.name = NULL},
};

const struct command judge_command = {
	.name = "judge",
	.usage = "[--batch BATCH] [--sample N] [--passed N] [--budget USD] [--json]",
	.summary = "Lets an independent model say whether the loop makes texts better",
	.option = options,
	.run = judge,
};
