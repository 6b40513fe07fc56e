/*
 * io/db/query.c - reads a job or a JSON value from the database, and the members of that value.
 */
#include "io/db/query.h"

#include "core/job/excerpts.h"
#include "core/job/message.h"
#include "io/db/pg/row.h"

#include <math.h>

enum { SQL_BYTES_MAX = 4096 };

enum status query_json(struct pg *pg, const char *sql, const char *const *param, int n_param,
		       struct json **out, struct err *err)
{
	struct pg_rows *rows;
	enum status status = pg_query(pg, sql, param, n_param, &rows, err);

	if (status != ST_OK)
		return status;
	struct str text = pg_text(rows, 0, 0);
	if (json_read_stored(text.p ? text : STR_OF("null"), out, err) != JSON_OK)
		status = ST_INVALID;
	pg_rows_free(rows);
	return status;
}

enum status query_jobs(struct pg *pg, const char *sql, const char *const *param, int n_param,
		       struct pg_rows **out, struct err *err)
{
	struct buf whole = BUF(SQL_BYTES_MAX);
	const char *at = strchr(sql, '@');

	buf_put(&whole, sql, (size_t)(at - sql));
	row_columns(&whole, &job_table);
	buf_puts(&whole, at + 1);
	const enum status status = pg_query(pg, whole.p, param, n_param, out, err);

	buf_release(&whole);
	return status;
}

struct job_row query_job_row(struct arena *a, const struct pg_rows *rows, int i)
{
	struct job_row row = {.job_no = 0};

	row_read(&job_table, rows, i, a, &row);
	return row;
}

enum status query_job(struct pg *pg, const char *job_no, struct arena *a, struct job_row *out,
		      struct str *profile_json, struct err *err)
{
	static const char sql[] =
		"select @, body from draftmill.job"
		" join (select profile_sha, body from draftmill.profile) p using (profile_sha)"
		" where job_no = $1::bigint and payload is not null";
	struct pg_rows *rows;
	const enum status status = query_jobs(pg, sql, &job_no, 1, &rows, err);

	*profile_json = str_c(nullptr);
	if (pg_n(rows)) {
		*out = query_job_row(a, rows, 0);
		*profile_json = arena_str(a, pg_text(rows, 0, job_table.n_column));
	}
	pg_rows_free(rows);
	return status;
}

const char *job_row_json(struct arena *a, const struct job_row *row)
{
	/* A message doubles in size as hex, and its formatted values are escaped a second time. */
	struct buf json = BUF(2 * PAYLOAD_BYTES_MAX + 16 * MESSAGE_BYTES_MAX);

	row_json(a, &(struct json_out){.buf = &json}, &job_table, row);
	return arena_take(a, &json).p;
}

bool query_load_job(struct arena *a, const struct json *stored, const struct profile *profile,
		    struct job *out, struct err *err)
{
	const struct job_row row = {.source = member_str(stored, "source"),
				    .id = member_str(stored, "id"),
				    .revision = member_int(stored, "revision"),
				    .round = member_int(stored, "round"),
				    .stakes = member_str(stored, "stakes"),
				    .standard = member_str(stored, "standard"),
				    .today = member_str(stored, "today"),
				    .payload = member_str(stored, "payload"),
				    .formatted_values = member_str(stored, "formatted_values")};

	if (!job_load(a, &row, profile, out, err))
		return false;
	excerpts_restore(a, &out->spec, member_str(stored, "excerpts"));
	return true;
}

struct str member_str(const struct json *object, const char *key)
{
	struct str s = {nullptr, 0};

	(void)json_get_str(object, key, &s);
	return s;
}

int64_t member_int(const struct json *object, const char *key)
{
	int64_t n = ROW_NULL;

	(void)json_get_int(object, key, INT64_MIN, INT64_MAX, &n);
	return n;
}

bool member_bool(const struct json *object, const char *key)
{
	bool yes = false;

	return json_get_bool(object, key, &yes) && yes;
}

double member_double(const struct json *object, const char *key)
{
	const struct json *value = json_get(object, key);

	return json_kind(value) == JSON_NULL ? NAN : json_double(value);
}
