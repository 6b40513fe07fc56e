/*
 * cmd/withdraw.c - `draftmill withdraw` takes back a job in any state, with its output.
 */
#include "cmd/command.h"

#include "batch/control/withdraw.h"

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

static int run(struct context *ctx, const struct arguments *args)
{
	const struct withdraw_options withdraw = {.job = args->operand[0],
						  .source = command_value(args, "source"),
						  .note = command_value(args, "note")};
	const struct json *result;
	const int status = withdraw_run(ctx, &withdraw, &result);

	command_conclude(ctx, args, result, ctx->failure.status ? command_put_matches : put_text);
	return status;
}

static const struct option options[] = {
	{"note", "TEXT", "the reason, for the audit trail and the event"},
	{"source", "SOURCE", "only match jobs from this source"},
	{"json", nullptr, "print the result as JSON"},
	{.name = nullptr},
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
