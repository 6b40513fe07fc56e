/*
 * cmd/batch.c - `draftmill batch` lists batches. It also pauses, resumes or cancels one, or sets
 * its budget.
 */
#include "cmd/command.h"

#include "base/number/decimal.h"
#include "batch/control/control.h"
#include "batch/control/provider_wait.h"
#include "core/loop/stop_reason.h"

/* Nothing of a canceled batch can be released, so its hold no longer matters. */
static bool is_on_hold(const struct json *batch)
{
	return str_is(member_str(batch, "hold"), "held") &&
	       !str_is(member_str(batch, "state"), "canceled");
}

/* The status from v_batch_status, in the words of `batch_states` in ui/translations/batch.json. */
static const char *shown_state(const struct json *batch)
{
	const struct str status = member_str(batch, "status");

	return str_is(status, "held") ? "on hold" : status.p;
}

/* The name comes last, because it may have any width. */
static void put_row(struct terminal *term, const struct json *batch)
{
	const int64_t n_done = member_int(batch, "n_done");
	const int64_t n_escalated =
		member_int(batch, "n_escalated") + member_int(batch, "n_escalated_before");

	terminal_printf(term, "%-10s", shown_state(batch));
	terminal_fill(term, batch, " {n_done:8} {n_jobs:8}");
	if (n_done > 0)
		terminal_printf(term, " %9.1f%%", 100.0 * (double)n_escalated / (double)n_done);
	else
		terminal_printf(term, " %10s", "-");
	terminal_fill(term, batch, " {spent_usd$:10} {budget_usd$:10}  {batch}\n");
	if (json_size(json_get(batch, "emails")))
		terminal_fill(term, json_get(batch, "emails"),
			      "  emails: {sent,} sent[, {queued,} queued][, {failed,} failed]"
			      "[, {unknown,} unknown][, {canceled,} canceled]\n");
}

static void put_loss(struct terminal *term, const struct json *batch)
{
	terminal_fill(term, batch,
		      "\n*{batch}* was paused at {since@}, because the database may have lost "
		      "commits\nin a failover or restore. Its jobs may run again, and its spending "
		      "may be higher than shown.\n");
	terminal_printf(term, member_bool(batch, "may_resend")
				      ? RESEND_WARNING
				      "\nCheck its budget and the relay's log. Then:\n"
				      : "Check its budget, and that your consumer deduplicates on "
					"delivery_key. Then:\n");
	terminal_fill(term, batch,
		      "  draftmill verify --results --batch '{batch}'\n"
		      "  draftmill batch resume '{batch}'\n");
}

static bool lacks_rows(const struct json *batch)
{
	return str_is(member_str(batch, "reason"), "rows_missing");
}

static void put_missing_rows(struct terminal *term, const struct json *batch)
{
	terminal_fill(term, batch,
		      "\n*{batch}* was paused at {since@}, because a newer file had no usable "
		      "rows,\nor dropped or changed nearly all released ones. A later file "
		      "that has the rows "
		      "resumes it. Otherwise:\n"
		      "  draftmill batch resume '{batch}'    # keeps its outputs and emails\n"
		      "  draftmill batch cancel '{batch}'    # stops all that are unsent\n");
}

static void put_pause_reason(struct terminal *term, const struct json *batch)
{
	const struct str why = member_str(batch, "reason");
	const enum stop_reason reason = stop_reason_read(member_str(batch, "commonest_reason"));

	if (str_is(why, "manual")) {
		terminal_fill(term, batch,
			      "\n*{batch}* was paused by {actor} ({login}) at {since@}.\n");
	} else if (str_is(why, "budget")) {
		terminal_fill(term, batch,
			      "\n*{batch}* is paused, because the rest of its budget cannot cover "
			      "the worst case of the next call.\nThis budget would finish it, and "
			      "only what is used is charged:\n"
			      "  draftmill batch budget '{batch}' {budget_to_finish}\n");
	} else if (str_is(why, "lost_commits")) {
		put_loss(term, batch);
	} else if (lacks_rows(batch)) {
		put_missing_rows(term, batch);
	} else if (str_is(why, "failing")) {
		terminal_fill(
			term, batch,
			"\n*{batch}* was paused automatically: its requests keep failing "
			"({commonest_reason}),\nalthough the model serves other batches. "
			"`draftmill show --full JOB` has the responses.\n"
			"If you resume it without a fix, the jobs that have failed go to review.\n"
			"  draftmill rerun --batch '{batch}'    # after fixing the profile\n"
			"  draftmill batch resume '{batch}'\n");
	} else {
		terminal_fill(
			term, batch,
			"\n*{batch}* was paused automatically: over 30% of its first 200 finished "
			"jobs need review.\nThe most common reason is {commonest_reason}");
		if (reason != STOP_NONE)
			terminal_printf(term, ": %s", stop_reason_sentence(reason, false));
		terminal_fill(term, batch,
			      ".\nFix the profile, then:\n"
			      "  draftmill rerun --batch '{batch}'\n"
			      "  draftmill batch resume '{batch}'\n");
	}
}

