/*
 * tools/export/export.c - collects rows and their columns, then writes them as CSV or JSON lines.
 * The CSV is RFC 4180 in UTF-8. It begins with a byte order mark, so that Excel reads it as UTF-8.
 */
#include "tools/export/export.h"

#include "base/core/memory.h"
#include "base/format/csv.h"
#include "base/json/json.h"
#include "base/text/text.h"
#include "core/job/content.h"

#include <errno.h>

enum { COLUMNS_MAX = 16384 }; /* Excel's limit */
enum { ROW_BYTES_MAX = 256 << 20 };

/* Column groups, in output order. */
enum group { LEADING, FIELDS, VARIABLES, TRAILING, N_GROUPS };
static const char *const object_names[N_GROUPS] = {[FIELDS] = "fields", [VARIABLES] = "variables"};
static const char *const leading_names[] = {"id", "text", "state", "reason", "detail", NULL};

struct columns {
	struct str *key;
	int n, cap;
};

struct export
{
	struct arena *a;
	enum export_format format;
	FILE *spool; /* one row per line */
	int64_t n_rows;
	struct columns columns[N_GROUPS];
	int n_columns;
	struct err error; /* empty: all rows are in the spool */
};

/* ---- collecting ---- */

static bool has_column(const struct export *export, enum group group, struct str key)
{
	return str_row(key, export->columns[group].key, export->columns[group].n) != NULL;
}

static void add_column(struct export *export, enum group group, struct str key)
{
	struct columns *columns = &export->columns[group];

	if (has_column(export, group, key))
		return;
	mem_grow(columns->key, columns->n, columns->cap);
	columns->key[columns->n++] = arena_str(export->a, key);
	if (++export->n_columns > COLUMNS_MAX)
		(void)err_set(&export->error, ST_DOWN, "over %d columns; export JSON lines instead",
			      COLUMNS_MAX);
}

/* Returns NULL if the row has no such cell. */
static const struct json *cell_of(const struct json *row, enum group group, struct str key)
{
	if (object_names[group])
		return json_get(json_get(row, object_names[group]), key.p);
	if (str_is(key, "fields") || str_is(key, "variables") ||
	    (str_is(key, "text") && json_size(json_get(row, "fields"))))
		return NULL;
	return json_get(row, key.p);
}

static void add_columns(struct export *export, const struct json *row)
{
	const struct json *value;
	struct str key;

	if (json_get(row, "id"))
		add_column(export, LEADING, STR_OF("id"));
	for (size_t i = 0; json_member(row, i, &key, &value); i++) {
		const enum group group = str_among(key, leading_names) >= 0 ? LEADING : TRAILING;

		if (cell_of(row, group, key))
			add_column(export, group, key);
	}
	for (enum group group = FIELDS; group <= VARIABLES; group++) {
		const struct json *object = json_get(row, object_names[group]);

		for (size_t i = 0; i < json_size(object) && json_member(object, i, &key, &value);
		     i++)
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
		free(export->columns[group].key);
	arena_free(export->a);
}

void export_add(struct export *export, struct str json)
{
	struct buf line = BUF(ROW_BYTES_MAX);
	struct json *row;

	export->n_rows++;
	if (export->error.text[0] || json_read_exact(json, &row, &export->error) != JSON_OK)
		return;
	if (export->format == EXPORT_CSV)
		add_columns(export, row);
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
	struct buf json = BUF(ROW_BYTES_MAX);

	if (json_kind(value) != JSON_ARRAY && json_kind(value) != JSON_OBJECT)
		return content_text(a, value);
	json_print(value, &json);
	return arena_take(a, &json);
}

/* Writes the header if @row is NULL. */
static void put_record(const struct export *export, const struct json *row, FILE *out)
{
	struct arena *a = arena_new();
	int n_cells = 0;

	for (enum group group = 0; group < N_GROUPS; group++) {
		for (int i = 0; i < export->columns[group].n; i++) {
			const struct str key = export->columns[group].key[i];
			const struct str cell = row ? cell_text(a, cell_of(row, group, key))
						    : title_of(export, a, group, key);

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
		put_record(export, NULL, out);
	}
	return ST_OK;
}

enum status export_write_row(const struct export *export, struct str json, FILE *out,
			     struct err *err)
{
	struct json *row;

	if (json_read_exact(json, &row, err) != JSON_OK)
		return ST_DOWN;
	put_record(export, row, out);
	json_free(row);
	return ST_OK;
}

enum status export_write(struct export *export, FILE *out, struct err *err)
{
	char *line = NULL;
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
