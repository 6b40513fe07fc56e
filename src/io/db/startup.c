/*
 * io/db/startup.c - checks a worker's privileges, and reads intake offsets.
 */
#include "io/db/startup.h"

#include "base/core/array.h"
#include "core/record/row.h"

enum { TABLE_NAMES_BYTES_MAX = 1000 };

/* $1 lists the audit trail's tables. Returns the user, the tables on which the user lacks a
 * privilege, and those on which the user has too many. */
static const char privileges_sql[] =
	"select current_user,"
	" string_agg(t, ', ') filter (where not (has_table_privilege(q, 'SELECT')"
	"  and has_table_privilege(q, 'INSERT'))),"
	" string_agg(t, ', ') filter (where has_table_privilege(q, 'UPDATE, DELETE, TRUNCATE'))"
	" from unnest(string_to_array($1, ' ')) t, lateral (values ('draftmill.' || t)) v (q)";

enum status startup_check_simulation(struct pg *pg, bool is_simulated, struct err *err)
{
	struct pg_rows *rows;
	const enum status status =
		pg_query(pg, "select count(*) from draftmill.simulation", nullptr, 0, &rows, err);

	if (status != ST_OK)
		return status;
	const bool is_simulation = pg_int(rows, 0, 0) > 0;

	pg_rows_free(rows);
	if (is_simulation && !is_simulated)
		return err_set(err, ST_INVALID,
			       "this database is a simulation; use another one for real models");
	if (is_simulated && !is_simulation)
		return err_set(err, ST_INVALID,
			       "this database is for real models; unset DRAFTMILL_SIMULATOR");
	return ST_OK;
}

enum status startup_check_privileges(struct pg *pg, struct err *err)
{
	static const struct table *const trail[] = {
		&job_table,    &step_table,	&request_table,	    &attempt_table,
		&draft_table,  &critique_table, &issue_table,	    &outcome_table,
		&outbox_table, &sent_table,	&dead_letter_table,
	};
	struct buf names = BUF(TABLE_NAMES_BYTES_MAX);
	struct pg_rows *rows;

	for (size_t i = 0; i < ARRAY_LEN(trail); i++)
		buf_printf(&names, "%s%s", i ? " " : "", trail[i]->name);
	enum status status = pg_query(pg, privileges_sql, (const char *const[]){buf_view(&names).p},
				      1, &rows, err);
	buf_release(&names);
	if (status != ST_OK)
		return status;
	struct str user = pg_text(rows, 0, 0), missing = pg_text(rows, 0, 1),
		   excess = pg_text(rows, 0, 2);
	if (missing.p)
		status = err_set(
			err, ST_INVALID,
			"user %.*s lacks SELECT or INSERT on %.*s; connect as draftmill_worker",
			STR_ARG(user), STR_ARG(missing));
	else if (excess.p)
		status = err_set(err, ST_INVALID,
				 "user %.*s can modify the audit trail (%.*s); "
				 "connect as draftmill_worker",
				 STR_ARG(user), STR_ARG(excess));
	pg_rows_free(rows);
	return status;
}

enum status startup_read_offsets(struct pg *pg, const char *cluster, struct arena *a,
				 struct intake_offset **out, int *n, struct err *err)
{
	static const char sql[] = "select topic, partition, next_offset"
				  " from draftmill.intake_offset where cluster = $1";
	struct pg_rows *rows;
	const enum status status = pg_query(pg, sql, &cluster, 1, &rows, err);

	*n = pg_n(rows);
	*out = arena_array(a, struct intake_offset, *n);
	for (int i = 0; i < *n; i++)
		(*out)[i] = (struct intake_offset){
			arena_str(a, str_c(cluster)), arena_str(a, pg_text(rows, i, 0)),
			pg_int(rows, i, 1), pg_int(rows, i, 2), BOOKMARK_NONE};
	pg_rows_free(rows);
	return status;
}

enum status startup_daily_batch(struct pg *pg, const char *mapping, bool holds, struct arena *a,
				struct str *name, struct err *err)
{
	static const char sql[] = "select name from draftmill.daily_batch($1, null, $2)";
	const char *const param[] = {mapping, holds ? "t" : "f"};
	struct pg_rows *rows;
	const enum status status = pg_query(pg, sql, param, 2, &rows, err);

	if (status == ST_OK)
		*name = arena_str(a, pg_text(rows, 0, 0));
	pg_rows_free(rows);
	return status;
}
