/*
 * cmd/rerun.c - `draftmill rerun` runs a batch's unreleased jobs with the current profile.
 * Without a batch, it runs the jobs that are in review for one stop reason, or repairs the
 * released outputs of a source.
 */
#include "cmd/command.h"

#include "base/number/decimal.h"
#include "batch/rerun/rerun.h"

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
	terminal_fill(term, counts,
		      "[*The budget of {budget_usd$} will probably not cover that,* so the batch "
		      "would pause.\nA call first reserves up to {reserve_usd$}. A budget of "
		      "{enough_usd$} is enough.\n]");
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

static void report_rejected(struct str id, const char *why)
{
	terminal_error(nullptr, 0, id.p, why);
}

static int run(struct context *ctx, const struct arguments *args)
{
	const char *budget = command_value(args, "budget");
	int64_t micro_usd = 0;

	if (budget && !usd_read(str_c(budget), &micro_usd))
		context_fail(ctx, EXIT_USAGE, "--budget: expected US dollars, such as 120 or 0.50");
	const struct rerun_options rerun = {
		.batch = command_value(args, "batch"),
		.reason = command_value(args, "reason"),
		.source = command_value(args, "source"),
		.budget_micro_usd = budget ? arena_int(ctx->a, micro_usd).p : nullptr,
		.includes_started = command_value(args, "started"),
		.from_scratch = command_value(args, "from-scratch"),
		.is_dry_run = command_value(args, "dry-run"),
		.waits = !command_value(args, "no-wait"),
		.rejected = report_rejected};
	const struct json *result;
	const int status = rerun_run(ctx, &rerun, &result);

	command_conclude(ctx, args, result, rerun.source ? put_outputs : put_text);
	return status;
}

static const struct option options[] = {
	{"batch", "BATCH", "the batch to rerun"},
	{"reason", "REASON", "rerun only the open reviews with this stop reason"},
	{"source", "SOURCE", "check the released outputs of this source or campaign"},
	{"budget", "DOLLARS", "with --source, pause before the repairs cost more"},
	{"started", nullptr, "also restart unfinished jobs that already have a draft"},
	{"from-scratch", nullptr, "write every draft again, and discard all edits"},
	{"dry-run", nullptr, "say what would change and about what it would cost"},
	{"no-wait", nullptr, "start the rerun, and leave the rest to the workers"},
	{"json", nullptr, "print the counts as JSON"},
	{.name = nullptr},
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
