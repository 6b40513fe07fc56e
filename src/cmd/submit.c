/*
 * cmd/submit.c - `draftmill submit` sends jobs from the rows of files to the job topic, and prints
 * what became of each row.
 */
#include "batch/submit/submit.h"

#include "base/core/array.h"
#include "base/number/decimal.h"
#include "base/time/duration.h"
#include "batch/control/addresses.h"
#include "batch/control/kinds.h"
#include "input_options.h"

#include <limits.h>
#include <stdio.h>
#include <sys/param.h>

enum { WAIT_SECONDS_MAX = 30 * DAY_S };

/* ---- the result ---- */

struct part {
	const char *key, *text; /* the text follows the count, unless that is 0 */
};

static void put_parts(const struct json *counts, const struct part *part, struct terminal *term)
{
	const char *separator = ": ";

	for (; part->key; part++) {
		if (!member_int(counts, part->key))
			continue;
		terminal_printf(term, "%s", separator);
		terminal_fill(term, json_get(counts, part->key), "{,} ");
		terminal_fill(term, counts, part->text);
		separator = ", ";
	}
	terminal_printf(term, "\n");
}

static void put_filtered_by(const struct json *columns, struct terminal *term)
{
	for (size_t i = 0; i < json_size(columns); i++) {
		const struct json *column = json_item(columns, i),
				  *values = json_get(column, "values");

		terminal_fill(term, column, "Filtered out by {column}: ");
		for (size_t k = 0; k < json_size(values); k++) {
			terminal_printf(term, "%s", k ? ", " : "");
			terminal_fill(term, json_item(values, k), "{value|empty} ({rows,})");
		}
		terminal_fill(term, column,
			      json_size(values) ? "[, others ({others,})]\n" : "{rows,#row}\n");
	}
}

/* Says who is written to although they have an output, or although a person stopped their last. */
static void put_recipients(const struct json *counts, bool is_forecast, struct terminal *term)
{
	const int64_t n_skipped = member_int(counts, "needs_again_released"),
		      n_second = member_int(counts, "second") - n_skipped;
	const struct json *ids = json_get(counts, "declined_ids");

	if (n_second)
		terminal_printf(term, "%lld row%s %s get a second output.\n", (long long)n_second,
				plural(n_second), is_forecast ? "would" : "will");
	if (!ids)
		return;
	terminal_fill(term, counts,
		      "New, but rejected or withdrawn last time: {declined_last_time,#row} (");
	for (size_t i = 0; i < json_size(ids); i++)
		terminal_fill(term, json_item(ids, i), i ? ", {}" : "{}");
	terminal_fill(term, counts, "[ and {declined_unnamed,} more])\n");
}

/* Names each batch, unless the input reaches only the one that it was submitted to. */
static void put_batches(const struct json *batches, struct terminal *term)
{
	static const struct part effects[] = {{"replaced", "replaced"},
					      {"canceled", "canceled"},
					      {"absent", "not in the input, and kept"},
					      {"waiting", "waiting"},
					      {nullptr, nullptr}};

	for (size_t i = 0; i < json_size(batches); i++) {
		const struct json *batch = json_item(batches, i);

		if (json_size(batches) == 1 && member_bool(batch, "is_own"))
			break;
		terminal_fill(term, batch, "In batch {batch}");
		put_parts(batch, effects, term);
	}
}

static void put_doubts(const struct json *counts, struct terminal *term)
{
	const struct json *batches = json_get(counts, "batches");

	terminal_fill(term, counts,
		      "[For review, because another row for the address has opted out: "
		      "{opted_out,#row}\n]"
		      "[For review, because the input has another version: {conflicting,#row}\n]"
		      "[Taken for a known id that is spelled differently: {look_alike,#row}\n]");
	if (member_int(counts, "unreadable"))
		terminal_fill(term, counts,
			      "Waiting for a person: {unreadable,#pending job}, because most rows "
			      "have a cell that cannot be read. Submit a corrected file, or cancel "
			      "them with --allow-empty.\n");
	else
		terminal_fill(term, counts,
			      "[Waiting for a person: {waiting,#unsent email}. The input drops, "
			      "lacks or changes nearly all released rows, which may only mean that "
			      "the export omits or marks them.\n]");
	for (size_t i = 0; i < json_size(batches); i++)
		if (member_int(json_item(batches, i), "waiting"))
			terminal_fill(term, json_item(batches, i),
				      "  draftmill batch resume '{batch}'    # sends them\n"
				      "  draftmill batch cancel '{batch}'    # stops them\n");
}

