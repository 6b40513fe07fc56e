/*
 * tools/export/outputs.c - exports released outputs, or lists the jobs without one.
 *
 * Each output falls into exactly one time window; sql/routines/core/outputs.sql explains why. A
 * window that ends in the future is rejected rather than shortened, because the next export would
 * then leave a gap.
 *
 * With --since-last, one transaction locks the cursor, reads the rows, and advances the cursor
 * after they are written. A run that fails therefore leaves its window to the next one.
 */
#include "tools/export/outputs.h"

#include "base/os/terminal.h"
#include "base/schema/node.h"
#include "base/time/duration.h"
#include "base/time/timestamp.h"
#include "base/time/zone.h"
#include "core/loop/stop_reason.h"
#include "io/db/snapshot.h"
#include "tools/export/directory.h"
#include "tools/export/export.h"

#include <errno.h>
#include <unistd.h>

enum { TIME_BYTES_MAX = 32, ROW_BYTES_MAX = 16 << 20, PROGRESS_ROWS = 1000 };

enum { N_PARAMS = 4 }; /* of selected_outputs in sql/queries/export.sql */

struct outputs_query {
	const struct export_options *options;
	const char *cursor;	    /* its name in the database, or NULL */
	int64_t since_ms, until_ms; /* Unix time; the window is [since, until) */
};

/* If `--since yesterday` ran until now, two nightly exports would both include this morning's
 * outputs. */
static bool is_only_yesterday(const struct export_options *options)
{
	return str_is(str_c(options->since), "yesterday") && !options->until;
}

/* ---- the database ---- */

/* The columns of export_missing. */
enum { ID, STATE, REASON, DETAIL, SOURCE, REVISION, BATCH, VARIABLES, HAS_EARLIER_OUTPUT, ERROR };

static struct str missing_reason(struct arena *a, const struct pg_rows *rows, int i)
{
	const struct str state = pg_text(rows, i, STATE), reason = pg_text(rows, i, REASON);
	const enum stop_reason stop = stop_reason_read(reason);

	if (pg_text(rows, i, DETAIL).p)
		return pg_text(rows, i, DETAIL);
	if (str_is(state, "running"))
		return STR_OF("the job is still running");
	if (str_is(state, "erased"))
		return STR_OF("the data subject's data was erased");
	if (str_is(state, "rejected"))
		return STR_OF("a reviewer rejected the draft");
	if (str_is(state, "closed"))
		return STR_OF("the review was closed without a decision");
	return arena_printf(a, "%s%s", str_is(state, "needs_review") ? "it needs review: " : "",
			    stop == STOP_NONE ? reason.p : stop_reason_sentence(stop, false));
}

static void add_missing(struct export *export, const struct pg_rows *rows, int i)
{
	struct buf text = BUF(ROW_BYTES_MAX);
	struct json_out o = {.buf = &text};
	struct arena *a = arena_new();
	struct str why = missing_reason(a, rows, i);

	if (pg_bool(rows, i, HAS_EARLIER_OUTPUT))
		why = arena_printf(a, "%s; an earlier revision has an output", why.p);
	if (pg_text(rows, i, ERROR).p)
		why = arena_printf(a, "%s; last error: %s", why.p, pg_text(rows, i, ERROR).p);
	json_open(&o, nullptr, '{');
	json_put_str(&o, "id", pg_text(rows, i, ID));
	json_put_str(&o, "state", pg_text(rows, i, STATE));
	json_put_str(&o, "reason", pg_text(rows, i, REASON));
	json_put_str(&o, "detail", why);
	json_put_raw(&o, "variables", pg_text(rows, i, VARIABLES));
	json_put_str(&o, "source", pg_text(rows, i, SOURCE));
	json_put_raw(&o, "revision",
		     pg_text(rows, i, REVISION).p ? pg_text(rows, i, REVISION) : STR_OF("null"));
	json_put_str(&o, "batch", pg_text(rows, i, BATCH));
	json_close(&o, '}');
	export_add(export, arena_take(a, &text), str_c(nullptr));
	arena_free(a);
}

