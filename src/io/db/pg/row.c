/*
 * io/db/pg/row.c - writes columns as binary arrays, and reads rows from results in text format.
 */
#include "io/db/pg/row.h"

#include "core/record/event.h"

#include <endian.h>
#include <limits.h>

/* PostgreSQL counts microseconds from 2000-01-01. */
static const int64_t PG_EPOCH_MS = 946684800000;

enum { NULL_LENGTH = -1 }; /* the length word of a NULL in an array */

static const struct sql_type {
	const char *name;
	uint32_t oid, array_oid; /* as in PostgreSQL's pg_type.dat */
	size_t n_bytes;		 /* of a value; 0: it varies */
} types[] = {
	[COL_BIGINT] = {.name = "bigint", .oid = 20, .array_oid = 1016, .n_bytes = 8},
	[COL_INTEGER] = {.name = "integer", .oid = 23, .array_oid = 1007, .n_bytes = 4},
	[COL_SMALLINT] = {.name = "smallint", .oid = 21, .array_oid = 1005, .n_bytes = 2},
	[COL_TIME] = {.name = "timestamptz", .oid = 1184, .array_oid = 1185, .n_bytes = 8},
	[COL_BOOLEAN] = {.name = "boolean", .oid = 16, .array_oid = 1000, .n_bytes = 1},
	[COL_TEXT] = {.name = "text", .oid = 25, .array_oid = 1009},
	[COL_BYTES] = {.name = "bytea", .oid = 17, .array_oid = 1001},
	[COL_SHA] = {.name = "bytea", .oid = 17, .array_oid = 1001, .n_bytes = SHA_BYTES},
	[COL_SALT] = {.name = "bytea", .oid = 17, .array_oid = 1001, .n_bytes = SALT_BYTES},
	[COL_UUID] = {.name = "uuid", .oid = 2950, .array_oid = 2951, .n_bytes = UUID_BYTES},
};

/* ---- writing ---- */

static void put_int32(struct buf *out, int64_t value)
{
	uint32_t be = htobe32((uint32_t)value);
	buf_put(out, &be, sizeof be);
}

static inline void put_value(struct buf *out, const void *p, size_t n)
{
	put_int32(out, (int64_t)n);
	buf_put(out, p, n);
}

/* A value that does not fit in @n_bytes is sent as 8 bytes, so the server rejects it. This is
 * inline, because a copy of a constant size needs no call. */
