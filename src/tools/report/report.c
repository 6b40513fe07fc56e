/*
 * cmd/report.c - `draftmill report` shows outcomes, cost and quality metrics, or the drift alerts.
 *
 * One query, report_metrics, returns all metrics as JSON from a single snapshot, and
 * config/manual/database.md defines the main ones. The files in report/ only format them.
 */
#include "tools/report/report.h"

#include "tools/eval/comparison.h"

enum { RETIREMENTS_BYTES_MAX = 1 << 20 };

/* ---- alerts ---- */

static void put_alerts(const struct json *answer, struct terminal *term)
{
	const struct json *alerts = json_get(answer, "alerts");
	const struct json *profiles = json_get(answer, "profiles");

	if (!json_size(alerts))
		terminal_printf(term, "No alerts.\n");
	terminal_fill_each(term, alerts,
			   "*Alert {alert}*[ for profile {profile}]: {meaning}\n"
			   "  Evidence  {finding}\n"
			   "  Run       {command}\n"
			   "  Fix       {fix}\n\n");
	for (size_t i = 0; i < json_size(profiles); i++)
		if (!member_bool(json_item(profiles, i), "has_enough"))
			terminal_fill(term, json_item(profiles, i),
				      "Profile {profile} has too few jobs for most alerts "
				      "({n_jobs,} since {since}).\n");
	if (!json_size(profiles))
		terminal_printf(term, "No job has finished in the last 7 days.\n");
	report_advice(term, json_get(answer, "advice"));
}

/* ---- the command ---- */

static void warn_if_slow(struct context *ctx)
{
	if (json_bool(context_query(ctx, SQL(report_is_slow))))
		terminal_error(NULL, 0, "draftmill report",
			       "this will be slow because the rollups are behind; start a worker, "
			       "or run `call draftmill.drain_rollup_queue()` in psql");
}

static int report_alerts(struct context *ctx)
{
	const struct settings *settings = &ctx->settings;
	struct buf retirements = BUF(RETIREMENTS_BYTES_MAX);
	struct json_out o = {.buf = &retirements};

	json_open(&o, NULL, '{');
	for (int i = 0; i < settings->n_model; i++)
		if (settings->model[i].retirement_ms)
			json_put_int(&o, settings->model[i].name.p,
				     settings->model[i].retirement_ms);
	json_close(&o, '}');
	warn_if_slow(ctx);

	const struct json *answer =
		context_query(ctx, SQL(report_alerts), arena_take(ctx->a, &retirements).p);

	command_print(ctx, ctx->args, answer, put_alerts);
	return json_size(json_get(answer, "alerts")) ? EXIT_NO : EXIT_DONE;
}

static void report_metrics(struct context *ctx, const char *batch)
{
	const char *price = arena_int(ctx->a, ctx->settings.review_cost_micro_usd).p;

	warn_if_slow(ctx);
	const struct json *report = context_query(ctx, SQL(report_metrics), batch, price);

	if (batch && member_int(report, "n_jobs") == 0)
		context_fail(ctx, EXIT_DATA, "--batch: no jobs found in this batch");
	command_print(ctx, ctx->args, report, report_text);
}

static void report_period(struct context *ctx, const char *batch, const char *period)
{
	static const char *const periods[] = {"week", "month", "year", NULL};
	const char *price = arena_int(ctx->a, ctx->settings.review_cost_micro_usd).p;

	if (str_among(str_c(period), periods) < 0)
		context_fail(ctx, EXIT_USAGE, "--period: expected week, month or year");
	warn_if_slow(ctx);
	const struct json *report = context_query(ctx, SQL(report_period), batch, price,
						  arena_printf(ctx->a, "this_%s", period).p);

	if (json_kind(report) != JSON_OBJECT)
		context_fail(ctx, EXIT_DATA, "--batch: no jobs found in this batch");
	command_print(ctx, ctx->args, report, report_period_text);
}

static int run(struct context *ctx, const struct arguments *args)
{
	const char *batch = command_value(ctx->args, "batch"),
		   *period = command_value(ctx->args, "period");
	const bool wants_alerts = command_value(ctx->args, "alerts");

	if (batch && wants_alerts)
		context_fail(ctx, EXIT_USAGE, "--alerts covers all batches; remove --batch");
	if (period && wants_alerts)
		context_fail(ctx, EXIT_USAGE, "--alerts covers the latest jobs; remove --period");
	ctx->activity = ACTIVITY_READ;
	if (wants_alerts)
		return report_alerts(ctx);
	if (period) {
		report_period(ctx, batch, period);
		return EXIT_DONE;
	}

	/* An evaluation is not in the rollups. Its report compares it with its baseline. */
	const struct json *comparison =
		batch ? context_query(ctx, SQL(comparison_result), batch) : NULL;

	if (json_kind(comparison) == JSON_OBJECT)
		command_print(ctx, ctx->args, comparison, comparison_text);
	else
		report_metrics(ctx, batch);
	return EXIT_DONE;
}

static const struct option options[] = {
	{"batch", "BATCH", "report only on this batch or evaluation"},
	{"period", "PERIOD", "summarize this week, month or year"},
	{"alerts", NULL, "print only alerts and advice; exit with 1 if any fires"},
	{"json", NULL, "print all metrics as JSON"},
	{.name = NULL},
};

const struct command report_command = {
	.name = "report",
	.usage = "[--batch BATCH] [--period PERIOD] [--alerts] [--json]",
	.summary = "Show outcomes, cost and quality metrics",
	.option = options,
	.run = run,
	.notes = "In `draftmill ui`, the pages Spending and Quality show the trends.",
};
