/*
 * cmd/eval.c - `draftmill eval` scores profiles on a labelled file or, with --baseline, runs past
 * jobs again under another profile.
 */
#include "command.h"

#include "base/core/array.h"
#include "base/number/decimal.h"
#include "base/text/text.h"
#include "input_options.h"
#include "tools/eval/comparison.h"
#include "tools/eval/eval.h"
#include "tools/eval/file_eval.h"

enum { SAMPLE_DEFAULT = 200, SAMPLE_MAX = 100000, BUDGET_DEFAULT_MICRO_USD = 5 * ONE_USD };
enum { NAME_BYTES_MAX = 40, SENTENCE_BYTES_MAX = 2000 };

#define NAME_BYTES "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-"

/* ---- the options ---- */

static int64_t sample_size(struct context *ctx, const struct arguments *args, int64_t n)
{
	const char *sample = command_value(args, "sample");

	if (sample && !str_to_int(str_c(sample), 1, SAMPLE_MAX, &n))
		context_fail(ctx, EXIT_USAGE, "--sample: expected an integer from 1 to 100000");
	return n;
}

static int64_t budget_micro_usd(struct context *ctx, const struct arguments *args)
{
	const char *budget = command_value(args, "budget");
	int64_t micro_usd = BUDGET_DEFAULT_MICRO_USD;

	if (budget && !usd_read(str_c(budget), &micro_usd))
		context_fail(ctx, EXIT_USAGE, "--budget: expected US dollars, such as 20 or 0.50");
	return micro_usd;
}

/* Only zero means the same with and without its percent sign. */
static int64_t share(struct context *ctx, const struct arguments *args, const char *option)
{
	const struct str text = str_c(command_value(args, option));
	int64_t scaled = 0;

	if (!text.p)
		return NO_GATE;
	if (!str_is(text, "0") &&
	    (!str_ends(text, STR_OF("%")) ||
	     !str_to_scaled(str_sub(text, 0, text.n - 1), SHARE_SCALE / 100, &scaled) ||
	     scaled > SHARE_SCALE))
		context_fail(ctx, EXIT_USAGE, "--%s: expected a percentage, such as 5%% or 0.5%%",
			     option);
	return scaled;
}

/* Returns the values of an option that may be repeated. */
static const char **all_values(struct context *ctx, const struct arguments *args,
			       const char *option, int n_max, int *n)
{
	const char **value = arena_array(ctx->a, const char *, n_max + 1);

	*n = 0;
	for (const struct flag *flag = args->option; flag < args->option + args->n_option; flag++) {
		if (strcmp(flag->key, option) != 0)
			continue;
		if (*n == n_max)
			context_fail(ctx, EXIT_USAGE, "--%s: at most %d are allowed", option,
				     n_max);
		if (str_among(str_c(flag->value), value) >= 0)
			context_fail(ctx, EXIT_USAGE, "--%s: %s is given twice", option,
				     flag->value);
		value[(*n)++] = flag->value;
	}
	return value;
}

/* Splits "LEFT=RIGHT" into NUL-terminated strings. Returns false if either is empty. */
static bool split_pair(struct arena *a, const char *pair, struct str *left, struct str *right)
{
	*right = str_c(pair);
	str_part(right, "=", left);
	*left = arena_str(a, str_trim(*left));
	*right = arena_str(a, str_trim(*right));
	return left->n && right->n;
}

static void read_expects(struct context *ctx, const struct arguments *args,
			 struct file_eval_options *o)
{
	const char **pair = all_values(ctx, args, "expect", EVAL_EXPECTS_MAX, &o->n_expect);
	struct expect *expect = arena_array(ctx->a, struct expect, o->n_expect);

	for (int i = 0; i < o->n_expect; i++) {
		if (!split_pair(ctx->a, pair[i], &expect[i].path, &expect[i].column))
			context_fail(
				ctx, EXIT_USAGE,
				"--expect: expected PATH=COLUMN, such as category=true_category");
		if (str_row(expect[i].path, expect, i))
			context_fail(ctx, EXIT_USAGE, "--expect: %s has two columns; choose one",
				     expect[i].path.p);
	}
	o->expect = expect;
}

static struct criteria read_criteria(struct context *ctx, const struct arguments *args)
{
	struct criteria criteria;
	const char **pair = all_values(ctx, args, "criterion", EVAL_CRITERIA_MAX, &criteria.n);

	criteria.item = arena_array(ctx->a, struct criterion, criteria.n);
	for (int i = 0; i < criteria.n; i++) {
		struct criterion *c = &criteria.item[i];

		if (!split_pair(ctx->a, pair[i], &c->name, &c->sentence) ||
		    !str_only(c->name, NAME_BYTES) || c->name.n > NAME_BYTES_MAX ||
		    c->sentence.n > SENTENCE_BYTES_MAX)
			context_fail(
				ctx, EXIT_USAGE,
				"--criterion: expected NAME=SENTENCE, such as 'polite=The email "
				"is polite.'; the name has up to %d of a-z 0-9 - _, and the "
				"sentence up to %d bytes",
				NAME_BYTES_MAX, SENTENCE_BYTES_MAX);
		if (str_row(c->name, criteria.item, i))
			context_fail(ctx, EXIT_USAGE, "--criterion: two are named %s", c->name.p);
	}
	return criteria;
}

