/*
 * db/query.h - runs a query that returns a single JSON value. Commands that read the audit trail
 * print that value or format it as text.
 */
#ifndef DB_QUERY_H
#define DB_QUERY_H

#include "base/json.h"
#include "db/pg/pg.h"

/* @sql must return one row of one column; NULL becomes JSON null. Times are in UTC. The caller
 * frees *out with json_free(). Blocks, and fails like pg_query(). */
enum status query_json(struct pg *, const char *sql, const char *const *param, int n_param,
		       struct json **out, struct err *err) MUST_CHECK;

/* Read a member of the result. A missing or mistyped one yields absent, ROW_NULL or false. */
struct str member_str(const struct json *object, const char *key);
int64_t member_int(const struct json *object, const char *key);
bool member_bool(const struct json *object, const char *key);

#endif
