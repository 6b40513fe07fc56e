#include "trail/pg/row.h"

#include <endian.h>

/* PostgreSQL counts microseconds from 2000-01-01. */
static const int64_t PG_EPOCH_MS = 946684800000;

/* ---- to it ---- */

static const struct {
	const char *name;
	uint32_t oid;
	size_t n; /* bytes of a value; 0: any number */
} type[] = {
	[COL_BIGINT] = {"bigint", 20, 8},	[COL_INTEGER] = {"integer", 23, 4},
	[COL_SMALLINT] = {"smallint", 21, 2},	[COL_TIME] = {"timestamptz", 1184, 8},
	[COL_BOOLEAN] = {"boolean", 16, 1},	[COL_TEXT] = {"text", 25, 0},
	[COL_BYTES] = {"bytea", 17, 0},		[COL_SHA] = {"bytea", 17, SHA_BYTES},
	[COL_SALT] = {"bytea", 17, SALT_BYTES}, [COL_UUID] = {"uuid", 2950, UUID_BYTES},
};

const char *array_type(enum column_type t)
{
	return type[t].name;
}

static void put_int32(struct buf *out, int64_t value)
{
	uint32_t be = htobe32((uint32_t)value);
	buf_put(out, &be, sizeof be);
}

static void put_value(struct buf *out, const void *p, size_t n)
{
	put_int32(out, (int64_t)n);
	buf_put(out, p, n);
}

static void put_integer(struct buf *out, int64_t value, size_t n)
{
	uint64_t be = htobe64((uint64_t)value);
	int64_t limit = n < 8 ? INT64_C(1) << (8 * n - 1) : 0;
	if (limit && (value < -limit || value >= limit))
		n = 8;
	put_value(out, (const char *)&be + 8 - n, n);
}

static void put_field(struct buf *out, enum column_type t, const char *field)
{
	switch (t) {
	case COL_BIGINT:
	case COL_INTEGER:
	case COL_SMALLINT:
	case COL_TIME: {
		int64_t value = *(const int64_t *)(const void *)field;
		if (value == ROW_NULL)
			put_int32(out, -1);
		else
			put_integer(out, t == COL_TIME ? (value - PG_EPOCH_MS) * 1000 : value,
				    type[t].n);
		return;
	}
	case COL_BOOLEAN:
		put_value(out, *(const bool *)field ? "\1" : "\0", 1);
		return;
	case COL_TEXT:
	case COL_BYTES: {
		const struct str *s = (const struct str *)(const void *)field;
		if (s->p)
			put_value(out, s->p, s->n);
		else
			put_int32(out, -1);
		return;
	}
	case COL_SHA:
	case COL_SALT:
	case COL_UUID:
		put_value(out, field, type[t].n);
	}
}

static bool is_null(const struct column *column, const void *row)
{
	const void *field = (const char *)row + column->offset;

	switch (column->type) {
	case COL_BIGINT:
	case COL_INTEGER:
	case COL_SMALLINT:
	case COL_TIME:
		return *(const int64_t *)field == ROW_NULL;
	case COL_TEXT:
	case COL_BYTES:
		return !((const struct str *)field)->p;
	default:
		return false;
	}
}

void array_column(struct buf *out, const struct column *column, const void *const *row, int n)
{
	bool has_value = false;

	for (int i = 0; i < n && !has_value; i++)
		has_value = !is_null(column, row[i]);
	put_int32(out, has_value ? 1 : 0); /* dimensions */
	put_int32(out, 1);		   /* there may be NULLs */
	put_int32(out, type[column->type].oid);
	if (!has_value)
		return;
	put_int32(out, n);
	put_int32(out, 1); /* lower bound */
	for (int i = 0; i < n; i++)
		put_field(out, column->type, (const char *)row[i] + column->offset);
}

/* Side by side in the select list, the arrays are read in step. In the from list PostgreSQL would
 * first copy each into a tuple store, which takes twice as long. */
void row_insert(struct buf *sql, const struct table *table)
{
	buf_printf(sql, "insert into draftmill.%s (", table->name);
	for (int i = 0; i < table->n_column; i++)
		buf_printf(sql, "%s\"%s\"", i ? ", " : "", table->column[i].name);
	buf_puts(sql, ") select * from (select ");
	for (int i = 0; i < table->n_column; i++)
		buf_printf(sql, "%sunnest($%d::%s[]) as \"%s\"", i ? ", " : "", i + 1,
			   array_type(table->column[i].type), table->column[i].name);
	buf_puts(sql, ") as t");
}

struct pg_param param_int8(uint8_t room[8], int64_t value)
{
	uint64_t be = htobe64((uint64_t)value);
	memcpy(room, &be, sizeof be);
	return (struct pg_param){20, {(const char *)room, sizeof be}};
}

struct pg_param param_text(struct str s)
{
	return (struct pg_param){25, s};
}

/* ---- and back ---- */

void row_columns(struct buf *out, const struct table *t)
{
	for (int i = 0; i < t->n_column; i++) {
		const char *before = "\"", *after = "\"";
		if (t->column[i].type == COL_TIME) {
			before = "(extract(epoch from \"";
			after = "\") * 1000)"; /* no cast: it would fail on infinity */
		} else if (t->column[i].type == COL_UUID) {
			before = "uuid_send(\"";
			after = "\")";
		}
		buf_printf(out, "%s%s%s%s", i ? ", " : "", before, t->column[i].name, after);
	}
}

static void read_field(enum column_type t, const struct pg_rows *rows, int i, int k,
		       struct arena *a, char *field)
{
	struct str bytes;

	switch (t) {
	case COL_BIGINT:
	case COL_INTEGER:
	case COL_SMALLINT:
	case COL_TIME:
		*(int64_t *)(void *)field = pg_int(rows, i, k);
		return;
	case COL_BOOLEAN:
		*(bool *)field = str_is(pg_text(rows, i, k), "t");
		return;
	case COL_TEXT:
		*(struct str *)(void *)field = arena_str(a, pg_text(rows, i, k));
		return;
	case COL_BYTES:
		*(struct str *)(void *)field = pg_bytes(rows, a, i, k);
		return;
	case COL_SHA:
	case COL_SALT:
	case COL_UUID:
		bytes = pg_bytes(rows, a, i, k);
		memset(field, 0, type[t].n);
		if (bytes.n == type[t].n)
			memcpy(field, bytes.p, type[t].n);
	}
}

void row_read(const struct table *t, const struct pg_rows *rows, int i, struct arena *a, void *out)
{
	for (int k = 0; k < t->n_column; k++) {
		const struct column *c = &t->column[k];
		read_field(c->type, rows, i, k, a, (char *)out + c->offset);
	}
}
