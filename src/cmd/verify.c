/*
 * cmd/verify.c - `draftmill verify` checks the audit trail for tampering.
 */
#include "cmd/command.h"

#include "base/time/timestamp.h"
#include "tools/verify/verify.h"

static void put_affected(const struct json *results, struct terminal *term)
{
	const struct json *jobs = json_get(results, "affected_jobs");

	if (json_size(jobs) == 0)
		return;
	terminal_fill(term, results,
		      "The database has lost commits: {loss}.\n"
		      "These jobs were affected, because it lacks an event that they published:\n");
	for (size_t i = 0; i < json_size(jobs); i++)
		terminal_fill(term, json_item(jobs, i),
			      "  job {job_no} ({id})[, batch {batch}]"
			      "[, output released with delivery_key {delivery_key}]"
			      "[, output released, and {sender} may have emailed it]\n");
	terminal_printf(term, "They run again and may end differently. Do not rerun those with an "
			      "output, because it may have been sent.\n\n");
}

static void put_result(const struct json *result, struct terminal *term)
{
	const struct json *results = json_get(result, "results");
	const bool has_errors = member_int(result, "n_errors") > 0;

	verify_put_errors(result, term);
	if (has_errors)
		terminal_printf(term, "\n");
	put_affected(results, term);
	terminal_fill(term, result,
		      "Checked {n_rows#row} of {n_jobs#job}[ and {n_dead_letters#dead letter}]"
		      "[, {n_erased} erased].\n");
	terminal_fill_each(term, json_get(result, "dropped_months"),
			   "{month} was dropped by {login} at {at@}.\n");
	if (results)
		terminal_fill(term, results,
			      "Compared {n_events#event} on {topic}"
			      "[; {n_expired} more have expired].\n");
	if (!has_errors && verify_why_empty(result))
		return;
	terminal_style(term, has_errors ? TERMINAL_RED : TERMINAL_GREEN);
	terminal_fill(term, result,
		      has_errors ? "The audit trail fails verification: {n_errors#error}.\n"
				 : "The audit trail is intact.\n");
	terminal_style(term, TERMINAL_PLAIN);
}

static int run(struct context *ctx, const struct arguments *args)
{
	const struct verify_scope scope = {
		.job = args->operand[0],
		.source = command_value(args, "source"),
		.batch = command_value(args, "batch"),
		.month = command_value(args, "month"),
	};
	int64_t month_ms;

	if ((scope.job != nullptr) + (scope.batch != nullptr) + (scope.month != nullptr) > 1)
		context_fail(ctx, EXIT_USAGE, "expected only one of JOB, --batch and --month");
	if (scope.source && !scope.job)
		context_fail(ctx, EXIT_USAGE, "--source requires a job id");
	if (scope.month &&
	    !timestamp_read(arena_printf(ctx->a, "%s-01T00:00:00Z", scope.month), &month_ms))
		context_fail(ctx, EXIT_USAGE, "--month: expected YYYY-MM, such as 2026-12");

	const struct json *result = verify_trail(ctx, scope, command_value(args, "results"));

	command_print(ctx, args, result, put_result);
	if (member_int(result, "n_errors"))
		return EXIT_NO;
	if (verify_why_empty(result))
		context_fail(ctx, EXIT_DATA, "%s", verify_why_empty(result));
	return EXIT_DONE;
}

static const struct option options[] = {
	{"batch", "BATCH", "check only this batch"},
	{"month", "YYYY-MM", "check only this month, in UTC"},
	{"source", "SOURCE", "only match jobs from this source"},
	{"results", nullptr, "also compare with the events on the results topic"},
	{"json", nullptr, "print the result as JSON"},
	{.name = nullptr},
};

const struct command verify_command = {
	.name = "verify",
	.usage = "[OPTION...] [JOB]",
	.summary = "Check the audit trail for changed, added or deleted rows",
	.option = options,
	.operands_max = 1,
	.operands = "expected at most one job id or number",
	.run = run,
	.notes = "Without JOB, --batch or --month, the whole audit trail is checked. Nothing is\n"
		 "modified. Only --results can detect a job that was deleted entirely or a hash\n"
		 "chain that was recomputed. It also lists the jobs that were affected when a\n"
		 "failover or a restore lost commits.",
};
