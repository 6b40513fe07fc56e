/*
 * cmd/eval.c - `draftmill eval` runs past jobs again under another profile, and compares the pairs.
 *
 * It stores the evaluation jobs, waits for the workers, and prints the comparison. Once the jobs
 * are stored, nothing depends on this process, and `report` can print the same comparison later.
 */
#include "tools/eval/comparison.h"

#include "base/number/decimal.h"
#include "io/db/query.h"
#include "mailing/batch/wait.h"
#include "tools/eval/evaluation.h"

#include <stdio.h>

enum { SAMPLE_DEFAULT = 200, SAMPLE_MAX = 100000, BUDGET_DEFAULT_MICRO_USD = 5 * ONE_USD };

/* Returns false unless that is why no job is left. */
static bool explain_missing(struct context *ctx, struct str missing_variables)
{
	struct terminal term = TERMINAL(false);
	struct json *missing;

	if (!missing_variables.p || json_read(missing_variables, &missing, &ctx->err) != JSON_OK)
		return false;
	comparison_put_missing(context_keep(ctx, missing), &term);
	fputs(buf_view(&term.text).p, stderr);
	buf_release(&term.text);
	return json_size(missing) > 0;
}

static struct evaluation start(struct context *ctx, const struct evaluation_request *request)
{
	struct evaluation evaluation;
	struct err err;

	if (evaluation_start(ctx->a, context_connect(ctx), ctx->profiles, request, &evaluation,
			     &err) != ST_OK)
		context_fail(ctx, evaluation.is_refused ? EXIT_DATA : EXIT_UNAVAILABLE, "%s",
			     err.text);
	if (evaluation.n_rejected && !explain_missing(ctx, evaluation.missing_variables))
		terminal_error(
			NULL, 0,
			arena_printf(
				ctx->a, "The profile rejects %d of %d sampled jobs, for example",
				evaluation.n_rejected, evaluation.n_rejected + evaluation.n_jobs)
				.p,
			evaluation.rejection.text);
	if (!evaluation.batch)
		context_fail(ctx, EXIT_DATA, "%s",
			     evaluation.n_rejected
				     ? "--profile: no job is left to run"
				     : "--baseline: no finished jobs found in this batch "
				       "that a model wrote; `draftmill batch` lists the batches");
	fprintf(stderr,
		"Started %s with %d job%s and a budget of %s. It continues if you stop waiting.\n"
		"To see the result later: draftmill report --batch %s\n",
		evaluation.batch, evaluation.n_jobs, plural(evaluation.n_jobs),
		usd_format(request->budget_micro_usd).text, evaluation.batch);
	return evaluation;
}

static void read_options(struct context *ctx, struct evaluation_request *out)
{
	const char *sample = command_value(ctx->args, "sample"),
		   *budget = command_value(ctx->args, "budget");

	*out = (struct evaluation_request){.baseline = command_value(ctx->args, "baseline"),
					   .profile = command_profile_name(ctx, ctx->args),
					   .n_sample = SAMPLE_DEFAULT,
					   .budget_micro_usd = BUDGET_DEFAULT_MICRO_USD,
					   .actor = ctx->actor};
	if (!out->baseline)
		context_fail(ctx, EXIT_USAGE,
			     "--baseline is required; it names the batch whose jobs run again");
	if (!out->profile)
		context_fail(ctx, EXIT_USAGE,
			     "--profile is required unless there is just one profile; it names the "
			     "profile to evaluate");
	if (sample && !str_to_int(str_c(sample), 1, SAMPLE_MAX, &out->n_sample))
		context_fail(ctx, EXIT_USAGE, "--sample: expected an integer from 1 to 100000");
	if (budget && !usd_read(str_c(budget), &out->budget_micro_usd))
		context_fail(ctx, EXIT_USAGE, "--budget: expected US dollars, such as 20 or 0.50");
}

static int run(struct context *ctx, const struct arguments *args)
{
	static const char *const obstacles[] = {"paused", "day", NULL};
	struct evaluation_request request;
	struct err err;

	read_options(ctx, &request);
	context_refuse_evaluation(ctx, request.baseline);
	context_profiles(ctx, request.profile);
	if (!profiles_named(ctx->profiles, str_c(request.profile), &err))
		context_fail(ctx, EXIT_DATA, "--profile: %s", err.text);

	const struct evaluation evaluation = start(ctx, &request);
	struct wait wait = {
		.batch = evaluation.batch, .goal = UNTIL_FINISHED, .obstacles = obstacles};

	ctx->activity = ACTIVITY_REPEATABLE;
	wait_for_batch(ctx, &wait);
	wait_explain(&wait);
	fputc('\n', stderr);
	command_print(ctx, ctx->args, context_query(ctx, SQL(comparison_result), evaluation.batch),
		      comparison_text);
	return wait.n_left ? EXIT_PAUSED : evaluation.n_rejected ? EXIT_DATA : EXIT_DONE;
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
