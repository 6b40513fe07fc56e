/*
 * cmd/input_options.c - reads the options that say how to read an export.
 */
#include "input_options.h"

#include "base/os/clock.h"
#include "base/time/timestamp.h"
#include "core/job/job.h"

enum row_format input_options_format(struct context *ctx, const struct arguments *args)
{
	const struct str format = str_c(command_value(args, "format"));

	if (format.p && !str_is(format, "csv") && !str_is(format, "jsonl"))
		context_fail(ctx, EXIT_USAGE, "--format: expected csv or jsonl");
	return !format.p ? FORMAT_DETECTED : str_is(format, "csv") ? FORMAT_CSV : FORMAT_JSON_LINES;
}

/* A scheduler passes a timestamp, because its date may be another than that of time_zone. */
struct str input_options_today(struct context *ctx, const struct arguments *args)
{
	const char *zone = ctx->settings.time_zone;
	struct str day = str_c(command_value(args, "today"));
	int64_t at_ms;

	if (!day.p)
		return day;
	if (timestamp_read(day, &at_ms))
		day = job_day(ctx->a, at_ms, zone);
	if (!timestamp_is_day(day))
		context_fail(ctx, EXIT_USAGE,
			     "--today: expected 2026-12-01 or 2026-12-01T02:30:00Z");
	if (str_cmp(day, job_day(ctx->a, clock_unix_ms(), zone)) > 0)
		context_fail(ctx, EXIT_USAGE,
			     "--today: %s has not begun in the time zone %s; use an earlier day",
			     day.p, zone);
	return day;
}
