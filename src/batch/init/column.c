/*
 * batch/init/column.c - finds columns by their traits, and names them.
 */
#include "column.h"

#include "base/os/file.h"
#include "mapping/filter_role.h"

struct column *column_from(const struct table *table, struct column *first, unsigned traits)
{
	for (struct column *c = first; c < table->column + table->n_column; c++)
		if (c->traits & traits)
			return c;
	return nullptr;
}

struct column *column_with(const struct table *table, unsigned traits)
{
	return column_from(table, table->column, traits);
}

void columns_clear(struct table *table, unsigned traits)
{
	for_columns(c, table, traits)
		c->traits &= ~traits;
}

struct str column_path(struct arena *a, const struct column *column)
{
	if (!column->list)
		return column->path;
	return arena_printf(a, "%s.0%s%s", column->list->path.p, column->path.n ? "." : "",
			    column->path.p);
}

bool column_is_called(const struct column *column, const char *words)
{
	for (struct str own = column->words, word; str_part(&own, "_", &word);)
		for (struct str rest = str_c(words), wanted; str_part(&rest, " ", &wanted);)
			if (str_eq(word, wanted))
				return true;
	return false;
}

bool is_about_consent(struct arena *a, struct str path)
{
	const enum heading heading = filter_heading(a, path);

	return heading == HEADING_REFUSAL || heading == HEADING_CONSENT;
}

int column_number(const struct table *table, const struct column *column)
{
	return (int)(column - table->column) + 1;
}

const char *columns_numbered(const struct table *table, enum trait trait)
{
	struct buf out = BUF(FILE_BYTES_MAX);

	for_columns(c, table, trait)
		buf_printf(&out, "%s%d", out.n ? " " : "", column_number(table, c));
	return arena_take(table->a, &out).p;
}

const char *columns_named(const struct table *table, enum trait trait)
{
	struct buf out = BUF(FILE_BYTES_MAX);

	for_columns(c, table, trait) {
		if (out.n)
			buf_puts(&out, column_from(table, c + 1, trait) ? ", " : " and ");
		buf_printf(&out, "%s (%d)", c->label, column_number(table, c));
	}
	return arena_take(table->a, &out).p;
}

bool is_member(const struct column *column)
{
	return column->traits & VISIBLE && (column->list || column->traits & LISTED);
}

bool are_in_one_list(const struct column *a, const struct column *b)
{
	return is_member(a) && is_member(b) && a->list == b->list;
}

/* What must appear in every output is never optional, so a row without it is rejected. */
bool is_optional(const struct column *column)
{
	if (column->traits & REQUIRED)
		return false;
	if (column->list)
		return column->n_value < column->list->n_item;
	return column->traits & LISTED ? column->n_row_gap : column->n_job_gap;
}

struct str variable_name(struct arena *a, const struct column *column)
{
	if (!is_member(column))
		return column->name;
	return arena_printf(a, "%s%s%s", column->list_name.p, column->name.n ? "." : "",
			    column->name.p);
}
