/*
 * submit_plan.c - keeps the jobs that will be sent until the whole input is read.
 * Then it sets the batch's budget and says what the jobs will cost.
 */
#include "private.h"

#include <errno.h>
#include <sys/mman.h>

#include "base/memory.h"
#include "loop/cost.h"

enum { MICRO_USD_A_CENT = 10000, CENTS_A_USD = 100 };

struct share { /* the planned jobs of one profile version */
	const struct profile *profile;
	int64_t n_jobs;
	struct share *next;
};

struct kept { /* stands before a job's id and message in the file */
	struct item *item;
	size_t n_id, n_value;
};

/* ---- the jobs ---- */

/* The file has no name, so a kill leaves no personal data behind. */
enum status plan_open(struct submit *s, struct err *err)
{
	s->kept = tmpfile();
	if (!s->kept) /* a container may have no writable folder */
		s->kept = fdopen(memfd_create("draftmill-submit", MFD_CLOEXEC), "w+");
	return s->kept ? ST_OK : err_set(err, ST_DOWN, "no temporary file: %s", strerror(errno));
}

void plan_add(struct submit *s, struct item *item, const struct job_line *line)
{
	const struct kept head = {.item = item, .n_id = line->job.id.n, .n_value = line->value.n};
	struct forecast *f = &s->counts->forecast;
	struct share *share = s->shares;

	while (share && share->profile != line->profile)
		share = share->next;
	if (!share) {
		share = arena_alloc(s->a, sizeof(*share));
		*share = (struct share){.profile = line->profile, .next = s->shares};
		s->shares = share;
	}
	share->n_jobs++;
	f->n_jobs++;
	if (f->most_micro_usd < COST_MAX)
		f->most_micro_usd += line->job.limits.micro_usd;
	if (s->c->is_dry_run)
		return;
	fwrite(&head, sizeof(head), 1, s->kept);
	fwrite(line->job.id.p, 1, head.n_id, s->kept);
	fwrite(line->value.p, 1, head.n_value, s->kept);
}

void plan_send(struct submit *s, plan_send_fn *send)
{
	struct kept head;

	rewind(s->kept);
	while (!ferror(s->kept) && fread(&head, sizeof(head), 1, s->kept) == 1) {
		char *bytes = mem_must(malloc(head.n_id + head.n_value));

		if (fread(bytes, head.n_id + head.n_value, 1, s->kept) == 1)
			send(s, head.item, (struct str){bytes, head.n_id},
			     (struct str){bytes + head.n_id, head.n_value});
		free(bytes);
	}
}

/* ---- the forecast ---- */

/* $1 profile, $2 version in hex, $3 number of jobs. It goes by the profile's last 1,000 jobs that
 * ran to their end, and by those of this version alone if there are 20. */
static const char probable_sql[] =
	"with recent as (select o.cost_micro_usd, j.profile_sha = decode($2, 'hex') as is_same"
	" from draftmill.job j join draftmill.outcome o using (job_no)"
	" where j.profile = $1 and j.round = 0 and o.outcome <> 'failed'"
	" and o.stop_reason <> 'expired' and o.cost_micro_usd > 0 order by job_no desc limit 1000)"
	" select count(*), ceil(avg(cost_micro_usd) * $3::bigint) from recent"
	" where is_same or (select count(*) from recent where is_same) < 20";

static const char budget_sql[] =
	"select (select budget from draftmill.batch where batch = $1),"
	" coalesce((select spent from draftmill.v_spend where batch = $1), 0)";

