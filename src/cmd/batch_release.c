/*
 * cmd/batch_release.c - `draftmill batch release` ends the hold of a batch.
 *
 * It waits until workers have read the topic that the batch follows, and stored all submitted jobs.
 * The release itself is one transaction, and workers do the rest; see sql/routines/holds.sql. The
 * command then only watches them, so it is safe to interrupt and to repeat.
 */
#include "cmd/shared/command.h"

#include "admin/catch_up.h"
#include "cmd/shared/wait.h"

#define SPOT_CHECK_REFUSAL "55000" /* the SQLSTATE; see record_release() */

enum { TOPIC_PATIENCE_MS = 5 * 60 * 1000 };

static void show_events(void *progress, int64_t n_read, int64_t n_all)
{
	progress_show_count(progress, n_read, n_all, "events read");
}

/* Dies if the batch follows a topic that may have unread corrections. */
static void await_topic(struct invocation *cmd, const char *batch)
{
	cmd->progress = progress_start();
	const enum status status = catch_up(&(struct catch_up){.settings = &cmd->settings,
							       .pg = command_connect(cmd),
							       .batch = batch,
							       .patience_ms = TOPIC_PATIENCE_MS,
							       .progress = show_events,
							       .owner = &cmd->progress},
					    &cmd->err);

	progress_clear(&cmd->progress);
	if (status == ST_AGAIN || (status != ST_OK && !strcmp(cmd->err.code, "topic_unreachable")))
		command_die(cmd, status == ST_AGAIN ? EXIT_TEMPORARY : EXIT_UNAVAILABLE,
			    "nothing was released: %s. To release the batch without the "
			    "unread events, add --as-is",
			    cmd->err.text);
	command_check(cmd, status);
}

/* Dies if submitted jobs are missing. */
static void await_intake(struct invocation *cmd, const char *batch)
{
	static const char *const obstacles[] = {"no_worker", "interrupted", "dead_letter", NULL};
	struct wait wait = {.batch = batch, .goal = UNTIL_STORED, .obstacles = obstacles};

	wait_for_batch(cmd, &wait);
	wait_explain(&wait);
	if (wait.n_left)
		command_die(
			cmd, EXIT_TEMPORARY,
			"nothing was released, because submitted jobs have not arrived; to release "
			"the batch without them, add --as-is");
}

static void release(struct invocation *cmd, const char *batch)
{
	const char *const param[] = {batch, command_user_name(),
				     command_value(cmd, "override") ? "true" : "false"};
	enum status status;

	while ((status = pg_query(command_connect(cmd), SQL(batch_release), param, 3, NULL,
				  &cmd->err)) != ST_OK &&
	       pg_failed_with(cmd->pg, PG_OBJECT_IN_USE) && !command_value(cmd, "as-is"))
		await_intake(cmd, batch);
	if (pg_failed_with(cmd->pg, SPOT_CHECK_REFUSAL))
		command_die(cmd, EXIT_DATA,
			    "%s; see `draftmill batch spot-check`, or add --override",
			    cmd->err.text);
	command_check(cmd, status);
}

/* Returns the number of submitted jobs that it has stopped waiting for. A batch without a hold has
 * nothing to release, but it can be incomplete. */
static int64_t release_as_is(struct invocation *cmd, const char *batch)
{
	enum { N_ABANDONED, HOLD };

	command_script(cmd, SQL(begin));
	const struct pg_rows *rows =
		command_rows(cmd, SQL(batch_release_abandon), batch, command_user_name());

	if (pg_text(rows, 0, HOLD).p || pg_int(rows, 0, N_ABANDONED) == 0)
		release(cmd, batch);
	command_script(cmd, SQL(commit));
	return pg_int(rows, 0, N_ABANDONED);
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
	terminal_fill(
		term, result,
		"[{needs_review#job} in review will be released on approval.\n]"
		"[{running#unfinished job} will be released on passing.\n]"
		"[It no longer waits for {abandoned#submitted job}. Any that arrive later are "
		"released on passing.\n]");
}

static int run(struct invocation *cmd)
{
	static const char *const obstacles[] = {"no_worker", "paused", NULL};
	const char *batch = command_batch(cmd, cmd->operand[0]);
	struct wait wait = {.batch = batch, .goal = UNTIL_RELEASED, .obstacles = obstacles};
	long long n_abandoned = 0;

	command_refuse_evaluation(cmd, batch);
	if (command_value(cmd, "as-is")) {
		n_abandoned = release_as_is(cmd, batch);
	} else {
		await_topic(cmd, batch);
		release(cmd, batch);
	}

	cmd->activity = ACTIVITY_READ;
	cmd->consequence = "the batch is released, but its progress is unknown";
	wait_for_batch(cmd, &wait);
	const struct json *result = command_query(cmd, SQL(batch_release_result), batch,
						  arena_printf(cmd->a, "%lld", n_abandoned).p);

	command_print(cmd, result, put_text);
	return member_bool(result, "lost_commits") && member_int(result, "queued") ? EXIT_PAUSED
										   : EXIT_DONE;
}

static const struct option options[] = {
	{"override", NULL, "release although a spot check has not met its target"},
	{"as-is", NULL, "release although jobs or events have not arrived"},
	{"json", NULL, "print the counts as JSON"},
	{.name = NULL},
};

const struct command batch_release_command = {
	.name = "batch release",
	.usage = "[--override] [--as-is] [--json] NAME",
	.summary = "Release the outputs of a batch that is on hold",
	.option = options,
	.operands_min = 1,
	.operands_max = 1,
	.operands = "expected the name of one batch",
	.run = run,
	.notes = "Releasing cannot be undone. It first waits until workers have stored all jobs\n"
		 "that were submitted, and have read the topic that the batch follows, if any.\n"
		 "Workers then publish a `released` event for each output, and continue if this\n"
		 "command is interrupted. Outputs that have expired, or were corrected, replaced\n"
		 "or withdrawn, are never released.",
};
