/*
 * tools/eval/eval.c - stores the evaluation jobs, waits for the workers, and reads the comparison.
 *
 * Once the jobs are stored, nothing depends on this process, and `report` can print the same
 * comparison later.
 */
#include "tools/eval/eval.h"

#include "base/number/decimal.h"
#include "batch/control/wait.h"
#include "tools/eval/comparison.h"

#include <stdio.h>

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
			nullptr, 0,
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

struct eval_result eval_run(struct context *ctx, const struct evaluation_request *request)
{
	static const char *const obstacles[] = {"paused", "day", nullptr};
	struct err err;

	context_refuse_evaluation(ctx, request->baseline);
	context_profiles(ctx, request->profile);
	if (!profiles_named(ctx->profiles, str_c(request->profile), &err))
		context_fail(ctx, EXIT_DATA, "--profile: %s", err.text);

	const struct evaluation evaluation = start(ctx, request);
	struct wait wait = {
		.batch = evaluation.batch, .goal = UNTIL_FINISHED, .obstacles = obstacles};

	ctx->activity = ACTIVITY_REPEATABLE;
	wait_for_batch(ctx, &wait);
	wait_explain(&wait);
	fputc('\n', stderr);

	const int exit_status = wait.n_left		? EXIT_PAUSED
				: evaluation.n_rejected ? EXIT_DATA
							: EXIT_DONE;

	return (struct eval_result){context_query(ctx, SQL(comparison_result), evaluation.batch),
				    exit_status};
}
