/*
 * submit_known.c - compares rows with the jobs that the database knows under their ids.
 * Two runs that see the same jobs choose the same revision, so the workers write it once.
 */
#include "private.h"

#include "base/os/clock.h"

#include <poll.h>

/* A run waits so long in all for the jobs of a batch that was cancelled a moment ago. */
enum { ENDING_POLL_MS = 250, ENDING_WAIT_MS = 5000 };

/* $1: the keys of revision 0. Returns all revisions by the place in $1, the newest first. Arrays
 * are compared with `any`, so that an index serves however the role's plans are set. */
/* clang-format off */
static const char known_sql[] =
	"with k as materialized (select * from draftmill.job_key "
	"    where key = any($1::uuid[]) "
	"      or ((revision > 0 or round > 0) and first_key = any($1))), "
	"  r as (select *, first_value(job_no) over "
	"    (partition by first_key, revision order by round desc) as last_round_no from k) "
	"select w.n - 1, revision, encode(sha, 'hex'), job_no, "
	"  draftmill.why_no_text(last_round_no) "
	"from unnest($1) with ordinality w(key, n) join r on r.first_key = w.key and round = 0 "
	"order by w.n, revision desc";
/* clang-format on */
enum { PLACE, REVISION, SHA, JOB_NO, WHY_NO_TEXT };

static const char cancelled_sql[] = "select batch from draftmill.batch where state = 'cancelled'";

static void set_key(struct item *item, const struct job *job, int64_t revision)
{
	job_key(&(struct job){.source = job->source, .id = job->id, .revision = revision},
		item->key);
}

/* An erased job has no hash. It matches every row, so that the person's text does not return. */
static bool is_erased(const struct pg_rows *rows, int row)
{
	return !pg_text(rows, row, SHA).p;
}

static bool matches(const struct item *item, const struct pg_rows *rows, int row)
{
	uint8_t sha[SHA_BYTES];

	return !hex_read(pg_text(rows, row, SHA), sha, SHA_BYTES) ||
	       memcmp(sha, item->sha, SHA_BYTES) == 0;
}

/* Whether the known job leaves room for a new one. After an expiry that needs a new deadline. */
static bool gives_way(const struct job *job, const struct pg_rows *rows, int row)
{
	const struct str why = pg_text(rows, row, WHY_NO_TEXT);
	const bool has_time = !job->not_after_ms || job->not_after_ms > clock_unix_ms();

	return !is_erased(rows, row) &&
	       (str_is(why, "void") || (str_is(why, "expired") && has_time));
}

static bool has_ending(const struct pg_rows *rows, int from, int to)
{
	for (int row = from; row < to; row++)
		if (str_is(pg_text(rows, row, WHY_NO_TEXT), "ending"))
			return true;
	return false;
}

/* Decides on item @i, whose known revisions are the rows [@from, @to). */
static void decide(struct submit *s, struct chunk *c, int i, const struct pg_rows *rows, int from,
		   int to)
{
	struct item *item = c->item[i];
	struct job_line *line = &c->line[i];
	const int64_t newest = pg_int(rows, from, REVISION);
	int standing = -1; /* the job whose text the reader gets */

	if (line->job.revision > newest) /* the sender asks for a new revision */
		return;
	if (has_ending(rows, from, to)) {
		item->state = ITEM_OVER;
		s->counts->n_undelivered++;
		submit_say(s, item, "not sent",
			   "a worker has yet to end its last job; submit it again");
		return;
	}
	for (int row = from; row < to; row++) {
		const bool is_named =
			line->has_revision && pg_int(rows, row, REVISION) == line->job.revision;

		if (standing < 0 && !gives_way(&line->job, rows, row))
			standing = row;
		if (standing >= 0 && is_named && matches(item, rows, row) &&
		    !matches(item, rows, standing))
			standing = row;
	}
	if (standing >= 0 && matches(item, rows, standing)) {
		set_key(item, &line->job, pg_int(rows, standing, REVISION));
		item->state = ITEM_KNOWN;
		s->counts->n_duplicate++;
	} else if (standing >= 0 && !s->c->rewrites) {
		item->state = ITEM_OVER;
		s->counts->n_changed++;
		submit_say(s, item, "changed",
			   arena_printf(c->a,
					"skipped: %s came before with other content, as job %s",
					line->job.id.p, pg_text(rows, standing, JOB_NO).p)
				   .p);
	} else {
		set_key(item, &line->job, newest + 1);
		line->value = message_with_revision(c->a, line->value, newest + 1);
		s->counts->n_revised++;
	}
}

/* Workers would cancel such a job at once, and each run would use up a revision. */
static void refuse_cancelled(struct submit *s, struct chunk *c, struct str batch)
{
	for (int i = 0; i < c->n; i++) {
		struct item *item = c->item[i];

		if (item->state != ITEM_READ || !str_eq(c->line[i].job.batch, batch))
			continue;
		item->state = ITEM_OVER;
		s->counts->n_invalid++;
		s->counts->n_revised -= memcmp(item->key, item->line_key, UUID_BYTES) != 0;
		if (!s->has_told_cancelled)
			submit_say(s, NULL, batch.p,
				   "this batch is cancelled; choose another --batch");
		s->has_told_cancelled = true;
	}
}

static enum status ask_known(struct submit *s, const char *keys, struct pg_rows **rows,
			     struct err *err)
{
	enum status status;

	while ((status = pg_query(s->pg, known_sql, &keys, 1, rows, err)) == ST_OK &&
	       has_ending(*rows, 0, pg_n(*rows)) && s->ending_waited_ms < ENDING_WAIT_MS) {
		pg_rows_free(*rows);
		*rows = NULL;
		poll(NULL, 0, ENDING_POLL_MS);
		s->ending_waited_ms += ENDING_POLL_MS;
	}
	return status;
}

enum status submit_find_known(struct submit *s, struct chunk *c, struct err *err)
{
	struct buf keys = BUF(2 * CHUNK * UUID_TEXT);
	struct pg_rows *rows = NULL, *cancelled = NULL;

	for (int i = 0; i < c->n; i++)
		set_key(c->item[i], &c->line[i].job, 0);
	put_keys(&keys, c->item, c->n);
	for (int i = 0; i < c->n; i++)
		memcpy(c->item[i]->key, c->line[i].key, UUID_BYTES);
	enum status status = pg_query(s->pg, cancelled_sql, NULL, 0, &cancelled, err);
	if (status == ST_OK)
		status = ask_known(s, keys.p, &rows, err);
	buf_release(&keys);
	for (int from = 0, to = 0; from < pg_n(rows); from = to) {
		const int64_t place = pg_int(rows, from, PLACE);

		while (to < pg_n(rows) && pg_int(rows, to, PLACE) == place)
			to++;
		decide(s, c, (int)place, rows, from, to);
	}
	for (int i = 0; i < pg_n(cancelled) && status == ST_OK; i++)
		refuse_cancelled(s, c, pg_text(cancelled, i, 0));
	pg_rows_free(cancelled);
	pg_rows_free(rows);
	return status;
}
