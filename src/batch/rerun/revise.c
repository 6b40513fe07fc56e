/*
 * batch/rerun/revise.c - turns a person's change of a pending text into the next revision of its
 * job.
 */
#include "batch/rerun/revise.h"

#include "base/os/clock.h"
#include "chunk.h"
#include "core/job/content.h"
#include "core/job/standard.h"
#include "io/db/migrate.h"
#include "io/db/query.h"

#include <stdlib.h>

/* The columns of rerun_pending_text. */
enum { FIRST_NO, IS_HELD, CURRENT_TEXT, LOGIN };
enum { REVISION_BYTES_MAX = 2 * PAYLOAD_BYTES_MAX + 32 * MESSAGE_BYTES_MAX };

static bool load_job(struct arena *a, const struct pending_text *pending, const struct kept *kept,
		     struct job_row *row, struct job *job)
{
	struct err unused;

	*row = pending->row;
	row->payload =
		kept_payload(a, message_with_revision(a, row->payload, ++row->revision), kept);
	return job_load(a, row, pending->current.profile, job, &unused);
}

enum status pending_text_read(struct arena *a, struct pg *pg, struct profiles *profiles,
			      const char *job_no, bool lock, struct pending_text *out,
			      struct err *err)
{
	struct pg_rows *rows = nullptr;
	struct str version = {0};
	struct job_row next;
	enum status status = pg_query(pg, SQL(rerun_pending_text),
				      QUERY_PARAMS(job_no, lock ? "true" : "false"), &rows, err);

	*out = (struct pending_text){.is_held = false};
	if (status == ST_OK && pg_n(rows))
		status = query_job(pg, pg_text(rows, 0, FIRST_NO).p, a, &out->row, &version, err);
	if (status == ST_OK && version.p) {
		struct current_text *current = &out->current;

		*current = current_text_read(a, profiles, pg_text(rows, 0, CURRENT_TEXT));
		out->is_held = pg_bool(rows, 0, IS_HELD);
		if (str_is(out->row.standard, STANDARD_USED) && !current->is_standard)
			out->row.standard = STR_OF(STANDARD_REVISED);
		current->standing.plan = PLAN_check;
		out->login = arena_str(a, pg_text(rows, 0, LOGIN));
		if (!current->profile || !current->text.text.p ||
		    !load_job(a, out, &current->standing, &next, &current->job))
			current->profile = nullptr;
	}
	pg_rows_free(rows);
	return status;
}

enum status pending_text_store(struct arena *a, struct pg *pg, const struct pending_text *pending,
			       struct kept *kept, int rank, int64_t *job_no, struct err *err)
{
	struct pg_rows *rows = nullptr;
	struct job_row row;
	struct job job;
	uint8_t sha[SHA_BYTES];
	enum status status = pg_query(pg, SQL(rerun_lock), &pending->row.batch.p, 1, &rows, err);

	*job_no = pg_n(rows) ? pg_int(rows, 0, 0) : 0;
	pg_rows_free(rows);
	if (status != ST_OK)
		return status;
	revision_set_number(kept, *job_no);
	if (!load_job(a, pending, kept, &row, &job))
		return ERR_CODE(err, ST_INVALID, "too_large",
				"the job would exceed %d bytes without its sources",
				MESSAGE_BYTES_MAX);
	row.job_no = *job_no;
	row.kept = kept_column(a, kept);
	row.has_initial_draft = true;
	row.worker_id = 0;
	row.at_ms = clock_unix_ms();
	arc4random_buf(row.salt, SALT_BYTES);
	if (row.trace_id.p)
		job_row_begin_trace(a, &row);
	job_row_seal(&row);
	content_sha(row.payload, sha);

	struct buf revisions = BUF(REVISION_BYTES_MAX);
	struct json_out o = {.buf = &revisions};

	json_open(&o, nullptr, '[');
	rerun_put_revision(a, &o, pending->row.job_no, &row, sha, rank);
	json_close(&o, ']');
	return pg_query(
		pg, SQL(rerun_jobs),
		QUERY_PARAMS(arena_take(a, &revisions).p, arena_int(a, program_schema.version).p),
		nullptr, err);
}
