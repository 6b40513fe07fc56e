/*
 * tools/eval/file/labels.c - finds the labels in a row, and removes them from it.
 *
 * Every row loses its labels before a profile reads it, so no job can contain one. A column is a
 * key of the row, or a path of keys and indexes. In a job message, it may also be a variable.
 */
#include "eval.h"

#include "mapping/input.h"

/* ---- finding and removing ---- */

/* A column is also looked for in a job's variables, and inside an envelope around the job. */
static bool holds_columns(struct str key)
{
	return str_is(key, "data") || str_is(key, "payload") || str_is(key, "variables");
}

/* Returns what is left of @column to find in the member @key. That is empty if the member is the
 * column itself, and absent if it cannot contain it. A key may have periods of its own. */
static struct str column_below(struct str column, struct str key)
{
	if (!column.n)
		return str_c(nullptr);
	if (column_is_alike(column, key))
		return STR_OF("");
	if (column.n > key.n + 1 && column.p[key.n] == '.' && column_is_in(column, key))
		return str_sub(column, key.n + 1, column.n);
	return holds_columns(key) ? column : str_c(nullptr);
}

/* Gets member or item @i. The key of an item is its index, which is written into @digits. */
static bool child_at(const struct json *parent, size_t i, char digits[static JSON_INT_BYTES],
		     struct str *key, const struct json **value)
{
	if (i >= json_size(parent))
		return false;
	if (json_kind(parent) == JSON_OBJECT)
		return json_member(parent, i, key, value);
	snprintf(digits, JSON_INT_BYTES, "%zu", i);
	*key = str_c(digits);
	*value = json_item(parent, i);
	return true;
}

static const struct json *find_cell(const struct json *parent, struct str column)
{
	const struct json *value, *found = json_get(parent, column.p);
	char digits[JSON_INT_BYTES];
	struct str key;

	for (size_t i = 0; !found && child_at(parent, i, digits, &key, &value); i++) {
		const struct str below = column_below(column, key);

		if (below.p)
			found = below.n ? find_cell(value, below) : value;
	}
	return found;
}

/* In a list, a label becomes null, so that the other items keep their places. */
static void put_without(struct json_out *o, const char *name, const struct json *parent,
			const struct str *column, int n_column)
{
	const bool is_list = json_kind(parent) == JSON_ARRAY;
	const struct json *value;
	char digits[JSON_INT_BYTES];
	struct str key;

	json_open(o, name, is_list ? '[' : '{');
	for (size_t i = 0; child_at(parent, i, digits, &key, &value); i++) {
		struct str below[EVAL_EXPECTS_MAX];
		bool is_label = false;
		int n_below = 0;

		for (int k = 0; k < n_column; k++) {
			below[n_below] = column_below(column[k], key);
			is_label |= below[n_below].p && !below[n_below].n;
			n_below += below[n_below].n > 0;
		}
		if (is_label && is_list)
			json_put_null(o, nullptr);
		if (is_label)
			continue;
		if (n_below && json_size(value)) {
			put_without(o, is_list ? nullptr : key.p, value, below, n_below);
		} else {
			json_put_raw(o, is_list ? nullptr : key.p, STR_OF(""));
			json_print(value, o->buf);
		}
	}
	json_close(o, is_list ? ']' : '}');
}

struct str labels_remove(const struct eval *e, struct arena *a, const struct json *row)
{
	struct buf text = BUF(SIZE_MAX / 2);
	struct str column[EVAL_EXPECTS_MAX];

	for (int i = 0; i < e->options->n_expect; i++)
		column[i] = e->column[i].expect.column;
	put_without(&(struct json_out){.buf = &text}, nullptr, row, column, e->options->n_expect);
	return arena_take(a, &text);
}

bool labels_have_column(const struct eval *e, struct str column)
{
	for (int i = 0; i < e->options->n_expect; i++)
		if (column_is_alike(e->column[i].expect.column, column))
			return true;
	return false;
}

/* ---- reading ---- */

struct json *row_object(struct eval *e, const struct eval_row *row)
{
	struct arena *a = arena_new();
	const struct str text = line_file_get(&e->spool, a, row->text);
	struct json *object = nullptr;

	if (text.n && json_read_exact(text, &object, nullptr) != JSON_OK)
		object = nullptr;
	arena_free(a);
	line_file_check(e->ctx, &e->spool);
	return object;
}

void labels_survey(struct eval *e, const struct json *row)
{
	for (struct label_column *c = e->column; c < e->column + e->options->n_expect; c++) {
		const struct json *cell = find_cell(row, c->expect.column);

		c->is_found |= cell != nullptr;
		if (json_kind(cell) == JSON_STRING)
			notation_learn(&c->notation, json_str(cell));
	}
}

const struct comparable **labels_of_one(struct eval *e, struct arena *a, const struct eval_row *row)
{
	const struct comparable **label = arena_array(a, typeof(*label), e->options->n_expect);
	struct json *object = e->options->n_expect ? row_object(e, row) : nullptr;

	for (int i = 0; i < e->options->n_expect; i++) {
		const struct json *cell = find_cell(object, e->column[i].expect.column);

		label[i] = cell ? comparable_of_label(a, cell, &e->column[i].notation) : nullptr;
	}
	json_free(object);
	return label;
}

const struct comparable **labels_of(struct eval *e, struct arena *a, const struct eval_row *row)
{
	const struct comparable **label = labels_of_one(e, a, row);

	while ((row = row->next_in_group)) {
		const struct comparable **more = labels_of_one(e, a, row);

		for (int i = 0; i < e->options->n_expect; i++)
			label[i] = label[i] ? label[i] : more[i];
	}
	return label;
}
