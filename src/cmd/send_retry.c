/*
 * cmd/send_retry.c - `draftmill send retry` queues failed or unknown emails again.
 *
 * retry_emails() in sql/routines/email/emails.sql does the work, and a sender does the rest.
 */
#include "cmd/command.h"

#include <stdio.h>

enum { RESULT_BYTES_MAX = 64 << 10 };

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

/* Returns the result of send_retry_state. */
static const struct json *find_emails(struct context *ctx, const char *batch)
{
	const char *job_no =
		batch ? NULL
		      : member_str(command_find_job(ctx, ctx->args, "nothing was retried"),
				   "job_no")
				.p;
	const struct json *emails = context_query(ctx, SQL(send_retry_state), batch, job_no);

	if (json_kind(emails) != JSON_OBJECT)
		context_fail(
			ctx, EXIT_DATA, "%s",
			batch ? "--batch: no batch of this name has emails; `draftmill batch` "
				"lists them"
			      : "this job has no email, because it was not released with `send`");
	if (!batch && !member_int(emails, "failed") && !member_int(emails, "unknown"))
		context_fail(ctx, EXIT_DATA, "nothing was retried, because this email %s",
			     member_int(emails, "sent")	    ? "was sent"
			     : member_int(emails, "queued") ? "is still queued"
							    : "is canceled");
	return emails;
}

static int run(struct context *ctx, const struct arguments *args)
{
	enum { N_QUEUED, N_BLOCKED };
	const char *batch = command_value(ctx->args, "batch");
	const bool is_unknown = command_value(ctx->args, "unknown");
	struct buf text = BUF(RESULT_BYTES_MAX);
	struct json_out o = {.buf = &text};

	if (!batch == !ctx->args->n_operand)
		context_fail(ctx, EXIT_USAGE, "%s", ctx->args->command->operands);
	if (batch && command_value(ctx->args, "source"))
		context_fail(ctx, EXIT_USAGE, "--source requires a job id");
	const struct json *before = find_emails(ctx, batch);
	const char *job_no = member_str(before, "job_no").p, *n_confirmed = NULL;

	if (is_unknown && member_int(before, "unknown")) {
		fputs(terminal_filled(
			      ctx->a, before,
			      "warning: {unknown,#unknown email} may have been sent already, "
			      "so a retry can cause a duplicate\n"),
		      stderr);
		if (context_confirm(ctx, "nothing was retried") && batch)
			n_confirmed = arena_int(ctx->a, member_int(before, "unknown")).p;
	}
	const struct pg_rows *done =
		context_rows(ctx, SQL(send_retry), batch, job_no, is_unknown ? "true" : "false",
			     ctx->actor, n_confirmed);

	if (!pg_n(done))
		context_fail(ctx, EXIT_TEMPORARY,
			     "nothing was retried, because more emails have become unknown");
	json_open(&o, NULL, '{');
	json_put_int(&o, "retried", pg_int(done, 0, N_QUEUED));
	json_put_int(&o, "blocked", pg_int(done, 0, N_BLOCKED));
	json_put_bool(&o, "were_unknown", is_unknown);
	json_put_members(&o, context_query(ctx, SQL(send_retry_state), batch, job_no),
			 (const char *const[]){NULL});
	json_close(&o, '}');
	command_print_json(ctx, ctx->args, arena_take(ctx->a, &text), put_text);
	return job_no && pg_int(done, 0, N_QUEUED) == 0 ? EXIT_DATA : EXIT_DONE;
}

static const struct option options[] = {
	{"batch", "BATCH", "retry the emails of this batch"},
	{"unknown", NULL, "retry the unknown emails instead of the failed ones"},
	{"source", "SOURCE", "only match jobs from this source"},
	{"json", NULL, "print the counts as JSON"},
	{.name = NULL},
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
