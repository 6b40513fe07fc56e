/*
 * core/loop/prompt/shown_schema.c - a typed output's schema, as the system message shows it.
 *
 * It has every constraint, whatever the server enforces. Where the server enforces nothing, the
 * shape of a value follows, because small models otherwise respond with the schema itself.
 */
#include "base/text/text.h"
#include "core/check/schema.h"
#include "rendering.h"

static struct str letters_of(struct arena *a, struct str name)
{
	struct buf letters = BUF(SIZE_MAX / 2);

	for (size_t i = 0; i < name.n; i++)
		if (!strchr(" _-", name.p[i]))
			buf_putc(&letters, name.p[i]);
	return text_lower(a, arena_take(a, &letters));
}

/* Pydantic gives every member and definition a title, which only repeats its name. */
static bool says_nothing(struct arena *a, const struct json_node *keyword)
{
	static const char *const for_programs[] = {"$schema", "$id", "$comment", "discriminator",
						   nullptr};

	if (str_is(keyword->key, "title"))
		return str_eq(letters_of(a, keyword->text), letters_of(a, keyword->parent->key));
	return str_among(keyword->key, for_programs) >= 0;
}

/* @has_names: the keys of @node are the user's names, and no keywords. */
static void put_node(struct arena *a, struct json_out *o, const struct json_node *node,
		     bool has_names)
{
	static const char *const maps[] = {"properties", "$defs", "definitions", nullptr};
	static const char *const values[] = {"enum", "const", "default", "examples", nullptr};
	const bool is_object = node->kind == JSON_OBJECT;

	if (!json_node_is_container(node)) {
		json_put_raw(o, node->key.p, node->json);
		return;
	}
	json_open(o, node->key.p, is_object ? '{' : '[');
	JSON_FOR_CHILDREN(child, node) {
		if (has_names || !is_object)
			put_node(a, o, child, false);
		else if (str_among(child->key, values) >= 0)
			json_put_raw(o, child->key.p, child->json);
		else if (!says_nothing(a, child))
			put_node(a, o, child, str_among(child->key, maps) >= 0);
	}
	json_close(o, is_object ? '}' : ']');
}

struct str shown_schema(struct arena *a, const struct schema *schema)
{
	struct buf text = BUF(SIZE_MAX / 2);
	struct json_tree tree;
	struct err err;

	if (!json_tree_read_deep(a, schema->json, SCHEMA_NESTING_MAX, &tree, &err))
		BUG("a compiled schema is no JSON: %s", err.text);
	put_node(a, &(struct json_out){.buf = &text}, tree.root, false);
	return arena_take(a, &text);
}

/* ---- the shape ---- */

static void put_shape(struct arena *a, struct buf *out, const struct schema *);

static void put_object_shape(struct arena *a, struct buf *out, const struct schema *s)
{
	buf_putc(out, '{');
	for (int i = 0; i < s->n_member; i++) {
		buf_printf(out, "%s%s: ", i ? ", " : "", json_quote(a, s->member[i].name).p);
		put_shape(a, out, s->member[i].schema);
	}
	if (!s->n_member && s->other_member) {
		buf_puts(out, "\"" FORMAT_PLACEHOLDER "\": ");
		put_shape(a, out, s->other_member);
	}
	buf_putc(out, '}');
}

static void put_array_shape(struct arena *a, struct buf *out, const struct schema *s)
{
	buf_putc(out, '[');
	for (int i = 0; i < s->n_prefix_item; i++) {
		buf_puts(out, i ? ", " : "");
		put_shape(a, out, s->prefix_item[i]);
	}
	if (!s->n_prefix_item)
		put_shape(a, out, s->item);
	buf_putc(out, ']');
}

/* It has no real values, because small models copy those. Of a union, it has one branch. */
static void put_shape(struct arena *a, struct buf *out, const struct schema *s)
{
	int branch = 0;

	while (s && branch < s->n_branch && s->branch[branch]->types == SCHEMA_NULL)
		branch++;
	if (s && branch < s->n_branch)
		put_shape(a, out, s->branch[branch]);
	else if (s && s->n_member)
		put_object_shape(a, out, s);
	else if (!s || s->types & SCHEMA_STRING)
		buf_puts(out, "\"" FORMAT_PLACEHOLDER "\"");
	else if (s->types & SCHEMA_OBJECT)
		put_object_shape(a, out, s);
	else if (s->types & SCHEMA_ARRAY)
		put_array_shape(a, out, s);
	else if (s->types & (SCHEMA_INTEGER | SCHEMA_NUMBER))
		buf_putc(out, 'N');
	else
		buf_puts(out, s->types & SCHEMA_BOOLEAN ? "true|false" : "null");
}

struct str shown_shape(struct arena *a, const struct schema *schema)
{
	struct buf text = BUF(SIZE_MAX / 2);

	put_shape(a, &text, schema);
	return arena_take(a, &text);
}
