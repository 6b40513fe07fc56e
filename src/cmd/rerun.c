/*
 * cmd/rerun.c - `draftmill rerun` runs a batch's unreleased jobs with the current profile.
 *
 * It waits until the submitted jobs are stored, and then replaces each job with its next revision,
 * all in one transaction; see sql/routines/reruns.sql. A crash or a concurrent review decision
 * therefore leaves exactly one job per recipient, and running it twice is safe. Each revision keeps
 * what revision/revision.h allows.
 */
#include "cmd/shared/command.h"

#include "cmd/shared/wait.h"
#include "db/profile_store.h"
#include "loop/stop_reason.h"
#include "rerun/forecast.h"

#include <stdio.h>

enum { NUMBERS_PER_BLOCK = 4096, COUNTS_BYTES_MAX = 4096 };

/* The columns of rerun_find. */
enum { JOB_NO, IS_FIRST_REVIEW, HAS_ENDED, IS_BUSY, HAS_RESPONSE, IS_IN_REVIEW, IS_DECIDED };

struct rerun {
	const char *batch;
	const char *reason;    /* only reviews with this stop reason; NULL: all */
	bool includes_started; /* also parked jobs that have a response */
	enum kept_cause cause;
	bool is_dry_run;

	struct invocation *cmd;
	const struct profile *stored; /* the version that was stored last */
	int64_t first_no;	      /* of the current block of job numbers */

	int64_t n_held, n_reviews, n_waiting; /* successfully replaced */
	int64_t n_overtaken;		      /* a reviewer or a worker got there first */
	int64_t n_invalid;		      /* rejected by the current profile */
	int64_t n_started;		      /* keep their older profile version */
	struct forecast forecast;
	bool is_paused, is_on_hold, is_released;
};

/* ---- one job ---- */

/* The record's headers may have carried the old job's source and id. */
static struct str next_message(struct arena *a, const struct job_row *old)
{
	static const char *const keys[] = {"revision", "id",	    "source",
					   "replaces", KEPT_MEMBER, NULL};
	const struct str values[] = {arena_printf(a, "%lld", (long long)old->revision + 1),
				     json_quote(a, old->id), json_quote(a, old->source),
				     str_c(NULL), str_c(NULL)};

	return message_with_members(a, old->payload, keys, values);
}

/* Returns what rerun_job() in SQL has replaced. */
static struct str store(struct rerun *rerun, struct arena *a, const struct job_row *old,
			const struct job_line *line, int64_t job_no)
{
	struct invocation *cmd = rerun->cmd;
	struct job_row row = job_line_row(a, line, job_no, old);

	if (line->profile != rerun->stored)
		command_check(
			cmd, profile_store(cmd->pg, line->profile, command_user_name(), &cmd->err));
	rerun->stored = line->profile;
	row.attributes = old->attributes;
	row.traceparent = old->traceparent;
	row.held = !rerun->is_released && (rerun->is_on_hold || line->profile->hold);
	job_row_seal(&row);

	const struct pg_rows *result = command_loop_rows(
		cmd, SQL(rerun_job), arena_int(a, old->job_no).p, job_row_json(a, &row),
		arena_hex(a, line->sha, SHA_BYTES).p,
		arena_printf(a, "%d", settings_topic_rank(&cmd->settings, old->topic)).p);

	return pg_text(result, 0, 0);
}

/* Unless this is a dry run, the job is locked from here on, so no decision can get in between. */
static struct current_text read_text(struct rerun *rerun, struct arena *a,
				     const struct job_row *old)
{
	const struct pg_rows *result = command_loop_rows(
		rerun->cmd, SQL(rerun_text), arena_int(a, old->job_no).p,
		rerun->is_dry_run ? "false" : "true", arena_hex(a, old->profile_sha, SHA_BYTES).p);

	return current_text_read(a, rerun->cmd->profiles, pg_text(result, 0, 0));
}

