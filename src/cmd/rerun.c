/*
 * cmd/rerun.c - `draftmill rerun` runs a batch's unreleased jobs with the current profile.
 * Without a batch, it runs the jobs that are in review for one stop reason, or repairs the
 * released outputs of a source.
 *
 * It waits until the submitted jobs are stored, records the request, and then does its chunks while
 * it shows the progress; see rerun/rerun.h. If it is interrupted, the workers do the rest. Running
 * it twice is safe.
 */
#include "cmd/command.h"

#include "base/number/decimal.h"
#include "core/loop/stop_reason.h"
#include "mailing/batch/wait.h"
#include "mailing/rerun/rerun.h"

#include <poll.h>
#include <stdio.h>

enum { RESULT_BYTES_MAX = 64 << 20, POLL_MS = 500 };

/* The columns of rerun_batch_state. */
enum { HAS_JOBS, IS_PAUSED, HOLD };

/* ---- the rerun ---- */

/* A job that is still in Kafka names the old profile version, so it must be stored first. */
static void await_intake(struct context *ctx, const char *batch)
{
	static const char *const obstacles[] = {"no_worker", "interrupted", "dead_letter", NULL};
	static const struct err in_kafka = {
		.code = "no_worker",
		.text = "nothing was rerun, because submitted jobs are still in Kafka"};
	struct wait wait = {.batch = batch, .goal = UNTIL_STORED, .obstacles = obstacles};

	wait_for_batch(ctx, &wait);
	wait_explain(&wait);
	if (wait_count(&wait, "no_worker"))
		context_fail_with(ctx, EXIT_TEMPORARY, &in_kafka);
}

static void require_jobs(struct context *ctx, const char *batch)
{
	if (!pg_bool(context_rows(ctx, SQL(rerun_batch_state), batch), 0, HAS_JOBS))
		context_fail_with(ctx, EXIT_DATA,
				  &(struct err){.code = "batch_has_no_jobs",
						.text = "--batch: no jobs found in this batch"});
}

/* It has none if its profile sends emails, because `once_per: change` excludes that. */
static void require_outputs(struct context *ctx, const char *source)
{
	if (!pg_n(context_rows(ctx, SQL(rerun_has_outputs), source)))
		context_fail_with(ctx, EXIT_DATA,
				  &(struct err){.code = "source_has_no_outputs",
						.text = "--source: it has no released outputs of a "
							"profile with `once_per: change`"});
}

static void report_rejected(struct str id, const char *why)
{
	terminal_error(NULL, 0, id.p, why);
}

/* Says how many edits --from-scratch discards, and lets a person at a terminal decline. */
static void warn_of_discarding(struct context *ctx, const struct rerun_request *request)
{
	const struct rerun_client client = {.pg = ctx->pg, .settings = &ctx->settings};
	struct rerun_status forecast;

	context_check(ctx, rerun_forecast(&client, ctx->profiles, request, &forecast, &ctx->err));

	const int64_t n = forecast.count[COUNT_edits_discarded];
	const bool is_estimate = forecast.n_examined < forecast.n_jobs;

	if (is_estimate && n == 0)
		fprintf(stderr, "--from-scratch discards any edits by reviewers.\n");
	else
		fprintf(stderr, "--from-scratch discards %s%lld edit%s by reviewers.\n",
			is_estimate ? "about " : "", (long long)n, plural(n));
	if (n > 0 || is_estimate)
		context_confirm(ctx, "nothing was rerun");
}

/* Records the request, and does its chunks. With --no-wait it does only the first, which is all
 * that a small batch needs. */
static void rerun(struct context *ctx, const struct rerun_client *client,
		  struct rerun_request *request, struct rerun_status *status)
{
	int64_t rerun_no;

	context_check(ctx,
		      rerun_record(ctx->a, client, ctx->profiles, request, &rerun_no, &ctx->err));
	ctx->consequence = "the rerun is recorded, and workers will go on with it";
	ctx->progress = progress_start();
	/* From here on, the recorded versions apply instead of the files. */
	profiles_free(ctx->profiles);
	ctx->profiles = profiles_new(&ctx->settings);
	for (;;) {
		context_check(ctx,
			      rerun_advance(client, ctx->profiles, rerun_no, status, &ctx->err));
		if (status->state >= RERUN_BLOCKED || !client->goes_on)
			break;
		if (status->state == RERUN_WAITING) {
			progress_show(&ctx->progress, 0, 0,
				      "waiting for decisions that can still be undone");
			poll(NULL, 0, POLL_MS);
		} else if (status->n_examined < status->n_jobs) {
			progress_show_count(&ctx->progress, status->n_examined, status->n_jobs,
					    "jobs examined");
		}
	}
	if (status->state == RERUN_FINISHED && status->n_jobs > 0)
		progress_show_count(&ctx->progress, status->n_jobs, status->n_jobs,
				    "jobs examined");
	progress_clear(&ctx->progress);
	ctx->consequence = NULL;
}