static void put_advice(const struct json *counts, struct terminal *term)
{
	const int64_t n_changed = member_int(counts, "replacing") + member_int(counts, "updated");
	const int64_t n_unchanged =
		member_int(counts, "unchanged") + member_int(counts, "up_to_date");

	terminal_fill(term, counts, "[Replacements stay in batch {replacement_batch}.\n]");
	if (n_changed)
		terminal_fill(
			term, counts,
			n_changed > 1 && n_changed > n_unchanged
				? "[Most changed rows have a new \"{changed_column}\". If "
				  "that changes in every export, each one is paid for again.\n]"
				: "[Most changed rows have a new \"{changed_column}\".\n]");
	terminal_fill(term, counts,
		      "[Some rows are skipped because the profile {other_profile} wrote them. If "
		      "these are different outputs, give this profile a `campaign` of its own.\n]");
	terminal_fill(term, counts,
		      "[Skipped although their email failed: {released_email_failed,#row}. Correct "
		      "the address, or use `draftmill send retry`. A row that has changed "
		      "needs --again-id.\n]");
	if (member_int(counts, "outdated"))
		terminal_printf(term, "To write a new output whenever a row changes, set "
				      "`once_per: change` in the profile.\n");
	else if (member_int(counts, "needs_again") && !member_int(counts, "up_to_date") &&
		 !member_int(counts, "new") && !n_changed && !member_int(counts, "again") &&
		 !member_int(counts, "not_again") && !member_int(counts, "released_email_failed"))
		terminal_printf(term, "To write the same rows again, add --again.\n");
}

static void put_counts(const struct json *counts, bool is_forecast, struct terminal *term)
{
	const struct part rows[] = {
		{"new", "new"},
		{"updated", "changed"},
		{"replacing", member_int(counts, "replacing") == 1 ? "replaces a pending output"
								   : "replace a pending output"},
		{"retried", "retried after a failed request"},
		{"again", "written again"},
		{"unchanged", "pending and unchanged"},
		{"released", "already released[ ({released_changed,} changed since)]"},
		{"rejected", "rejected before"},
		{"withdrawn", "withdrawn before"},
		{"failed", "failed before"},
		{"expired", "expired"},
		{"erased", "erased"},
		{"foreign", "pending under another profile"},
		{"repeated", "repeated in the input"},
		{"later_day", "left alone for a job of a later day"},
		{"filtered", "filtered out[ ({filtered_released,} already released)]"},
		{"invalid", "invalid[ ({invalid_released,} already released)]"},
		{nullptr, nullptr}};
	static const struct part canceled[] = {
		{"canceled_filtered", "filtered out"},
		{"canceled_invalid", "invalid"},
		{"canceled_absent", "no longer in the input"},
		{"canceled_earlier", "in review in an earlier batch and now filtered out"},
		{nullptr, nullptr}};
	const int64_t n_read = member_int(counts, "read"),
		      n_canceled = member_int(counts, "canceled");

	terminal_fill(term, counts, "[{grouped_rows,} rows in ]{read,} ");
	terminal_printf(term, "%s%s", json_get(counts, "grouped_rows") ? "group" : "row",
			plural(n_read));
	put_parts(counts, rows, term);
	if (json_get(counts, "kinds"))
		kinds_put_counts(member_int(json_get(counts, "kinds"), "standard"),
				 member_int(json_get(counts, "kinds"), "model"), term);
	terminal_fill(term, counts,
		      "[Filtered out of the other groups: {filtered_in_groups#row}\n]");
	put_filtered_by(json_get(counts, "filtered_by"), term);
	if (n_canceled) {
		terminal_fill(term, counts, "{canceled,} pending output");
		terminal_printf(term, "%s %s canceled", plural(n_canceled),
				is_forecast	  ? "would be"
				: n_canceled == 1 ? "is"
						  : "are");
		put_parts(counts, canceled, term);
	}
	terminal_fill(term, counts,
		      is_forecast ? "[Unsent emails that would be stopped: {stopped_emails,}\n]"
				  : "[Unsent emails that are stopped: {stopped_emails,}\n]");
	terminal_fill(term, counts,
		      is_forecast ? "[Partly or possibly sent emails that would not be retried: "
				    "{stopped_retries,}\n]"
				  : "[Partly or possibly sent emails that are no longer retried: "
				    "{stopped_retries,}\n]");
	put_batches(json_get(counts, "batches"), term);
	put_doubts(counts, term);
	terminal_fill(term, counts, "[Not canceled: {spared,#pending output} of a later day\n]");
	terminal_fill(term, counts,
		      "[Still open in earlier batches: {earlier_reviews,#review}. Reject any "
		      "that are out of date.\n]");
	put_recipients(counts, is_forecast, term);
	put_advice(counts, term);
}

