/*
 * cmd/send_retry.c - `draftmill send retry` queues failed or unknown emails again.
 */
#include "cmd/command.h"

#include "batch/control/retry.h"

static void put_command(const struct json *result, const char *option, struct terminal *term)
{
	terminal_printf(term, "  draftmill send retry%s", option);
	terminal_fill(term, result, "[ --batch '{batch}'][ {job_no}]\n");
}

static void put_text(const struct json *result, struct terminal *term)
{
	terminal_fill(
		term, result,
		"Queued {retried,#email} again.\n"
		"[{blocked,#email} cannot be retried: withdrawn, erased, pruned, replaced or past "
		"the deadline.\n]");
	if (member_int(result, "retried"))
		terminal_fill(term, result,
			      member_bool(result, "is_paused")
				      ? "Nothing is sent until the batch is resumed.\n"
				      : "[Nothing is sent yet, because {sender_problem}.\n]");
	if (member_bool(result, "were_unknown") && member_int(result, "failed")) {
		terminal_fill(term, result, "Left {failed,#failed email}. To retry:\n");
		put_command(result, "", term);
	} else if (!member_bool(result, "were_unknown") && member_int(result, "unknown")) {
		terminal_fill(
			term, result,
			"Left {unknown,#unknown email}, which may have been sent. To retry at "
			"the risk of a duplicate:\n");
		put_command(result, " --unknown", term);
	}
}

static int run(struct context *ctx, const struct arguments *args)
{
	const struct retry_options retry = {.batch = command_value(args, "batch"),
					    .job = args->operand[0],
					    .source = command_value(args, "source"),
					    .is_unknown = command_value(args, "unknown")};
	const struct json *result;

	if (!retry.batch == !retry.job)
		context_fail(ctx, EXIT_USAGE, "%s", args->command->operands);
	if (retry.batch && retry.source)
		context_fail(ctx, EXIT_USAGE, "--source requires a job id");
	const int status = retry_run(ctx, &retry, &result);

	command_conclude(ctx, args, result, ctx->failure.status ? command_put_matches : put_text);
	return status;
}

static const struct option options[] = {
	{"batch", "BATCH", "retry the emails of this batch"},
	{"unknown", nullptr, "retry the unknown emails instead of the failed ones"},
	{"source", "SOURCE", "only match jobs from this source"},
	{"json", nullptr, "print the counts as JSON"},
	{.name = nullptr},
};

const struct command send_retry_command = {
	.name = "send retry",
	.usage = "[--unknown] [OPTION...] --batch BATCH | JOB",
	.summary = "Queue failed or unknown emails again",
	.option = options,
	.operands_max = 1,
	.operands = "expected either --batch BATCH or one job id or number",
	.run = run,
	.notes = "An unknown email may have been sent, so look for its Message-ID in the relay's\n"
		 "log first; at a terminal, --unknown asks for confirmation. A canceled email\n"
		 "cannot be retried. If the address was wrong, submit the corrected row instead.",
};