/* The columns of export_outputs and export_files. */
enum { OUTPUT_JSON, OUTPUT_JOB_NO, OUTPUT_ID, N_OUTPUTS, TYPED_VERSION /* not of export_files */ };

/* Returns the schema of a profile @version, which may be absent. @known is a map of the earlier
 * results. */
static struct str schema_of(struct context *ctx, struct node *known, struct str version)
{
	if (version.p && !node_get(known, version)) {
		const struct pg_rows *rows = context_rows(ctx, SQL(export_schema), version.p);

		node_append(known, arena_str(ctx->a, version),
			    node_new(ctx->a, NODE_STRING, pg_text(rows, 0, 0)));
	}
	return version.p ? node_get(known, version)->text : version;
}

/* Returns false, and names the job, if the output fails its integrity check. */
static bool add_output(struct context *ctx, struct export *export, struct directory *directory,
		       struct node *schemas, const struct pg_rows *rows, int i)
{
	const struct str json = pg_text(rows, i, OUTPUT_JSON), id = pg_text(rows, i, OUTPUT_ID);

	if (!json.p) {
		progress_clear(&ctx->progress);
		fprintf(stderr, "draftmill export: job %s (%s) was altered, so it is left out\n",
			pg_text(rows, i, OUTPUT_JOB_NO).p, id.p ? id.p : "no id");
	} else if (directory) {
		directory_add(directory, pg_int(rows, i, OUTPUT_JOB_NO), json);
	} else {
		export_add(export, json, schema_of(ctx, schemas, pg_text(rows, i, TYPED_VERSION)));
	}
	return json.p != nullptr;
}

/* Describes the outputs that the export will leave out because they are not released yet. It runs
 * first, so that an output that is released meanwhile is not missing from both. */
static const char *describe_held(struct context *ctx, const char *batch)
{
	const struct pg_rows *rows = context_rows(ctx, SQL(export_count_held), batch);
	const long long n = pg_int(rows, 0, 0);

	if (n == 0)
		return "";
	return arena_printf(ctx->a, "Left out %lld output%s that %s %s.\n", n, plural(n),
			    n == 1 ? "is" : "are",
			    pg_bool(rows, 0, 1) ? "on hold until `draftmill batch release`"
						: "still being released")
		.p;
}

/* @count_sql takes the same @param as the export's own query. */
static void mention_left_out(struct context *ctx, const char *count_sql, const char *const *param,
			     const char *why)
{
	const long long n = pg_int(context_rows_params(ctx, count_sql, param, N_PARAMS), 0, 0);

	if (n > 0)
		fprintf(stderr, "Left out %lld output%s that %s.\n", n, plural(n), why);
}

static const char *time_text(struct arena *a, int64_t ms)
{
	struct buf text = BUF(TIME_BYTES_MAX);

	timestamp_write(&text, ms);
	return arena_take(a, &text).p;
}

/* Adds the rows, oldest first, and returns how many were altered. Runs in a transaction.
 * One of @export and @directory is NULL. */
static long long read_rows(struct context *ctx, const struct outputs_query *query,
			   struct export *export, struct directory *directory)
{
	const char *sql = query->options->wants_missing ? SQL(export_missing)
			  : directory			? SQL(export_files)
							: SQL(export_outputs);
	const char *param[] = {query->options->batch, time_text(ctx->a, query->since_ms),
			       time_text(ctx->a, query->until_ms), query->options->source};
	const int n_param = query->options->wants_missing ? N_PARAMS - 1 : N_PARAMS;
	struct node *schemas = node_new(ctx->a, NODE_MAP, str_c(nullptr));
	struct cursor c = {0};
	long long n_altered = 0;