static enum status find_probable(struct submit *s, struct forecast *f, struct err *err)
{
	for (const struct share *share = s->shares; share; share = share->next) {
		const char *param[] = {share->profile->name.p,
				       arena_hex(s->a, share->profile->sha, SHA_BYTES).p,
				       arena_printf(s->a, "%lld", (long long)share->n_jobs).p};
		struct pg_rows *rows;

		if (pg_query(s->pg, probable_sql, param, 3, &rows, err) != ST_OK)
			return ST_DOWN;
		const int64_t n_seen = pg_int(rows, 0, 0), micro_usd = pg_int(rows, 0, 1);
		pg_rows_free(rows);
		if (!n_seen) {
			f->n_seen = 0;
			break;
		}
		f->n_seen += n_seen;
		f->probable_micro_usd += micro_usd;
	}
	if (f->probable_micro_usd > f->most_micro_usd)
		f->probable_micro_usd = f->most_micro_usd;
	return ST_OK;
}

static enum status find_budget(struct submit *s, struct forecast *f, struct err *err)
{
	struct pg_rows *rows;

	if (pg_query(s->pg, budget_sql, &s->c->defaults.batch.p, 1, &rows, err) != ST_OK)
		return ST_DOWN;
	f->budget_micro_usd = s->c->has_budget ? s->c->budget_micro_usd : pg_int(rows, 0, 0);
	f->spent_micro_usd = pg_int(rows, 0, 1);
	pg_rows_free(rows);
	return ST_OK;
}

/* Sets the budget. It also stores the name of a batch that has no new row. Else the next command of
 * a nightly script, `texts --batch`, would take that name for a mistake. */
static enum status store_batch(struct submit *s, struct err *err)
{
	const struct submit_config *c = s->c;
	const bool has_nothing_new = !s->counts->forecast.n_jobs && !s->counts->n_invalid;
	const char *budget = arena_printf(s->a, "%lld", (long long)c->budget_micro_usd).p;
	const char *param[] = {c->defaults.batch.p, c->has_budget ? budget : NULL};
	struct pg_rows *rows;

	if (c->is_dry_run || !c->defaults.batch.n || !(c->has_budget || has_nothing_new))
		return ST_OK;
	if (pg_query(s->pg, "select draftmill.change_batch($1, null, $2)", param, 2, &rows, err) !=
	    ST_OK)
		return ST_DOWN;
	pg_rows_free(rows);
	return ST_OK;
}

/* Rounded up to cents. */
static const char *usd(struct arena *a, int64_t micro_usd)
{
	const long long cents = (micro_usd + MICRO_USD_A_CENT - 1) / MICRO_USD_A_CENT;

	return arena_printf(a, "%lld.%02lld USD", cents / CENTS_A_USD, cents % CENTS_A_USD).p;
}

void forecast_print(const struct forecast *f, FILE *out)
{
	struct arena *a = arena_new();

	fprintf(out, "cost: at most %s for %lld new job%s", usd(a, f->most_micro_usd),
		(long long)f->n_jobs, f->n_jobs == 1 ? "" : "s");
	if (f->n_seen)
		fprintf(out, "; probably %s, going by %lld earlier", usd(a, f->probable_micro_usd),
			(long long)f->n_seen);
	fputc('\n', out);
	if (f->budget_micro_usd != ROW_NULL) {
		fprintf(out, "budget: the batch pauses at %s", usd(a, f->budget_micro_usd));
		if (f->spent_micro_usd)
			fprintf(out, "; it has spent %s", usd(a, f->spent_micro_usd));
		if (f->n_seen && f->spent_micro_usd + f->probable_micro_usd > f->budget_micro_usd)
			fputs("; that is probably not enough", out);
		fputc('\n', out);
	}
	arena_free(a);
}

enum status plan_finish(struct submit *s, struct err *err)
{
	struct forecast *f = &s->counts->forecast;

	if (fflush(s->kept) != 0 || ferror(s->kept))
		return err_set(err, ST_DOWN, "nothing was sent: /tmp has no room for the jobs");
	if (!submit_database(s, err) || find_probable(s, f, err) != ST_OK ||
	    find_budget(s, f, err) != ST_OK || store_batch(s, err) != ST_OK) {
		err_at(err, "nothing was sent: ");
		return ST_DOWN;
	}
	return ST_OK;
}