/* Replaces the job in row @i of @found, unless it should be left alone. */
static void replace(struct rerun *rerun, struct arena *a, const struct pg_rows *found, int i)
{
	struct invocation *cmd = rerun->cmd;
	struct job_row old;
	struct str profile_json;
	struct job_line line;
	struct err why;

	command_check(cmd, query_job(cmd->pg, pg_text(found, i, JOB_NO).p, a, &old, &profile_json,
				     &cmd->err));
	if (!profile_json.p) /* it was erased */
		return;
	if (!job_line_reread(a, cmd->profiles, &old, profile_json, next_message(a, &old),
			     str_c(NULL), &line, &why)) {
		if (rerun->is_dry_run == !!command_value(cmd, "dry-run")) /* in one pass only */
			terminal_error(NULL, 0, old.id.p, why.text);
		rerun->n_invalid++;
		return;
	}
	const bool is_current = memcmp(old.profile_sha, line.profile->sha, SHA_BYTES) == 0;
	const bool has_started = pg_bool(found, i, IS_BUSY) ||
				 (pg_bool(found, i, HAS_RESPONSE) && !rerun->includes_started);

	if (is_current && !pg_bool(found, i, IS_FIRST_REVIEW))
		return;
	if (has_started && !pg_bool(found, i, HAS_ENDED)) {
		rerun->n_started++;
		return;
	}
	const struct current_text before = read_text(rerun, a, &old);

	if (before.standing.from_no)
		revision_plan(a, &before, rerun->cause, line.profile, &line.job);

	const struct loop_output first = forecast_first_step(a, &line);

	if (is_current && forecast_opens_review(&first))
		return; /* it would only return to its review */
	if (pg_bool(found, i, IS_DECIDED)) {
		rerun->n_overtaken++;
		return;
	}

	const char *state = !pg_bool(found, i, HAS_ENDED)     ? "waiting"
			    : pg_bool(found, i, IS_IN_REVIEW) ? "review"
							      : "held";
	const struct str replaced =
		rerun->is_dry_run
			? str_c(state)
			: store(rerun, a, &old, &line, rerun->first_no + i % NUMBERS_PER_BLOCK);

	rerun->n_held += str_is(replaced, "held");
	rerun->n_reviews += str_is(replaced, "review");
	rerun->n_waiting += str_is(replaced, "waiting");
	rerun->n_overtaken += !replaced.p;
	if (replaced.p)
		forecast_add(&rerun->forecast, &before, &line, &first, str_is(replaced, "held"));
}

/* ---- the batch ---- */

/* Locks the batch, and takes a block of job numbers. */
static void lock_batch(struct rerun *rerun)
{
	if (rerun->is_dry_run)
		return;

	const struct pg_rows *rows = command_rows(rerun->cmd, SQL(rerun_lock), rerun->batch);

	rerun->first_no = pg_int(rows, 0, 0);
	rerun->is_on_hold = str_is(pg_text(rows, 0, 1), "held");
	rerun->is_released = str_is(pg_text(rows, 0, 1), "released");
}

static void replace_all(struct rerun *rerun)
{
	struct invocation *cmd = rerun->cmd;

	command_script(cmd, SQL(begin));
	lock_batch(rerun);
	const struct pg_rows *found =
		command_rows(cmd, SQL(rerun_find), rerun->batch, rerun->reason,
			     rerun->cause == KEPT_BY_from_scratch ? "true" : "false");

	cmd->progress = progress_start();
	for (int i = 0; i < pg_n(found); i++) {
		struct arena *a = arena_new();

		replace(rerun, a, found, i);
		arena_free(a);
		if ((i + 1) % NUMBERS_PER_BLOCK == 0)
			lock_batch(rerun);
		progress_show_count(&cmd->progress, i + 1, pg_n(found), "jobs examined");
	}
	progress_clear(&cmd->progress);
	command_script(cmd, SQL(commit));
}

/* A job that is still in Kafka names the old profile version, so it must be stored first. */
static void await_intake(struct invocation *cmd, const char *batch)
{
	static const char *const obstacles[] = {"no_worker", "interrupted", "dead_letter", NULL};
	static const struct err in_kafka = {
		.code = "no_worker",
		.text = "nothing was rerun, because submitted jobs are still in Kafka"};
	struct wait wait = {.batch = batch, .goal = UNTIL_STORED, .obstacles = obstacles};

	wait_for_batch(cmd, &wait);
	wait_explain(&wait);
	if (wait_count(&wait, "no_worker"))
		command_die_with(cmd, EXIT_TEMPORARY, &in_kafka);
}

/* Says how many edits --from-scratch discards, and lets a person at a terminal decline. */
static void warn_of_discarding(struct rerun preview)
{
	preview.is_dry_run = true;
	replace_all(&preview);

	const int64_t n = preview.forecast.n_edits_discarded;

	fprintf(stderr, "--from-scratch discards %lld edit%s by reviewers.\n", (long long)n,
		plural(n));
	if (n > 0)
		command_confirm(preview.cmd, "nothing was rerun");
}

/* ---- the command ---- */

static void put_text(const struct json *counts, struct terminal *term)
{
	terminal_printf(term, "%s with the current profile: ",
			member_bool(counts, "dry_run") ? "Would requeue" : "Requeued");
	terminal_fill(
		term, counts,
		member_int(counts, "held")
			? "{held#held output}[, {reviews#open review}][, {waiting#waiting job}]. "
			  "The batch stays on hold.\n"
			: "{reviews#open review}, {waiting#waiting job}.\n");
	forecast_print(counts, term);
	terminal_fill(
		term, counts,
		"[Skipped because a reviewer or a worker got there first: {overtaken}.\n]"
		"[Skipped because the current profile rejects them: {invalid}.\n]"
		"[Already started with an older profile: {started}. To restart them too, pause the "
		"batch and add --started.\n]");
	if (member_int(counts, "started") && member_bool(counts, "on_hold"))
		terminal_printf(term, "Or run this command again when they have finished.\n");
	if (member_int(counts, "overtaken") && member_bool(counts, "on_hold"))
		terminal_printf(term, "A job that was just decided keeps its old profile. Run this "
				      "command again before you release the batch.\n");
	if (member_bool(counts, "paused"))
		terminal_fill(term, counts,
			      "The batch is still paused. To continue: draftmill batch resume "
			      "'{batch}'\n");
}