/* ---- the result ---- */

static void put_forecast(const struct json *counts, struct terminal *term)
{
	terminal_fill(
		term, counts,
		"[{unchanged,:7}  kept, with the current template and without a model call\n]"
		"[{standard_text,:7}  filled in with the standard text, without a model call\n]"
		"[{repaired,:7}  repaired and critiqued, because a check fails\n]"
		"[{critiqued,:7}  critiqued again, and changed only where the critic objects\n]"
		"[{rewritten,:7}  written again\n]"
		"[Kept drafts with a person's edit: {edits_kept,}\n]"
		"[*Edited drafts that are discarded: {edits_discarded,}*\n]"
		"[*Approved outputs whose fixed text changes without a review: "
		"{approved_changed,}*\n]");
	terminal_fill(term, counts,
		      json_get(counts, "source")
			      ? "[New drafts that need a review: {to_review,}\n]"
			      : "[Held outputs that return to review: {to_review,}\n]");
	terminal_fill(term, counts,
		      "[Approved outputs that return to review if they change: "
		      "{to_review_if_changed,}\n]");
	if (json_get(counts, "sampled") && !member_int(counts, "approved_changed"))
		terminal_printf(term,
				"The sample may miss approved outputs whose fixed text changes.\n");
	if (member_double(counts, "estimated_cost_usd") > 0)
		terminal_fill(term, counts, "Cost: about {estimated_cost_usd$}\n");
}

static void put_skipped_batches(const struct json *batches, struct terminal *term)
{
	if (json_size(batches))
		terminal_printf(term, "Batches with a hold, a pause or an unfinished rerun are "
				      "rerun only by name:\n");
	for (size_t i = 0; i < json_size(batches); i++)
		terminal_fill(term, json_item(batches, i),
			      "  draftmill rerun --reason {reason} --batch '{batch}'"
			      "  # {reviews#open review}\n");
}

static void put_outputs(const struct json *counts, struct terminal *term)
{
	terminal_fill(term, counts,
		      "[These counts are estimates, from a sample of {sampled,} outputs.\n]"
		      "Pass the current profile, and stay as they are at no cost: "
		      "{passed#released output}.\n");
	terminal_fill(term, counts,
		      member_bool(counts, "dry_run")
			      ? "Would get a new revision: {released#released output}.\n"
			      : "Got a new revision: {released#released output}.\n");
	put_forecast(counts, term);
	terminal_fill(
		term, counts,
		"[Skipped because of a changed or invalid row, or a newer job: {outdated,}.\n]"
		"[Skipped as invalid under the current profile: {invalid,}.\n]");
	if (member_bool(counts, "unfinished"))
		terminal_printf(term, "The rerun has not ended, and workers will go on with it.\n");
	if (member_bool(counts, "superseded"))
		terminal_printf(term, "A later rerun has taken over the other outputs.\n");
	if (member_int(counts, "released") || member_bool(counts, "unfinished"))
		terminal_fill(
			term, counts,
			"[An output stays current until its new revision is released. To follow "
			"that: draftmill report --batch '{batch}'\n]");
	if (member_int(counts, "released") && member_bool(counts, "on_hold"))
		terminal_printf(term, "That batch is on hold.\n");
}

