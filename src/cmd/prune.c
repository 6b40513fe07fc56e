/*
 * cmd/prune.c - `draftmill prune` erases the content of old jobs, and drops old months.
 *
 * sql/routines/retention.sql has the rules. Each query is a short transaction of its own, so the
 * command can be interrupted at any time and run again.
 */
#include "cmd/shared/command.h"

#include "base/os/clock.h"
#include "base/timestamp.h"
#include "cmd/shared/progress.h"

#include <stdio.h>

enum { DROP_ATTEMPTS_MAX = 60 }; /* each waits for about 5 s */
enum { RESULT_BYTES_MAX = 1 << 20 };

struct prune {
	struct pg *pg;
	const char *days;   /* retention_days, or NULL */
	const char *before; /* the first day of --drop-before, or NULL */
	struct progress progress;
	struct json_out out;
};

/* A job cannot be pruned before it is in the rollups, which read its content. */
static enum status roll_up(struct prune *p, struct err *err)
{
	for (bool has_more = true; has_more;) {
		struct pg_rows *rows;
		const enum status status = pg_query(p->pg, SQL(prune_roll_up), NULL, 0, &rows, err);

		if (status != ST_OK)
			return status;
		has_more = pg_bool(rows, 0, 0);
		pg_rows_free(rows);
	}
	return ST_OK;
}

/* Without a retention period, only the months that are to be dropped are pruned. */
static enum status prune_jobs(struct prune *p, struct err *err)
{
	enum { LAST_NO, N_EXAMINED, N_JOBS, N_DEAD_LETTERS };
	char after[24] = "0";
	const char *const param[] = {p->days, p->days ? NULL : p->before, after};
	int64_t n_expired = 0, n_examined = 0, n_jobs = 0, n_dead_letters = 0;
	struct pg_rows *rows;
	enum status status = roll_up(p, err);

	if (status == ST_OK)
		status = pg_query(p->pg, SQL(prune_count), param, 2, &rows, err);
	if (status != ST_OK)
		return status;
	n_expired = pg_int(rows, 0, 0);
	pg_rows_free(rows);
	for (bool has_more = n_expired > 0; has_more;) {
		status = pg_query(p->pg, SQL(prune_next), param, 3, &rows, err);
		if (status != ST_OK)
			return status;
		has_more = pg_int(rows, 0, N_EXAMINED) > 0;
		n_examined += pg_int(rows, 0, N_EXAMINED);
		n_jobs += pg_int(rows, 0, N_JOBS);
		n_dead_letters += pg_int(rows, 0, N_DEAD_LETTERS);
		snprintf(after, sizeof(after), "%lld", (long long)pg_int(rows, 0, LAST_NO));
		pg_rows_free(rows);
		if (n_examined > n_expired) /* more have expired meanwhile */
			n_expired = n_examined;
		progress_show(&p->progress, n_examined, n_expired, "%lld of %lld jobs examined",
			      (long long)n_examined, (long long)n_expired);
	}
	status = pg_query(p->pg, SQL(prune_count), param, 2, &rows, err);
	if (status != ST_OK)
		return status;
	json_put_int(&p->out, "n_jobs", n_jobs);
	json_put_int(&p->out, "n_dead_letters", n_dead_letters);
	json_put_int(&p->out, "n_kept", pg_int(rows, 0, 0));
	pg_rows_free(rows);
	return ST_OK;
}

