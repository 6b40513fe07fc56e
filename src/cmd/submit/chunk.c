/*
 * cmd/submit/chunk.c - compares the jobs of the input with those in the database.
 *
 * One query for each chunk of jobs classifies them as new, duplicate, changed or the next revision.
 * A job that was submitted counts whether or not a worker has stored it. If the database fails, all
 * further jobs count as not delivered.
 */
#include "submit.h"

#include "base/os/clock.h"
#include "db/profile_store.h"

#include <poll.h>

/* Total time that a run waits for the jobs of a just-canceled batch to end. */
enum { ENDING_WAIT_MS = 5000, ENDING_POLL_MS = 250 };

/* The columns of submit_known. */
enum { POSITION, REVISION, SHA, JOB_NO, MISSING_OUTPUT_REASON };

static void set_revision(struct chunk *chunk, int i, int64_t revision)
{
	struct item *item = chunk->item[i];
	struct job_line *line = &chunk->line[i];

	if (revision == item->revision)
		return;
	item->revision = revision;
	job_key(&(struct job){.source = line->job.source, .id = line->job.id, .revision = revision},
		item->key);
	line->value = message_with_revision(chunk->arena, line->value, revision);
	chunk->submit->counts->n_revised += !item->is_repeat;
}

/* An erased job has no hash. It matches every row, so that erased data is not regenerated. */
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

/* Whether a new revision may follow the known job. An expired job needs a new deadline for that. */
static bool is_replaceable(const struct job *job, const struct pg_rows *rows, int row)
{
	const struct str why = pg_text(rows, row, MISSING_OUTPUT_REASON);
	const bool has_time = !job->not_after_ms || job->not_after_ms > clock_unix_ms();

	return !is_erased(rows, row) &&
	       (str_is(why, "void") || (str_is(why, "expired") && has_time));
}

/* Whether a worker is about to end one of these jobs, because its batch was canceled. */
static bool has_ending(const struct pg_rows *rows, int from, int to)
{
	for (int row = from; row < to; row++)
		if (str_is(pg_text(rows, row, MISSING_OUTPUT_REASON), "ending"))
			return true;
	return false;
}

/* Item @i has the content of the known revision in @row. */
static void classify_same(struct chunk *chunk, int i, const struct pg_rows *rows, int row)
{
	struct item *item = chunk->item[i];
	const bool is_stored = pg_text(rows, row, JOB_NO).p;

	item->is_repeat = str_is(pg_text(rows, row, MISSING_OUTPUT_REASON), "unread");
	chunk->submit->counts->n_duplicate += is_stored || item->is_repeat;
	if (is_stored)
		item->state = ITEM_DONE;
	else
		set_revision(chunk, i, pg_int(rows, row, REVISION));
}

/* Rewriting is suggested only for a job that is not stored, since it cannot have an output yet. */
static void log_changed(struct chunk *chunk, int i, struct str job_no)
{
	const char *rest = job_no.p ? arena_printf(chunk->arena, ", as job %s", job_no.p).p
				    : "; to correct it, add --changed rewrite";

	submit_log(chunk->submit, chunk->item[i], "changed",
		   arena_printf(chunk->arena,
				"skipped: %s was already submitted with different content%s",
				chunk->line[i].job.id.p, rest)
			   .p);
}

/* Classifies item @i, whose known revisions are the rows [@from, @to). */
static void classify(struct chunk *chunk, int i, const struct pg_rows *rows, int from, int to)
{
	struct item *item = chunk->item[i];
	struct job_line *line = &chunk->line[i];
	const int64_t newest = pg_int(rows, from, REVISION);
	int current = -1; /* the job whose output counts */

	if (line->job.revision > newest) /* the sender asks for a new revision */
		return;
	if (has_ending(rows, from, to)) {
		item->state = ITEM_DONE;
		chunk->submit->counts->n_undelivered++;
		submit_log(chunk->submit, item, "not sent",
			   "its previous job is still being canceled; submit it again");
		return;
	}
	for (int row = from; row < to; row++) {
		const bool is_named =
			line->has_revision && pg_int(rows, row, REVISION) == line->job.revision;

		if (current < 0 && !is_replaceable(&line->job, rows, row))
			current = row;
		/* A line that specifies an older revision and matches it is a duplicate. */
		if (current >= 0 && is_named && matches(item, rows, row) &&
		    !matches(item, rows, current))
			current = row;
	}
	if (current >= 0 && matches(item, rows, current)) {
		classify_same(chunk, i, rows, current);
	} else if (current >= 0 && !chunk->submit->config->rewrites) {
		item->state = ITEM_DONE;
		chunk->submit->counts->n_changed++;
		log_changed(chunk, i, pg_text(rows, current, JOB_NO));
	} else if (newest == JOB_REVISION_MAX) {
		item->state = ITEM_DONE;
		chunk->submit->counts->n_invalid++;
		submit_log(chunk->submit, item, dead_names[DEAD_out_of_range],
			   "revision: this id has the highest possible one; use another id");
	} else {
		set_revision(chunk, i, newest + 1);
	}
}