static void put_text(const struct json *counts, struct terminal *term)
{
	const bool has_batch = member_str(counts, "batch").p;

	terminal_fill(term, counts,
		      "[These counts are estimates, from a sample of {sampled,} jobs.\n]");
	terminal_printf(term, "%s with the current profile: ",
			member_bool(counts, "dry_run") ? "Would requeue" : "Requeued");
	if (!has_batch)
		terminal_fill(term, counts, "{reviews#open review}.\n");
	else if (member_int(counts, "held"))
		terminal_fill(
			term, counts,
			"{held#held output}[, {reviews#open review}][, {waiting#waiting job}]. "
			"The batch stays on hold.\n");
	else
		terminal_fill(term, counts, "{reviews#open review}, {waiting#waiting job}.\n");
	put_forecast(counts, term);
	terminal_fill(term, counts, "[Skipped because a reviewer got there first: {overtaken}.\n]");
	terminal_fill(term, counts,
		      has_batch ? "[Skipped as invalid under the current profile, or too "
				  "old to send: {invalid}.\n]"
				: "[Left in review, for the reasons above: {invalid}.\n]");
	terminal_fill(term, counts,
		      "[Already started with an older profile: {started}. To restart them too, add "
		      "--started.\n]");
	if (member_int(counts, "started") && member_bool(counts, "on_hold"))
		terminal_printf(term, "Or run this command again when they have finished.\n");
	if (member_int(counts, "overtaken") && member_bool(counts, "on_hold"))
		terminal_printf(term, "A job that was just decided keeps its old profile. Run this "
				      "command again before you release the batch.\n");
	if (member_bool(counts, "unfinished"))
		terminal_printf(term,
				"The rerun has not ended, and workers will go on with it.%s\n",
				has_batch ? " `draftmill batch` shows the progress." : "");
	if (member_bool(counts, "superseded"))
		terminal_printf(term, "A later rerun has taken over the other jobs.\n");
	if (member_bool(counts, "paused"))
		terminal_fill(term, counts,
			      "The batch is still paused. To continue: draftmill batch resume "
			      "'{batch}'\n");
	terminal_fill(term, counts,
		      "[For released outputs, use: draftmill rerun --source '{batch_source}'\n]");
	put_skipped_batches(json_get(counts, "skipped_batches"), term);
}

static struct str result_json(struct context *ctx, const struct rerun_request *request,
			      const struct rerun_status *status)
{
	const bool is_dry_run = command_value(ctx->args, "dry-run");
	struct buf text = BUF(RESULT_BYTES_MAX);
	struct json_out o = {.buf = &text};

	json_open(&o, NULL, '{');
	json_put_optional(&o, "source", str_c(request->source));
	if (request->batch && !request->source) {
		const struct pg_rows *source =
			context_rows(ctx, SQL(rerun_source_of_batch), request->batch);

		if (pg_n(source))
			json_put_raw(&o, "batch_source", pg_text(source, 0, 0));
	}
	if (request->batch) {
		const struct pg_rows *state =
			context_rows(ctx, SQL(rerun_batch_state), request->batch);

		json_put_str(&o, "batch", str_c(request->batch));
		json_put_bool(&o, "paused", pg_bool(state, 0, IS_PAUSED));
		if (str_is(pg_text(state, 0, HOLD), "held"))
			json_put_bool(&o, "on_hold", true);
	} else if (request->reason) {
		const struct pg_rows *skipped =
			context_rows(ctx, SQL(rerun_skipped_batches), request->reason);

		json_put_raw(&o, "skipped_batches", pg_text(skipped, 0, 0));
	}
	if (is_dry_run)
		json_put_bool(&o, "dry_run", true);
	if (is_dry_run && status->n_examined < status->n_jobs)
		json_put_int(&o, "sampled", status->n_examined);
	if (status->state != RERUN_FINISHED)
		json_put_bool(&o, status->state < RERUN_FINISHED ? "unfinished" : "superseded",
			      true);
	for (int i = 0; i < COUNT_cost_micro_usd; i++)
		if (request->source ||
		    (i != COUNT_released && i != COUNT_passed && i != COUNT_outdated))
			json_put_int(&o, rerun_count_names[i], status->count[i]);
	json_put_usd(&o, "estimated_cost_usd", status->count[COUNT_cost_micro_usd]);
	json_close(&o, '}');
	return arena_take(ctx->a, &text);
}

/* ---- the command ---- */

static bool opens_review(const char *name)
{
	const enum stop_reason reason = stop_reason_read(str_c(name));

	return reason != STOP_NONE && stop_reason_outcome(reason) == OUTCOME_escalated;
}

static struct rerun_request read_request(struct context *ctx)
{
	struct rerun_request request = {.batch = command_value(ctx->args, "batch"),
					.reason = command_value(ctx->args, "reason"),
					.includes_started = command_value(ctx->args, "started"),
					.from_scratch = command_value(ctx->args, "from-scratch"),
					.actor = ctx->actor,
					.source = command_value(ctx->args, "source")};
	const char *budget = command_value(ctx->args, "budget");
	int64_t budget_micro_usd = 0;

