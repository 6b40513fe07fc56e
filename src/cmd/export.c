/*
 * cmd/export.c - `draftmill export` exports released outputs, or lists the jobs without one.
 *
 * Each output falls into exactly one time window; sql/routines/outputs.sql explains why. A window
 * that ends in the future is rejected rather than shortened, because the next export would then
 * leave a gap.
 *
 * With --since-last, one transaction locks the cursor, reads the rows, and advances the cursor
 * after they are written. A run that fails therefore leaves its window to the next one.
 */
#include "cmd/shared/command.h"

#include "admin/export.h"
#include "base/duration.h"
#include "base/timestamp.h"
#include "base/zone.h"
#include "db/snapshot.h"
#include "loop/stop_reason.h"

#include <errno.h>
#include <unistd.h>

enum { TIME_BYTES_MAX = 32, ROW_BYTES_MAX = 16 << 20 };

struct outputs_query {
	const char *batch;	    /* NULL: all */
	const char *cursor;	    /* the NAME of --since-last, or NULL */
	int64_t since_ms, until_ms; /* Unix time; the window is [since, until) */
	bool wants_missing;	    /* the window then applies to intake time */
};

/* ---- the database ---- */

/* The columns of export_missing. */
enum { ID, STATE, REASON, DETAIL, SOURCE, REVISION, BATCH, VARIABLES, HAS_EARLIER_OUTPUT };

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
	json_open(&o, NULL, '{');
	json_put_str(&o, "id", pg_text(rows, i, ID));
	json_put_str(&o, "state", pg_text(rows, i, STATE));
	json_put_str(&o, "reason", pg_text(rows, i, REASON));
	json_put_str(&o, "detail", why);
	json_put_raw(&o, "variables", pg_text(rows, i, VARIABLES));
	json_put_str(&o, "source", pg_text(rows, i, SOURCE));
	json_put_int(&o, "revision", pg_int(rows, i, REVISION));
	json_put_str(&o, "batch", pg_text(rows, i, BATCH));
	json_close(&o, '}');
	export_add(export, arena_take(a, &text));
	arena_free(a);
}

/* The columns of export_outputs. */
enum { OUTPUT_JSON, OUTPUT_JOB_NO, OUTPUT_ID };

/* Returns false, and names the job, if the output fails its integrity check. */
static bool add_output(struct export *export, const struct pg_rows *rows, int i)
{
	const struct str json = pg_text(rows, i, OUTPUT_JSON), id = pg_text(rows, i, OUTPUT_ID);

	if (json.p)
		export_add(export, json);
	else
		fprintf(stderr, "draftmill export: job %s (%s) was altered, so it is left out\n",
			pg_text(rows, i, OUTPUT_JOB_NO).p, id.p ? id.p : "no id");
	return json.p != NULL;
}

/* Reads the export horizon: no more outputs can appear in a window that ends at that time. */
static enum status read_horizon(struct pg *pg, int64_t *horizon_ms, struct err *err)
{
	struct pg_rows *rows;
	const enum status status = pg_query(pg, SQL(export_horizon), NULL, 0, &rows, err);

	if (status == ST_OK)
		*horizon_ms = pg_int(rows, 0, 0);
	pg_rows_free(rows);
	return status;
}

/* Describes the outputs that the export will leave out because they are not released yet. It runs
 * first, so that an output that is released meanwhile is not missing from both. */
static enum status describe_held(struct pg *pg, struct arena *a, const char *batch,
				 const char **notice, struct err *err)
{
	struct pg_rows *rows;
	const enum status status = pg_query(pg, SQL(export_count_held), &batch, 1, &rows, err);
	const long long n = status == ST_OK ? pg_int(rows, 0, 0) : 0;

	if (n > 0)
		*notice =
			arena_printf(a, "Left out %lld output%s that %s %s.\n", n, plural(n),
				     n == 1 ? "is" : "are",
				     pg_bool(rows, 0, 1) ? "on hold until `draftmill batch release`"
							 : "still being released")
				.p;
	pg_rows_free(rows);
	return status;
}