	context_check(ctx, cursor_open(&c, ctx->pg, "export", sql, param, n_param, &ctx->err));
	for (long long n = 1; cursor_has_row(&c); n++) {
		if (query->options->wants_missing)
			add_missing(export, c.rows, c.at);
		else if (!add_output(ctx, export, directory, schemas, c.rows, c.at))
			n_altered++;
		if (n % PROGRESS_ROWS == 0 && query->options->wants_missing)
			progress_show(&ctx->progress, 0, 0, "%lld rows read", n);
		else if (n % PROGRESS_ROWS == 0)
			progress_show_count(&ctx->progress, n, pg_int(c.rows, c.at, N_OUTPUTS),
					    "outputs read");
		context_check(ctx, cursor_next(&c, &ctx->err));
	}
	progress_clear(&ctx->progress);
	cursor_release(&c);
	if (!query->options->wants_missing)
		mention_left_out(ctx, SQL(export_count_pruned), param,
				 "`draftmill prune` has erased");
	if (directory &&
	    (query->options->batch || query->options->until || is_only_yesterday(query->options)))
		mention_left_out(ctx, SQL(export_count_outdated), param,
				 "a newer release has replaced");
	context_check(ctx, cursor_close_all(ctx->pg, &ctx->err));
	return n_altered;
}

/* ---- the window ---- */

/* Returns when a day begins. @midnight_s is its wall time, which some zones skip or repeat. */
static int64_t day_start_ms(const struct zone *zone, int64_t midnight_s)
{
	const int before = zone_offset(zone, midnight_s - DAY_S);
	const int after = zone_offset(zone, midnight_s + DAY_S);
	const bool has_changed = zone_offset(zone, midnight_s - before) != before &&
				 zone_offset(zone, midnight_s - after) == after;
	const int64_t start_s = midnight_s - (has_changed ? after : before);

	return start_s > 0 ? start_s * 1000 : 0;
}

static bool read_time(const struct context *ctx, const char *text, int64_t now_ms, int64_t *ms)
{
	const struct zone *zone = zone_find(str_c(ctx->settings.time_zone));
	const int64_t wall_s = now_ms / 1000 + zone_offset(zone, now_ms / 1000);
	const int64_t today_s = wall_s - wall_s % DAY_S;

	if (strcmp(text, "now") == 0)
		*ms = now_ms;
	else if (strcmp(text, "today") == 0)
		*ms = day_start_ms(zone, today_s);
	else if (strcmp(text, "yesterday") == 0)
		*ms = day_start_ms(zone, today_s - DAY_S);
	else if (timestamp_read(arena_printf(ctx->a, "%sT00:00:00Z", text), ms))
		*ms = day_start_ms(zone, *ms / 1000);
	else
		return timestamp_read(str_c(text), ms);
	return true;
}

static void read_window(struct context *ctx, struct outputs_query *query)
{
	static const char forms[] =
		"expected yesterday, today, now, 2027-05-01 or 2027-05-01T06:00:00+09:00";
	const char *since = query->options->since, *until = query->options->until;
	/* The export horizon: no more outputs can appear in a window that ends at that time. */
	const int64_t now_ms = pg_int(context_rows(ctx, SQL(export_horizon)), 0, 0);

	if (!until)
		until = is_only_yesterday(query->options) ? "today" : "now";
	if (since && !read_time(ctx, since, now_ms, &query->since_ms))
		context_fail(ctx, EXIT_USAGE, "--since: %s", forms);
	if (!read_time(ctx, until, now_ms, &query->until_ms))
		context_fail(ctx, EXIT_USAGE, "--until: %s", forms);
	if (query->until_ms > now_ms)
		context_fail(
			ctx, EXIT_TEMPORARY,
			"--until: the database clock is only at %s, so more outputs may arrive; "
			"run this later, or omit --until",
			time_text(ctx->a, now_ms));
	if (query->since_ms > query->until_ms)
		context_fail(ctx, EXIT_USAGE,
			     "--since: expected a time before the end of the window, %s",
			     time_text(ctx->a, query->until_ms));
}

