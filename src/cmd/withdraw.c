/*
 * cmd/withdraw.c - `draftmill withdraw` takes an output back, whether it is held or released.
 *
 * It exits with 0 only if a person's withdrawal of that output is in the audit trail.
 */
#include "cmd/shared/command.h"

#define REVISION "job {job_no}[, source {source}][, revision {revision}][, batch {batch}]: {state}"

static void put_matches(const struct json *jobs, struct terminal *term)
{
	terminal_fill_each(term, jobs, "{id}, " REVISION "\n");
}

static void put_text(const struct json *result, struct terminal *term)
{
	terminal_fill(term, result, "*{id}*[, revision {revision}]: ");
	terminal_fill(term, result,
		      str_is(member_str(result, "result"), "already_withdrawn")
			      ? "already withdrawn by {actor} at {at@}.\n"
			      : "withdrawn.\n");
	terminal_fill(term, result,
		      member_str(result, "released_at").p
			      ? "It was released at {released_at@}, so *it may have been sent "
				"already.*\nA `withdrawn` event tells consumers, and later exports "
				"leave it out.\n"
			      : "It was on hold, and will never be released.\n");
	terminal_fill_each(term, json_get(result, "other_revisions"),
			   "This does not affect " REVISION "\n");
}

/* Returns why nothing was withdrawn, as a template, or NULL if the output is withdrawn. */
static const char *refusal_of(const struct json *result)
{
	const struct str found = member_str(result, "result"), why = member_str(result, "reason");

	if (str_is(found, "running"))
		return "{id} is still running, so it has no output yet; try again when it has "
		       "finished";
	if (str_is(found, "needs_review"))
		return "{id} is in review, so it has no output; reject it in `draftmill ui`";
	if (member_str(result, "replaced_by").p)
		return "this revision of {id} was replaced; to withdraw the new one: draftmill "
		       "withdraw {replaced_by}";
	if (str_is(found, "canceled"))
		return "{id} is withdrawn, but its batch was canceled at the same moment, so its "
		       "row may have been submitted again; check with `draftmill show {id}`";
	if (str_is(found, "no_output"))
		return "{id} has no output; `draftmill show {job_no}` explains why";
	/* A held output with a defect may be written again, if its batch was canceled. */
	if (!str_is(why, "withdrawn") &&
	    !(str_is(why, "defect") && member_str(result, "released_at").p))
		return "nothing to withdraw: this output of {id} will never be released, because "
		       "{detail}";
	return NULL;
}

static void withdraw(struct invocation *cmd, const char *job_no)
{
	const struct pg_rows *found = command_rows(cmd, SQL(withdraw_output), job_no,
						   command_user_name(), command_value(cmd, "note"));
	const struct json *result =
		command_query(cmd, SQL(withdraw_result), job_no, pg_text(found, 0, 0).p);
	const char *refusal = refusal_of(result);

	if (refusal)
		command_die(cmd, EXIT_DATA, "%s", terminal_filled(cmd->a, result, refusal));
	command_print(cmd, result, put_text);
}

static int run(struct invocation *cmd)
{
	const char *name = cmd->operand[0];
	const bool is_number = str_to_int(str_c(name), 0, INT64_MAX, &(int64_t){0});
	const struct json *jobs = command_query(cmd, SQL(withdraw_find), is_number ? name : NULL,
						name, command_value(cmd, "source"));

	if (json_size(jobs) == 0)
		command_die(cmd, EXIT_DATA, "no job has this id or number");
	if (json_size(jobs) > 1) {
		command_print(cmd, jobs, put_matches);
		command_die(
			cmd, EXIT_DATA,
			"nothing was withdrawn, because this id has several matches; pass a job "
			"number from the list");
	}
	withdraw(cmd, member_str(json_item(jobs, 0), "job_no").p);
	return EXIT_DONE;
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
	.summary = "Take back a held or released output",
	.option = options,
	.operands_min = 1,
	.operands_max = 1,
	.operands = "expected one job id or number",
	.run = run,
	.notes = "JOB is the id or number of a job. A held output will never be released. A\n"
		 "released one may have been sent already: an event tells consumers, and later\n"
		 "exports leave it out. Withdrawing cannot be undone.",
};
