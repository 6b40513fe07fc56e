/*
 * core/job/given_typed.c - turns the draft that is supplied for a typed profile into its JSON.
 *
 * The draft is the value itself, or a string that holds its JSON. CSV columns such as draft.price
 * and draft.size.width arrive as one object of strings, so the schema says what these mean.
 */
#include "given_typed.h"

#include "core/check/schema.h"

/* A string that does not fit its place stands for the JSON that it holds, or is an empty cell. */
static struct str cell_json(struct arena *a, const struct schema *schema,
			    const struct json_node *cell)
{
	struct json_tree held;
	struct err unused;

	if (!schema || cell->kind != JSON_STRING || schema_accepts(schema, cell))
		return cell->json;
	if (!cell->text.n)
		return STR_OF("null");
	if (!json_tree_read(a, cell->text, &held, &unused))
		return cell->json;
	return !(schema->types & SCHEMA_STRING) || schema_accepts(schema, held.root)
		       ? held.root->json
		       : cell->json;
}

/* Returns the path of a column: just its name, unless the schema has such a nested member. */
static struct json_path path_of(struct arena *a, const struct schema *schema, struct str name)
{
	struct json_step *own = arena_alloc(a, sizeof(*own));
	struct json_path path;
	bool is_nested = json_path_read(a, name, &path) && path.n > 0 && schema_at(schema, path);

	for (int i = 0; is_nested && i < path.n; i++)
		is_nested = path.step[i].key.p != nullptr;
	own->key = name;
	return is_nested ? path : (struct json_path){own, 1};
}

/* A nested object whose cells are all empty is null. */
static void put_cells(struct json_out *o, const struct node *node)
{
	bool has_value = !node->parent;

	for (const struct node *child = node->child; child; child = child->next)
		has_value |= !str_is(child->text, "null");
	if (!has_value) {
		json_put_raw(o, node->key.p, node->child ? STR_OF("null") : node->text);
		return;
	}
	json_open(o, node->key.p, '{');
	for (const struct node *child = node->child; child; child = child->next)
		put_cells(o, child);
	json_close(o, '}');
}

static struct str json_of_cells(struct arena *a, const struct schema *schema,
				const struct json_node *row)
{
	struct node *root = node_new(a, NODE_MAP, str_c(nullptr));
	struct buf json = BUF(SIZE_MAX / 2);

	JSON_FOR_CHILDREN(cell, row) {
		const struct json_path path = path_of(a, schema, arena_str(a, cell->key));
		struct node *value =
			node_new(a, NODE_LITERAL, cell_json(a, schema_at(schema, path), cell));

		for (int i = path.n - 1; i > 0; i--)
			value = node_append(node_new(a, NODE_MAP, str_c(nullptr)), path.step[i].key,
					    value)
					->parent;
		node_merge(a, root, path.step[0].key, value);
	}
	put_cells(&(struct json_out){.buf = &json}, root);
	return arena_take(a, &json);
}

bool given_typed_json(struct arena *a, const struct schema *schema, struct str member,
		      struct str *json, struct err *err)
{
	struct json_tree draft, held;

	if (!json_tree_read(a, member, &draft, err))
		return false;
	*json = draft.root->json;
	if (draft.root->kind == JSON_OBJECT && !schema_accepts(schema, draft.root))
		*json = json_of_cells(a, schema, draft.root);
	if (draft.root->kind != JSON_STRING)
		return true;
	if (!json_tree_read(a, draft.root->text, &held, err))
		return schema->types & SCHEMA_STRING;
	if (!schema_accepts(schema, draft.root) || schema_accepts(schema, held.root))
		*json = held.root->json;
	return true;
}