static const char *required_profile(struct context *ctx, const struct arguments *args)
{
	const char *name = command_profile_name(ctx, args);

	if (!name)
		context_fail(ctx, EXIT_USAGE,
			     "--profile is required unless there is just one profile; it names the "
			     "profile to evaluate");
	return name;
}

/* ---- the two forms ---- */

static int evaluate_file(struct context *ctx, const struct arguments *args)
{
	struct file_eval_options o = {.path = args->operand[0],
				      .format = input_options_format(ctx, args),
				      .today = input_options_today(ctx, args),
				      .criteria = read_criteria(ctx, args),
				      .n_sample = sample_size(ctx, args, 0),
				      .budget_micro_usd = budget_micro_usd(ctx, args),
				      .max_wrong = share(ctx, args, "max-wrong"),
				      .max_reviews = share(ctx, args, "max-reviews"),
				      .cache_path = command_value(args, "cache"),
				      .out_path = command_value(args, "out")};
	const char **profile = all_values(ctx, args, "profile", EVAL_PROFILES_MAX, &o.n_profile);

	if (!o.n_profile)
		profile[o.n_profile++] = required_profile(ctx, args);
	o.profile = profile;
	read_expects(ctx, args, &o);

	const struct file_eval_result result = file_eval_run(ctx, &o);

	if (result.report.p)
		command_print_json(ctx, args, result.report, file_eval_text);
	return result.exit_status;
}

static int evaluate_baseline(struct context *ctx, const struct arguments *args)
{
	static const char *const for_files[] = {"expect", "criterion", "max-wrong", "max-reviews",
						"cache",  "out",       "format",    "today"};

	for (size_t i = 0; i < ARRAY_LEN(for_files); i++)
		if (command_value(args, for_files[i]))
			context_fail(ctx, EXIT_USAGE, "--%s needs a FILE instead of --baseline",
				     for_files[i]);

	const struct evaluation_request request = {.baseline = command_value(args, "baseline"),
						   .profile = required_profile(ctx, args),
						   .n_sample =
							   sample_size(ctx, args, SAMPLE_DEFAULT),
						   .budget_micro_usd = budget_micro_usd(ctx, args),
						   .actor = ctx->actor};
	const struct eval_result result = eval_run(ctx, &request);

	command_print(ctx, args, result.comparison, comparison_text);
	return result.exit_status;
}

static int run(struct context *ctx, const struct arguments *args)
{
	if ((command_value(args, "baseline") != nullptr) == (args->n_operand > 0))
		context_fail(
			ctx, EXIT_USAGE,
			"expected either a FILE with rows to run, or --baseline with the batch "
			"whose jobs run again");
	return args->n_operand ? evaluate_file(ctx, args) : evaluate_baseline(ctx, args);
}

static const struct option options[] = {
	{"profile", "PROFILE", "a profile to evaluate; repeat it to compare several"},
	{"expect", "PATH=COLUMN", "the column with the right value for this path"},
	{"criterion", "NAME=TEXT", "a statement that judge.model answers with yes or no"},
	{"sample", "N", "rows drawn at random (default: all; 200 of a baseline)"},
	{"budget", "DOLLARS", "stop before it costs more than this (default: 5)"},
	{"max-wrong", "PERCENT", "exit with 1 if more rows are wrong and released"},
	{"max-reviews", "PERCENT", "exit with 1 if more rows are sent to review"},
	{"cache", "FILE", "keep the results here, and reuse them in the next run"},
	{"out", "FILE", "write a CSV sheet of all rows, with the wrong ones first"},
	{"json", nullptr, "print the report as JSON"},
	INPUT_OPTIONS,
	{"baseline", "BATCH", "run this batch's finished jobs instead of a FILE"},
	{.name = nullptr},
};

const struct command eval_command = {
	.name = "eval",
	.usage = "[OPTION...] FILE | --baseline BATCH",
	.summary = "Score profiles on labelled rows, or against past jobs",
	.option = options,
	.operands_max = 1,
	.operands = "expected at most one file",
	.run = run,
	.notes =
		"FILE is anything that `try` reads, or - for standard input. Its rows run here,\n"
		"without Kafka or a database. No model sees a column of --expect, and --expect\n"
		"and --criterion can be repeated. The limits apply to the last profile.\n"
		"\n"
		"With --baseline, the jobs run on the workers, under one profile. They release no\n"
		"output, publish no event and open no review, but they count against\n"
		"spend.daily_cap_usd.",
};
