/*
 * base/json/tree.c - copies a JSON value into an array of nodes, and writes its flat text.
 */
#include "base/json/tree.h"

struct builder {
	struct arena *a;
	struct json_node *next;
	struct buf json, text;
	struct span *in_json; /* of each node, until the buffer has its final address */
};

static const struct json *child_of(const struct json *value, size_t i, struct str *key)
{
	const struct json *child = nullptr;

	*key = str_c(nullptr);
	if (json_kind(value) == JSON_ARRAY)
		return json_item(value, i);
	return json_member(value, i, key, &child) ? child : nullptr;
}

static bool count_nodes(const struct json *value, int depth, int depth_max, int *n, struct err *err)
{
	struct str key;

	if (depth > depth_max)
		return ERR_SET(err, false, "the JSON has more than %d levels", depth_max);
	++*n;
	for (size_t i = 0; i < json_size(value); i++) {
		if (!count_nodes(child_of(value, i, &key), depth + 1, depth_max, n, err))
			return false;
		if (key.n > JSON_TREE_KEY_BYTES_MAX)
			return ERR_SET(err, false, "a key of the JSON has more than %d bytes",
				       JSON_TREE_KEY_BYTES_MAX);
	}
	return true;
}

static struct str text_of(struct arena *a, const struct json *value)
{
	char digits[JSON_INT_BYTES];

	switch (json_kind(value)) {
	case JSON_NULL:
		return STR_OF("null");
	case JSON_BOOL:
		return str_c(json_bool(value) ? "true" : "false");
	case JSON_INT:
	case JSON_DOUBLE:
		return arena_str(a, json_number(value, digits));
	case JSON_STRING:
		return arena_str(a, json_str(value));
	default:
		return STR_OF("");
	}
}

static struct str part_of(const struct json_node *node)
{
	if (json_node_is_container(node))
		return str_c(node->kind == JSON_ARRAY ? "[]" : "{}");
	return node->text.n ? node->text : STR_OF("\"\"");
}

static void put_string(struct buf *out, struct str text)
{
	json_put_str(&(struct json_out){.buf = out}, nullptr, text);
}

/* The caller has set the path, key, parent and index of b->next. */
static void add_node(struct builder *b, const struct json_node *root, const struct json *value)
{
	struct json_node *node = b->next++;
	const int64_t json_at = (int64_t)b->json.n;

	node->kind = json_kind(value);
	node->text = text_of(b->a, value);
	node->n_child = (int)json_size(value);

	const struct str part = part_of(node);

	buf_puts(&b->text, node->parent ? "\n\n" : "");
	node->span = (struct span){(int64_t)b->text.n, (int64_t)part.n};
	buf_str(&b->text, part);
	if (node->kind == JSON_STRING)
		put_string(&b->json, node->text);
	else
		buf_put(&b->json, part.p, json_node_is_container(node) ? 1 : part.n);
	for (int i = 0; i < node->n_child; i++) {
		struct str key;
		const struct json *child = child_of(value, (size_t)i, &key);

		*b->next = (struct json_node){
			.path = key.p ? json_path_member(b->a, node->path, key)
				      : arena_printf(b->a, "%s[%d]", node->path.p, i),
			.key = arena_str(b->a, key),
			.parent = node,
			.index = i};
		buf_puts(&b->json, i ? "," : "");
		if (key.p) {
			put_string(&b->json, key);
			buf_putc(&b->json, ':');
		}
		add_node(b, root, child);
	}
	if (json_node_is_container(node))
		buf_putc(&b->json, part.p[1]);
	node->size = (int)(b->next - node);
	b->in_json[node - root] = span_between(json_at, (int64_t)b->json.n);
}

static bool build(struct arena *a, const struct json *value, int depth_max, struct json_tree *out,
		  struct err *err)
{
	int n = 0;

	if (!count_nodes(value, 0, depth_max, &n, err))
		return false;

	struct json_node *root = arena_array(a, struct json_node, n);
	struct builder b = {a, root, BUF(SIZE_MAX / 2), BUF(SIZE_MAX / 2),
			    arena_array(a, struct span, n)};

	root->path = STR_OF("");
	add_node(&b, root, value);

	const struct str json = arena_take(a, &b.json);

	for (int i = 0; i < n; i++)
		root[i].json = span_text(json, b.in_json[i]);
	*out = (struct json_tree){root, arena_take(a, &b.text)};
	return true;
}

bool json_tree_of(struct arena *a, const struct json *value, struct json_tree *out, struct err *err)
{
	return build(a, value, JSON_TREE_DEPTH_MAX, out, err);
}

bool json_tree_read(struct arena *a, struct str json, struct json_tree *out, struct err *err)
{
	return json_tree_read_deep(a, json, JSON_TREE_DEPTH_MAX, out, err);
}

bool json_tree_read_deep(struct arena *a, struct str json, int depth_max, struct json_tree *out,
			 struct err *err)
{
	struct json *value;

	if (json_read_exact(json, &value, err) != JSON_OK)
		return false;

	const bool is_read = build(a, value, depth_max, out, err);

	json_free(value);
	return is_read;
}

const struct json_node *json_node_get(const struct json_node *object, struct str key)
{
	JSON_FOR_CHILDREN(member, object)
		if (member->key.p && str_eq(member->key, key))
			return member;
	return nullptr;
}

const struct json_node *json_node_at(const struct json_node *root, int64_t at)
{
	int low = 0, high = root->size - 1;

	while (low < high) {
		const int middle = high - (high - low) / 2;

		if (root[middle].span.at <= at)
			low = middle;
		else
			high = middle - 1;
	}
	return &root[low];
}

static void put_edited(struct json_out *o, const struct json_node *node,
		       const struct json_edit *edit)
{
	const char *key = edit->key.p ? edit->key.p : node->key.p;
	const struct str json = edit->json.p ? edit->json : node->json;

	if (json.n == 0)
		return;
	if (edit->json.p || !json_node_is_container(node)) {
		json_put_raw(o, key, json);
		return;
	}
	json_open(o, key, json.p[0]);
	JSON_FOR_CHILDREN(child, node)
		put_edited(o, child, edit + (child - node));
	if (edit->added.p)
		json_put_raw(o, nullptr, edit->added);
	json_close(o, json.p[json.n - 1]);
}

struct str json_tree_edit(struct arena *a, const struct json_node *root,
			  const struct json_edit *edit)
{
	struct buf json = BUF(SIZE_MAX / 2);

	put_edited(&(struct json_out){.buf = &json}, root, edit);
	return arena_take(a, &json);
}
