/*
 * cmd/show.c - `draftmill show` prints a job's status, output and history.
 */
#include "cmd/command.h"

#include "io/db/verify.h"
#include "revision/approval.h"
#include "tools/show/job_record.h"
#include "tools/verify/errors.h"

static void put_skipped_rows(const struct json *found, struct terminal *term)
{
	terminal_fill_each(term, json_get(found, "skipped_rows"),
			   "*No job[ for {id}] in batch {batch}:* {detail}\n");
}

/* Returns an exit status instead of dying, because a failed verification takes precedence. */
static int print_record(struct context *ctx, struct err *err)
{
	const bool is_full = command_value(ctx->args, "full") != NULL;
	command_text_fn *put = is_full ? job_record_full_text : job_record_text;
	struct json *record;

	if (job_record_load(ctx->pg, ctx->args->operand[0], command_value(ctx->args, "source"),
			    is_full ? WITH_BODIES : WITHOUT_BODIES, &record, err) != ST_OK)
		return EXIT_UNAVAILABLE;

	const enum job_record kind = job_record_kind(context_keep(ctx, record));
	const struct json *found =
		context_query(ctx, SQL(show_skipped_rows), ctx->args->operand[0]);
	const bool has_rows = json_size(json_get(found, "skipped_rows")) > 0;

	if (has_rows && (kind == JOB_RECORD_NONE || !command_value(ctx->args, "json")))
		command_print(ctx, ctx->args, found, put_skipped_rows);
	if (kind != JOB_RECORD_NONE)
		command_print(ctx, ctx->args, record, put);
	else if (!has_rows)
		return ERR_SET(err, EXIT_DATA, "no job or dead letter has this id or number");
	if (kind == JOB_RECORD_SEVERAL)
		return ERR_SET(err, EXIT_DATA,
			       "there are several matches; to see one, run the command in its row");
	return EXIT_DONE;
}

static void put_warning(const struct json *result, struct terminal *term)
{
	terminal_style(term, TERMINAL_RED);
	terminal_printf(term, "THIS JOB FAILS VERIFICATION. Do not trust what follows.\n");
	terminal_style(term, TERMINAL_PLAIN);
	verify_put_errors(result, term);
	terminal_printf(term, "\n");
}

/* Verification knows only ids and numbers, so a job that was found otherwise goes by its number. */
static const char *job_to_verify(struct context *ctx)
{
	struct json *found;

	context_check(ctx, job_record_find(context_connect(ctx), ctx->args->operand[0],
					   command_value(ctx->args, "source"), &found, &ctx->err));

	const struct json *jobs = json_get(context_keep(ctx, found), "jobs");

	if (json_size(jobs) != 1 ||
	    str_is(member_str(json_item(jobs, 0), "id"), ctx->args->operand[0]))
		return ctx->args->operand[0];
	return member_str(json_item(jobs, 0), "job_no").p;
}

/* Verifies first, because a tampered row may keep the record from loading. They share a
 * snapshot. */
static int run(struct context *ctx, const struct arguments *args)
{
	ctx->activity = ACTIVITY_READ;

	const struct verify_scope scope = {.job = job_to_verify(ctx),
					   .check_approval = approval_verify,
					   .source = command_value(ctx->args, "source")};
	struct json *result;
	struct err err;

	context_check(ctx, verify_run(ctx->pg, &scope, &result, &ctx->err));
	const bool is_altered = member_int(context_keep(ctx, result), "n_errors") != 0;

	if (is_altered && !command_value(ctx->args, "json"))
		command_print(ctx, ctx->args, result, put_warning);

	const int exit_status = print_record(ctx, &err);

	if (exit_status != EXIT_DONE)
		context_error(ctx, err.text);
	if (is_altered)
		context_fail(ctx, EXIT_NO,
			     "this job fails verification; `draftmill verify` lists the rows");
	return exit_status;
}

static const struct option options[] = {
	{"source", "SOURCE", "only match jobs from this source"},
	{"full", NULL, "add drafts, the task, events, requests and responses"},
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
