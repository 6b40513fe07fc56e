/*
 * tools/export/export.c - collects rows and their columns, then writes them as CSV or JSON lines.
 * The CSV is RFC 4180 in UTF-8. It begins with a byte order mark, so that Excel reads it as UTF-8.
 */
#include "tools/export/export.h"

#include "base/core/memory.h"
#include "base/format/csv.h"
#include "base/text/text.h"
#include "core/check/schema.h"
#include "core/job/content.h"

#include <errno.h>

enum { COLUMNS_MAX = 16384 }; /* Excel's limit */
enum { ROW_BYTES_MAX = 256 << 20 };

/* Column groups, in output order. */
enum group { LEADING, FIELDS, VARIABLES, TRAILING, N_GROUPS };
static const char *const object_names[N_GROUPS] = {[FIELDS] = "fields", [VARIABLES] = "variables"};
static const char *const leading_names[] = {"id", "text", "state", "reason", "detail", nullptr};

struct column {
	struct str key;	       /* first, for str_row() */
	struct json_path path; /* within `fields`; the key is this path */
};

struct columns {
	struct column *column;
	int n, cap;
};

struct export {
	struct arena *a;
	enum export_format format;
	FILE *spool; /* one row per line */
	int64_t n_rows;
	struct columns columns[N_GROUPS];
	int n_columns;
	struct columns record_schemas, open_schemas; /* whose columns have been added, as keys */
	struct err error;			     /* empty: all rows are in the spool */
};

/* ---- collecting ---- */

static bool has_column(const struct export *export, enum group group, struct str key)
{
	return str_row(key, export->columns[group].column, export->columns[group].n) != nullptr;
}

/* Returns NULL if there is such a column already. */
static struct column *append(struct arena *a, struct columns *columns, struct str key)
{
	if (str_row(key, columns->column, columns->n))
		return nullptr;
	mem_grow(columns->column, columns->n, columns->cap);
	columns->column[columns->n] = (struct column){.key = arena_str(a, key)};
	return &columns->column[columns->n++];
}

static void add_column(struct export *export, enum group group, struct str key)
{
	struct column *column = append(export->a, &export->columns[group], key);

	if (!column)
		return;
	if (group == FIELDS && !json_path_read(export->a, key, &column->path))
		column->path.n = 0;
	if (++export->n_columns > COLUMNS_MAX)
		(void)err_set(&export->error, ST_DOWN, "over %d columns; export JSON lines instead",
			      COLUMNS_MAX);
}

/* Whether every value but null is an object that has only declared members. */
static bool is_record(const struct schema *schema)
{
	for (int i = 0; i < schema->n_branch; i++)
		if (schema->branch[i]->types != SCHEMA_NULL && !is_record(schema->branch[i]))
			return false;
	if (schema->n_branch)
		return schema->types & SCHEMA_OBJECT;
	return (schema->types & ~(unsigned)SCHEMA_NULL) == SCHEMA_OBJECT && schema->n_member &&
	       !schema->other_member;
}

/* Only the schema names columns, because the key of a map is a model's text. */
static void add_member_columns(struct export *export, const struct schema *schema, struct str path)
{
	for (int i = 0; i < schema->n_member && !export->error.text[0]; i++) {
		const struct schema_member *member = &schema->member[i];
		const struct str own = json_path_member(export->a, path, member->name);

		if (is_record(member->schema))
			add_member_columns(export, member->schema, own);
		else
			add_column(export, FIELDS, own);
	}
	for (int i = 0; i < schema->n_branch; i++)
		add_member_columns(export, schema->branch[i], path);
}

/* Returns whether the schema is that of a record. */
static bool add_schema_columns(struct export *export, struct str json)
{
	struct str place;

	if (str_row(json, export->open_schemas.column, export->open_schemas.n))
		return false;
	if (str_row(json, export->record_schemas.column, export->record_schemas.n))
		return true;

	const struct schema *schema = schema_compile(export->a, json, &place, &export->error);

	if (!schema)
		return false;
	append(export->a, is_record(schema) ? &export->record_schemas : &export->open_schemas,
	       json);
	if (!is_record(schema))
		add_column(export, LEADING, STR_OF("text"));
	add_member_columns(export, schema, STR_OF(""));
	return is_record(schema);
}