/* @param is that of export_outputs. */
static enum status mention_pruned(struct pg *pg, const char *const *param, struct err *err)
{
	struct pg_rows *rows;
	const enum status status = pg_query(pg, SQL(export_count_pruned), param, 3, &rows, err);
	const long long n = status == ST_OK ? pg_int(rows, 0, 0) : 0;

	if (n > 0)
		fprintf(stderr, "Left out %lld output%s that `draftmill prune` has erased.\n", n,
			plural(n));
	pg_rows_free(rows);
	return status;
}

static const char *time_text(struct arena *a, int64_t ms)
{
	struct buf text = BUF(TIME_BYTES_MAX);

	timestamp_write(&text, ms);
	return arena_take(a, &text).p;
}

/* Adds the rows, oldest first. Runs in a transaction. */
static enum status read_rows(struct pg *pg, struct arena *a, const struct outputs_query *query,
			     struct export *export, int64_t *n_altered, struct err *err)
{
	const char *sql = query->wants_missing ? SQL(export_missing) : SQL(export_outputs);
	const char *param[] = {query->batch, time_text(a, query->since_ms),
			       time_text(a, query->until_ms)};
	struct cursor c = {0};
	enum status status = cursor_open(&c, pg, "export", sql, param, 3, err);

	for (; status == ST_OK && cursor_has_row(&c); status = cursor_next(&c, err)) {
		if (query->wants_missing)
			add_missing(export, c.rows, c.at);
		else if (!add_output(export, c.rows, c.at))
			++*n_altered;
	}
	cursor_release(&c);
	if (status == ST_OK && !query->wants_missing)
		status = mention_pruned(pg, param, err);
	return status == ST_OK ? cursor_close_all(pg, err) : status;
}

/* Returns false if the query fails. */
static bool is_unknown_batch(struct pg *pg, const char *batch)
{
	struct pg_rows *rows;
	struct err unused;
	const bool is_unknown =
		pg_query(pg, SQL(export_find_batch), &batch, 1, &rows, &unused) == ST_OK &&
		!pg_n(rows);

	pg_rows_free(rows);
	return is_unknown;
}

/* ---- the command ---- */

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

static bool read_time(const struct invocation *cmd, const char *text, int64_t now_ms, int64_t *ms)
{
	const struct zone *zone = zone_find(str_c(cmd->settings.time_zone));
	const int64_t wall_s = now_ms / 1000 + zone_offset(zone, now_ms / 1000);
	const int64_t today_s = wall_s - wall_s % DAY_S;

	if (strcmp(text, "now") == 0)
		*ms = now_ms;
	else if (strcmp(text, "today") == 0)
		*ms = day_start_ms(zone, today_s);
	else if (strcmp(text, "yesterday") == 0)
		*ms = day_start_ms(zone, today_s - DAY_S);
	else if (timestamp_read(arena_printf(cmd->a, "%sT00:00:00Z", text), ms))
		*ms = day_start_ms(zone, *ms / 1000);
	else
		return timestamp_read(str_c(text), ms);
	return true;
}

/* If `--since yesterday` ran until now, two nightly exports would both include this morning's
 * outputs. */
static bool is_only_yesterday(const struct invocation *cmd)
{
	return str_is(str_c(command_value(cmd, "since")), "yesterday") &&
	       !command_value(cmd, "until");
}

/* Returns an exit status. */
static int read_window(const struct invocation *cmd, int64_t now_ms, struct outputs_query *query,
		       struct err *err)
{
	static const char forms[] =
		"expected yesterday, today, now, 2027-05-01 or 2027-05-01T06:00:00+09:00";
	const char *since = command_value(cmd, "since"), *until = command_value(cmd, "until");

