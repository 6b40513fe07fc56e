/*
 * base/field.c - reads a tree into a struct using a table of rows, and writes it back.
 *
 * The reader first rejects unknown keys. Then, for each row, it finds the value or the default,
 * checks the node's kind, and calls the row's type to store the value. It continues after an error,
 * so that the user sees all errors in one run. The types are in field_types.c.
 */
#include "base/field.h"

#include "base/suggest.h"

#include <stdio.h>

enum { SHOWN_BYTES_MAX = 60, KEY_BYTES_MAX = 200, PHRASE_BYTES_MAX = 4096 };

/* Returns NULL if the row does not exist in this form. */
static const char *key_of(const struct field_row *row, bool is_stored)
{
	if (row->form == (is_stored ? FIELD_GIVEN : FIELD_STORED))
		return NULL;
	return is_stored && row->stored_key ? row->stored_key : row->key;
}

/* ---- describing ---- */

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

/* Writes the type of a row, or of one of its items, followed by its constraints in parentheses. */
static void describe(const struct field_row *row, bool is_list, struct buf *out)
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
	describe(row, row->item_bytes != 0, out);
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

/* ---- errors ---- */

/* Records the kind of the error that is about to be added. */
static void classify(struct field_reader *r, enum field_error kind)
{
	if (r->errors->n == 0)
		r->first_error = kind;
}

bool field_wrong_type(struct field_reader *r)
{
	classify(r, FIELD_WRONG_TYPE);
	return false;
}

bool field_reject(struct field_reader *r, const struct node *node, const char *below,
		  const char *format, ...)
{
	struct buf location = BUF(PHRASE_BYTES_MAX), path = BUF(PHRASE_BYTES_MAX);
	struct str rest = str_c(below), key;
	struct err what;
	va_list args;

	node_put_path(node, &path);
	if (below)
		buf_printf(&path, "%s%s", path.n ? "." : "", below);
	while (str_part(&rest, ".", &key) && node_get(node, key))
		node = node_get(node, key);
	node_put_location(node, &location);
	if (r->context)
		buf_printf(&location, "%s%s", location.n ? ": " : "", r->context);
	if (path.n)
		buf_printf(&location, "%s%s", location.n ? ": " : "", path.p);

	va_start(args, format);
	err_setv(&what, format, args);
	va_end(args);
	diagnostics_add(r->errors, location.n ? location.p : NULL, "%s", what.text);
	buf_release(&location);
	buf_release(&path);
	return false;
}

/* Returns how an error message refers to an invalid value. */
static struct str value_label(struct arena *a, const struct field_row *row, const struct node *node)
{
	if (node->kind == NODE_MAP)
		return STR_OF("this map");
	if (node->kind == NODE_LIST)
		return node->child ? STR_OF("this list") : STR_OF("an empty list");
	if (node->text.n == 0)
		return STR_OF("an empty value");
	/* A scalar in place of a whole section, as in `database: URL`, may contain a secret. */
	if (row->rows || row->is_named)
		return STR_OF("a single value");
	if (node->text.n > SHOWN_BYTES_MAX || strpbrk(node->text.p, "\r\n\033"))
		return STR_OF("this string");
	return node->kind == NODE_LITERAL ? node->text : arena_printf(a, "\"%s\"", node->text.p);
}

/* Describes an invalid value in a message without quoting it. */
static const char *problem_in_message(const struct field_reader *r, const struct field_row *row,
				      const struct node *node)
{
	const bool is_wrong_type = r->first_error == FIELD_WRONG_TYPE;

	switch (node->kind) {
	case NODE_NULL:
		return "is null";
	case NODE_MAP:
		return "is a map";
	case NODE_LIST:
		return is_wrong_type ? "is a list"
				     : arena_printf(r->a, "has %d items", node->n_child).p;
	case NODE_LITERAL:
		if (str_is(node->text, "true") || str_is(node->text, "false"))
			return "is a boolean";
		if (!is_wrong_type)
			return "is out of range";
		return field_is_json_integer(node) ? "is an integer" : "is a decimal number";
	default:
		if (is_wrong_type)
			return "is a string";
		if (node->text.n == 0)
			return "is empty";
		return field_is_too_long(row, node) ? "is too long" : "is not valid";
	}
}

