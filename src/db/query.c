/*
 * db/query.c - runs a query that returns one JSON value, and reads members of that value.
 */
#include "db/query.h"

#include "loop/row.h"

enum status query_json(struct pg *pg, const char *sql, const char *const *param, int n_param,
		       struct json **out, struct err *err)
{
	struct pg_rows *rows;
	/* The JIT compiler may take a minute for a long query that runs in two seconds. */
	enum status status = pg_script(pg, "set timezone to 'UTC'; set jit to off", err);

	if (status == ST_OK)
		status = pg_query(pg, sql, param, n_param, &rows, err);
	if (status != ST_OK)
		return status;
	struct str text = pg_text(rows, 0, 0);
	if (json_read(text.p ? text : STR_OF("null"), out, err) != JSON_OK)
		status = ST_INVALID;
	pg_rows_free(rows);
	return status;
}

struct str member_str(const struct json *object, const char *key)
{
	struct str s = {NULL, 0};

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
