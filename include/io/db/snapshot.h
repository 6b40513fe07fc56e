/*
 * io/db/snapshot.h - reads any number of rows from one snapshot, in bounded memory, for commands.
 *
 * Calls block, and fail like pg_query(). The snapshot lasts until snapshot_end() or pg_free(), and
 * other queries on the connection see it too.
 */
#ifndef DB_SNAPSHOT_H
#define DB_SNAPSHOT_H

#include "core/record/row.h"
#include "io/db/pg/pg.h"

/* Begins a read-only transaction, in UTC and with search_path set to draftmill. */
enum status snapshot_begin(struct pg *, struct err *err);
enum status snapshot_end(struct pg *, struct err *err);
/* A failed query aborts the transaction. After snapshot_save(), snapshot_restore() revives it. */
enum status snapshot_save(struct pg *, struct err *err);
enum status snapshot_restore(struct pg *, struct err *err);

/* The current row is number `at` of `rows`. Call cursor_release() even if opening has failed. */
struct cursor {
	struct pg *pg;
	const char *name; /* borrowed; unique within the snapshot */
	struct pg_rows *rows;
	int at;
};

enum status cursor_open(struct cursor *, struct pg *, const char *name, const char *sql,
			const char *const *param, int n_param, struct err *err);
bool cursor_has_row(const struct cursor *);
enum status cursor_next(struct cursor *, struct err *err);
void cursor_release(struct cursor *); /* a zeroed cursor is fine */
/* Closes the cursors on the server, where they hold back vacuum until the transaction ends. */
enum status cursor_close_all(struct pg *, struct err *err);

/* A set of job numbers. */
struct job_range {
	bool is_limited;     /* if false, it has all numbers */
	int64_t low, high;   /* inclusive */
	const char *numbers; /* a bigint[] literal; NULL: all from low to high */
	bool is_scattered;   /* any number of other jobs may lie between the @numbers */
	bool has_null;	     /* a limited range without @numbers also has the rows of no job */
};

/* Reads the rows of @table whose column @number is in the range, sorted by @number and @order. A
 * row has the columns that row_read() expects, followed by @number. */
enum status cursor_open_table(struct cursor *, struct pg *, const struct table *table,
			      const char *number, const char *order, const struct job_range *,
			      struct err *err);

/* Reads the violations of sql/invariants.sql in the range, sorted by job and step. */
enum { VIOLATION_JOB_NO, VIOLATION_ID, VIOLATION_STEP_NO, VIOLATION_TABLE, VIOLATION_TEXT };
enum status cursor_open_violations(struct cursor *, struct pg *, const struct job_range *,
				   struct err *err);

#endif
