/*
 * base/schema/field_errors.c - words the errors about invalid values and missing or unknown keys.
 *
 * An error in a configuration file quotes the value, and points out common mistakes in YAML. An
 * error in a message never quotes the value, which may be personal data.
 */
#include "field_errors.h"

#include "base/text/suggest.h"

enum { SHOWN_BYTES_MAX = 60 };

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
	diagnostics_add(r->errors, location.n ? location.p : nullptr, "%s", what.text);
	buf_release(&location);
	buf_release(&path);
	return false;
}

/* ---- invalid values ---- */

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

bool field_reject_value(struct field_reader *r, const struct field_row *row,
			const struct node *node, bool is_list)
{
	struct buf wanted = BUF(PHRASE_BYTES_MAX);

	field_describe_as(row, is_list, &wanted);
	if (r->is_message)
		return field_reject(r, node, nullptr, "%s; expected %s",
				    problem_in_message(r, row, node), arena_take(r->a, &wanted).p);
	/* YAML parses the item `- Note: be brief` as a map. */
	if (row->type->kinds & NODE_STRING && node->kind == NODE_MAP && node->n_child == 1 &&
	    node->line && node->parent && node->parent->kind == NODE_LIST)
		buf_puts(&wanted, "; put a string that contains \": \" in quotes");
	return field_reject(r, node, nullptr, "%s is not valid; expected %s",
			    value_label(r->a, row, node).p, arena_take(r->a, &wanted).p);
}

/* ---- missing and unknown keys ---- */

bool field_reject_missing(struct field_reader *r, const struct field_row *row,
			  const struct node *map)
{
	struct buf wanted = BUF(PHRASE_BYTES_MAX);

	field_describe(row, &wanted);
	classify(r, FIELD_MISSING_KEY);
	return field_reject(r, map, field_key(row, r->is_stored), "missing; expected %s",
			    arena_take(r->a, &wanted).p);
}

static bool has_key(const struct field_row *rows, bool is_stored, struct str wanted)
{
	for (const struct field_row *row = rows; row && row->key; row++) {
		const char *key = field_key(row, is_stored);

		if (key && str_is(wanted, key))
			return true;
	}
	return false;
}

static void offer_keys(const struct field_row *rows, bool is_stored, struct suggest *suggestion)
{
	for (const struct field_row *row = rows; row && row->key; row++) {
		const char *key = field_key(row, is_stored);

		if (key)
			suggest_offer(suggestion, str_c(key));
	}
}

/* Returns the only section in @rows that has @key, or NULL. This detects misindented keys. */
static const struct field_row *section_with(const struct field_row *rows, struct str key)
{
	const struct field_row *found = nullptr;

	for (const struct field_row *row = rows; row && row->key; row++) {
		if (row->item_bytes || !has_key(row->rows, false, key))
			continue;
		if (found)
			return nullptr;
		found = row;
	}
	return found;
}

static void put_keys(const struct field_row *rows, struct buf *out)
{
	for (const struct field_row *row = rows; row && row->key; row++)
		if (field_key(row, false))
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
		field_reject(r, member, nullptr, "unknown; did you mean %s", suggestion.p);
	else
		field_reject(r, member, nullptr, "unknown; use only %s", keys.p);
	buf_release(&keys);
}

static void reject_unknown_in_file(struct field_reader *r, const struct field_row *rows,
				   const struct node *map, const struct node *member,
				   struct str suggestion)
{
	const struct field_row *section = member->line ? section_with(rows, member->key) : nullptr;
	struct buf path = BUF(PHRASE_BYTES_MAX);

	if (member->source && !member->line) /* a flag, which spells out the full key path */
		node_put_path(map, &path);
	if (section)
		field_reject(r, member, nullptr, "unknown key here; indent it under `%s:`",
			     section->key);
	else if (suggestion.p)
		field_reject(r, member, nullptr, "unknown; did you mean %s%s%s", buf_view(&path).p,
			     path.n ? "." : "", suggestion.p);
	else
		field_reject(r, member, nullptr, "unknown key; remove it");
	buf_release(&path);
}

void field_reject_unknown(struct field_reader *r, const struct field_row *rows,
			  const struct field_row *more, const struct node *map)
{
	for (const struct node *member = map->child; member; member = member->next) {
		struct suggest suggestion = {.wanted = member->key};

		if (has_key(rows, r->is_stored, member->key) ||
		    has_key(more, r->is_stored, member->key))
			continue;
		offer_keys(rows, r->is_stored, &suggestion);
		offer_keys(more, r->is_stored, &suggestion);
		if (r->is_message) {
			reject_unknown_in_message(r, rows, more, member, suggestion.best);
			return;
		}
		reject_unknown_in_file(r, rows, map, member, suggestion.best);
	}
}