static struct str counts_json(const struct rerun *rerun)
{
	struct buf text = BUF(COUNTS_BYTES_MAX);
	struct json_out o = {.buf = &text};

	json_open(&o, NULL, '{');
	json_put_str(&o, "batch", str_c(rerun->batch));
	json_put_bool(&o, "paused", rerun->is_paused);
	if (rerun->is_on_hold)
		json_put_bool(&o, "on_hold", true);
	if (rerun->is_dry_run)
		json_put_bool(&o, "dry_run", true);
	json_put_int(&o, "held", rerun->n_held);
	json_put_int(&o, "reviews", rerun->n_reviews);
	json_put_int(&o, "waiting", rerun->n_waiting);
	json_put_int(&o, "overtaken", rerun->n_overtaken);
	json_put_int(&o, "invalid", rerun->n_invalid);
	json_put_int(&o, "started", rerun->n_started);
	forecast_put(&rerun->forecast, &o);
	json_close(&o, '}');
	return arena_take(rerun->cmd->a, &text);
}

static bool opens_review(const char *name)
{
	const enum stop_reason reason = stop_reason_read(str_c(name));

	return reason != STOP_NONE && stop_reason_outcome(reason) == OUTCOME_escalated;
}

static int run(struct invocation *cmd)
{
	struct rerun rerun = {.batch = command_value(cmd, "batch"),
			      .reason = command_value(cmd, "reason"),
			      .includes_started = command_value(cmd, "started") != NULL,
			      .cause = command_value(cmd, "from-scratch") ? KEPT_BY_from_scratch
									  : KEPT_BY_rerun,
			      .is_dry_run = command_value(cmd, "dry-run") != NULL,
			      .cmd = cmd};

	if (!rerun.batch)
		command_die(cmd, EXIT_USAGE, "--batch is required");
	command_refuse_evaluation(cmd, rerun.batch);
	if (rerun.reason && !opens_review(rerun.reason))
		command_die(cmd, EXIT_USAGE,
			    "--reason: expected the stop reason of a review, such as "
			    "max_iterations; `draftmill report --json` lists those of a batch");
	command_profiles(cmd, NULL);
	command_connect(cmd);
	cmd->activity = ACTIVITY_REPEATABLE;
	if (!rerun.is_dry_run)
		await_intake(cmd, rerun.batch);

	const struct pg_rows *state = command_rows(cmd, SQL(rerun_batch_state), rerun.batch);

	if (!pg_bool(state, 0, 0))
		command_die_with(cmd, EXIT_DATA,
				 &(struct err){.code = "batch_has_no_jobs",
					       .text = "--batch: no jobs found in this batch"});
	rerun.is_paused = pg_bool(state, 0, 1);
	rerun.is_on_hold = str_is(pg_text(state, 0, 2), "held");
	rerun.forecast = forecast_begin(cmd, rerun.batch);
	if (!rerun.is_dry_run && rerun.cause == KEPT_BY_from_scratch)
		warn_of_discarding(rerun);
	/* Workers can see the lock on the batch's row only if that row is committed. */
	if (!rerun.is_dry_run)
		command_execute(cmd, SQL(batch_change), rerun.batch, NULL, NULL, NULL);
	replace_all(&rerun);
	command_print_json(cmd, counts_json(&rerun), put_text);
	return rerun.n_invalid ? EXIT_DATA : EXIT_DONE;
}

static const struct option options[] = {
	{"batch", "BATCH", "the batch to rerun"},
	{"reason", "REASON", "rerun only the open reviews with this stop reason"},
	{"started", NULL, "also restart parked jobs that already have a draft"},
	{"from-scratch", NULL, "write every text again, and discard all edits"},
	{"dry-run", NULL, "say what would change and about what it would cost"},
	{"json", NULL, "print the counts as JSON"},
	{.name = NULL},
};

const struct command rerun_command = {
	.name = "rerun",
	.usage = "--batch BATCH [--dry-run] [--from-scratch] [OPTION...]",
	.summary = "Rerun a batch's unreleased jobs with the current profile",
	.option = options,
	.reports_codes = true,
	.run = run,
	.notes = "Reruns the jobs that need review or have not started, and the held outputs of\n"
		 "an older profile version. Each keeps its text, with any edits. The text is\n"
		 "checked again, and critiqued again unless only the template, the checks, the\n"
		 "stakes or `send` have changed. Only what fails is changed, and an approval\n"
		 "stands unless its text changes. Released, withdrawn and rejected jobs are left\n"
		 "alone, so no job produces a second output. A paused batch stays paused.",
};
