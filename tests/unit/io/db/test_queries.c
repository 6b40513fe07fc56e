/*
 * tests/unit/io/db/test_queries.c - every query in sql/queries/ is valid for the current schema.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "database.h"
#include "io/db/query.h"

static bool is_transaction_control(struct str after_name)
{
	return str_starts(after_name, "*/ begin") || str_starts(after_name, "*/ commit") ||
	       str_starts(after_name, "*/ rollback");
}

/* See query_jobs(). */
static const char *with_job_columns(struct arena *a, const char *sql)
{
	const char *at = strstr(sql, "select @");

	return at ? arena_printf(a, "%.*sselect job.*%s", (int)(at - sql), sql, strchr(at, '@') + 1)
			       .p
		  : sql;
}

static void every_query_can_be_prepared(void **state)
{
	struct arena *a = arena_new();
	struct pg *pg;
	struct err err;

	assert_int_equal(pg_connect(database_conninfo(), "test", &pg, &err), ST_OK);
	assert_int_equal(pg_script(pg, "begin; set search_path = draftmill", &err), ST_OK);
	for (int i = 0; all_queries[i]; i++) {
		const char *sql = with_job_columns(a, all_queries[i]),
			   *after_name = strstr(sql, "*/");
		/* SET cannot be prepared, so it is run. */
		const char *script = str_starts(str_c(after_name), "*/ set ")
					     ? sql
					     : arena_printf(a, "prepare q%d as %s", i, sql).p;

		if (!is_transaction_control(str_c(after_name)) &&
		    pg_script(pg, script, &err) != ST_OK)
			fail_msg("%.*s*/ %s", (int)(after_name - sql), sql, err.text);
	}
	pg_free(pg);
	arena_free(a);
}

static void a_query_keeps_its_quotes_and_backslashes(void **state)
{
	assert_non_null(strstr(SQL(export_missing), "'\"batch\"\\s*:\\s*'"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_query_can_be_prepared),
		cmocka_unit_test(a_query_keeps_its_quotes_and_backslashes),
	};

	return cmocka_run_group_tests(tests, database_start, database_stop);
}
