/*
 * tools/privacy/prune.c - erases the content of old jobs, and drops old months.
 *
 * sql/routines/privacy/retention.sql has the rules. Each query is a short transaction of its own,
 * so the command can be interrupted at any time and run again.
 */
#include "tools/privacy/prune.h"

#include "io/db/meanings.h"

enum { DROP_ATTEMPTS_MAX = 60 }; /* each waits for about 5 s */
enum { RESULT_BYTES_MAX = 1 << 20 };

struct prune {
	const char *days;   /* retention_days, or NULL */
	const char *before; /* the first day of --drop-before, or NULL */
	struct json_out out;
};

/* A job cannot be pruned before it is in the rollups, which read its content. */
static void roll_up(struct context *ctx)
{
	for (bool has_more = true; has_more;)
		has_more = pg_bool(context_loop_rows(ctx, SQL(prune_roll_up)), 0, 0);
}

/* Without a retention period, only the months that are to be dropped are pruned. */
static void prune_jobs(struct context *ctx, struct prune *p)
{
	enum { LAST_NO, N_EXAMINED, N_JOBS, N_DEAD_LETTERS };
	const char *before = p->days ? nullptr : p->before, *after = "0";
	int64_t n_expired = pg_int(context_rows(ctx, SQL(prune_count), p->days, before), 0, 0);
	int64_t n_examined = 0, n_jobs = 0, n_dead_letters = 0, n_rows = 0, n;

	for (bool has_more = n_expired > 0; has_more;) {
		const struct pg_rows *rows =
			context_loop_rows(ctx, SQL(prune_next), p->days, before, after);

		has_more = pg_int(rows, 0, N_EXAMINED) > 0;
		n_examined += pg_int(rows, 0, N_EXAMINED);
		n_jobs += pg_int(rows, 0, N_JOBS);
		n_dead_letters += pg_int(rows, 0, N_DEAD_LETTERS);
		after = pg_text(rows, 0, LAST_NO).p;
		if (n_examined > n_expired) /* more have expired meanwhile */
			n_expired = n_examined;
		progress_show(&ctx->progress, n_examined, n_expired, "%lld of %lld jobs examined",
			      (long long)n_examined, (long long)n_expired);
	}
	while ((n = pg_int(context_loop_rows(ctx, SQL(prune_skipped_rows), p->days, before), 0, 0)))
		n_rows += n;
	json_put_int(&p->out, "n_skipped_rows", n_rows);
	json_put_int(&p->out, "n_jobs", n_jobs);
	json_put_int(&p->out, "n_dead_letters", n_dead_letters);
	json_put_int(&p->out, "n_kept",
		     pg_int(context_rows(ctx, SQL(prune_count), p->days, before), 0, 0));
}

/* Drops one month after the other, oldest first. Returns an exit status instead of failing, so that
 * what was done is still printed. */
static int drop_months(struct context *ctx, struct prune *p)
{
	enum { MONTH, N_JOBS, N_BYTES, BLOCKER };
	struct pg_rows *rows;

	for (int n_attempts = 0; n_attempts < DROP_ATTEMPTS_MAX;) {
		if (pg_query(ctx->pg, SQL(prune_drop_month), &p->before, 1, &rows, &ctx->err) !=
		    ST_OK)
			return pg_was_refused(ctx->pg) ? EXIT_DATA : EXIT_UNAVAILABLE;
		if (pg_n(rows) == 0) {
			pg_rows_free(rows);
			return EXIT_DONE;
		}
		const struct str month = pg_text(rows, 0, MONTH);
		const struct str blocker = pg_text(rows, 0, BLOCKER);

		if (blocker.p) {
			n_attempts++;
			progress_show(&ctx->progress, 0, 0, "Waiting: %s", blocker.p);
			(void)err_set(&ctx->err, ST_DOWN, "%s was not dropped: %s; try again later",
				      month.p, blocker.p);
		} else {
			n_attempts = 0;
			json_open(&p->out, nullptr, '{');
			json_put_str(&p->out, "month", month);
			json_put_int(&p->out, "n_jobs", pg_int(rows, 0, N_JOBS));
			json_put_int(&p->out, "megabytes", pg_int(rows, 0, N_BYTES) / 1000000);
			json_close(&p->out, '}');
		}
		pg_rows_free(rows);
	}
	return EXIT_TEMPORARY;
}

int prune(struct context *ctx, const char *month, struct str *result)
{
	struct buf text = BUF(RESULT_BYTES_MAX);
	struct prune p = {.out = {.buf = &text}};

	if (ctx->settings.retention_days >= 0)
		p.days = arena_int(ctx->a, ctx->settings.retention_days).p;
	if (month)
		p.before = arena_printf(ctx->a, "%s-01", month).p;
	if (!p.days && !p.before)
		context_fail(ctx, EXIT_CONFIG,
			     "retention_days is not set; add `retention_days: 90`, for "
			     "example, to the settings");

	ctx->activity = ACTIVITY_ERASE;
	json_open(&p.out, nullptr, '{');
	roll_up(ctx);
	context_check(ctx, meanings_complete(context_connect(ctx), &ctx->progress, &ctx->err));
	prune_jobs(ctx, &p);
	context_execute(ctx, SQL(prune_erased_subjects));
	json_open(&p.out, "dropped", '[');
	const int exit_status = p.before ? drop_months(ctx, &p) : EXIT_DONE;
	json_close(&p.out, ']');
	json_close(&p.out, '}');

	progress_clear(&ctx->progress);
	*result = arena_take(ctx->a, &text);
	return exit_status;
}