static inline void put_integer(struct buf *out, int64_t value, size_t n_bytes)
{
	const uint64_t big_endian = htobe64((uint64_t)value);
	const int64_t max = INT64_MAX >> CHAR_BIT * (sizeof(value) - n_bytes);

	if (value <= max && value >= -max - 1)
		put_value(out, (const char *)&big_endian + sizeof(value) - n_bytes, n_bytes);
	else
		put_value(out, &big_endian, sizeof(value));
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

static void put_field(struct buf *out, const struct column *column, const void *row)
{
	const void *field = (const char *)row + column->offset;
	const size_t n_bytes = types[column->type].n_bytes;

	if (is_null(column, row)) {
		put_int32(out, NULL_LENGTH);
		return;
	}
	switch (column->type) {
	case COL_BIGINT:
		put_integer(out, *(const int64_t *)field, sizeof(int64_t));
		break;
	case COL_INTEGER:
		put_integer(out, *(const int64_t *)field, sizeof(int32_t));
		break;
	case COL_SMALLINT:
		put_integer(out, *(const int64_t *)field, sizeof(int16_t));
		break;
	case COL_TIME:
		put_integer(out, (*(const int64_t *)field - PG_EPOCH_MS) * 1000, sizeof(int64_t));
		break;
	case COL_BOOLEAN:
		put_integer(out, *(const bool *)field, sizeof(int8_t));
		break;
	case COL_TEXT:
	case COL_BYTES: {
		const struct str *bytes = field;

		put_value(out, bytes->p, bytes->n);
		break;
	}
	case COL_SHA:
	case COL_SALT:
	case COL_UUID:
		put_value(out, field, n_bytes);
	}
}

void row_array(struct buf *out, const struct column *column, const void *const *row, int n)
{
	bool has_value = false;

	for (int i = 0; i < n && !has_value; i++)
		has_value = !is_null(column, row[i]);
	put_int32(out, has_value ? 1 : 0); /* dimensions */
	put_int32(out, 1);		   /* there may be NULLs */
	put_int32(out, types[column->type].oid);
	if (!has_value)
		return;
	put_int32(out, n);
	put_int32(out, 1); /* lower bound */
	for (int i = 0; i < n; i++)
		put_field(out, column, row[i]);
}

uint32_t row_array_oid(const struct column *column)
{
	return types[column->type].array_oid;
}

/* In the select list, the arrays are unnested in lockstep. In the from list, PostgreSQL would first
 * copy each of them into a tuple store. */
void row_insert(struct buf *sql, const struct table *table)
{
	buf_printf(sql, "insert into draftmill.%s (", table->name);
	for (int i = 0; i < table->n_column; i++)
		buf_printf(sql, "%s\"%s\"", i ? ", " : "", table->column[i].name);
	buf_puts(sql, ") select * from (select ");
	for (int i = 0; i < table->n_column; i++)
		buf_printf(sql, "%sunnest($%d::%s[]) as \"%s\"", i ? ", " : "", i + 1,
			   types[table->column[i].type].name, table->column[i].name);
	buf_puts(sql, ") as t");
}

static struct str bytea_text(struct arena *a, const void *bytes, size_t n)
{
	return arena_printf(a, "\\x%s", arena_hex(a, bytes, n).p);
}

void row_json(struct arena *a, struct json_out *o, const struct table *table, const void *row)
{
	json_open(o, nullptr, '{');
	for (const struct column *c = table->column; c < table->column + table->n_column; c++) {
		const void *field = (const char *)row + c->offset;
		const struct str *text = field;

		if (is_null(c, row))
			continue;
		switch (c->type) {
		case COL_BIGINT:
		case COL_INTEGER:
		case COL_SMALLINT:
			json_put_int(o, c->name, *(const int64_t *)field);
			break;
		case COL_TIME:
			event_put_time(o, c->name, *(const int64_t *)field);
			break;
		case COL_BOOLEAN:
			json_put_bool(o, c->name, *(const bool *)field);
			break;
		case COL_TEXT:
			json_put_str(o, c->name, *text);
			break;
		case COL_BYTES:
			json_put_str(o, c->name, bytea_text(a, text->p, text->n));
			break;
		case COL_SHA:
		case COL_SALT:
			json_put_str(o, c->name, bytea_text(a, field, types[c->type].n_bytes));
			break;
		case COL_UUID:
			json_put_str(o, c->name, arena_hex(a, field, UUID_BYTES));
		}
	}
	json_close(o, '}');
}

/* ---- reading ---- */

void row_columns(struct buf *out, const struct table *table)
{
	for (int i = 0; i < table->n_column; i++) {
		const struct column *column = &table->column[i];

		if (i > 0)
			buf_puts(out, ", ");
		if (column->type == COL_TIME) /* A cast to bigint would fail on infinity. */
			buf_printf(out, "(extract(epoch from \"%s\") * 1000)", column->name);
		else if (column->type == COL_UUID)
			buf_printf(out, "uuid_send(\"%s\")", column->name);
		else
			buf_printf(out, "\"%s\"", column->name);
	}
}

void row_read(const struct table *table, const struct pg_rows *rows, int i, struct arena *a,
	      void *out)
{
	for (int k = 0; k < table->n_column; k++) {
		const struct column *column = &table->column[k];
		void *field = (char *)out + column->offset;

		switch (column->type) {
		case COL_BIGINT:
		case COL_INTEGER:
		case COL_SMALLINT:
		case COL_TIME:
			*(int64_t *)field = pg_int(rows, i, k);
			break;
		case COL_BOOLEAN:
			*(bool *)field = pg_bool(rows, i, k);
			break;
		case COL_TEXT:
			*(struct str *)field = arena_str(a, pg_text(rows, i, k));
			break;
		case COL_BYTES:
			*(struct str *)field = pg_bytes(rows, a, i, k);
			break;
		case COL_SHA:
		case COL_SALT:
		case COL_UUID: {
			const struct str bytes = pg_bytes(rows, a, i, k);
			const size_t n_bytes = types[column->type].n_bytes;

			/* `verify` must not take an extended hash for NULL. */
			memset(field, column->type == COL_SHA && bytes.n > n_bytes, n_bytes);
			if (bytes.n == n_bytes)
				memcpy(field, bytes.p, n_bytes);
		}
		}
	}
}