#define SPOT_CHECK "  draftmill batch spot-check '{batch}'"
#define RELEASE "  draftmill batch release '{batch}'"

/* What to do next with a batch on hold, by the state of its spot check. */
static const struct advice {
	const char *state, *finding, *commands;
} advice[] = {
	{"scoring", "Its spot check has scored {n_total_checked} of {n_total_planned#output}.\n",
	 SPOT_CHECK "\n"},
	{"outdated", "Outputs were changed or added since its spot check.\n", SPOT_CHECK "\n"},
	{"met",
	 "Its spot check met the target of {target_percent}%.\n"
	 "[People found {n_defects_outside#defect} outside the sample.\n]",
	 RELEASE "\n"},
	{"missed", "Its spot check missed the target of {target_percent}%.\n",
	 "  draftmill rerun --batch '{batch}'    # after fixing the profile\n" RELEASE
	 " --override\n"},
	{nullptr, "", SPOT_CHECK "\n" RELEASE "\n"},
};

static void put_hold(struct terminal *term, const struct json *batch)
{
	const struct json *check = json_get(batch, "spot_check");
	const struct str state = member_bool(check, "is_out_of_reach") ? STR_OF("missed")
								       : member_str(check, "state");
	const struct advice *next = advice;

	if (!is_on_hold(batch)) {
		terminal_fill(term, batch,
			      "[\n*{batch}* is released. Workers have yet to publish "
			      "{n_held#output}.\n]");
		return;
	}
	terminal_fill(term, batch, "\n*{batch}* is on hold[, with {n_held#output}].\n");
	if (member_int(batch, "n_held") == 0 || json_size(json_get(batch, "rerun")) ||
	    member_int(batch, "n_done") < member_int(batch, "n_jobs") || lacks_rows(batch))
		return;
	while (next->state && !str_is(state, next->state))
		next++;
	terminal_fill(term, check, next->finding);
	terminal_fill(term, check,
		      "[In all: {n_total_checked,} read, {n_total_defects#defect}.\n]"
		      "[Standard texts had {n_total_standard_defects#defect}.\n]");
	terminal_fill(term, batch, next->commands);
}

static void put_waits(struct terminal *term, const struct json *batch)
{
	const struct json *waits = json_get(batch, "provider_waits");
	const struct json *rerun = json_get(batch, "rerun");

	terminal_fill(term, batch,
		      "[\n*{batch}* is incomplete: {n_missing#submitted job} did not arrive.\n"
		      "Submit the same rows again, or go on without them:\n" RELEASE " --as-is\n]"
		      "[\n*{batch}* is waiting for workers to read {n_unread#submitted job}.\n]"
		      "[\n*{batch}* is waiting for an API key.\n"
		      "Set {missing_keys}, and restart `draftmill local` or the worker.\n]");
	if (json_size(rerun))
		terminal_fill(
			term, rerun,
			"\n*{batch}* is being rerun: {n_examined,} of {n_jobs,#job} examined.\n");
	if (member_bool(rerun, "is_failing"))
		terminal_printf(term, "That keeps failing; see rerun_failed in the workers' log. "
				      "Fix the cause, or rerun again.\n");
	if (json_size(waits))
		terminal_fill(term, batch, "\n*{batch}* is waiting\n");
	provider_wait_put_each(term, waits);
}

