/*
 * submit_known.c - compares rows with the jobs that the database knows under their ids.
 * Two runs that see the same jobs choose the same revision, so the workers write it once.
 */
#include "submit_private.h"

/* $1: the keys of revision 0. Returns all revisions by the place in $1, the newest first. Arrays
 * are compared with `any`, so that an index serves however the role's plans are set. */
/* clang-format off */
static const char known_sql[] =
	"with k as materialized (select * from draftmill.job_key "
	"    where key = any($1::uuid[]) or (revision > 0 and round = 0 and first_key = any($1))), "
	"  cancelled as materialized (select job_no from draftmill.outcome "
	"    where job_no = any(array(select job_no from k)) and stop_reason = 'cancelled') "
	"select w.n - 1, k.revision, encode(k.sha, 'hex'), k.job_no, cancelled.job_no "
	"from unnest($1) with ordinality w(key, n) "
	"  join k on w.key = case k.revision when 0 then k.key else k.first_key end "
	"  left join cancelled using (job_no) "
	"order by w.n, k.revision desc";
/* clang-format on */
enum { PLACE, REVISION, SHA, JOB_NO, CANCELLED };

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

/* Decides on item @i, whose known revisions are the rows [@from, @to). */
static void decide(struct submit *s, struct chunk *c, int i, const struct pg_rows *rows, int from,
		   int to)
{
	struct item *item = c->item[i];
	struct submit_line *line = &c->line[i];
	const int64_t newest = pg_int(rows, from, REVISION);
	int standing = -1; /* the job whose text the reader gets */

	if (line->job.revision > newest) /* the sender asks for a new revision */
		return;
	for (int row = from; row < to; row++) {
		const bool is_named =
			line->has_revision && pg_int(rows, row, REVISION) == line->job.revision;

		if (pg_text(rows, row, CANCELLED).p && !is_erased(rows, row))
			continue;
		if (standing < 0 || (is_named && matches(item, rows, row)))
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
		line->value = submit_with_revision(c->a, line->value, newest + 1);
		s->counts->n_revised++;
	}
}

enum status submit_find_known(struct submit *s, struct chunk *c, struct err *err)
{
	struct buf keys = BUF(2 * CHUNK * UUID_TEXT);
	struct pg_rows *rows;

	for (int i = 0; i < c->n; i++)
		set_key(c->item[i], &c->line[i].job, 0);
	put_keys(&keys, c->item, c->n);
	for (int i = 0; i < c->n; i++)
		memcpy(c->item[i]->key, c->line[i].key, UUID_BYTES);
	enum status status =
		pg_query(s->pg, known_sql, (const char *const[]){keys.p}, 1, &rows, err);
	buf_release(&keys);
	if (status != ST_OK)
		return status;
	for (int from = 0, to = 0; from < pg_n(rows); from = to) {
		const int64_t place = pg_int(rows, from, PLACE);

		while (to < pg_n(rows) && pg_int(rows, to, PLACE) == place)
			to++;
		decide(s, c, (int)place, rows, from, to);
	}
	pg_rows_free(rows);
	return ST_OK;
}