/* Drops one month after the other, oldest first. Returns an exit status. */
static int drop_months(struct prune *p, struct err *err)
{
	enum { MONTH, N_JOBS, N_BYTES, BLOCKER };
	struct pg_rows *rows;

	for (int n_attempts = 0; n_attempts < DROP_ATTEMPTS_MAX;) {
		if (pg_query(p->pg, SQL(prune_drop_month), &p->before, 1, &rows, err) != ST_OK)
			return pg_was_refused(p->pg) ? EXIT_DATA : EXIT_UNAVAILABLE;
		if (pg_n(rows) == 0) {
			pg_rows_free(rows);
			return EXIT_DONE;
		}
		const struct str month = pg_text(rows, 0, MONTH);
		const struct str blocker = pg_text(rows, 0, BLOCKER);

		if (blocker.p) {
			n_attempts++;
			progress_show(&p->progress, 0, 0, "Waiting: %s", blocker.p);
			(void)err_set(err, ST_DOWN, "%s was not dropped: %s; try again later",
				      month.p, blocker.p);
		} else {
			n_attempts = 0;
			json_open(&p->out, NULL, '{');
			json_put_str(&p->out, "month", month);
			json_put_int(&p->out, "n_jobs", pg_int(rows, 0, N_JOBS));
			json_put_int(&p->out, "megabytes", pg_int(rows, 0, N_BYTES) / 1000000);
			json_close(&p->out, '}');
		}
		pg_rows_free(rows);
	}
	return EXIT_TEMPORARY;
}

static void put_text(const struct json *result, struct terminal *term)
{
	const struct json *months = json_get(result, "dropped");

	if (member_int(result, "n_jobs") + member_int(result, "n_dead_letters") > 0)
		terminal_fill(term, result,
			      "Erased the drafts and variables of *{n_jobs#job}*"
			      "[ and {n_dead_letters#dead letter}].\n");
	else if (json_size(months) + member_int(result, "n_kept") == 0)
		terminal_printf(term, "Nothing was pruned.\n");
	terminal_fill(term, result,
		      "[Kept {n_kept#old job}: open, held, under review or recently released.\n]");
	terminal_fill_each(term, months, "Dropped *{month}*: {n_jobs#job}[, {megabytes,} MB].\n");
}

/* Prints what was done, even if a month cannot be dropped. */
static int prune_and_print(struct invocation *cmd, struct prune *p)
{
	struct err err;

	json_open(&p->out, NULL, '{');
	if (prune_jobs(p, &err) != ST_OK) {
		progress_clear(&p->progress);
		if (pg_failed_with(p->pg, PG_INSUFFICIENT_PRIVILEGE))
			return command_fail(cmd, EXIT_CONFIG,
					    "this login may not prune; set user=draftmill_privacy "
					    "in database.conninfo");
		return command_fail(cmd, EXIT_UNAVAILABLE, err.text);
	}
	json_open(&p->out, "dropped", '[');
	const int drop_status = p->before ? drop_months(p, &err) : EXIT_DONE;
	json_close(&p->out, ']');
	json_close(&p->out, '}');
	progress_clear(&p->progress);

	const int exit_status = command_print_json(cmd, buf_view(p->out.buf), put_text);
	return drop_status == EXIT_DONE ? exit_status : command_fail(cmd, drop_status, err.text);
}

static int run(struct invocation *cmd)
{
	const char *month = command_value(cmd, "drop-before");
	struct buf text = BUF(RESULT_BYTES_MAX);
	struct prune p = {.progress = progress_start(), .out = {.buf = &text}};
	int64_t month_ms;

	if (cmd->settings.retention_days >= 0)
		p.days = arena_printf(cmd->a, "%lld", (long long)cmd->settings.retention_days).p;
	if (month && !timestamp_read(arena_printf(cmd->a, "%s-01T00:00:00Z", month), &month_ms))
		return command_fail(cmd, EXIT_USAGE,
				    "--drop-before: expected YYYY-MM, such as 2026-01");
	if (month && month_ms > clock_unix_ms())
		return command_fail(cmd, EXIT_USAGE,
				    "--drop-before: expected this month or an earlier one, because "
				    "only months that are over can be dropped");
	if (month)
		p.before = arena_printf(cmd->a, "%s-01", month).p;
	if (!p.days && !p.before)
		return command_fail(cmd, EXIT_CONFIG,
				    "retention_days is not set; add `retention_days: 90`, for "
				    "example, to the settings");
	if (!command_connect(cmd))
		return cmd->failure;
	p.pg = cmd->pg;

	const int exit_status = prune_and_print(cmd, &p);

	buf_release(&text);
	return exit_status;
}

static const struct option options[] = {
	{"drop-before", "YYYY-MM", "also drop all months before this one, in UTC"},
	{"json", NULL, "print the result as JSON"},
	{.name = NULL},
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
