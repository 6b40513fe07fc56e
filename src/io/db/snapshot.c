/*
 * io/db/snapshot.c - a read-only transaction, and cursors over queries, tables and invariants.
 */
#include "io/db/snapshot.h"

#include "io/db/pg/row.h"

static const char invariants_sql[] = {
#embed "sql/invariants.sql" suffix(, 0)
};

enum { SQL_BYTES_MAX = 64 << 10 };
enum { FETCH_ROWS = 100 }; /* a row can be a megabyte */

/* It may be idle for long, as when an export is piped to a pager. It locks no rows. */
enum status snapshot_begin(struct pg *pg, struct err *err)
{
	return pg_script(pg,
			 "begin isolation level repeatable read, read only;"
			 "set local search_path = draftmill; set local timezone = 'UTC';"
			 "set local bytea_output = hex; set local jit = off;"
			 "set local idle_in_transaction_session_timeout = 0;"
			 "set local cursor_tuple_fraction = 1",
			 err);
}

enum status snapshot_end(struct pg *pg, struct err *err)
{
	return pg_script(pg, "commit", err);
}

enum status snapshot_save(struct pg *pg, struct err *err)
{
	return pg_script(pg, "savepoint saved", err);
}

enum status snapshot_restore(struct pg *pg, struct err *err)
{
	return pg_script(pg, "rollback to saved", err);
}

/* ---- cursors ---- */

static enum status fetch(struct cursor *c, struct err *err)
{
	struct buf sql = BUF(SQL_BYTES_MAX);

	cursor_release(c);
	buf_printf(&sql, "fetch %d of_%s", FETCH_ROWS, c->name);
	const enum status status = pg_query(c->pg, sql.p, nullptr, 0, &c->rows, err);
	buf_release(&sql);
	return status;
}

enum status cursor_open(struct cursor *c, struct pg *pg, const char *name, const char *sql,
			const char *const *param, int n_param, struct err *err)
{
	struct buf declare = BUF(SQL_BYTES_MAX);

	*c = (struct cursor){.pg = pg, .name = name};
	buf_printf(&declare, "declare of_%s no scroll cursor for %s", name, sql);
	const enum status status = pg_query(pg, declare.p, param, n_param, nullptr, err);
	buf_release(&declare);
	return status == ST_OK ? fetch(c, err) : status;
}

bool cursor_has_row(const struct cursor *c)
{
	return c->at < pg_n(c->rows);
}

enum status cursor_next(struct cursor *c, struct err *err)
{
	return ++c->at == FETCH_ROWS ? fetch(c, err) : ST_OK;
}

enum status cursor_close_all(struct pg *pg, struct err *err)
{
	return pg_script(pg, "close all", err);
}

void cursor_release(struct cursor *c)
{
	pg_rows_free(c->rows);
	c->rows = nullptr;
	c->at = 0;
}

/* ---- the audit trail, by job number ---- */

/* Completes @sql with the range and the order, opens it, and releases it. */
static enum status open_range(struct cursor *c, struct pg *pg, const char *name, struct buf *sql,
			      const char *number, const char *order, const struct job_range *range,
			      struct err *err)
{
	/* A single job gets `=`, because only that propagates through joins. */
	if (range->is_limited)
		buf_printf(sql, " where %s %s %lld and %s <= %lld", number,
			   range->low == range->high ? "=" : ">=", (long long)range->low, number,
			   (long long)range->high);
	if (range->has_null)
		buf_printf(sql, " or %s is null", number);
	if (range->is_scattered)
		buf_printf(sql, " and %s = any($1::bigint[])", number);
	else if (range->numbers)
		buf_printf(sql, " and %s in (select unnest($1::bigint[]))", number);
	buf_printf(sql, " order by %s, %s", number, order);
	const enum status status =
		cursor_open(c, pg, name, sql->p, &range->numbers, range->numbers ? 1 : 0, err);
	buf_release(sql);
	return status;
}

enum status cursor_open_table(struct cursor *c, struct pg *pg, const struct table *table,
			      const char *number, const char *order, const struct job_range *range,
			      struct err *err)
{
	struct buf sql = BUF(SQL_BYTES_MAX);

	buf_puts(&sql, "select ");
	row_columns(&sql, table);
	buf_printf(&sql, ", %s from draftmill.%s", number, table->name);
	return open_range(c, pg, table->name, &sql, number, order, range, err);
}

enum status cursor_open_violations(struct cursor *c, struct pg *pg, const struct job_range *range,
				   struct err *err)
{
	struct buf sql = BUF(SQL_BYTES_MAX);

	buf_puts(&sql, "select job_no, (select min(id) from job j where j.job_no = b.job_no),"
		       " step_no, \"table\", concat(violation, ' (', invariant, ')') from ");
	/* Scattered jobs share one plan, which runs for each of them and reads no other job. */
	if (range->is_scattered)
		buf_printf(&sql,
			   "(select v.* from unnest($1::bigint[]) chosen, lateral ("
			   "select * from (%s) v where job_no = chosen offset 0) v) b",
			   invariants_sql);
	else
		buf_printf(&sql, "(%s) b", invariants_sql);
	return open_range(c, pg, "invariants", &sql, "job_no", "step_no", range, err);
}
