/*
 * tools/report/report.c - reads the figures of `draftmill report`.
 *
 * A report is one JSON object. It combines the outcomes and the spending, which the web UI shows
 * too, with the metrics that config/manual/database.md defines. summary.c formats it.
 */
#include "tools/report/report.h"

#include "io/db/snapshot.h"
#include "summary.h"
#include "tools/eval/comparison.h"
#include "tools/report/outcomes.h"
#include "tools/report/spending.h"

enum { RETIREMENTS_BYTES_MAX = 1 << 20 };

#define NO_JOBS "--batch: no jobs found in this batch"

static const struct json *read_alerts(struct context *ctx)
{
	const struct settings *settings = &ctx->settings;
	struct buf retirements = BUF(RETIREMENTS_BYTES_MAX);
	struct json_out o = {.buf = &retirements};

	json_open(&o, nullptr, '{');
	for (int i = 0; i < settings->n_model; i++)
		if (settings->model[i].retirement_ms)
			json_put_int(&o, settings->model[i].name.p,
				     settings->model[i].retirement_ms);
	json_close(&o, '}');
	return context_query(ctx, SQL(report_alerts), arena_take(ctx->a, &retirements).p);
}

/* Returns the total and the purposes, or NULL if nothing was spent. */
static const struct json *read_spending(struct context *ctx, const struct report_options *options)
{
	const struct spending_filter filter = {
		.batch = options->batch, .period = options->period, .is_all_time = true};
	struct json *result;

	context_check(ctx, spending_read(ctx->a, ctx->pg, &filter, &result, &ctx->err));
	return json_get(context_keep(ctx, result), "spending");
}

static void put_member(struct json_out *o, const struct json *object, const char *key,
		       const char *otherwise)
{
	const struct json *value = json_get(object, key);

	json_put_raw(o, key, str_c(value ? "" : otherwise));
	if (value)
		json_print(value, o->buf);
}

/* @outcomes may be NULL. */
static const struct json *combine(struct context *ctx, const struct json *outcomes,
				  const struct json *metrics, const struct json *spending)
{
	static const char *const only_for_pages[] = {"n_revising", "n_closed", "n_aborted",
						     "n_approved", nullptr};
	struct buf text = BUF(TERMINAL_BYTES_MAX);
	struct json_out o = {.buf = &text};
	struct json *report;

	json_open(&o, nullptr, '{');
	if (outcomes)
		json_put_members(&o, outcomes, only_for_pages);
	json_put_members(&o, metrics, (const char *const[]){nullptr});
	json_open(&o, "spending", '{');
	put_member(&o, spending, "usd", "0");
	put_member(&o, spending, "purposes", "null");
	json_close(&o, '}');
	json_close(&o, '}');
	if (json_read(arena_take(ctx->a, &text), &report, &ctx->err) != JSON_OK)
		context_fail_with(ctx, EXIT_SOFTWARE, &ctx->err);
	return context_keep(ctx, report);
}

static const struct json *read_period(struct context *ctx, const struct report_options *options)
{
	const char *price = arena_int(ctx->a, ctx->settings.review_cost_micro_usd).p;
	const struct json *metrics =
		context_query(ctx, SQL(report_period), options->batch, price, options->period);

	if (json_kind(metrics) != JSON_OBJECT)
		context_fail(ctx, EXIT_DATA, NO_JOBS);
	return combine(ctx, nullptr, metrics, read_spending(ctx, options));
}

static const struct json *read_totals(struct context *ctx, const struct report_options *options)
{
	const char *price = arena_int(ctx->a, ctx->settings.review_cost_micro_usd).p;
	struct json *outcomes;

	context_check(ctx, outcomes_read(ctx->pg, options->batch, &outcomes, &ctx->err));
	context_keep(ctx, outcomes);
	if (options->batch && member_int(outcomes, "n_jobs") == 0)
		context_fail(ctx, EXIT_DATA, NO_JOBS);

	const int64_t n_outputs =
		member_int(outcomes, "n_released") + member_int(outcomes, "n_held");
	const struct json *metrics = context_query(ctx, SQL(report_metrics), options->batch, price,
						   arena_int(ctx->a, n_outputs).p);

	return combine(ctx, outcomes, metrics, read_spending(ctx, options));
}

struct report report_read(struct context *ctx, const struct report_options *options)
{
	struct report report = {0};

	ctx->activity = ACTIVITY_READ;
	/* An evaluation is not in the rollups. Its report compares it with its baseline. */
	if (options->batch && !options->period && !options->wants_alerts)
		report.figures = context_query(ctx, SQL(comparison_result), options->batch);
	if (json_kind(report.figures) == JSON_OBJECT)
		return (struct report){.figures = report.figures, .put_text = comparison_text};

	if (json_bool(context_query(ctx, SQL(report_is_slow))))
		context_error(ctx,
			      "this will be slow because the rollups are behind; start a worker, "
			      "or run `call draftmill.drain_rollup_queue()` in psql");
	context_check(ctx, snapshot_begin(ctx->pg, &ctx->err));
	if (options->wants_alerts) {
		report.figures = read_alerts(ctx);
		report.put_text = report_alerts_text;
		report.has_alerts = json_size(json_get(report.figures, "alerts")) > 0;
	} else if (options->period) {
		report.figures = read_period(ctx, options);
		report.put_text = report_period_text;
	} else {
		report.figures = read_totals(ctx, options);
		report.put_text = report_text;
	}
	context_check(ctx, snapshot_end(ctx->pg, &ctx->err));
	return report;
}