/* Whether the member @key of `fields` has a column, or columns for its own members. */
static bool has_field(const struct export *export, struct str key)
{
	const struct columns *columns = &export->columns[FIELDS];

	for (const struct column *c = columns->column; c < columns->column + columns->n; c++)
		if (str_eq(c->key, key) || (c->path.n && str_eq(c->path.step->key, key)))
			return true;
	return false;
}

/* Whether the columns of the fields hold the whole text. */
static bool has_all_fields(const struct export *export, const struct json *fields)
{
	const struct json *value;
	struct str key;

	if (json_kind(fields) != JSON_OBJECT)
		return false;
	for (size_t i = 0; json_member(fields, i, &key, &value); i++)
		if (!has_field(export, key))
			return false;
	return json_size(fields) > 0;
}

/* Returns NULL if the row has no such cell. */
static const struct json *cell_of(const struct export *export, const struct json *row,
				  enum group group, const struct column *column)
{
	const struct json *parent = object_names[group] ? json_get(row, object_names[group]) : row;

	if (group == LEADING && str_is(column->key, "text") &&
	    has_all_fields(export, json_get(row, "fields")))
		return nullptr;

	const struct json *nested = column->path.n ? parent : nullptr;

	for (int i = 0; nested && i < column->path.n; i++)
		nested = column->path.step[i].key.p ? json_get(nested, column->path.step[i].key.p)
						    : nullptr;
	return nested ? nested : json_get(parent, column->key.p);
}

/* @schema is absent unless the row is a typed output. */
static void add_columns(struct export *export, const struct json *row, struct str schema)
{
	const bool has_fields = schema.p || json_size(json_get(row, "fields"));
	const struct json *value;
	struct str key;

	if (json_get(row, "id"))
		add_column(export, LEADING, STR_OF("id"));
	/* The other members of a record are those of templates. */
	const bool has_own_keys = !schema.p || add_schema_columns(export, schema);

	for (size_t i = 0; json_member(row, i, &key, &value); i++)
		if (!str_is(key, "fields") && !str_is(key, "variables") &&
		    !(has_fields && str_is(key, "text")))
			add_column(export, str_among(key, leading_names) >= 0 ? LEADING : TRAILING,
				   key);
	for (enum group group = has_own_keys ? FIELDS : VARIABLES; group <= VARIABLES; group++) {
		const struct json *object = json_get(row, object_names[group]);

		for (size_t i = 0; i < json_size(object) && json_member(object, i, &key, &value);
		     i++)
			if (group != FIELDS || !schema.p || !has_field(export, key))
				add_column(export, group, key);
	}
}

static void spool_failed(struct export *export)
{
	(void)err_set(&export->error, ST_DOWN,
		      "cannot write the rows to a temporary file in /tmp: %s", strerror(errno));
}

struct export *export_new(enum export_format format)
{
	struct arena *a = arena_new();
	struct export *export = arena_alloc(a, sizeof(*export));

	*export = (struct export){.a = a, .format = format, .spool = tmpfile()};
	if (!export->spool)
		spool_failed(export);
	return export;
}

void export_free(struct export *export)
{
	if (!export)
		return;
	if (export->spool)
		(void)fclose(export->spool);
	for (enum group group = 0; group < N_GROUPS; group++)
		free(export->columns[group].column);
	free(export->record_schemas.column);
	free(export->open_schemas.column);
	arena_free(export->a);
}

