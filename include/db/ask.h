/*
 * db/ask.h - runs a query whose answer is one JSON value. Commands that read the trail print
 * that value, or make their text from it.
 */
#ifndef DB_ASK_H
#define DB_ASK_H

#include "base/json.h"
#include "db/pg/pg.h"

/* @sql must return one row of one column; NULL becomes JSON null. Times are in UTC. The caller
 * frees *out with json_free(). It blocks, and it fails as pg_query() does. */
enum status ask(struct pg *, const char *sql, const char *const *param, int n_param,
		struct json **out, struct err *err) MUST_CHECK;

/* Members of the answer. One that is missing or of another type gives absent, ROW_NULL or false. */
struct str ask_text(const struct json *object, const char *key);
int64_t ask_number(const struct json *object, const char *key);
bool ask_true(const struct json *object, const char *key);

#endif