static bool reject_invalid(struct field_reader *r, const struct field_row *row,
			   const struct node *node, bool is_list)
{
	struct buf wanted = BUF(PHRASE_BYTES_MAX);

	describe(row, is_list, &wanted);
	if (r->is_message)
		return field_reject(r, node, NULL, "%s; expected %s",
				    problem_in_message(r, row, node), arena_take(r->a, &wanted).p);
	/* YAML parses the item `- Note: be brief` as a map. */
	if (row->type->kinds & NODE_STRING && node->kind == NODE_MAP && node->n_child == 1 &&
	    node->line && node->parent && node->parent->kind == NODE_LIST)
		buf_puts(&wanted, "; put a string that contains \": \" in quotes");
	return field_reject(r, node, NULL, "%s is not valid; expected %s",
			    value_label(r->a, row, node).p, arena_take(r->a, &wanted).p);
}

/* Returns whether one of the @rows has the wanted key. If not, offers their keys as suggestions. */
static bool has_key(const struct field_row *rows, bool is_stored, struct suggest *suggestion)
{
	for (const struct field_row *row = rows; row && row->key; row++) {
		const char *key = key_of(row, is_stored);

		if (key && str_is(suggestion->wanted, key))
			return true;
	}
	for (const struct field_row *row = rows; row && row->key; row++)
		if (key_of(row, is_stored))
			suggest_offer(suggestion, str_c(key_of(row, is_stored)));
	return false;
}

/* Returns the only section in @rows that has @key, or NULL. This detects misindented keys. */
static const struct field_row *section_with(const struct field_row *rows, struct str key)
{
	const struct field_row *found = NULL;
	int n_found = 0;

	for (const struct field_row *row = rows; row && row->key; row++)
		if (!row->item_bytes &&
		    has_key(row->rows, false, &(struct suggest){.wanted = key})) {
			found = row;
			n_found++;
		}
	return n_found == 1 ? found : NULL;
}

static void put_keys(const struct field_row *rows, struct buf *out)
{
	for (const struct field_row *row = rows; row && row->key; row++)
		buf_printf(out, "%s%s", out->n ? ", " : "", row->key);
}

/* @suggestion is the most similar key, or absent. */
static void reject_unknown_in_message(struct field_reader *r, const struct field_row *rows,
				      const struct field_row *more, const struct node *member,
				      struct str suggestion)
{
	struct buf keys = BUF(PHRASE_BYTES_MAX);

	put_keys(rows, &keys);
	put_keys(more, &keys);
	classify(r, FIELD_UNKNOWN_KEY);
	if (suggestion.p)
		field_reject(r, member, NULL, "unknown; did you mean %s", suggestion.p);
	else
		field_reject(r, member, NULL, "unknown; use only %s", keys.p);
	buf_release(&keys);
}

void field_reject_unknown(struct field_reader *r, const struct field_row *rows,
			  const struct field_row *more, const struct node *map)
{
	for (const struct node *member = map->child; member; member = member->next) {
		struct suggest suggestion = {.wanted = member->key};

		if (has_key(rows, r->is_stored, &suggestion) ||
		    has_key(more, r->is_stored, &suggestion))
			continue;
		if (r->is_message) {
			reject_unknown_in_message(r, rows, more, member, suggestion.best);
			return;
		}
		const struct field_row *home =
			member->line ? section_with(rows, member->key) : NULL;
		if (home) {
			field_reject(r, member, NULL, "unknown key here; indent it under `%s:`",
				     home->key);
			continue;
		}
		if (!suggestion.best.p) {
			field_reject(r, member, NULL, "unknown key; remove it");
			continue;
		}
		/* A flag has no line number, and spells out the full key path. */
		struct buf section = BUF(PHRASE_BYTES_MAX);
		if (member->source && !member->line)
			node_put_path(map, &section);
		field_reject(r, member, NULL, "unknown; did you mean %s%s%s", buf_view(&section).p,
			     section.n ? "." : "", suggestion.best.p);
		buf_release(&section);
	}
}

/* ---- reading ---- */

static bool read_item(struct field_reader *r, const struct field_row *row, const struct node *node,
		      void *member)
{
	const int n_before = r->errors->n;
	struct node empty_map;

	if (node->kind == NODE_NULL && row->rows && !r->is_message) {
		empty_map = *node;
		empty_map.kind = NODE_MAP;
		node = &empty_map;
	}
	if (!(node->kind & row->type->kinds))
		classify(r, FIELD_WRONG_TYPE);
	const bool fits = (node->kind & row->type->kinds) &&
			  (!row->choices || str_among(node->text, row->choices) >= 0) &&
			  row->type->read(r, row, node, member);
	if (r->errors->n > n_before)
		return false;
	return fits || reject_invalid(r, row, node, false);
}