	if (!until)
		until = is_only_yesterday(cmd) ? "today" : "now";
	if (since && !read_time(cmd, since, now_ms, &query->since_ms))
		return ERR_SET(err, EXIT_USAGE, "--since: %s", forms);
	if (!read_time(cmd, until, now_ms, &query->until_ms))
		return ERR_SET(err, EXIT_USAGE, "--until: %s", forms);
	if (query->until_ms > now_ms)
		return ERR_SET(
			err, EXIT_TEMPORARY,
			"--until: the database clock is only at %s, so more outputs may arrive; "
			"run this later, or omit --until",
			time_text(cmd->a, now_ms));
	if (query->since_ms > query->until_ms)
		return ERR_SET(err, EXIT_USAGE,
			       "--since: expected a time before the end of the window, %s",
			       time_text(cmd->a, query->until_ms));
	return EXIT_DONE;
}

/* Waits for other exports with the same cursor, and starts the window where the last one ended.
 * Returns an exit status. */
static int lock_cursor(const struct invocation *cmd, struct pg *pg, struct outputs_query *query,
		       struct err *err)
{
	enum { UNTIL_MS, LAST_BATCH };
	struct pg_rows *rows;

	if (pg_query(pg, SQL(export_lock_cursor), &query->cursor, 1, &rows, err) != ST_OK)
		return EXIT_UNAVAILABLE;
	const bool is_new = !pg_text(rows, 0, UNTIL_MS).p;
	const struct str batch = arena_str(cmd->a, pg_text(rows, 0, LAST_BATCH));

	if (!is_new)
		query->since_ms = pg_int(rows, 0, UNTIL_MS);
	pg_rows_free(rows);
	if (is_new)
		return EXIT_DONE;
	if (command_value(cmd, "since"))
		return ERR_SET(err, EXIT_USAGE,
			       "--since: only the first export with a name can choose where to "
			       "start; omit --since or --since-last");
	if (batch.p ? !query->batch || !str_is(batch, query->batch) : query->batch != NULL)
		return ERR_SET(err, EXIT_USAGE,
			       "--batch: %s was first exported %s%s; use another name, or outputs "
			       "would be skipped",
			       query->cursor, batch.p ? "with --batch " : "without --batch",
			       batch.p ? batch.p : "");
	if (query->until_ms < query->since_ms) /* the export that it waited for went further */
		query->until_ms = query->since_ms;
	return EXIT_DONE;
}

/* Returns an exit status. */
static int advance_cursor(struct arena *a, struct pg *pg, const struct outputs_query *query,
			  struct err *err)
{
	const char *param[] = {query->cursor, query->batch, time_text(a, query->until_ms)};

	if (fsync(STDOUT_FILENO) != 0 && errno != EINVAL) /* EINVAL: a pipe or a terminal */
		return ERR_SET(err, EXIT_IO, "the output is incomplete: %s", strerror(errno));
	if (pg_query(pg, SQL(export_advance_cursor), param, 3, NULL, err) == ST_OK &&
	    snapshot_end(pg, err) == ST_OK)
		return EXIT_DONE;
	err_at(err, "the output is complete, but the next export may repeat it: ");
	return EXIT_UNAVAILABLE;
}

static void print_summary(const struct invocation *cmd, const struct outputs_query *query,
			  long long n)
{

	if (is_only_yesterday(cmd))
		fprintf(stderr, "Exported yesterday only (%s). Use --since today for the rest.\n",
			cmd->settings.time_zone);
	if (query->wants_missing)
		fprintf(stderr, "%lld row%s without an output.\n", n, plural(n));
	else if (query->cursor && query->since_ms)
		fprintf(stderr, "%lld output%s since %s.\n", n, plural(n),
			time_text(cmd->a, query->since_ms));
	else
		fprintf(stderr, "%lld output%s.\n", n, plural(n));
}

/* Returns an exit status. */
static int write_outputs(const struct invocation *cmd, struct pg *pg, struct export *export,
			 struct err *err)
{
	struct outputs_query query = {.batch = command_value(cmd, "batch"),
				      .cursor = command_value(cmd, "since-last"),
				      .wants_missing = command_value(cmd, "missing")};
	int64_t now_ms, n_altered = 0;
	const char *held_notice = "";