void export_add(struct export *export, struct str json, struct str schema)
{
	struct buf line = BUF(ROW_BYTES_MAX);
	struct json *row;

	export->n_rows++;
	if (export->error.text[0] || json_read_stored(json, &row, &export->error) != JSON_OK)
		return;
	if (export->format == EXPORT_CSV)
		add_columns(export, row, schema);
	json_print(row, &line);
	if (line.full || fprintf(export->spool, "%s\n", line.p) < 0)
		spool_failed(export);
	buf_release(&line);
	json_free(row);
}

int64_t export_count(const struct export *export)
{
	return export->n_rows;
}

/* ---- writing ---- */

static void put_cell(FILE *out, struct str cell, bool is_first)
{
	struct buf text = BUF(2 * cell.n + sizeof(",\"'\""));

	csv_put_cell(&text, cell, is_first);
	fwrite(buf_view(&text).p, 1, text.n, out);
	buf_release(&text);
}

/* A name that collides with another column gets a prefix: "variables.subject". */
static struct str title_of(const struct export *export, struct arena *a, enum group group,
			   struct str key)
{
	const bool is_taken = has_column(export, LEADING, key) ||
			      has_column(export, TRAILING, key) ||
			      (group == VARIABLES && has_column(export, FIELDS, key)) ||
			      str_starts(key, "fields.") || str_starts(key, "variables.");

	if (!object_names[group] || !is_taken)
		return key;
	return arena_printf(a, "%s.%s", object_names[group], key.p);
}

/* A list or a map is written as JSON, which `submit` reads back. */
static struct str cell_text(struct arena *a, const struct json *value)
{
	if (json_kind(value) != JSON_ARRAY && json_kind(value) != JSON_OBJECT)
		return content_text(a, value);
	return json_text(a, value);
}

/* Writes the header if @row is NULL. */
static void put_record(const struct export *export, const struct json *row, FILE *out)
{
	struct arena *a = arena_new();
	int n_cells = 0;

	for (enum group group = 0; group < N_GROUPS; group++) {
		for (int i = 0; i < export->columns[group].n; i++) {
			const struct column *column = &export->columns[group].column[i];
			const struct json *value = cell_of(export, row, group, column);
			const struct str cell =
				row ? cell_text(a, value) : title_of(export, a, group, column->key);

			if (json_kind(value) == JSON_DOUBLE) /* -1e-5 is no formula */
				fprintf(out, "%s%s", n_cells++ ? "," : "", cell.p);
			else
				put_cell(out, cell, n_cells++ == 0);
		}
	}
	fputs("\r\n", out);
	arena_free(a);
}

enum status export_write_header(struct export *export, FILE *out, struct err *err)
{
	if (export->error.text[0])
		return err_set(err, ST_DOWN, "%s", export->error.text);
	if (export->format == EXPORT_CSV) {
		if (!export->n_columns)
			add_column(export, LEADING, STR_OF("id"));
		fputs(UTF8_BOM, out);
		put_record(export, nullptr, out);
	}
	return ST_OK;
}

enum status export_write_row(const struct export *export, struct str json, FILE *out,
			     struct err *err)
{
	struct json *row;

	if (json_read_stored(json, &row, err) != JSON_OK)
		return ST_DOWN;
	put_record(export, row, out);
	json_free(row);
	return ST_OK;
}

enum status export_write(struct export *export, FILE *out, struct err *err)
{
	char *line = nullptr;
	size_t cap = 0;

	if (!export->error.text[0] && fseeko(export->spool, 0, SEEK_SET) != 0)
		spool_failed(export);
	if (export_write_header(export, out, err) != ST_OK)
		return ST_DOWN;
	while (getline(&line, &cap, export->spool) > 0) {
		if (export->format == EXPORT_JSONL)
			fputs(line, out);
		else if (export_write_row(export, str_c(line), out, err) != ST_OK)
			BUG("cannot parse a spooled row: %s", err->text);
	}
	free(line);
	if (!feof(export->spool) || fflush(out) != 0 || ferror(out))
		return err_set(err, ST_DOWN, "the output is incomplete: %s", strerror(errno));
	return ST_OK;
}
