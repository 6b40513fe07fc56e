/*
 * cmd/withdraw.c - `draftmill withdraw` takes back a job in any state, with its output.
 *
 * It exits with 0 only if that job is withdrawn in the audit trail.
 */
#include "cmd/shared/command.h"

#define REVISION "[job {job_no}, ][source {source}, ]revision {revision}[, batch {batch}]: {state}"

static void put_matches(const struct json *jobs, struct terminal *term)
{
	terminal_fill_each(term, jobs, "{id}, " REVISION "\n");
}

static void put_text(const struct json *result, struct terminal *term)
{
	const struct str found = member_str(result, "result");

	terminal_fill(term, result, "*{id}*[, revision {revision}]: ");
	terminal_fill(term, result,
		      str_is(found, "already_withdrawn")
			      ? "already withdrawn[ by {actor} at {at@}].\n"
			      : "withdrawn.\n");
	terminal_fill(term, result,
		      member_str(result, "released_at").p
			      ? "It was released at {released_at@}, so *it may have been sent "
				"already.*\nA `withdrawn` event tells consumers, and later exports "
				"leave it out.\n"
		      : str_is(found, "held") ? "It was on hold, and will never be released.\n"
					      : "It was not released, and never will be.\n");
	terminal_fill_each(term, json_get(result, "other_revisions"),
			   "This does not affect " REVISION "\n");
}

static void withdraw_stored(struct invocation *cmd, const char *job_no)
{
	const struct pg_rows *found = command_rows(cmd, SQL(withdraw_output), job_no,
						   command_user_name(), command_value(cmd, "note"));
	const struct json *result =
		command_query(cmd, SQL(withdraw_result), job_no, pg_text(found, 0, 0).p);

	if (str_is(pg_text(found, 0, 0), "no_output"))
		command_die(
			cmd, EXIT_DATA, "%s",
			terminal_filled(cmd->a, result,
					member_bool(result, "is_replaced")
						? "this revision was replaced; to withdraw the "
						  "new one: draftmill withdraw {id}"
						: "{id} has no output; `draftmill show {job_no}` "
						  "explains why"));
	command_print(cmd, result, put_text);
}

/* Returns false if a worker has stored the job meanwhile, or a correction has replaced it. */
static bool withdraw_expected(struct invocation *cmd, const struct json *job)
{
	const struct str found =
		pg_text(command_rows(cmd, SQL(withdraw_expected), member_str(job, "key").p,
				     command_user_name()),
			0, 0);
	struct buf text = BUF(MESSAGE_BYTES_MAX);
	struct json_out o = {.buf = &text};

	if (!found.p)
		return false;
	if (command_value(cmd, "note"))
		command_error(cmd,
			      "the note is not kept, because no worker has stored this job yet");
	json_open(&o, NULL, '{');
	json_put_str(&o, "result", found);
	json_put_null(&o, "released_at");
	json_put_members(&o, job, (const char *const[]){"key", "batch", "state", NULL});
	json_close(&o, '}');
	command_print_json(cmd, arena_take(cmd->a, &text), put_text);
	return true;
}

static const struct json *find_job(struct invocation *cmd)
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
			"number from the list, or add --source");
	}
	return json_item(jobs, 0);
}

static int run(struct invocation *cmd)
{
	enum { ATTEMPTS_MAX = 10 };

	for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
		const struct json *job = find_job(cmd);

		if (member_str(job, "job_no").p)
			withdraw_stored(cmd, member_str(job, "job_no").p);
		else if (!withdraw_expected(cmd, job))
			continue;
		return EXIT_DONE;
	}
	command_die(cmd, EXIT_TEMPORARY, "nothing was withdrawn, because the job keeps changing");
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
	.notes =
		"JOB is the id or number of a job in any state. Unless it is released, it never\n"
		"will be, and submitting its row again does not bring it back. A released output\n"
		"may have been sent already: an event tells consumers, and later exports leave it\n"
		"out. Withdrawing cannot be undone.",
};