	if (query.cursor && !*query.cursor)
		return ERR_SET(err, EXIT_USAGE, "--since-last: expected a name, such as mailer");
	if (query.cursor && query.wants_missing)
		return ERR_SET(err, EXIT_USAGE, "--since-last: cannot be used with --missing");
	if (query.batch && !query.wants_missing &&
	    describe_held(pg, cmd->a, query.batch, &held_notice, err) != ST_OK)
		return EXIT_UNAVAILABLE;
	if (read_horizon(pg, &now_ms, err) != ST_OK)
		return EXIT_UNAVAILABLE;
	int exit_status = read_window(cmd, now_ms, &query, err);
	if (exit_status != EXIT_DONE)
		return exit_status;
	if (pg_script(pg, SQL(export_begin), err) != ST_OK)
		return EXIT_UNAVAILABLE;
	if (query.cursor && (exit_status = lock_cursor(cmd, pg, &query, err)) != EXIT_DONE)
		return exit_status;
	if (read_rows(pg, cmd->a, &query, export, &n_altered, err) != ST_OK)
		return EXIT_UNAVAILABLE;
	if (query.batch && export_count(export) == 0 && is_unknown_batch(pg, query.batch))
		return ERR_SET(err, EXIT_DATA,
			       "--batch: no batch has this name; `draftmill batch` lists them");
	if (!query.cursor && snapshot_end(pg, err) != ST_OK)
		return EXIT_UNAVAILABLE;
	if (export_write(export, stdout, err) != ST_OK)
		return EXIT_IO;
	if (query.cursor && (exit_status = advance_cursor(cmd->a, pg, &query, err)) != EXIT_DONE)
		return exit_status;
	fputs(held_notice, stderr);
	print_summary(cmd, &query, export_count(export));
	if (n_altered)
		return ERR_SET(err, EXIT_NO,
			       "left out %lld altered output%s; `draftmill verify JOB` shows what "
			       "was changed",
			       (long long)n_altered, plural(n_altered));
	return EXIT_DONE;
}

static int run(struct invocation *cmd)
{
	const bool as_json = command_value(cmd, "json");
	struct err err;

	if (command_refuses_evaluation(cmd, command_value(cmd, "batch")) || !command_connect(cmd))
		return cmd->failure;
	struct export *export = export_new(as_json ? EXPORT_JSONL : EXPORT_CSV);
	const int exit_status = write_outputs(cmd, cmd->pg, export, &err);
	export_free(export);
	return exit_status == EXIT_DONE ? EXIT_DONE : command_fail(cmd, exit_status, err.text);
}

static const struct option options[] = {
	{"batch", "BATCH", "export only this batch"},
	{"since", "TIME", "export outputs released at or after this time"},
	{"since-last", "NAME", "export what is new since the last export with this name"},
	{"until", "TIME", "export outputs released before this time"},
	{"missing", NULL, "list the jobs without an output, with the reason"},
	{"json", NULL, "write JSON lines instead of CSV"},
	{.name = NULL},
};

const struct command export_command = {
	.name = "export",
	.usage = "[OPTION...]",
	.summary = "Export released outputs as CSV or JSON lines",
	.option = options,
	.run = run,
	.notes = "TIME is yesterday, today, now, a date such as 2027-05-01, or a timestamp such\n"
		 "as 2027-05-01T06:00:00+09:00. The setting time_zone says when days begin.\n"
		 "--since yesterday without --until covers only that day.\n"
		 "--since-last keeps a cursor in the database, and advances it once the output is\n"
		 "written. A new NAME starts with the oldest output, or at --since.\n"
		 "With --missing, the times refer to when the jobs were received.\n"
		 "Outputs that are on hold or withdrawn are left out; --missing lists them.\n"
		 "An output that does not match its seal is left out, and the exit status is 1.",
};
