/*
 * cmd/show.c - `draftmill show` prints the job record of one job: why was this text sent?
 */
#include "cmd/shared/command.h"

#include "cmd/show/job_record.h"
#include "cmd/verify/trail.h"
#include "db/ask.h"

#include <stdio.h>

static int print_record(const struct command *self, const struct command_line *line, struct pg *pg)
{
	struct json *file;
	struct err err;

	if (job_record_load(pg, line->operand[0], command_value(line, "source"), &file, &err) !=
	    ST_OK)
		return command_fail(self, EXIT_UNAVAILABLE, err.text);
	enum job_record kind = job_record_kind(file);
	int exit_status = kind == JOB_RECORD_NONE
				  ? command_fail(self, EXIT_DATA,
						 "no job and no dead letter has this number or id")
				  : command_print(self, line, file, job_record_text);
	if (exit_status == EXIT_DONE && kind == JOB_RECORD_SEVERAL)
		exit_status = command_fail(
			self, EXIT_DATA,
			"several have this id: name one by its number, or give --source");
	json_free(file);
	return exit_status;
}

static void put_warning(const struct json *result, struct terminal *term)
{
	terminal_ink(term, INK_RED);
	terminal_printf(term, "THIS JOB DOES NOT VERIFY. Do not trust what follows.\n");
	terminal_ink(term, INK_PLAIN);
	verify_put_faults(result, term);
	terminal_printf(term, "\n");
}

/* Verifies first, because a changed row may keep the review from loading. Both see one snapshot. */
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
	const bool verifies = ask_number(result, "n_faults") == 0;
	if (!verifies && !command_value(line, "json"))
		command_print(self, line, result, put_warning);
	const int exit_status = print_record(self, line, pg);
	json_free(result);
	pg_free(pg);
	if (verifies)
		return exit_status;
	fflush(stdout);
	return command_fail(self, EXIT_NO,
			    "this job does not verify; `draftmill verify` names the rows");
}

static const struct option options[] = {
	{"source", "SOURCE", "take the job of this source"},
	{"json", NULL, "print the answer as JSON"},
	{.name = NULL},
};

const struct command show_command = {
	.name = "show",
	.usage = "[--source SOURCE] [--json] JOB",
	.summary = "Shows all that is known of one job",
	.option = options,
	.operands_min = 1,
	.operands_max = 1,
	.operands = "give one job: its id or its number",
	.run = run,
	.notes = "JOB is a job's id or number. It shows the task, the drafts, the critiques,\n"
		 "the calls and the decisions, and warns if the job's trail does not verify.",
};
