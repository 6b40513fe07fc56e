/*
 * ui/controls.c - matches a value with the shapes that its schema allows, and writes blank values.
 */
#include "controls.h"

#include "base/core/array.h"

/* The name of each control repeats the path of its group. Beyond this, the group is one box. */
enum { GROUP_PATHS_BYTES_MAX = 200000 };
enum { BLANK_BYTES_MAX = 100000, NUMERIC = SCHEMA_INTEGER | SCHEMA_NUMBER };

/* Unlike schema_anything, it says that an object may have any members. */
static const struct schema anything = {.types = SCHEMA_ANY,
				       .other_member = &anything,
				       .max_length = INT64_MAX,
				       .max_items = INT64_MAX,
				       .max_members = INT64_MAX};

static void add_shapes(struct buf *all, const struct schema *schema, unsigned allowed)
{
	static const unsigned order[] = {SCHEMA_STRING, NUMERIC,       SCHEMA_BOOLEAN,
					 SCHEMA_ARRAY,	SCHEMA_OBJECT, SCHEMA_NULL};

	allowed &= schema->types;
	if (schema->n_branch) {
		for (int i = 0; i < schema->n_branch; i++)
			add_shapes(all, schema->branch[i], allowed);
		return;
	}
	for (size_t i = 0; i < ARRAY_LEN(order); i++) {
		const unsigned types = schema->n_choice ? allowed : allowed & order[i];

		if (types)
			buf_put(all, &(struct shape){schema, types}, sizeof(struct shape));
		allowed &= ~types;
	}
}

struct shapes controls_shapes(struct arena *a, const struct schema *schema)
{
	struct buf all = BUF(SIZE_MAX / 2);

	if (!schema || schema == &schema_anything)
		schema = &anything;
	add_shapes(&all, schema, SCHEMA_ANY);

	const struct str bytes = arena_take(a, &all);

	return (struct shapes){(const void *)bytes.p, (int)(bytes.n / sizeof(struct shape))};
}

static unsigned types_of(const struct json_node *node)
{
	static const unsigned types[] = {
		[JSON_NULL] = SCHEMA_NULL,     [JSON_BOOL] = SCHEMA_BOOLEAN,
		[JSON_INT] = NUMERIC,	       [JSON_DOUBLE] = NUMERIC,
		[JSON_STRING] = SCHEMA_STRING, [JSON_ARRAY] = SCHEMA_ARRAY,
		[JSON_OBJECT] = SCHEMA_OBJECT};

	return types[node->kind];
}

static enum control control_of(const struct place *place, const struct json_node *node)
{
	if (place->has_only_choices || (place->shape && place->shape->schema->n_choice))
		return CONTROL_CHOICE;
	if (!place->shape)
		return place->shapes.n && place->shapes.shape->types & NUMERIC && !node->n_child
			       ? CONTROL_NUMBER
			       : CONTROL_JSON;
	switch (types_of(node)) {
	case SCHEMA_STRING:
		return CONTROL_TEXT;
	case NUMERIC:
		return CONTROL_NUMBER;
	case SCHEMA_BOOLEAN:
		return CONTROL_CHECKBOX;
	case SCHEMA_NULL:
		return CONTROL_NULL;
	default:
		return CONTROL_GROUP;
	}
}

/* A box for JSON turns what it cannot read into a string, which it shows again as it was typed. */
static struct str text_of(struct arena *a, enum control control, const struct json_node *node)
{
	struct json_tree unused;
	struct err err;

	if (node->kind != JSON_STRING)
		return node->json;
	return control != CONTROL_TEXT && json_tree_read(a, node->text, &unused, &err) ? node->json
										       : node->text;
}

/* Values with the same schema share its shapes, of which a union can have thousands. */
static struct shapes shapes_at(const struct value_tree *tree, ptrdiff_t at)
{
	const struct schema *declared = tree->described[at].declared;

	for (ptrdiff_t i = 0; i <= at; i++)
		if (tree->described[i].declared == declared && tree->shapes[i].shape)
			return tree->shapes[i];
	tree->shapes[at] = controls_shapes(tree->req->a, declared);
	return tree->shapes[at];
}

static bool is_too_large(const struct json_node *node)
{
	return node->size > FORM_NODES_MAX ||
	       (size_t)node->size * node->path.n > GROUP_PATHS_BYTES_MAX;
}

