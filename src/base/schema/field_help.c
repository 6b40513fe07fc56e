/*
 * base/schema/field_help.c - describes the rows of a table, for the manuals and for error messages.
 */
#include "field_errors.h"

#include <stdio.h>

enum { KEY_BYTES_MAX = 200 };

/* Begins the next entry of a comma-separated list, and returns the list. */
static struct buf *next_entry(struct buf *list)
{
	if (list->n)
		buf_puts(list, ", ");
	return list;
}

static void put_choices(const struct field_row *row, struct buf *out)
{
	buf_puts(out, "one of: ");
	for (const char *const *word = row->choices; *word; word++)
		buf_printf(out, "%s%s", word == row->choices ? "" : ", ", *word);
}

static void put_list_size(const struct field_row *row, struct buf *out)
{
	if (row->min_items && row->max_items)
		buf_printf(out, "%d to %d items", row->min_items, row->max_items);
	else if (row->max_items)
		buf_printf(out, "up to %d items", row->max_items);
	else if (row->min_items == 1)
		buf_puts(out, "not empty");
	else if (row->min_items)
		buf_printf(out, "at least %d items", row->min_items);
}

void field_describe_as(const struct field_row *row, bool is_list, struct buf *out)
{
	const struct field_type *type = row->type;
	struct buf constraints = BUF(PHRASE_BYTES_MAX);

	if (is_list) {
		buf_printf(out, "%s of %ss", row->is_named ? "map" : "list", type->name);
		put_list_size(row, &constraints);
	} else if (row->choices) {
		put_choices(row, out);
		return;
	} else {
		buf_puts(out, type->name);
	}
	if (type->syntax)
		buf_puts(next_entry(&constraints), type->syntax);
	if (row->choices) {
		put_choices(row, next_entry(&constraints));
	} else if (row->max && type->kinds & NODE_STRING) {
		buf_printf(next_entry(&constraints), "up to %lld bytes%s", (long long)row->max,
			   is_list ? " each" : "");
	} else if (row->max) {
		buf_decimal(next_entry(&constraints), row->min, row->scale ? row->scale : 1);
		buf_puts(&constraints, " to ");
		buf_decimal(&constraints, row->max, row->scale ? row->scale : 1);
	}
	if (row->unit)
		buf_printf(&constraints, "%s%s", constraints.n ? " " : "", row->unit);
	if (constraints.n)
		buf_printf(out, " (%s)", constraints.p);
	buf_release(&constraints);
}

void field_describe(const struct field_row *row, struct buf *out)
{
	field_describe_as(row, row->item_bytes != 0, out);
}

void field_walk(const struct field_row *rows, const char *prefix, field_visit *visit, void *owner)
{
	char key[KEY_BYTES_MAX], below[KEY_BYTES_MAX + sizeof(".NAME.")];

	for (const struct field_row *row = rows; row && row->key; row++) {
		if (row->form == FIELD_STORED)
			continue;
		const char *item = row->is_named ? ".NAME" : row->item_bytes ? "[]" : "";
		snprintf(key, sizeof(key), "%s%s", prefix, row->key);
		snprintf(below, sizeof(below), "%s%s.", key, item);
		visit(owner, key, row);
		field_walk(row->rows, below, visit, owner);
	}
}
