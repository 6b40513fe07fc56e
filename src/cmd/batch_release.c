/*
 * cmd/batch_release.c - `draftmill batch release` ends the hold of a batch.
 *
 * It waits until workers have read the topic that the batch follows, and stored all submitted jobs.
 * The release itself is one transaction, and workers do the rest; see sql/routines/core/holds.sql.
 * The command then only watches them, so it is safe to interrupt and to repeat.
 */
#include "cmd/command.h"

#include "mailing/batch/addresses.h"
#include "mailing/batch/catch_up.h"
#include "mailing/batch/release_outlook.h"
#include "mailing/batch/wait.h"

#include <stdio.h>
#include <unistd.h>

#define SPOT_CHECK_REFUSAL "55000" /* the SQLSTATE; see record_release() */

enum { TOPIC_PATIENCE_MS = 5 * 60 * 1000, OUTLOOK_BYTES_MAX = 16 << 20 };

/* What a person has agreed to; see release_batch(). A member is NULL if nobody was asked. */
struct consent {
	const char *n_revisions, *past_dates_until;
};

static void show_events(void *progress, int64_t n_read, int64_t n_all)
{
	progress_show_count(progress, n_read, n_all, "events read");
}

/* Dies if the batch follows a topic that may have unread corrections. */
static void await_topic(struct context *ctx, const char *batch)
{
	ctx->progress = progress_start();
	const enum status status = catch_up(&(struct catch_up){.settings = &ctx->settings,
							       .pg = context_connect(ctx),
							       .batch = batch,
							       .patience_ms = TOPIC_PATIENCE_MS,
							       .progress = show_events,
							       .owner = &ctx->progress},
					    &ctx->err);

	progress_clear(&ctx->progress);
	if (status == ST_AGAIN || (status != ST_OK && !strcmp(ctx->err.code, "topic_unreachable")))
		context_fail(ctx, status == ST_AGAIN ? EXIT_TEMPORARY : EXIT_UNAVAILABLE,
			     "nothing was released: %s. To release the batch without the "
			     "unread events, add --as-is",
			     ctx->err.text);
	context_check(ctx, status);
}

/* Dies if submitted jobs are missing. */
static void await_intake(struct context *ctx, const char *batch)
{
	static const char *const obstacles[] = {"no_worker", "interrupted", "dead_letter", NULL};
	struct wait wait = {.batch = batch, .goal = UNTIL_STORED, .obstacles = obstacles};

	wait_for_batch(ctx, &wait);
	wait_explain(&wait);
	if (wait.n_left)
		context_fail(
			ctx, EXIT_TEMPORARY,
			"nothing was released, because submitted jobs have not arrived; to release "
			"the batch without them, add --as-is");
}

/* ---- the emails ---- */

static void put_emails(const struct json *emails, struct terminal *term)
{
	const struct json *senders = json_get(emails, "senders"),
			  *addresses = json_get(emails, "addresses");

	if (member_int(addresses, "n_emails")) {
		terminal_fill(term, addresses, ADDRESSES_COUNTS);
		terminal_fill(term, emails, "[ will be sent from {sole_sender}].\n");
	}
	if (!json_size(senders) && !member_int(emails, "n_later")) {
		if (member_int(addresses, "n_emails"))
			terminal_printf(term, "draftmill will send no emails for it.\n");
		return;
	}
	if (!member_str(emails, "sole_sender").p)
		terminal_fill_each(term, senders, "{n,#email} will be sent from {from}.\n");
	terminal_fill(term, emails,
		      "[{n_later,#pending job} will be emailed on approval or passing.\n]"
		      "[{n_unsent,#output} will not be emailed, because of a profile version "
		      "without `send`.\n]");
	if (member_bool(emails, "is_paused"))
		terminal_printf(term, "The emails wait until the batch is resumed.\n");
}

static void put_ages(const struct json *ages, struct terminal *term)
{
	const int64_t oldest = member_int(ages, "oldest_days"),
		      newest = member_int(ages, "newest_days");

	if (json_kind(ages) != JSON_OBJECT)
		return;
	terminal_printf(term, "The outputs were written ");
	terminal_fill(term, ages,
		      !oldest ? "today.\n"
		      : oldest == newest
			      ? "as of {first_day}, {oldest_days#day} ago.\n"
			      : "as of different days, from {first_day} to {last_day}.\n");
}

