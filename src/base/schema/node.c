/*
 * base/schema/node.c - builds and merges configuration trees, formats locations in them, and
 * converts them to and from JSON.
 */
#include "base/schema/node.h"
#include "base/core/memory.h"

enum { SHOWN_KEY_BYTES_MAX = 64 };

struct node *node_new(struct arena *a, enum node_kind kind, struct str text)
{
	struct node *node = arena_array(a, struct node, 1);

	node->kind = kind;
	node->text = arena_str(a, text);
	return node;
}

/* Returns the link to the member @key, or else the empty link where it belongs. The members form a
 * binary tree, in which each level branches on one bit of the key's hash. */
static struct node *const *link_to(const struct node *map, struct str key)
{
	struct node *const *link = &map->child;

	for (uint32_t bits = str_hash(key); *link && !str_eq((*link)->key, key); bits >>= 1)
		link = &(*link)->branch[bits & 1];
	return link;
}

struct node *node_append(struct node *parent, struct str key, struct node *child)
{
	if (key.p && !*link_to(parent, key))
		*(struct node **)link_to(parent, key) = child;
	child->key = key;
	child->parent = parent;
	child->index = parent->n_child++;
	if (parent->last_child)
		parent->last_child->next = child;
	else
		parent->child = child;
	parent->last_child = child;
	return child;
}

struct node *node_get(const struct node *map, struct str key)
{
	return map && map->kind == NODE_MAP ? *link_to(map, key) : nullptr;
}

const struct node *node_item(const struct node *list, int index)
{
	const struct node *item = list ? list->child : nullptr;

	while (item && item->index != index)
		item = item->next;
	return item;
}

void node_merge(struct arena *a, struct node *map, struct str key, const struct node *value)
{
	struct node *own = node_get(map, key);

	if (!own)
		own = node_append(map, key, node_new(a, NODE_NULL, str_c(nullptr)));
	if (own->kind != NODE_MAP || value->kind != NODE_MAP) {
		own->kind = value->kind;
		own->text = value->text;
		own->is_plain = value->is_plain;
		own->source = value->source;
		own->line = value->line;
		own->child = own->last_child = nullptr;
		own->n_child = 0;
	}
	for (const struct node *child = value->child; child; child = child->next)
		node_merge(a, own, child->key, child);
}

void node_put_path(const struct node *node, struct buf *out)
{
	if (!node->parent)
		return;
	node_put_path(node->parent, out);
	if (node->parent->kind == NODE_LIST) {
		buf_printf(out, "[%d]", node->index);
		return;
	}
	/* Keys from a job can be any length; a long one would crowd out the error message. */
	const struct str key = str_cut(node->key, SHOWN_KEY_BYTES_MAX);
	buf_printf(out, "%s%.*s%s", node->parent->parent ? "." : "", STR_ARG(key),
		   key.n < node->key.n ? "..." : "");
}

void node_put_location(const struct node *node, struct buf *out)
{
	if (node->source)
		buf_puts(out, node->source->name);
	if (node->line)
		buf_printf(out, ":%d", node->line);
}

struct node *node_of_json(struct arena *a, const struct json *json)
{
	char digits[JSON_INT_BYTES];
	const struct json *value;
	struct node *node;
	struct str key;

	switch (json_kind(json)) {
	case JSON_NULL:
		return node_new(a, NODE_NULL, str_c(nullptr));
	case JSON_BOOL:
		return node_new(a, NODE_LITERAL, str_c(json_bool(json) ? "true" : "false"));
	case JSON_INT:
	case JSON_DOUBLE:
		return node_new(a, NODE_LITERAL, json_number(json, digits));
	case JSON_STRING:
		return node_new(a, NODE_STRING, json_str(json));
	case JSON_ARRAY:
		node = node_new(a, NODE_LIST, str_c(nullptr));
		for (size_t i = 0; i < json_size(json); i++)
			node_append(node, str_c(nullptr), node_of_json(a, json_item(json, i)));
		return node;
	default:
		node = node_new(a, NODE_MAP, str_c(nullptr));
		for (size_t i = 0; json_member(json, i, &key, &value); i++)
			node_append(node, arena_str(a, key), node_of_json(a, value));
		return node;
	}
}

static int by_key(const void *x, const void *y)
{
	return str_cmp((*(const struct node *const *)x)->key,
		       (*(const struct node *const *)y)->key);
}

static void put_json(struct json_out *out, const char *key, const struct node *node);

/* Writes the members in the byte order of their keys. Of equal keys, the first counts. */
static void put_members(struct json_out *out, const struct node *map)
{
	const struct node **sorted = mem_must(calloc((size_t)map->n_child + 1, sizeof(*sorted)));
	size_t n = 0;

	for (const struct node *member = map->child; member; member = member->next)
		if (node_get(map, member->key) == member)
			sorted[n++] = member;
	qsort(sorted, n, sizeof(*sorted), by_key);
	for (size_t i = 0; i < n; i++)
		put_json(out, sorted[i]->key.p, sorted[i]);
	free(sorted);
}

static void put_json(struct json_out *out, const char *key, const struct node *node)
{
	if (node->kind == NODE_MAP) {
		json_open(out, key, '{');
		put_members(out, node);
		json_close(out, '}');
	} else if (node->kind == NODE_LIST) {
		json_open(out, key, '[');
		for (const struct node *child = node->child; child; child = child->next)
			put_json(out, nullptr, child);
		json_close(out, ']');
	} else if (node->kind == NODE_LITERAL) {
		json_put_raw(out, key, node->text);
	} else {
		json_put_str(out, key, node->text);
	}
}

struct str node_to_json(struct arena *a, const struct node *node, size_t max_bytes)
{
	struct buf text = BUF(max_bytes);

	put_json(&(struct json_out){.buf = &text}, nullptr, node);
	if (!text.full)
		return arena_take(a, &text);
	buf_release(&text);
	return str_c(nullptr);
}

static bool is_literal(const struct node *node)
{
	struct json *value = node->is_plain ? json_or_null(node->text) : nullptr;
	const bool is_parsed = value != nullptr;

	json_free(value);
	return is_parsed || node->kind == NODE_LITERAL;
}

static void put_value(struct json_out *o, const struct node *node)
{
	if (node->kind == NODE_MAP || node->kind == NODE_LIST) {
		json_open(o, node->key.p, node->kind == NODE_MAP ? '{' : '[');
		for (const struct node *child = node->child; child; child = child->next)
			put_value(o, child);
		json_close(o, node->kind == NODE_MAP ? '}' : ']');
	} else if (node->kind == NODE_NULL) {
		json_put_null(o, node->key.p);
	} else if (is_literal(node)) {
		json_put_raw(o, node->key.p, node->text);
	} else {
		json_put_str(o, node->key.p, node->text);
	}
}

struct str node_to_value(struct arena *a, const struct node *node)
{
	struct buf text = BUF(SIZE_MAX / 2);
	struct node root = *node;

	root.key = str_c(nullptr);
	put_value(&(struct json_out){.buf = &text}, &root);
	return arena_take(a, &text);
}