/* Splits "a, b" or "[a, b]" into a list. */
static const struct node *split_at_commas(struct arena *a, const struct node *word)
{
	struct node *list = node_new(a, NODE_LIST, str_c(NULL));
	struct str rest = word->text, part;

	*list = *word;
	list->kind = NODE_LIST;
	if (str_starts(rest, "[") && str_ends(rest, STR_OF("]")))
		rest = str_sub(rest, 1, rest.n - 2);
	while (rest.n > 0 && str_part(&rest, ",", &part)) {
		struct node *item = node_new(a, NODE_WORD, str_trim(part));

		item->source = word->source;
		item->line = word->line;
		node_append(list, str_c(NULL), item);
	}
	return list;
}

static bool read_list(struct field_reader *r, const struct field_row *row, const struct node *list,
		      char *base)
{
	const unsigned kinds =
		row->is_named ? NODE_MAP | (r->is_message ? 0 : NODE_NULL) : NODE_LIST;
	const int n_before = r->errors->n;

	if (row->has_commas && list->kind == NODE_WORD)
		list = split_at_commas(r->a, list);
	if (!(list->kind & kinds))
		classify(r, FIELD_WRONG_TYPE);
	if (!(list->kind & kinds) || list->n_child < row->min_items ||
	    (row->max_items && list->n_child > row->max_items))
		return reject_invalid(r, row, list, true);

	char *items = arena_alloc(r->a, (size_t)(list->n_child + 1) * row->item_bytes);
	memcpy(base + row->offset, &items, sizeof(items));
	*(int *)(base + row->count_offset) = list->n_child;
	for (const struct node *node = list->child; node; node = node->next) {
		void *item = items + (size_t)node->index * row->item_bytes;
		const struct str *name = item;

		if (read_item(r, row, node, item) && row->is_unique &&
		    str_row_of(*name, items, (size_t)node->index, row->item_bytes))
			field_reject(r, node, NULL, "\"%.*s\" is listed twice; remove one",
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

bool field_read_known(struct field_reader *r, const struct field_row *rows, const struct node *map,
		      void *base)
{
	const int n_before = r->errors->n;

	for (const struct field_row *row = rows; row && row->key; row++) {
		const char *key = key_of(row, r->is_stored);

		if (!key)
			continue;
		const struct node *node = node_get(map, str_c(key));
		if (r->is_message && row->type == &as_pattern &&
		    (row->required || !is_omitted(r, row, node))) {
			field_reject(r, map, key,
				     "a job cannot contain a regular expression; "
				     "put this check into the profile");
		} else if (!is_omitted(r, row, node)) {
			field_read_value(r, row, node, base);
		} else if (row->required) {
			struct buf wanted = BUF(PHRASE_BYTES_MAX);

			field_describe(row, &wanted);
			classify(r, FIELD_MISSING_KEY);
			field_reject(r, map, key, "missing; expected %s",
				     arena_take(r->a, &wanted).p);
		} else if (row->fallback || (row->type == &as_map && !row->item_bytes)) {
			const struct node fallback = {.kind = row->fallback ? NODE_WORD : NODE_MAP,
						      .key = str_c(key),
						      .text = str_c(row->fallback),
						      .source = map->source,
						      .line = map->line,
						      .parent = (struct node *)map};

			field_read_value(r, row, &fallback, base);
		}
	}
	return r->errors->n == n_before;
}

bool field_read(struct field_reader *r, const struct field_row *rows, const struct node *map,
		void *base)
{
	const int n_before = r->errors->n;

	if (map->kind != NODE_MAP)
		return field_reject(r, map, NULL, "expected a map with keys such as `%s:`",
				    rows->key);
	field_reject_unknown(r, rows, NULL, map);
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
	struct node *list = node_new(a, NODE_LIST, str_c(NULL));
	memcpy(&items, base + row->offset, sizeof(items));
	for (size_t i = 0; i < n_item; i++) {
		struct node *item = row->type->write(a, row, items + i * row->item_bytes);

		if (!item)
			BUG("item %zu of %s has no value", i, row->key);
		node_append(list, str_c(NULL), item);
	}
	return n_item > 0 ? list : NULL;
}

bool field_write(struct arena *a, const struct field_row *rows, const void *base, struct node *map)
{
	for (const struct field_row *row = rows; row && row->key; row++) {
		const char *key = key_of(row, true);
		struct node *value = key ? write_value(a, row, base) : NULL;

		if (value)
			node_append(map, str_c(key), value);
		else if (key && row->required)
			return false;
	}
	return true;
}
