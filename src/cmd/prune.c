/*
 * cmd/prune.c - `draftmill prune` erases the content of old jobs, and drops old months.
 */
#include "cmd/command.h"

#include "base/os/clock.h"
#include "base/time/timestamp.h"
#include "tools/privacy/prune.h"

static void put_text(const struct json *result, struct terminal *term)
{
	const struct json *months = json_get(result, "dropped");

	if (member_int(result, "n_jobs") + member_int(result, "n_dead_letters") > 0)
		terminal_fill(term, result,
			      "Erased the drafts and variables of *{n_jobs#job}*"
			      "[ and {n_dead_letters#dead letter}].\n");
	else if (json_size(months) + member_int(result, "n_kept") == 0 &&
		 !member_int(result, "n_skipped_rows"))
		terminal_printf(term, "Nothing was pruned.\n");
	terminal_fill(term, result,
		      "[Erased {n_skipped_rows#invalid or filtered row}.\n]"
		      "[Kept {n_kept#old job}: open, held, under review or recently released.\n]");
	terminal_fill_each(term, months, "Dropped *{month}*: {n_jobs#job}[, {megabytes,} MB].\n");
}

static int run(struct context *ctx, const struct arguments *args)
{
	const char *month = command_value(args, "drop-before");
	struct str result;
	int64_t month_ms;

	if (month && !timestamp_read(arena_printf(ctx->a, "%s-01T00:00:00Z", month), &month_ms))
		context_fail(ctx, EXIT_USAGE, "--drop-before: expected YYYY-MM, such as 2026-01");
	if (month && month_ms > clock_unix_ms())
		context_fail(ctx, EXIT_USAGE,
			     "--drop-before: expected this month or an earlier one, because "
			     "only months that are over can be dropped");

	const int exit_status = prune(ctx, month, &result);

	command_print_json(ctx, args, result, put_text);
	if (exit_status != EXIT_DONE)
		context_error(ctx, ctx->err.text);
	return exit_status;
}

static const struct option options[] = {
	{"drop-before", "YYYY-MM", "also drop all months before this one, in UTC"},
	{"json", nullptr, "print the result as JSON"},
	{.name = nullptr},
};

const struct command prune_command = {
	.name = "prune",
	.usage = "[--drop-before YYYY-MM] [--json]",
	.summary = "Erase job data older than retention_days, and drop old months",
	.option = options,
	.run = run,
	.notes = "Log in as draftmill_privacy. Jobs that are open, held or under review are kept,\n"
		 "and so is their month. Totals remain, the audit trail still verifies, and old\n"
		 "rows are still skipped as duplicates. Workers can keep running. Pruning cannot\n"
		 "be undone.",
};