static void put_queued_emails(struct terminal *term, const struct json *batch)
{
	const struct json *emails = json_get(batch, "emails");
	const struct str state = member_str(batch, "state");

	if (member_int(emails, "queued") <= 0)
		return;
	if (lacks_rows(batch))
		terminal_fill(term, emails,
			      "{queued#queued email} will wait until it is resumed. An email fails "
			      "only at its own deadline.\n");
	else if (str_is(state, "paused"))
		terminal_fill(term, emails,
			      "{queued#queued email} will wait until it is resumed. An email fails "
			      "at its deadline, or after three days.\n");
	else if (str_is(state, "running") && member_str(emails, "sender_problem").p)
		terminal_say(term, "\nThe queued emails of {} wait, because {}.\n",
			     member_str(batch, "batch"), member_str(emails, "sender_problem"));
}

static void put_text(const struct json *list, struct terminal *term)
{
	if (json_size(list) == 0) {
		terminal_printf(
			term, "No batches yet. Create one with `draftmill submit --batch NAME`.\n");
		return;
	}
	terminal_fill(term, list,
		      "*state          done     jobs  escalated      spent     budget  batch*\n");
	for (size_t i = 0; i < json_size(list); i++)
		put_row(term, json_item(list, i));
	for (size_t i = 0; i < json_size(list); i++) {
		if (str_is(member_str(json_item(list, i), "state"), "paused"))
			put_pause_reason(term, json_item(list, i));
		put_queued_emails(term, json_item(list, i));
		put_waits(term, json_item(list, i));
		put_hold(term, json_item(list, i));
	}
}

static void put_canceled(const struct json *list, struct terminal *term)
{
	put_text(list, term);
	terminal_fill(term, json_item(list, 0),
		      "[\nCanceling does not take back {n_released,#released output}.\n]");
	terminal_fill(term, json_get(json_item(list, 0), "emails"),
		      "[\n{canceled,#canceled email} will never be sent.\n]"
		      "[It is too late for {queued#email} that the relay is about to answer.\n]");
}

static void read_change(struct context *ctx, const struct arguments *args,
			struct batch_change *change)
{
	static const char *const verbs[] = {"pause", "resume", "cancel", nullptr};
	static const char *const states[] = {"paused", "running", "canceled"};
	const int verb = str_among(str_c(args->operand[0]), verbs);
	int64_t micro_usd;

	if (verb >= 0 && args->n_operand == 2) {
		change->state = states[verb];
	} else if (strcmp(args->operand[0], "budget") == 0 && args->n_operand == 3) {
		if (!usd_read(str_c(args->operand[2]), &micro_usd))
			context_fail(ctx, EXIT_USAGE,
				     "budget: expected US dollars, such as 120 or 0.50");
		change->budget_micro_usd = arena_int(ctx->a, micro_usd).p;
	} else {
		context_fail(ctx, EXIT_USAGE, "%s", args->command->operands);
	}
	change->batch = command_batch(ctx, args->operand[1]);
	if (!*change->batch)
		context_fail(ctx, EXIT_USAGE, "the batch name is empty");
}

static int run(struct context *ctx, const struct arguments *args)
{
	struct batch_change change = {.batch = nullptr};

	if (args->n_operand) {
		read_change(ctx, args, &change);
		if (batch_change(ctx, &change) != EXIT_DONE)
			context_raise(ctx, ctx->failure);
	}
	const struct json *batches = batch_list(ctx, change.batch);

	command_print(ctx, args, batches,
		      str_is(str_c(change.state), "canceled") ? put_canceled : put_text);
	if (change.batch && member_int(json_item(batches, 0), "n_jobs") == 0)
		terminal_error(nullptr, 0, change.batch,
			       "this batch has no jobs yet, so check the name; the change applies "
			       "to jobs that arrive later");
	return EXIT_DONE;
}

static const struct option options[] = {
	{"json", nullptr, "print the result as JSON"},
	{.name = nullptr},
};

const struct command batch_command = {
	.name = "batch",
	.usage = "[--json] [pause|resume|cancel NAME | budget NAME DOLLARS]",
	.summary = "List, pause, resume or cancel batches, or set a budget",
	.option = options,
	.operands_max = 3,
	.operands = "expected pause NAME, resume NAME, cancel NAME or budget NAME DOLLARS",
	.run = run,
	.notes =
		"Changes reach all workers within 2 seconds. Pausing loses no work, and delays\n"
		"queued emails. Canceling cannot be undone. It cancels unsent emails, but outputs\n"
		"that were already released remain available.\n"
		"For a batch that is on hold, see `batch spot-check` and `batch release`.",
};
