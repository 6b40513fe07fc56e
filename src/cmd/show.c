/*
 * cmd/show.c - `draftmill show` prints a job's status, output and history.
 */
#include "cmd/command.h"

#include "tools/show/show.h"

#include <unistd.h>

static int run(struct context *ctx, const struct arguments *args)
{
	const struct job_history_options options = {.name = args->operand[0],
						    .source = command_value(args, "source"),
						    .has_bodies =
							    command_value(args, "full") != nullptr,
						    .omits_readings = !command_value(args, "json")};
	const enum show_format format = command_value(args, "json") ? SHOW_JSON
					: options.has_bodies	    ? SHOW_FULL
								    : SHOW_BRIEF;
	struct terminal term = TERMINAL(terminal_wants_color(STDOUT_FILENO));
	struct job_history history;

	ctx->activity = ACTIVITY_READ;

	const enum status status =
		job_history_read(ctx->a, context_connect(ctx), &options, &history, &ctx->err);
	const bool is_altered = member_int(history.verification, "n_errors") > 0;

	if (format != SHOW_JSON)
		show_warning(&history, &term);

	const char *error = status == ST_OK ? show_print(&history, format, &term) : ctx->err.text;

	job_history_release(&history);
	if (!terminal_print(&term))
		context_fail(ctx, EXIT_IO, "the output is over 256 MiB");
	if (error)
		context_error(ctx, error);
	if (is_altered)
		context_fail(ctx, EXIT_NO,
			     "this job fails verification; `draftmill verify` lists the rows");
	return !error ? EXIT_DONE : status == ST_OK ? EXIT_DATA : EXIT_UNAVAILABLE;
}

static const struct option options[] = {
	{"source", "SOURCE", "only match jobs from this source"},
	{"full", nullptr, "add drafts, the task, events, requests and responses"},
	{"json", nullptr, "print the result as JSON"},
	{.name = nullptr},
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
	.notes = "JOB is the id or number of a job or a dead letter, or a job's data subject, or\n"
		 "its email address, one column of its id, or any word of a name or other short\n"
		 "value in it, such as an invoice number. Case is ignored. Several matches are\n"
		 "listed with their batch, date and state, up to the newest 100.\n"
		 "Invalid and filtered rows are listed first.\n"
		 "A warning is printed if the job's audit trail fails verification.\n"
		 "\n"
		 "--full ends with each call's request and response, laid out for reading.\n"
		 "With --json, each of `calls` has their exact bodies.",
};