	if (!request.batch && !request.reason && !request.source)
		context_fail(ctx, EXIT_USAGE, "--batch, --reason or --source is required");
	if (request.source && (request.batch || request.reason))
		context_fail(ctx, EXIT_USAGE, "--source: cannot be used with --batch or --reason");
	if (budget && !request.source)
		context_fail(ctx, EXIT_USAGE, "--budget needs --source");
	if (budget && !usd_read(str_c(budget), &budget_micro_usd))
		context_fail(ctx, EXIT_USAGE, "--budget: expected US dollars, such as 120 or 0.50");
	request.budget = budget ? arena_int(ctx->a, budget_micro_usd).p : NULL;
	if (!request.batch && request.includes_started)
		context_fail(ctx, EXIT_USAGE, "--started needs --batch");
	/* A draft that is written again loses its referral, its objections and its edits. */
	if (!request.batch && request.from_scratch)
		context_fail(ctx, EXIT_USAGE, "--from-scratch needs --batch");
	if (!request.batch && stop_reason_read(str_c(request.reason)) == STOP_referred)
		context_fail(ctx, EXIT_USAGE, "--reason referred needs --batch");
	context_refuse_evaluation(ctx, request.batch);
	if (request.reason && !opens_review(request.reason))
		context_fail(ctx, EXIT_USAGE,
			     "--reason: expected the stop reason of a review, such as "
			     "max_iterations; `draftmill report --json` lists those of a batch");
	return request;
}

static int run(struct context *ctx, const struct arguments *args)
{
	struct rerun_request request = read_request(ctx);
	const bool is_dry_run = command_value(ctx->args, "dry-run");
	struct rerun_status status;

	context_profiles(ctx, NULL);
	context_connect(ctx);
	ctx->activity = ACTIVITY_REPEATABLE;
	if (request.batch && !is_dry_run)
		await_intake(ctx, request.batch);
	if (request.batch)
		require_jobs(ctx, request.batch);
	if (request.source)
		require_outputs(ctx, request.source);

	const struct rerun_client client = {ctx->pg, &ctx->settings, report_rejected,
					    .goes_on = !command_value(ctx->args, "no-wait")};

	if (is_dry_run) {
		context_check(ctx,
			      rerun_forecast(&client, ctx->profiles, &request, &status, &ctx->err));
	} else {
		if (request.from_scratch)
			warn_of_discarding(ctx, &request);
		rerun(ctx, &client, &request, &status);
	}
	if (status.state == RERUN_CANCELED)
		context_fail(ctx, EXIT_DATA, "the batch was canceled during the rerun");
	command_print_json(ctx, ctx->args, result_json(ctx, &request, &status),
			   request.source ? put_outputs : put_text);
	if (status.state == RERUN_BLOCKED && client.goes_on)
		return EXIT_TEMPORARY;
	return status.count[COUNT_invalid] ? EXIT_DATA : EXIT_DONE;
}

static const struct option options[] = {
	{"batch", "BATCH", "the batch to rerun"},
	{"reason", "REASON", "rerun only the open reviews with this stop reason"},
	{"source", "SOURCE", "check the released outputs of this source or campaign"},
	{"budget", "DOLLARS", "with --source, pause before the repairs cost more"},
	{"started", NULL, "also restart unfinished jobs that already have a draft"},
	{"from-scratch", NULL, "write every draft again, and discard all edits"},
	{"dry-run", NULL, "say what would change and about what it would cost"},
	{"no-wait", NULL, "start the rerun, and leave the rest to the workers"},
	{"json", NULL, "print the counts as JSON"},
	{.name = NULL},
};

const struct command rerun_command = {
	.name = "rerun",
	.usage = "[--batch BATCH | --source SOURCE] [OPTION...]",
	.summary = "Rerun unreleased jobs with the current profile",
	.option = options,
	.reports_codes = true,
	.run = run,
	.notes = "Reruns the jobs that need review or have not started, and the held outputs of\n"
		 "an older profile version. Each keeps its draft, with any edits. That is\n"
		 "checked again, and critiqued again unless only the template, the checks, the\n"
		 "stakes or `send` have changed. Only what fails is changed. An approval stands\n"
		 "if only the fixed text around the body changes. Released, withdrawn and\n"
		 "rejected jobs are left alone, so no job produces a second output. A paused\n"
		 "batch stays paused.\n"
		 "With --reason alone, such as request_failed, it reruns all open reviews with\n"
		 "that stop reason, including those without a batch. It skips and lists the\n"
		 "batches that have a hold, even a released one, or are paused.\n"
		 "With --source, it checks released outputs under `once_per: change`. Those that\n"
		 "pass cost nothing. The others are repaired in a new batch, with a review if a\n"
		 "person had edited or approved them.\n"
		 "If this command is interrupted, workers finish the rerun, and the batch cannot\n"
		 "be released until then. A later rerun takes over from an unfinished one.",
};