static void put_next_steps(const struct json *counts, struct terminal *term)
{
	terminal_printf(term,
			json_get(counts, "ended")
				? "To inspect and release them:\n"
				: "The outputs will be on hold. When the jobs have finished:\n");
	terminal_fill(term, counts,
		      member_str(counts, "held_batch").p
			      ? "  draftmill batch spot-check '{held_batch}'\n"
				"  draftmill batch release '{held_batch}'\n"
			      : "  draftmill batch    # lists the batches that are on hold\n");
}

static void put_text(const struct json *counts, struct terminal *term)
{
	put_counts(counts, false, term);
	terminal_fill(term, counts, "[NOT SUBMITTED: {undelivered#job}\n]");
	if (!json_get(counts, "ended")) {
		if (member_bool(counts, "hold"))
			put_next_steps(counts, term);
		return;
	}
	const struct json *ended = json_get(counts, "ended");
	const long long n_passed = member_int(ended, "passed") + member_int(ended, "direct");
	const long long n_other_reviews =
		member_int(ended, "escalated") - MAX(0, member_int(counts, "failed_requests"));

	terminal_printf(term, "%s: %lld passed", member_int(counts, "open") ? "so far" : "finished",
			n_passed);
	terminal_fill(term, counts, "[ ({passed_standard} with the standard text)]");
	if (n_other_reviews > 0)
		terminal_printf(term, ", %lld escalated for review", n_other_reviews);
	terminal_fill(term, counts, "[, {failed_requests} escalated after a failed request]");
	terminal_fill(term, ended, "[, {failed} failed][, {dead_letters#dead letter}]");
	terminal_fill(term, counts, "[; {open} still open]\n");
	terminal_fill(
		term, counts,
		"[failed requests still in review in other batches: {earlier_failed_requests}\n]");
	if (member_int(counts, "ready") || !json_get(counts, "held"))
		terminal_fill(term, counts, "released outputs: {ready}\n");
	if (json_get(counts, "held")) {
		terminal_fill(term, counts, "outputs on hold: {held}\n");
		put_next_steps(counts, term);
	}
}

static void put_forecast_text(const struct json *counts, struct terminal *term)
{
	const struct json *addresses = json_get(counts, "addresses");

	put_counts(counts, true, term);
	terminal_fill(term, addresses, "[" ADDRESSES_COUNTS "\n]");
	addresses_put_several(addresses, "pending with no row in the input", term);
}

static void print_estimate(struct context *ctx, const struct arguments *args,
			   const struct submit_result *result)
{
	if (result->status == EXIT_TEMPORARY)
		context_fail(ctx, EXIT_TEMPORARY,
			     "no estimate, because some rows could not be checked; "
			     "run this command again");
	if (result->rows.p) {
		fputs(result->rows.p, stdout);
		return;
	}
	command_print(ctx, args, result->counts, put_forecast_text);
	puts(result->forecast.p);
	if (member_bool(result->counts, "hold"))
		puts("hold: outputs would be held until `draftmill batch release`");
}

/* ---- the command ---- */

/* The options that require --batch, each with its name in the error. */
static const char *const batch_options[][2] = {
	{"again", "writing again"},
	{"again-id", "writing again"},
	{"complete-batch", "--complete-batch"},
	{"budget", "--budget"},
	{"wait", "--wait"},
};

static void check_options(struct context *ctx, const struct arguments *args,
			  const struct submit_options *options)
{
	if (!options->profile)
		context_fail(
			ctx, EXIT_USAGE,
			"--profile is required unless there is just one profile; it applies to "
			"jobs that do not specify one");
	for (size_t i = 0; i < ARRAY_LEN(batch_options); i++)
		if (command_value(args, batch_options[i][0]) && !str_c(options->batch).n)
			context_fail(ctx, EXIT_USAGE, "%s requires --batch", batch_options[i][1]);
	if (command_value(args, "timeout") && !options->waits)
		context_fail(ctx, EXIT_USAGE, "--timeout requires --wait");
	if (options->has_preview && (!options->is_dry_run || options->n_file != 1))
		context_fail(ctx, EXIT_USAGE, "--preview requires --dry-run and exactly one file");
}

