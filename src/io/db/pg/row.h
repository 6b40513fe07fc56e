/*
 * io/db/pg/row.h - moves the rows of record/row.h to PostgreSQL and back.
 *
 * Rows are sent as one array per column, so one statement inserts many rows. The arrays use
 * PostgreSQL's binary format (see its array_recv()), because text costs the server 50% more.
 */
#ifndef DB_PG_ROW_H
#define DB_PG_ROW_H

#include "base/json/json.h"
#include "core/record/row.h"
#include "io/db/pg/pg.h"

/*
 * Appends one column of @n rows as an array. If all values are NULL, the array is empty, and
 * unnest() pads it to the length of the others. An integer that is out of range is written so that
 * the server rejects it (22P03), like any other bad data.
 */
void row_array(struct buf *out, const struct column *, const void *const *row, int n);
/* The type of that array. A statement that does not use a parameter cannot infer its type. */
uint32_t row_array_oid(const struct column *);

/* Writes an insert that takes one such array for each column. A `where` may follow; it sees the
 * rows as `t`. */
void row_insert(struct buf *sql, const struct table *);

/* Writes a row as the JSON object from which json_populate_record() rebuilds it. */
void row_json(struct arena *scratch, struct json_out *, const struct table *, const void *row);

/* Writes the select list that row_read() expects. */
void row_columns(struct buf *out, const struct table *);

/* Fills the table's struct *out from the first columns of row @i, and copies strings into @a.
 * A hash, salt or UUID that is NULL or has the wrong length becomes zeros. */
void row_read(const struct table *, const struct pg_rows *, int i, struct arena *a, void *out);

#endif