/* Returns the last of the dates that it has warned of, or NULL. */
static const char *put_past_dates(struct context *ctx, const char *batch, struct terminal *term)
{
	const struct json *past = context_query(ctx, SQL(batch_past_dates), batch);

	terminal_fill(term, past,
		      "[warning: a date that has passed ({variables}) is printed in "
		      "{n_outputs,#output}\n]");
	return member_str(past, "last_day").p;
}

/* Prints the warnings, if any, and lets a person at a terminal decline. */
static void warn(struct context *ctx, const char *batch, const struct json *outlook,
		 const struct json *emails, struct consent *consent)
{
	const bool sends = json_size(json_get(emails, "senders")) || member_int(emails, "n_later");
	struct terminal term = TERMINAL(false);

	if (isatty(STDIN_FILENO))
		put_emails(emails, &term);
	const size_t n_before = term.text.n;
	const struct json *ages =
		isatty(STDIN_FILENO) ? context_query(ctx, SQL(batch_text_ages), batch) : NULL;

	if (member_int(ages, "oldest_days") > 1) /* yesterday's texts are the usual case */
		put_ages(ages, &term);
	if (isatty(STDIN_FILENO) && !consent->past_dates_until)
		consent->past_dates_until = put_past_dates(ctx, batch, &term);
	if (sends)
		terminal_fill(&term, emails,
			      "[warning: the emails will wait, because {sender_problem}\n]");
	addresses_put_several(json_get(emails, "addresses"), "not ready yet", &term);
	terminal_fill(&term, emails,
		      sends ? "[warning: {n_since_check,#email} changed since the spot check\n]"
			    : "[warning: {n_since_check,#output} changed since the spot check\n]");
	if (member_int(emails, "n_changed")) {
		terminal_fill(&term, emails,
			      "warning: the profile has changed, and the change does not apply to "
			      "{n_changed,#job}\n"
			      "To apply the current profile, run this before the release: "
			      "draftmill rerun --batch");
		terminal_shell_word(&term, batch);
		terminal_printf(&term, "\n");
	}
	const bool has_warning = term.text.n > n_before;

	if (has_warning)
		fputs(buf_view(&term.text).p, stderr);
	buf_release(&term.text);
	if (has_warning && context_confirm(ctx, "nothing was released"))
		consent->n_revisions = member_str(outlook, "n_revisions").p;
}

/* The rerun may end before the release, which would then follow warnings about older texts. */
static void refuse_during_rerun(struct context *ctx, const char *batch)
{
	if (pg_n(context_rows(ctx, SQL(rerun_unfinished), batch)))
		context_fail(
			ctx, EXIT_TEMPORARY,
			"nothing was released: batch %s is being rerun; `draftmill batch` shows "
			"the progress",
			batch);
}

/* Returns the member `emails` of the result, after any warnings. */
static const char *look_ahead(struct context *ctx, const char *batch, struct consent *consent)
{
	static const char *const internal[] = {"versions", "is_held", "is_incomplete",
					       "n_revisions", NULL};

	refuse_during_rerun(ctx, batch);
	const struct json *outlook = context_query(ctx, SQL(batch_release_outlook), batch);
	struct buf text = BUF(OUTLOOK_BYTES_MAX);
	struct json_out o = {.buf = &text};
	struct json *emails;

	if (member_bool(outlook, "is_held") && member_bool(outlook, "is_incomplete") &&
	    !command_value(ctx->args, "as-is")) {
		await_intake(ctx, batch);
		outlook = context_query(ctx, SQL(batch_release_outlook), batch);
	}
	json_open(&o, NULL, '{');
	json_put_members(&o, outlook, internal);
	json_put_int(&o, "n_changed", release_outlook_count_changed(outlook, &ctx->settings));
	json_close(&o, '}');
	const struct str json = arena_take(ctx->a, &text);

	if (json_read(json, &emails, &ctx->err) != JSON_OK)
		BUG("the outlook is invalid JSON: %s", ctx->err.text);
	context_keep(ctx, emails);
	if (member_bool(outlook, "is_held"))
		warn(ctx, batch, outlook, emails, consent);
	return json.p;
}

/* ---- the release ---- */

static void check_release(struct context *ctx, enum status status)
{
	const struct str code = str_c(status == ST_OK ? "" : ctx->err.code);

	if (str_is(code, "rerun_unfinished"))
		context_fail(ctx, EXIT_TEMPORARY, "nothing was released: %s", ctx->err.text);
	if (str_is(code, "batch_changed"))
		context_fail(ctx, EXIT_TEMPORARY,
			     "nothing was released: %s; run this command again", ctx->err.text);
	if (str_is(code, "past_dates"))
		context_fail(ctx, EXIT_DATA,
			     "nothing was released: %s. For new dates, cancel the batch and submit "
			     "its rows under another name. To release it anyway, add --past-dates",
			     ctx->err.text);
	if (pg_failed_with(ctx->pg, SPOT_CHECK_REFUSAL))
		context_fail(ctx, EXIT_DATA,
			     "%s; see `draftmill batch spot-check`, or add --override",
			     ctx->err.text);
	context_check(ctx, status);
}

