/*
 * cmd/withdraw.c - `draftmill withdraw` takes back a job in any state, with its output.
 *
 * It exits with 0 only if that job is withdrawn in the audit trail.
 */
#include "cmd/command.h"

/* @email is a result of email_fate() in SQL, or absent if draftmill does not send this output. */
static const char *describe_release(struct str email)
{
#define RELEASED "It was released at {released_at@}, "
	if (!email.p)
		return RELEASED
			"so *it may have been used already.*\n"
			"A `withdrawn` event tells consumers, and later exports leave it out.\n";
	if (str_is(email, "canceled"))
		return RELEASED "but its email is canceled, and will never be sent.\n";
	if (str_is(email, "sent"))
		return RELEASED "and *its email was already sent.*\n";
	if (str_is(email, "unknown"))
		return RELEASED "and *it is unknown whether its email was sent.*\n"
				"It cannot be retried anymore.\n";
	return RELEASED "and *its email is being sent right now.*\n"
			"That cannot be stopped. For the result: draftmill show {job_no}\n";
}

static void put_text(const struct json *result, struct terminal *term)
{
	const struct str found = member_str(result, "result");

	terminal_fill(term, result, "*{id}*[, revision {revision}]: ");
	terminal_fill(term, result,
		      str_is(found, "already_withdrawn")
			      ? "already withdrawn[ by {actor} ({login}) at {at@}].\n"
			      : "withdrawn.\n");
	terminal_fill(term, result,
		      member_str(result, "released_at").p
			      ? describe_release(member_str(result, "email"))
		      : str_is(found, "held") ? "It was on hold, and will never be released.\n"
					      : "It was not released, and never will be.\n");
	terminal_fill_each(term, json_get(result, "other_revisions"),
			   "This does not affect " JOB_REVISION "\n");
}

static void withdraw_stored(struct context *ctx, const char *job_no)
{
	const struct pg_rows *found = context_rows(ctx, SQL(withdraw_output), job_no, ctx->actor,
						   command_value(ctx->args, "note"));
	const struct json *result =
		context_query(ctx, SQL(withdraw_result), job_no, pg_text(found, 0, 0).p);

	if (str_is(pg_text(found, 0, 0), "no_output"))
		context_fail(
			ctx, EXIT_DATA, "%s",
			terminal_filled(ctx->a, result,
					member_bool(result, "is_replaced")
						? "this revision was replaced; to withdraw the "
						  "new one: draftmill withdraw {id}"
						: "{id} has no output; `draftmill show {job_no}` "
						  "explains why"));
	command_print(ctx, ctx->args, result, put_text);
}

/* Returns false if a worker has stored the job meanwhile, or a correction has replaced it. */
static bool withdraw_expected(struct context *ctx, const struct json *job)
{
	const struct str found = pg_text(
		context_rows(ctx, SQL(withdraw_expected), member_str(job, "key").p, ctx->actor), 0,
		0);
	struct buf text = BUF(MESSAGE_BYTES_MAX);
	struct json_out o = {.buf = &text};

	if (!found.p)
		return false;
	if (command_value(ctx->args, "note"))
		context_error(ctx,
			      "the note is not kept, because no worker has stored this job yet");
	json_open(&o, NULL, '{');
	json_put_str(&o, "result", found);
	json_put_null(&o, "released_at");
	json_put_members(&o, job, (const char *const[]){"key", "batch", "state", NULL});
	json_close(&o, '}');
	command_print_json(ctx, ctx->args, arena_take(ctx->a, &text), put_text);
	return true;
}

static int run(struct context *ctx, const struct arguments *args)
{
	enum { ATTEMPTS_MAX = 10 };

	for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
		const struct json *job = command_find_job(ctx, ctx->args, "nothing was withdrawn");

		if (member_str(job, "job_no").p)
			withdraw_stored(ctx, member_str(job, "job_no").p);
		else if (!withdraw_expected(ctx, job))
			continue;
		return EXIT_DONE;
	}
	context_fail(ctx, EXIT_TEMPORARY, "nothing was withdrawn, because the job keeps changing");
}

static const struct option options[] = {
	{"note", "TEXT", "the reason, for the audit trail and the event"},
	{"source", "SOURCE", "only match jobs from this source"},
	{"json", NULL, "print the result as JSON"},
	{.name = NULL},
};

const struct command withdraw_command = {
	.name = "withdraw",
	.usage = "[--note TEXT] [--source SOURCE] [--json] JOB",
	.summary = "Take back a job or its output",
	.option = options,
	.operands_min = 1,
	.operands_max = 1,
	.operands = "expected one job id or number",
	.run = run,
	.notes = "JOB is the id or number of a job in any state. Unless it is released, it never\n"
		 "will be, and submitting its row again does not bring it back. An email that\n"
		 "draftmill has not sent yet is canceled. For a released output, an event tells\n"
		 "consumers, and later exports leave it out. Withdrawing cannot be undone.",
};