/* Waits for other exports with the same cursor, and starts the window where the last one ended. */
static void lock_cursor(struct context *ctx, struct outputs_query *query)
{
	enum { UNTIL_MS, LAST_BATCH };
	const struct pg_rows *rows = context_rows(ctx, SQL(export_lock_cursor), query->cursor);
	const struct str batch = pg_text(rows, 0, LAST_BATCH);

	if (!pg_text(rows, 0, UNTIL_MS).p) /* the name is new */
		return;
	query->since_ms = pg_int(rows, 0, UNTIL_MS);
	if (query->options->since)
		context_fail(ctx, EXIT_USAGE,
			     "--since: only the first export with a name can choose where to "
			     "start; omit --since or --since-last");
	if (batch.p ? !query->options->batch || !str_is(batch, query->options->batch)
		    : query->options->batch != nullptr)
		context_fail(ctx, EXIT_USAGE,
			     "--batch: %s was first exported %s%s; use another name, or outputs "
			     "would be skipped",
			     query->cursor, batch.p ? "with --batch " : "without --batch",
			     batch.p ? batch.p : "");
	if (query->until_ms < query->since_ms) /* the export that it waited for went further */
		query->until_ms = query->since_ms;
}

static void advance_cursor(struct context *ctx, const struct outputs_query *query)
{
	/* EINVAL: a pipe or a terminal */
	if (!query->options->dir && fsync(STDOUT_FILENO) != 0 && errno != EINVAL)
		context_fail(ctx, EXIT_IO, "the output is incomplete: %s", strerror(errno));
	ctx->consequence = "the output is complete, but the next export may repeat it";
	context_execute(ctx, SQL(export_advance_cursor), query->cursor, query->options->batch,
			time_text(ctx->a, query->until_ms));
	context_script(ctx, SQL(commit));
	ctx->consequence = nullptr;
}

static void print_summary(const struct context *ctx, const struct outputs_query *query, long long n)
{
	if (is_only_yesterday(query->options))
		fprintf(stderr, "Exported yesterday only (%s). Use --since today for the rest.\n",
			ctx->settings.time_zone);
	if (query->options->wants_missing)
		fprintf(stderr, "%lld row%s without an output.\n", n, plural(n));
	else if (query->cursor && query->since_ms)
		fprintf(stderr, "%lld output%s since %s.\n", n, plural(n),
			time_text(ctx->a, query->since_ms));
	else
		fprintf(stderr, "%lld output%s.\n", n, plural(n));
}

/* No row is printed until all are read, so a failed query leaves no partial export. Files are
 * written at once, because the next run completes them. */
void export_outputs(struct context *ctx, const struct export_options *options)
{
	struct outputs_query query = {.options = options, .cursor = options->cursor};

	context_refuse_evaluation(ctx, options->batch);
	if (options->source &&
	    query.cursor) /* or it would move past the outputs of other sources */
		query.cursor = arena_printf(ctx->a, "%s (%s)", query.cursor, options->source).p;

	ctx->activity = ACTIVITY_READ;
	const char *held_notice =
		options->batch && !options->wants_missing ? describe_held(ctx, options->batch) : "";

	read_window(ctx, &query);
	context_script(ctx, SQL(export_begin));
	if (query.cursor)
		lock_cursor(ctx, &query);

	const enum export_format format = options->as_json ? EXPORT_JSONL : EXPORT_CSV;
	struct export *export = options->dir ? nullptr : export_new(format);
	struct directory *directory =
		options->dir ? directory_open(ctx, options->dir, options->as_html) : nullptr;
	const long long n_altered = read_rows(ctx, &query, export, directory);
	const long long n = directory ? directory_close(directory) : export_count(export);

	if (options->batch && n == 0 &&
	    !pg_n(context_rows(ctx, SQL(export_find_batch), options->batch)))
		context_fail(ctx, EXIT_DATA,
			     "--batch: no batch has this name; `draftmill batch` lists them");
	if (!query.cursor)
		context_script(ctx, SQL(commit));
	if (export && export_write(export, stdout, &ctx->err) != ST_OK)
		context_fail(ctx, EXIT_IO, "%s", ctx->err.text);
	if (query.cursor)
		advance_cursor(ctx, &query);

	fputs(held_notice, stderr);
	print_summary(ctx, &query, n);
	export_free(export);
	if (n_altered)
		context_fail(ctx, EXIT_NO,
			     "left out %lld altered output%s; `draftmill verify JOB` shows what "
			     "was changed",
			     n_altered, plural(n_altered));
}
