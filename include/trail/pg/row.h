/*
 * trail/pg/row.h - rows to PostgreSQL and back. Columns are named in loop/row.c only.
 *
 * They go as parameters in its binary format: one array a column, so that a statement takes many rows at once
 * (`insert .. select .. from unnest($1::bigint[], $2::text[])`). Binary, because text arrays cost the server half as much again.
 */
#ifndef TRAIL_PG_ROW_H
#define TRAIL_PG_ROW_H

#include "base/buf.h"
#include "loop/row.h"
#include "trail/pg/pg.h"

/* The type as SQL says it: "bigint", "timestamptz". */
const char *array_type(enum column_type);

/* The column's values of @n >= 1 rows as one array, after what @out holds already. An integer that does not fit its type
 * is written so that the server refuses it (22P03), like any other fault of the data. */
void array_column(struct buf *out, const struct column *, const void *const *row, int n);

/* Writes an insert that takes one such array for each column. */
void row_insert(struct buf *sql, const struct table *);

/* Single values. @room holds the bytes until pg_send(). */
struct pg_param param_int8(uint8_t room[8], int64_t value);
struct pg_param param_text(struct str); /* absent = NULL */

/* What stands between `select` and `from`, so that row_read() can read the answer. */
void row_columns(struct buf *out, const struct table *);

/* Fills *out, the table's struct, from the first n_column columns of the @i-th row; texts are copied into @a.
 * What the struct has no way to say, a NULL (an erased salt) or a digest of another length, becomes zero bytes. */
void row_read(const struct table *, const struct pg_rows *, int i, struct arena *a, void *out);

#endif
