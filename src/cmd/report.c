/*
 * cmd/report.c - `draftmill report` shows outcomes, cost and quality metrics, or the drift alerts.
 */
#include "tools/report/report.h"

#include "cmd/command.h"

static int run(struct context *ctx, const struct arguments *args)
{
	static const char *const periods[] = {"week", "month", "year", nullptr};
	const char *period = command_value(args, "period");
	const struct report_options wanted = {
		.batch = command_value(args, "batch"),
		.period = period ? arena_printf(ctx->a, "this_%s", period).p : nullptr,
		.wants_alerts = command_value(args, "alerts"),
	};

	if (wanted.batch && wanted.wants_alerts)
		context_fail(ctx, EXIT_USAGE, "--alerts covers all batches; remove --batch");
	if (period && wanted.wants_alerts)
		context_fail(ctx, EXIT_USAGE, "--alerts covers the latest jobs; remove --period");
	if (period && str_among(str_c(period), periods) < 0)
		context_fail(ctx, EXIT_USAGE, "--period: expected week, month or year");

	const struct report report = report_read(ctx, &wanted);

	command_print(ctx, args, report.figures, report.put_text);
	return report.has_alerts ? EXIT_NO : EXIT_DONE;
}

static const struct option options[] = {
	{"batch", "BATCH", "report only on this batch or evaluation"},
	{"period", "PERIOD", "summarize this week, month or year"},
	{"alerts", nullptr, "print only alerts and advice; exit with 1 if any fires"},
	{"json", nullptr, "print all metrics as JSON"},
	{.name = nullptr},
};

const struct command report_command = {
	.name = "report",
	.usage = "[--batch BATCH] [--period PERIOD] [--alerts] [--json]",
	.summary = "Show outcomes, cost and quality metrics",
	.option = options,
	.run = run,
	.notes = "In `draftmill ui`, the pages Spending and Quality show the trends.",
};
