/*
 * cmd/eval.c - `draftmill eval` runs past jobs again under another profile, and compares the pairs.
 *
 * It stores the evaluation jobs, waits for the workers, and prints the comparison. Once the jobs
 * are stored, nothing depends on this process, and `report` can print the same comparison later.
 */
#include "cmd/eval/comparison.h"

#include "admin/evaluation.h"
#include "base/decimal.h"
#include "cmd/shared/wait.h"
#include "db/query.h"

#include <stdio.h>

enum { SAMPLE_DEFAULT = 200, SAMPLE_MAX = 100000, BUDGET_DEFAULT_MICRO_USD = 5 * ONE_USD };

/* Waits until all jobs have finished, or sets *is_stopped if they cannot for now. */
static enum status await_jobs(struct invocation *cmd, const char *batch, bool *is_stopped,
			      struct err *err)
{
	static const char *const obstacles[] = {"paused", "day", NULL};
	struct wait wait = {.batch = batch, .goal = UNTIL_FINISHED, .obstacles = obstacles};
	const enum status status = wait_for_batch(&cmd->pg, &cmd->settings, &wait, err);

	wait_explain(&wait);
	json_free(wait.causes);
	*is_stopped = wait.n_left > 0;
	return status;
}

static int evaluate(struct invocation *cmd, const struct evaluation_request *request)
{
	struct evaluation evaluation;
	struct json *comparison;
	struct err err;
	bool is_stopped = false;

	if (evaluation_start(cmd->a, cmd->pg, cmd->profiles, request, &evaluation, &err) != ST_OK)
		return command_fail(cmd, evaluation.is_refused ? EXIT_DATA : EXIT_UNAVAILABLE,
				    err.text);
	if (evaluation.n_rejected)
		terminal_error(
			NULL, 0,
			arena_printf(
				cmd->a, "The profile rejects %d of %d sampled jobs, for example",
				evaluation.n_rejected, evaluation.n_rejected + evaluation.n_jobs)
				.p,
			evaluation.rejection.text);
	if (!evaluation.batch)
		return command_fail(cmd, EXIT_DATA,
				    evaluation.n_rejected
					    ? "--profile: no job is left to run"
					    : "--baseline: no finished jobs found in this batch; "
					      "`draftmill batch` lists the batches");
	fprintf(stderr,
		"Started %s with %d job%s and a budget of %s. It continues if you stop waiting.\n"
		"To see the result later: draftmill report --batch %s\n",
		evaluation.batch, evaluation.n_jobs, plural(evaluation.n_jobs),
		usd_format(request->budget_micro_usd).text, evaluation.batch);
	if (await_jobs(cmd, evaluation.batch, &is_stopped, &err) != ST_OK ||
	    query_json(cmd->pg, SQL(comparison_result), &evaluation.batch, 1, &comparison, &err) !=
		    ST_OK)
		return command_fail(cmd, EXIT_TEMPORARY, err.text);
	fputc('\n', stderr);

	if (command_print(cmd, command_keep(cmd, comparison), comparison_text) != EXIT_DONE)
		return cmd->failure;
	return is_stopped ? EXIT_PAUSED : evaluation.n_rejected ? EXIT_DATA : EXIT_DONE;
}

/* Returns an error message, or NULL. */
static const char *read_options(const struct invocation *cmd, struct evaluation_request *out)
{
	const char *sample = command_value(cmd, "sample"), *budget = command_value(cmd, "budget");

	*out = (struct evaluation_request){.baseline = command_value(cmd, "baseline"),
					   .profile = command_value(cmd, "profile"),
					   .n_sample = SAMPLE_DEFAULT,
					   .budget_micro_usd = BUDGET_DEFAULT_MICRO_USD,
					   .actor = command_user_name()};
	if (!out->baseline)
		return "--baseline is required; it names the batch whose jobs run again";
	if (!out->profile)
		return "--profile is required; it names the profile to evaluate";
	if (sample && !str_to_int(str_c(sample), 1, SAMPLE_MAX, &out->n_sample))
		return "--sample: expected an integer from 1 to 100000";
	if (budget && !usd_read(str_c(budget), &out->budget_micro_usd))
		return "--budget: expected US dollars, such as 20 or 0.50";
	return NULL;
}

static int run(struct invocation *cmd)
{
	struct evaluation_request request;
	const char *error = read_options(cmd, &request);
	struct err err;

	if (error)
		return command_fail(cmd, EXIT_USAGE, error);
	if (command_refuses_evaluation(cmd, request.baseline) ||
	    !command_profiles(cmd, request.profile))
		return cmd->failure;
	if (!profiles_named(cmd->profiles, str_c(request.profile), &err)) {
		err_at(&err, "--profile: ");
		return command_fail(cmd, EXIT_DATA, err.text);
	}
	return command_connect(cmd) ? evaluate(cmd, &request) : cmd->failure;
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
	.usage = "--baseline BATCH --profile PROFILE [OPTION...]",
	.summary = "Run past jobs under another profile, and compare the results",
	.option = options,
	.run = run,
	.notes =
		"The jobs run on the workers, but release no output, publish no event and open no\n"
		"review. They count against spend.daily_cap_usd.",
};