/* Rejects jobs of a canceled batch. Workers would cancel them, wasting a revision on each run. */
static void reject_canceled(struct chunk *chunk, struct str batch)
{
	for (int i = 0; i < chunk->n; i++) {
		struct item *item = chunk->item[i];

		if (item->state != ITEM_READ || !str_eq(chunk->line[i].job.batch, batch))
			continue;
		item->state = ITEM_DONE;
		chunk->submit->counts->n_invalid++;
		chunk->submit->counts->n_duplicate -= item->is_repeat;
		chunk->submit->counts->n_revised -=
			!item->is_repeat && item->revision != chunk->line[i].job.revision;
		if (!chunk->has_logged_canceled)
			submit_log(chunk->submit, NULL, batch.p,
				   "this batch is canceled; choose another --batch");
		chunk->has_logged_canceled = true;
	}
}

/* Writes the key of each job's revision 0, as a PostgreSQL array. */
static void put_first_keys(struct buf *out, const struct chunk *chunk)
{
	for (int i = 0; i < chunk->n; i++) {
		buf_putc(out, i ? ',' : '{');
		buf_hex(out, chunk->item[i]->first_key, UUID_BYTES);
	}
	buf_putc(out, '}');
}

static enum status query_known(struct chunk *chunk, const char *keys, struct pg_rows **rows,
			       struct err *err)
{
	enum status status;

	while ((status = pg_query(chunk->submit->cmd->pg, SQL(submit_known), &keys, 1, rows,
				  err)) == ST_OK &&
	       has_ending(*rows, 0, pg_n(*rows)) && chunk->ending_waited_ms < ENDING_WAIT_MS) {
		pg_rows_free(*rows);
		*rows = NULL;
		poll(NULL, 0, ENDING_POLL_MS);
		chunk->ending_waited_ms += ENDING_POLL_MS;
	}
	return status;
}

/* Counts the duplicates and the changed rows of the chunk. A job to be sent stays
 * ITEM_READ, perhaps with a new revision. After a database error the chunk is unchanged. */
static enum status find_known(struct chunk *chunk, struct err *err)
{
	struct buf keys = BUF(2 * CHUNK_JOBS * UUID_TEXT);
	struct pg_rows *rows = NULL, *canceled = NULL;

	put_first_keys(&keys, chunk);
	enum status status = pg_query(chunk->submit->cmd->pg, SQL(submit_canceled_batches), NULL, 0,
				      &canceled, err);
	if (status == ST_OK)
		status = query_known(chunk, keys.p, &rows, err);
	buf_release(&keys);
	for (int from = 0, to = 0; from < pg_n(rows); from = to) {
		const int64_t position = pg_int(rows, from, POSITION);

		while (to < pg_n(rows) && pg_int(rows, to, POSITION) == position)
			to++;
		classify(chunk, (int)position, rows, from, to);
	}
	for (int i = 0; i < pg_n(canceled) && status == ST_OK; i++)
		reject_canceled(chunk, pg_text(canceled, i, 0));
	pg_rows_free(canceled);
	pg_rows_free(rows);
	return status;
}

/* A worker must find the version that a job names, so it is stored before the job is sent. */
static enum status store_versions(struct submit *s, const struct chunk *chunk, struct err *err)
{
	enum status status = ST_OK;

	for (int i = 0; i < chunk->n && status == ST_OK; i++) {
		const struct profile *profile = chunk->line[i].profile;
		int first = 0;

		while (chunk->line[first].profile != profile)
			first++;
		if (first == i)
			status = s->config->is_dry_run
					 ? profile_require_active(s->cmd->pg, profile, err)
					 : profile_store(s->cmd->pg, profile, command_user_name(),
							 err);
	}
	if (status != ST_INVALID)
		return status;
	s->refusal = *err;
	s->refusal_status = EXIT_DATA;
	return ST_OK;
}

void chunk_end(struct chunk *chunk)
{
	struct submit *s = chunk->submit;
	struct err err;

	if (chunk->n && s->cmd->pg &&
	    (store_versions(s, chunk, &err) != ST_OK || find_known(chunk, &err) != ST_OK)) {
		submit_log(s, NULL, "cannot continue", err.text);
		pg_free(s->cmd->pg);
		s->cmd->pg = NULL;
	}
	for (int i = 0; i < chunk->n; i++) {
		if (!s->cmd->pg) {
			submit_mark_undelivered(s, chunk->item[i], "no database",
						"submit it again");
		} else if (chunk->item[i]->state == ITEM_READ) {
			plan_add(s, chunk->item[i], &chunk->line[i]);
		}
		hold_add(s, chunk->item[i], &chunk->line[i]);
	}
	arena_free(chunk->arena);
	chunk->arena = arena_new();
	chunk->n = 0;
}
