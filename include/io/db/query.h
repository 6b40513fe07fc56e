/*
 * io/db/query.h - the queries of the commands and the web UI. Many return a single JSON value,
 * which the caller prints or formats as text.
 */
#ifndef DB_QUERY_H
#define DB_QUERY_H

#include "base/json/json.h"
#include "io/db/pg/pg.h"

struct job;
struct job_row;
struct profile;

/* The text of the query that has this name in sql/queries/. An unknown name fails to link. */
#define SQL(name)                                                                                  \
	({                                                                                         \
		extern const char query_sql_##name[];                                              \
		query_sql_##name;                                                                  \
	})
extern const char *const all_queries[]; /* ends with NULL */

/* Turns a list of strings into the two arguments `param, n_param`. */
#define QUERY_PARAMS(...)                                                                          \
	(const char *[]){__VA_ARGS__}, sizeof((const char *[]){__VA_ARGS__}) / sizeof(const char *)

/* @sql must return one row of one column; NULL becomes JSON null. Times are in UTC. The caller
 * frees *out with json_free(). Blocks, and fails like pg_query(). */
enum status query_json(struct pg *, const char *sql, const char *const *param, int n_param,
		       struct json **out, struct err *err);

/* Like pg_query(), for a query that begins with "select @", which stands for the columns of a job.
 * query_job_row() reads those from row @i into @a. */
enum status query_jobs(struct pg *, const char *sql, const char *const *param, int n_param,
		       struct pg_rows **out, struct err *err);
struct job_row query_job_row(struct arena *a, const struct pg_rows *, int i);

/* Reads a job and the JSON of its profile version into @a. *profile_json is absent if either is
 * missing, or if the job is erased. Blocks, and fails like pg_query(). */
enum status query_job(struct pg *, const char *job_no, struct arena *a, struct job_row *out,
		      struct str *profile_json, struct err *err);

/* Calls job_load() with a result of job_json() in SQL, to which `excerpts` may be added. */
[[nodiscard]] bool query_load_job(struct arena *a, const struct json *stored,
				  const struct profile *, struct job *out, struct err *err);

/* Returns a job's row in @a, as JSON for json_populate_record(). */
const char *job_row_json(struct arena *a, const struct job_row *);

/* Read a member of the result. A missing or mistyped one yields absent, ROW_NULL or false. */
struct str member_str(const struct json *object, const char *key);
int64_t member_int(const struct json *object, const char *key);
bool member_bool(const struct json *object, const char *key);
/* Reads any number. A missing or null member yields NAN. */
double member_double(const struct json *object, const char *key);

#endif