struct place controls_place(const struct value_tree *tree, const struct json_node *node)
{
	const struct value_schema *described = &tree->described[node - tree->root];
	struct place place = {.shapes = shapes_at(tree, node - tree->root)};
	int n_choice = 0, n_null = 0;

	for (int i = 0; i < place.shapes.n; i++) {
		const struct shape *shape = &place.shapes.shape[i];

		n_choice += shape->schema->n_choice > 0;
		n_null += !shape->schema->n_choice && shape->types == SCHEMA_NULL;
		if (shape->types & types_of(node) &&
		    (!place.shape || shape->schema == described->fitting))
			place.shape = shape;
	}
	place.has_only_choices = n_choice && n_choice + n_null == place.shapes.n;
	place.control = is_too_large(node) ? CONTROL_JSON : control_of(&place, node);
	place.text = text_of(tree->req->a, place.control, node);
	return place;
}

const struct schema *controls_item(const struct schema *list, int index)
{
	return index < list->n_prefix_item ? list->prefix_item[index] : list->item;
}

/* ---- blank values ---- */

static void put_blank_list(struct arena *a, struct json_out *out, const struct schema *schema,
			   const struct json_node *old)
{
	const size_t limit = out->buf->n + BLANK_BYTES_MAX;
	const struct schema *first = controls_item(schema, 0);
	const bool wraps = old && old->kind != JSON_NULL && first && schema_accepts(first, old);

	for (int i = 0; (i < schema->min_items || i < wraps) && out->buf->n < limit; i++)
		controls_put_blank(a, out, nullptr, controls_item(schema, i),
				   wraps && !i ? old : nullptr);
}

static void put_blank_members(struct arena *a, struct json_out *out, const struct schema *schema,
			      const struct json_node *old)
{
	for (int i = 0; i < schema->n_member; i++) {
		const struct schema_member *member = &schema->member[i];
		const struct json_node *had = old ? json_node_get(old, member->name) : nullptr;

		if (member->is_required || had || member->schema->n_choice == 1)
			controls_put_blank(a, out, arena_str(a, member->name).p, member->schema,
					   had);
	}
}

/* A number or a choice starts as the empty string, so that nobody approves a made-up value. */
void controls_put_shape(struct arena *a, struct json_out *out, const char *key, struct shape shape,
			const struct json_node *old)
{
	const struct str text =
		old && old->kind != JSON_NULL && old->text.n ? old->text : STR_OF("");
	struct json_tree read;
	struct err err;

	if (shape.schema->n_choice == 1) {
		json_put_raw(out, key, shape.schema->choice[0]->json);
	} else if (shape.types == SCHEMA_NULL) {
		json_put_null(out, key);
	} else if (shape.types == SCHEMA_ARRAY) {
		json_open(out, key, '[');
		put_blank_list(a, out, shape.schema, old);
		json_close(out, ']');
	} else if (shape.types == SCHEMA_OBJECT) {
		json_open(out, key, '{');
		put_blank_members(a, out, shape.schema, old);
		json_close(out, '}');
	} else if (shape.types == SCHEMA_STRING && !shape.schema->n_choice) {
		json_put_str(out, key, text);
	} else if (json_tree_read(a, text, &read, &err) && types_of(read.root) & shape.types) {
		json_put_raw(out, key, read.root->json);
	} else if (shape.schema->n_choice && shape.types & SCHEMA_STRING && old) {
		json_put_raw(out, key, shape.schema->choice[0]->json);
	} else {
		json_put_raw(out, key, str_c(shape.types == SCHEMA_BOOLEAN ? "false" : "\"\""));
	}
}

void controls_put_blank(struct arena *a, struct json_out *out, const char *key,
			const struct schema *schema, const struct json_node *old)
{
	const struct shapes shapes = controls_shapes(a, schema);
	const struct json_node *preset = schema ? schema->default_value : nullptr;

	if (old && schema_accepts(schema, old))
		json_put_raw(out, key, old->json);
	else if (preset && preset->kind != JSON_NULL)
		json_put_raw(out, key, preset->json);
	else if (shapes.n)
		controls_put_shape(a, out, key, shapes.shape[0], old);
	else
		json_put_null(out, key);
}
