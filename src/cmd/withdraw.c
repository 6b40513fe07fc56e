/*
 * cmd/withdraw.c - `draftmill withdraw` takes an output back, whether it is held or released.
 *
 * It exits with 0 only if a person's withdrawal of that output is in the audit trail.
 */
#include "cmd/shared/command.h"

#include "db/query.h"

#include <stdio.h>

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

static int withdraw(const struct command *self, const struct command_line *line, struct pg *pg,
		    const char *job_no)
{
	const char *const param[] = {job_no, command_user_name(), command_value(line, "note")};
	struct terminal error = TERMINAL(false);
	struct pg_rows *found;
	struct json *result;
	struct err err;

	if (pg_query(pg, SQL(withdraw_output), param, 3, &found, &err) != ST_OK)
		return command_fail(self, pg_was_refused(pg) ? EXIT_DATA : EXIT_UNAVAILABLE,
				    err.text);

	const enum status status =
		query_json(pg, SQL(withdraw_result),
			   (const char *const[]){job_no, pg_text(found, 0, 0).p}, 2, &result, &err);

	pg_rows_free(found);
	if (status != ST_OK)
		return command_fail(self, EXIT_UNAVAILABLE, err.text);

	const char *refusal = refusal_of(result);

	if (refusal)
		terminal_fill(&error, result, refusal);

	const int exit_status = refusal ? command_fail(self, EXIT_DATA, error.text.p)
					: command_print(self, line, result, put_text);

	buf_release(&error.text);
	json_free(result);
	return exit_status;
}

static int find_and_withdraw(const struct command *self, const struct command_line *line,
			     struct pg *pg)
{
	const char *name = line->operand[0];
	int64_t number;
	const char *const param[] = {str_to_int(str_c(name), 0, INT64_MAX, &number) ? name : NULL,
				     name, command_value(line, "source")};
	struct json *jobs;
	struct err err;
	int exit_status;

	if (query_json(pg, SQL(withdraw_find), param, 3, &jobs, &err) != ST_OK)
		return command_fail(self, EXIT_UNAVAILABLE, err.text);
	if (json_size(jobs) == 0) {
		exit_status = command_fail(self, EXIT_DATA, "no job has this id or number");
	} else if (json_size(jobs) == 1) {
		exit_status = withdraw(self, line, pg, member_str(json_item(jobs, 0), "job_no").p);
	} else {
		command_print(self, line, jobs, put_matches);
		fflush(stdout);
		exit_status = command_fail(self, EXIT_DATA,
					   "nothing was withdrawn, because this id has several "
					   "matches; pass a job number from the list");
	}
	json_free(jobs);
	return exit_status;
}

static int run(const struct command *self, const struct command_line *line)
{
	struct pg *pg = command_connect(self, line);

	if (!pg)
		return EXIT_UNAVAILABLE;

	const int exit_status = find_and_withdraw(self, line, pg);

	pg_free(pg);
	return exit_status;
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
