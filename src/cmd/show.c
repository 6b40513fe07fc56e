/*
 * cmd/show.c - `draftmill show` prints a job's status, output and history.
 */
#include "cmd/shared/command.h"

#include "cmd/show/job_record.h"
#include "cmd/verify/errors.h"
#include "db/query.h"
#include "db/verify.h"

#include <stdio.h>

static int print_record(const struct command *self, const struct command_line *line, struct pg *pg)
{
	struct json *record;
	struct err err;

	if (job_record_load(pg, line->operand[0], command_value(line, "source"), &record, &err) !=
	    ST_OK)
		return command_fail(self, EXIT_UNAVAILABLE, err.text);

	const enum job_record kind = job_record_kind(record);
	int exit_status;

	if (kind == JOB_RECORD_NONE)
		exit_status = command_fail(self, EXIT_DATA,
					   "no job or dead letter has this id or number");
	else
		exit_status = command_print(self, line, record,
					    command_value(line, "full") ? job_record_full_text
									: job_record_text);
	if (exit_status == EXIT_DONE && kind == JOB_RECORD_SEVERAL)
		exit_status = command_fail(
			self, EXIT_DATA,
			"there are several matches; pass a number from the list, or --source");
	json_free(record);
	return exit_status;
}

static void put_warning(const struct json *result, struct terminal *term)
{
	terminal_ink(term, INK_RED);
	terminal_printf(term, "THIS JOB FAILS VERIFICATION. Do not trust what follows.\n");
	terminal_ink(term, INK_PLAIN);
	verify_put_errors(result, term);
	terminal_printf(term, "\n");
}

/* Verifies first, because a tampered row may keep the record from loading. They share a
 * snapshot. */
static int run(const struct command *self, const struct command_line *line)
{
	const struct verify_scope scope = {.job = line->operand[0],
					   .source = command_value(line, "source")};
	struct pg *pg = command_connect(self, line);
	struct json *result;
	struct err err;

	if (!pg)
		return EXIT_UNAVAILABLE;
	if (verify_run(pg, &scope, &result, &err) != ST_OK) {
		pg_free(pg);
		return command_fail(self, EXIT_UNAVAILABLE, err.text);
	}
	const bool verifies = member_int(result, "n_errors") == 0;
	if (!verifies && !command_value(line, "json"))
		command_print(self, line, result, put_warning);
	const int exit_status = print_record(self, line, pg);
	json_free(result);
	pg_free(pg);
	if (verifies)
		return exit_status;
	fflush(stdout);
	return command_fail(self, EXIT_NO,
			    "this job fails verification; `draftmill verify` lists the rows");
}

static const struct option options[] = {
	{"source", "SOURCE", "only match jobs from this source"},
	{"full", NULL, "add full drafts, the task, model calls and events"},
	{"json", NULL, "print the result as JSON"},
	{.name = NULL},
};

const struct command show_command = {
	.name = "show",
	.usage = "[--source SOURCE] [--full] [--json] JOB",
	.summary = "Show a job's output, status and history",
	.option = options,
	.operands_min = 1,
	.operands_max = 1,
	.operands = "expected one job id or number",
	.run = run,
	.notes =
		"JOB is the id or number of a job or a dead letter, or a job's data subject, or\n"
		"the value of one of its `name` or `email` variables. Several matches are listed.\n"
		"A warning is printed if the job's audit trail fails verification.",
};
