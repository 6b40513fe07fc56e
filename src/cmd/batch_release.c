/*
 * cmd/batch_release.c - `draftmill batch release` ends the hold of a batch.
 *
 * The release is one transaction, and workers do the rest; see sql/routines/holds.sql. The command
 * then only watches them, so it is safe to interrupt and to repeat.
 */
#include "cmd/shared/command.h"

#include "cmd/shared/progress.h"

#include <poll.h>

#define SPOT_CHECK_REFUSAL "55000" /* the SQLSTATE; see record_release() */

enum { POLL_MS = 250 };

static enum status await_workers(struct pg *pg, const char *batch, struct err *err)
{
	enum { N_QUEUED, CAN_CONTINUE };
	struct progress progress = progress_start();
	struct pg_rows *rows;
	enum status status;
	int64_t n_all = 0;

	while ((status = pg_query(pg, SQL(batch_release_progress), &batch, 1, &rows, err)) ==
	       ST_OK) {
		const int64_t n_queued = pg_int(rows, 0, N_QUEUED);
		const bool can_continue = pg_bool(rows, 0, CAN_CONTINUE);

		pg_rows_free(rows);
		if (n_queued == 0 || !can_continue)
			break;
		if (n_queued > n_all)
			n_all = n_queued;
		progress_show(&progress, n_all - n_queued, n_all, "%lld outputs left to release",
			      (long long)n_queued);
		poll(NULL, 0, POLL_MS);
	}
	progress_clear(&progress);
	return status;
}

static void put_text(const struct json *result, struct terminal *term)
{
	terminal_fill(term, result,
		      member_int(result, "released") || !member_int(result, "queued")
			      ? "*{batch}:* released {released#output}.\n"
			      : "*{batch}* is no longer on hold.\n");
	if (member_bool(result, "lost_commits"))
		terminal_fill(term, result,
			      "[{queued#output} will be released when the batch is resumed. "
			      "`draftmill batch` shows why it is paused.\n]");
	else if (member_bool(result, "has_worker"))
		terminal_fill(term, result, "[Workers are releasing {queued} more.\n]");
	else
		terminal_fill(term, result,
			      "[No worker is running. {queued#output} will be released when one "
			      "starts.\n]");
	terminal_fill_each(term, json_get(result, "never"),
			   "{n#output} will never be released: {detail}.\n");
	terminal_fill(term, result,
		      "[{needs_review#job} in review will be released on approval.\n]"
		      "[{running#unfinished job} will be released on passing.\n]");
}

static int run(struct invocation *cmd)
{
	const char *batch = command_batch(cmd, cmd->operand[0]);
	const char *const param[] = {batch, command_user_name(),
				     command_value(cmd, "override") ? "true" : "false"};
	struct json *result;
	struct err err;

	if (command_refuses_evaluation(cmd, batch) || !command_connect(cmd))
		return cmd->failure;
	if (pg_query(cmd->pg, SQL(batch_release), param, 3, NULL, &err) != ST_OK) {
		if (pg_failed_with(cmd->pg, SPOT_CHECK_REFUSAL))
			(void)err_set(&err, ST_INVALID,
				      "%s; see `draftmill batch spot-check`, or add --override",
				      err.text);
		return command_fail_query(cmd, &err);
	}
	if (await_workers(cmd->pg, batch, &err) != ST_OK ||
	    query_json(cmd->pg, SQL(batch_release_result), &batch, 1, &result, &err) != ST_OK) {
		err_at(&err, "the batch is released, but its progress is unknown: ");
		return command_fail(cmd, EXIT_UNAVAILABLE, err.text);
	}
	const bool is_paused = member_bool(result, "lost_commits") && member_int(result, "queued");
	const int exit_status = command_print(cmd, command_keep(cmd, result), put_text);

	return is_paused ? EXIT_PAUSED : exit_status;
}

static const struct option options[] = {
	{"override", NULL, "release although a spot check has not met its target"},
	{"json", NULL, "print the counts as JSON"},
	{.name = NULL},
};

const struct command batch_release_command = {
	.name = "batch release",
	.usage = "[--override] [--json] NAME",
	.summary = "Release the outputs of a batch that is on hold",
	.option = options,
	.operands_min = 1,
	.operands_max = 1,
	.operands = "expected the name of one batch",
	.run = run,
	.notes = "Releasing cannot be undone. Workers publish a `released` event for each output,\n"
		 "and continue if this command is interrupted. Outputs that have expired, or were\n"
		 "replaced or withdrawn, are never released.",
};