static void release(struct context *ctx, const char *batch, struct consent consent)
{
	const char *const param[] = {batch, ctx->actor,
				     command_value(ctx->args, "override") ? "true" : "false",
				     consent.n_revisions, consent.past_dates_until};
	enum status status;

	while ((status = pg_query(context_connect(ctx), SQL(batch_release), param, 5, NULL,
				  &ctx->err)) != ST_OK &&
	       !strcmp(ctx->err.code, "jobs_not_stored") && !command_value(ctx->args, "as-is"))
		await_intake(ctx, batch);
	check_release(ctx, status);
}

/* Returns the number of submitted jobs that it has stopped waiting for. A batch without a hold has
 * nothing to release, but it can be incomplete. */
static int64_t release_as_is(struct context *ctx, const char *batch, struct consent consent)
{
	enum { N_ABANDONED, HOLD };
	const char *const param[] = {batch, consent.n_revisions};

	context_script(ctx, SQL(begin));
	/* Abandoning jobs changes the number of revisions, so compare it first. */
	check_release(ctx, pg_query(ctx->pg, SQL(batch_release_lock), param, 2, NULL, &ctx->err));
	consent.n_revisions = NULL;
	const struct pg_rows *rows =
		context_rows(ctx, SQL(batch_release_abandon), batch, ctx->actor);

	if (pg_text(rows, 0, HOLD).p || pg_int(rows, 0, N_ABANDONED) == 0)
		release(ctx, batch, consent);
	context_script(ctx, SQL(commit));
	return pg_int(rows, 0, N_ABANDONED);
}

static void put_text(const struct json *result, struct terminal *term)
{
	terminal_fill(term, result,
		      member_int(result, "released") || !member_int(result, "queued")
			      ? "*{batch}:* released {released#output}.\n"
			      : "*{batch}* is no longer on hold.\n");
	put_ages(json_get(result, "ages"), term);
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
	put_emails(json_get(result, "emails"), term);
}

static int run(struct context *ctx, const struct arguments *args)
{
	static const char *const obstacles[] = {"no_worker", "paused", NULL};
	const char *batch = command_batch(ctx, ctx->args->operand[0]);
	struct wait wait = {.batch = batch, .goal = UNTIL_RELEASED, .obstacles = obstacles};
	struct consent consent = {
		.past_dates_until = command_value(ctx->args, "past-dates") ? "infinity" : NULL};
	long long n_abandoned = 0;

	context_refuse_evaluation(ctx, batch);
	if (!command_value(ctx->args, "as-is"))
		await_topic(ctx, batch);
	const char *emails = look_ahead(ctx, batch, &consent);
	const char *ages = pg_text(context_rows(ctx, SQL(batch_text_ages), batch), 0, 0).p;

	if (command_value(ctx->args, "as-is"))
		n_abandoned = release_as_is(ctx, batch, consent);
	else
		release(ctx, batch, consent);

	ctx->activity = ACTIVITY_READ;
	ctx->consequence = "the batch is released, but its progress is unknown";
	wait_for_batch(ctx, &wait);
	const struct json *result =
		context_query(ctx, SQL(batch_release_result), batch,
			      arena_printf(ctx->a, "%lld", n_abandoned).p, emails, ages);

	command_print(ctx, ctx->args, result, put_text);
	return member_bool(result, "lost_commits") && member_int(result, "queued") ? EXIT_PAUSED
										   : EXIT_DONE;
}

static const struct option options[] = {
	{"override", NULL, "release although a spot check has not met its target"},
	{"as-is", NULL, "release although jobs or events have not arrived"},
	{"past-dates", NULL, "release although computed dates have passed"},
	{"json", NULL, "print the counts as JSON"},
	{.name = NULL},
};

const struct command batch_release_command = {
	.name = "batch release",
	.usage = "[--override] [--as-is] [--past-dates] [--json] NAME",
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
		 "or withdrawn, are never released. Those of a profile with `send` are emailed.\n"
		 "At a terminal, it asks first if no sender is running, an address gets several\n"
		 "emails, a computed date has passed, the profile has changed, or outputs have\n"
		 "changed since the spot check.",
};