static struct submit_options read_options(struct context *ctx, const struct arguments *args)
{
	const char *timeout = command_value(args, "timeout"),
		   *budget = command_value(args, "budget");
	const char **again_id = arena_array(ctx->a, const char *, args->n_option);
	int64_t seconds = 0;
	struct submit_options options = {
		.file = (const char *const *)args->operand,
		.n_file = args->n_operand,
		.format = input_options_format(ctx, args),
		.profile = command_profile_name(ctx, args),
		.batch = command_value(args, "batch"),
		.source = command_value(args, "source"),
		.topic = command_value(args, "topic"),
		.today = input_options_today(ctx, args).p,
		.holds = command_value(args, "hold"),
		.batch_api = command_value(args, "batch-api"),
		.allows_empty = command_value(args, "allow-empty"),
		.restores = command_value(args, "restore"),
		.absence = command_value(args, "complete")	   ? ABSENCE_CANCELS_ALL
			   : command_value(args, "complete-batch") ? ABSENCE_CANCELS_OWN
								   : ABSENCE_KEEPS,
		.again = command_value(args, "again"),
		.again_id = again_id,
		.has_budget = budget,
		.waits = command_value(args, "wait"),
		.is_dry_run = command_value(args, "dry-run"),
		.has_preview = command_value(args, "preview"),
		.lists_rows = command_value(args, "preview") && !command_value(args, "json"),
	};

	for (int i = 0; i < args->n_option; i++)
		if (strcmp(args->option[i].key, "again-id") == 0)
			again_id[options.n_again_id++] = args->option[i].value;
	check_options(ctx, args, &options);
	if (budget && !usd_read(str_c(budget), &options.budget_micro_usd))
		context_fail(ctx, EXIT_USAGE, "--budget: expected US dollars, such as 120 or 0.50");
	if (timeout && !str_to_int(str_c(timeout), 1, WAIT_SECONDS_MAX, &seconds))
		context_fail(ctx, EXIT_USAGE, "--timeout: expected seconds, from 1 to 2592000");
	options.timeout_ms = seconds * 1000;
	return options;
}

static int run(struct context *ctx, const struct arguments *args)
{
	const struct submit_options options = read_options(ctx, args);
	struct submit_result result;

	if (!submit(ctx, &options, &result))
		context_raise(ctx, ctx->failure);
	if (options.is_dry_run && !command_value(args, "json"))
		print_estimate(ctx, args, &result);
	else
		command_print(ctx, args, result.counts, put_text);
	return result.status;
}

static const struct option options[] = {
	{"profile", "PROFILE", "profile for jobs that do not specify one"},
	{"batch", "BATCH", "add all jobs to this batch, overriding any batch column"},
	{"budget", "DOLLARS", "pause the batch before it costs more than this"},
	{"hold", nullptr, "hold the batch's outputs until `batch release`"},
	{"batch-api", nullptr, "use the provider's batch API: half price, but slow"},
	{"dry-run", nullptr, "estimate the cost without submitting anything"},
	{"wait", nullptr, "wait until the batch has finished or is paused"},
	{"timeout", "SECONDS", "stop waiting after this time, with exit status 75"},
	{"complete", nullptr, "cancel the pending jobs whose rows are not in the input"},
	{"complete-batch", nullptr, "the same, but only for the jobs of this batch"},
	{"allow-empty", nullptr, "let an empty or mostly invalid input cancel many jobs"},
	{"restore", nullptr, "let a repeated input undo what a later one has changed"},
	{"again", nullptr, "also write rows that got an output in another batch"},
	{"again-id", "ID", "the same for only this row; may be repeated"},
	{"source", "SOURCE", "namespace of the ids, for a profile without a campaign"},
	{"topic", "TOPIC", "full topic name (default: last of kafka.job_topics)"},
	{"json", nullptr, "print the counts as JSON"},
	{"preview", nullptr, "with --dry-run, list the rows of each count as CSV"},
	INPUT_OPTIONS,
	{.name = nullptr},
};

const struct command submit_command = {
	.name = "submit",
	.usage = "[--profile PROFILE] [OPTION...] FILE...",
	.summary = "Submit jobs from .xlsx, CSV or JSON files",
	.option = options,
	.operands_min = 1,
	.operands_max = INT_MAX,
	.operands = "expected .xlsx, CSV or JSON files, or - for standard input",
	.reports_codes = true,
	.run = run,
	.notes = "When FILE is -, read standard input. Submitting is idempotent. Until an output\n"
		 "is released and its email sent, a changed row replaces it, and a row that is\n"
		 "filtered out cancels it. After that, the row is skipped unless you add --again.\n"
		 "\n" INPUT_NOTES,
};
