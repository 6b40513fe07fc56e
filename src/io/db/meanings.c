/*
 * io/db/meanings.c - hashes stored jobs by their meaning, which a migration in SQL cannot do.
 */
#include "io/db/meanings.h"

#include "core/job/meaning.h"
#include "io/db/query.h"

#include <sys/param.h>

enum { JOB_NO, PAYLOAD, FORMATTED_VALUES };

static enum status store(struct pg *pg, const struct pg_rows *jobs, struct err *err)
{
	struct arena *a = arena_new();
	struct buf list = BUF(SIZE_MAX / 2);
	struct json_out o = {.buf = &list};
	uint8_t sha[SHA_BYTES];

	json_open(&o, nullptr, '[');
	for (int i = 0; i < pg_n(jobs); i++) {
		json_open(&o, nullptr, '{');
		json_put_int(&o, "job_no", pg_int(jobs, i, JOB_NO));
		if (pg_text(jobs, i, PAYLOAD).p) {
			meaning_sha(pg_text(jobs, i, PAYLOAD), pg_text(jobs, i, FORMATTED_VALUES),
				    sha);
			json_put_str(&o, "sha", arena_hex(a, sha, SHA_BYTES));
		}
		json_close(&o, '}');
	}
	json_close(&o, ']');
	const enum status status = pg_query(
		pg,
		"select draftmill.store_meanings(array_agg(job_no), array_agg(decode(sha, 'hex')))"
		" from json_to_recordset($1) as (job_no bigint, sha text)",
		QUERY_PARAMS(arena_take(a, &list).p), nullptr, err);

	arena_free(a);
	return status;
}

static enum status hash_all(struct pg *pg, struct progress *progress, int64_t n_all,
			    struct err *err)
{
	struct pg_rows *jobs = nullptr;
	enum status status;
	int64_t n_done = 0;

	do {
		struct pg_rows *done = jobs;
		const char *after = done ? pg_text(done, pg_n(done) - 1, JOB_NO).p : "-1";

		status = pg_query(pg, "select * from draftmill.jobs_without_meaning($1)", &after, 1,
				  &jobs, err);
		pg_rows_free(done);
		if (pg_n(jobs))
			status = store(pg, jobs, err);
		n_done += pg_n(jobs);
		if (status == ST_OK && pg_n(jobs))
			progress_show_count(progress, MIN(n_done, n_all), n_all, "jobs hashed");
	} while (status == ST_OK && pg_n(jobs));
	progress_clear(progress);
	pg_rows_free(jobs);
	return status;
}

enum status meanings_complete(struct pg *pg, struct progress *progress, struct err *err)
{
	struct pg_rows *count;
	const enum status status = pg_query(pg, "select draftmill.count_jobs_without_meaning()",
					    nullptr, 0, &count, err);
	const int64_t n_all = status == ST_OK ? pg_int(count, 0, 0) : 0;

	pg_rows_free(count);
	return n_all ? hash_all(pg, progress, n_all, err) : status;
}
