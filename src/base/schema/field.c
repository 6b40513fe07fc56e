/*
 * base/schema/field.c - reads a tree into a struct using a table of rows, and writes it back.
 *
 * The reader first rejects unknown keys. Then, for each row, it finds the value or the default,
 * checks the node's kind, and calls the row's type to store the value. It continues after an error,
 * so that the user sees all errors in one run.
 *
 * The types are in field_types.c, and the wording of the errors is in field_errors.c.
 */
#include "field_errors.h"

/* ---- reading ---- */

static bool read_item(struct field_reader *r, const struct field_row *row, const struct node *node,
		      void *member)
{
	const int n_before = r->errors->n;
	struct node empty_map;
	bool is_valid = false;

	if (node->kind == NODE_NULL && row->rows && !r->is_message) {
		empty_map = *node;
		empty_map.kind = NODE_MAP;
		node = &empty_map;
	}
	if (!(node->kind & row->type->kinds))
		field_wrong_type(r);
	else if (!row->choices || str_among(node->text, row->choices) >= 0)
		is_valid = row->type->read(r, row, node, member);
	if (r->errors->n > n_before) /* the type has added a more specific error */
		return false;
	return is_valid || field_reject_value(r, row, node, false);
}

/* Splits "a, b" or "[a, b]" into a list. */
static const struct node *split_at_commas(struct arena *a, const struct node *word)
{
	struct node *list = node_new(a, NODE_LIST, str_c(nullptr));
	struct str rest = word->text, part;

	*list = *word;
	list->kind = NODE_LIST;
	if (str_starts(rest, "[") && str_ends(rest, STR_OF("]")))
		rest = str_sub(rest, 1, rest.n - 2);
	while (rest.n > 0 && str_part(&rest, ",", &part)) {
		struct node *item = node_new(a, NODE_WORD, str_trim(part));

		item->source = word->source;
		item->line = word->line;
		node_append(list, str_c(nullptr), item);
	}
	return list;
}

/* In a list of names that has no limit of its own, because each is compared with all others. */
enum { NAMES_MAX = 1000 };

static bool read_list(struct field_reader *r, const struct field_row *row, const struct node *list,
		      char *base)
{
	const unsigned kinds =
		row->is_named ? NODE_MAP | (r->is_message ? 0 : NODE_NULL) : NODE_LIST;
	const int n_before = r->errors->n;

	if (row->has_commas && list->kind == NODE_WORD)
		list = split_at_commas(r->a, list);
	if (!(list->kind & kinds))
		field_wrong_type(r);
	if (!(list->kind & kinds) || list->n_child < row->min_items ||
	    (row->max_items && list->n_child > row->max_items))
		return field_reject_value(r, row, list, true);
	if ((row->is_unique || row->is_named) && !r->is_message && !r->is_stored &&
	    list->n_child > NAMES_MAX)
		return field_reject(r, list, nullptr,
				    "has %d items, but no list of names may have over %d",
				    list->n_child, NAMES_MAX);

	char *items = arena_alloc(r->a, (size_t)(list->n_child + 1) * row->item_bytes);
	memcpy(base + row->offset, &items, sizeof(items));
	*(int *)(base + row->count_offset) = list->n_child;
	for (const struct node *node = list->child; node; node = node->next) {
		void *item = items + (size_t)node->index * row->item_bytes;
		const struct str *name = item;

		if (read_item(r, row, node, item) && row->is_unique &&
		    str_row_of(*name, items, (size_t)node->index, row->item_bytes))
			field_reject(r, node, nullptr, "\"%.*s\" is listed twice; remove one",
				     STR_ARG(*name));
		if (r->is_message && r->errors->n > n_before)
			break;
	}
	return r->errors->n == n_before;
}

bool field_read_value(struct field_reader *r, const struct field_row *row, const struct node *node,
		      void *base)
{
	if (row->item_bytes)
		return read_list(r, row, node, base);
	return read_item(r, row, node, (char *)base + row->offset);
}

/* Returns whether @node, which may be NULL, is equivalent to an omitted key. */
static bool is_omitted(const struct field_reader *r, const struct field_row *row,
		       const struct node *node)
{
	if (!node || (r->is_stored && node->kind == NODE_NULL))
		return true;
	/* Serializers write null or an empty value for a member that is not set. */
	if (r->is_message)
		return !row->required &&
		       (node->kind == NODE_NULL ||
			(node->kind == NODE_STRING && node->text.n == 0) ||
			(node->kind == NODE_LIST && row->min_items && !node->child));
	return node->kind == NODE_WORD && node->text.n == 0 && !row->may_be_empty &&
	       !row->fallback && !row->required;
}

/* Reads the row's default as if @map had it. An omitted section gets the defaults of its rows. */
static void read_default(struct field_reader *r, const struct field_row *row,
			 const struct node *map, void *base)
{
	const bool is_section = row->type == &as_map && !row->item_bytes;
	const struct node node = {.kind = row->fallback ? NODE_WORD : NODE_MAP,
				  .key = str_c(field_key(row, r->is_stored)),
				  .text = str_c(row->fallback),
				  .source = map->source,
				  .line = map->line,
				  .parent = (struct node *)map};

	if (row->fallback || is_section)
		field_read_value(r, row, &node, base);
}

bool field_read_known(struct field_reader *r, const struct field_row *rows, const struct node *map,
		      void *base)
{
	const int n_before = r->errors->n;

	for (const struct field_row *row = rows; row && row->key; row++) {
		const char *key = field_key(row, r->is_stored);

		if (!key)
			continue;
		const struct node *node = node_get(map, str_c(key));
		const bool is_given = !is_omitted(r, row, node);

		if (r->is_message && row->type == &as_pattern && (is_given || row->required))
			field_reject(r, map, key,
				     "a job cannot contain a regular expression; "
				     "put this check into the profile");
		else if (is_given)
			field_read_value(r, row, node, base);
		else if (row->required)
			field_reject_missing(r, row, map);
		else
			read_default(r, row, map, base);
	}
	return r->errors->n == n_before;
}

bool field_read(struct field_reader *r, const struct field_row *rows, const struct node *map,
		void *base)
{
	const int n_before = r->errors->n;

	if (map->kind != NODE_MAP)
		return field_reject(r, map, nullptr, "expected a map with keys such as `%s:`",
				    rows->key);
	field_reject_unknown(r, rows, nullptr, map);
	field_read_known(r, rows, map, base);
	return r->errors->n == n_before;
}

/* ---- writing ---- */

static struct node *write_value(struct arena *a, const struct field_row *row, const char *base)
{
	const char *items;

	if (!row->item_bytes)
		return row->type->write(a, row, base + row->offset);

	const size_t n_item = (size_t)(*(const int *)(base + row->count_offset));
	struct node *list = node_new(a, NODE_LIST, str_c(nullptr));
	memcpy(&items, base + row->offset, sizeof(items));
	for (size_t i = 0; i < n_item; i++) {
		struct node *item = row->type->write(a, row, items + i * row->item_bytes);

		if (!item)
			BUG("item %zu of %s has no value", i, row->key);
		node_append(list, str_c(nullptr), item);
	}
	return n_item > 0 ? list : nullptr;
}

bool field_write(struct arena *a, const struct field_row *rows, const void *base, struct node *map)
{
	for (const struct field_row *row = rows; row && row->key; row++) {
		const char *key = field_key(row, true);
		struct node *value = key ? write_value(a, row, base) : nullptr;

		if (value)
			node_append(map, str_c(key), value);
		else if (key && row->required)
			return false;
	}
	return true;
}
