/*
 * core/check/schema/describe.c - finds the part of a schema that a value or a path belongs to, and
 * puts members in the schema's order.
 */
#include "validate.h"

/* ---- values ---- */

static enum value_role role_of(const struct schema *fitting, const struct json_node *node)
{
	if (json_node_is_container(node))
		return VALUE_CONTAINER;
	if (node->kind == JSON_NULL || node->kind == JSON_BOOL || (fitting && fitting->n_choice))
		return VALUE_CHOICE;
	if (node->kind != JSON_STRING)
		return VALUE_NUMBER;
	if (fitting && !(fitting->types & SCHEMA_STRING)) /* a repair replaces all of it */
		return VALUE_CHOICE;
	return fitting && fitting->format.p ? VALUE_FORMATTED : VALUE_PROSE;
}

static bool is_listed_key(const struct schema *object, struct str key)
{
	const struct json_node name = {.kind = JSON_STRING, .text = key, .size = 1};

	return key.p && object->key && object->key->n_choice && choices_find(object->key, &name);
}

/* Whether a string in the place of a Decimal is written just as a JSON number would be. */
static bool holds_number(const struct value_schema *entry, const struct json_node *node)
{
	if (entry->role != VALUE_PROSE || !entry->declared || !entry->declared->is_decimal)
		return false;
	struct arena *scratch = arena_new();
	const struct str number = decimal_text_number(scratch, node->text);
	const bool is_json = number.p && str_eq(number, node->text);

	arena_free(scratch);
	return is_json;
}

/* The caller has set out->declared. The entries of the node's descendants follow @out. */
static void describe(const struct validation *v, const struct json_node *node,
		     struct value_schema *out)
{
	const struct schema *s = out->declared ? schema_fitting(v, out->declared, node) : nullptr;

	if (!s)
		out->declared = nullptr;
	out->fitting = s;
	out->role = role_of(s, node);
	if (holds_number(out, node))
		out->role = VALUE_NUMBER;
	JSON_FOR_CHILDREN(child, node) {
		struct value_schema *entry = out + (child - node);
		const struct schema_member *member = nullptr;

		if (s && (s->types & value_types(node))) {
			const struct schema *own = schema_of_child(s, child, &member);

			entry->declared = own == &schema_anything ? nullptr : own;
			entry->has_declared_key = member || is_listed_key(s, child->key);
		}
		describe(v, child, entry);
	}
}

const struct value_schema *schema_describe(struct arena *a, const struct schema *schema,
					   const struct json_node *root)
{
	struct value_schema *described = arena_array(a, struct value_schema, root->size);
	struct work left = schema_work_for(root);

	described->declared = schema;
	describe(&(struct validation){.left = &left}, root, described);
	return described;
}

struct str schema_public_path(struct arena *a, const struct value_schema *described,
			      const struct json_node *node)
{
	const struct json_node *root = node;

	if (!node->parent)
		return STR_OF("");
	while (root->parent)
		root = root->parent;

	const struct str path = schema_public_path(a, described, node->parent);

	if (!node->key.p)
		return arena_printf(a, "%s[%d]", path.p, node->index);
	return described[node - root].has_declared_key ? json_path_member(a, path, node->key)
						       : arena_printf(a, "%s[]", path.p);
}

/* ---- paths ---- */

static const struct schema *at_rest(const struct schema *s, struct json_path path)
{
	return s ? schema_at(s, (struct json_path){path.step + 1, path.n - 1}) : nullptr;
}

static const struct schema *at_member(const struct schema *s, struct json_path path)
{
	const struct str key = path.step->key;
	const struct schema_member *member = key.p ? str_row(key, s->member, s->n_member) : nullptr;
	const struct schema *found = nullptr;

	if (member)
		return at_rest(member->schema, path);
	for (int i = 0; !key.p && !found && i < s->n_member; i++)
		found = at_rest(s->member[i].schema, path);
	if (key.p && s->key &&
	    !schema_accepts(s->key,
			    &(struct json_node){.kind = JSON_STRING, .text = key, .size = 1}))
		return nullptr;
	return found ? found : at_rest(s->other_member, path);
}

static const struct schema *at_item(const struct schema *s, struct json_path path)
{
	const int64_t index = path.step->index;
	const struct schema *found = nullptr;

	if (index >= s->max_items)
		return nullptr;
	if (index != JSON_PATH_EACH && index < s->n_prefix_item)
		return at_rest(s->prefix_item[index], path);
	for (int i = 0; index == JSON_PATH_EACH && !found && i < s->n_prefix_item; i++)
		found = at_rest(s->prefix_item[i], path);
	if (found || s->max_items <= s->n_prefix_item)
		return found;
	return at_rest(s->item ? s->item : &schema_anything, path);
}

const struct schema *schema_at(const struct schema *s, struct json_path path)
{
	const struct schema *found = nullptr;

	if (path.n == 0 || s == &schema_anything)
		return s->types ? s : nullptr;
	for (int i = 0; !found && i < s->n_branch; i++)
		found = schema_at(s->branch[i], path);
	if (s->n_branch)
		return found;
	if ((s->types & SCHEMA_ARRAY) && !path.step->key.p)
		found = at_item(s, path);
	if (!found && (s->types & SCHEMA_OBJECT) &&
	    (path.step->key.p || path.step->index == JSON_PATH_EACH))
		found = at_member(s, path);
	return found;
}

/* ---- order ---- */

struct arranger {
	struct json_out out;
	struct work *left;
	bool has_union;
};

/* A branch that the value satisfies as it is goes before one that needs a null to be dropped. */
static const struct schema *branch_for(struct arranger *r, const struct schema *s,
				       const struct json_node *node)
{
	struct validation v = {r->left, .stops_early = true};

	r->has_union = true;
	schema_validate(&v, s, node);
	v.drops_nulls = v.distance > 0;
	return schema_fitting(&v, s, node);
}

static void arrange(struct arranger *r, const struct schema *s, const struct json_node *node)
{
	const char *key = r->out.buf->n ? node->key.p : nullptr;
	const bool is_expected = s && json_node_is_container(node) && s->types & value_types(node);

	if (is_expected && s->n_branch)
		s = branch_for(r, s, node);
	if (!is_expected || !s) {
		json_put_raw(&r->out, key, node->json);
		return;
	}
	json_open(&r->out, key, node->json.p[0]);
	for (int i = 0; i < s->n_member; i++) {
		const struct json_node *child = json_node_get(node, s->member[i].name);

		if (child && !schema_is_absent(&s->member[i], child))
			arrange(r, s->member[i].schema, child);
	}
	JSON_FOR_CHILDREN(child, node) {
		const struct schema_member *member;
		const struct schema *own = schema_of_child(s, child, &member);

		if (!member)
			arrange(r, own, child);
	}
	json_close(&r->out, node->json.p[node->json.n - 1]);
}

static struct str arrange_within(struct arena *a, struct work *left, const struct schema *schema,
				 const struct json_node *value)
{
	struct buf text = BUF(SIZE_MAX / 2);
	struct arranger r = {{.buf = &text}, .left = left};
	struct json_tree again;
	struct err err;

	arrange(&r, schema, value);

	const struct str json = arena_take(a, &text);

	/* Without its nulls, the value may belong to another branch. */
	if (r.has_union && json.n < value->json.n && json_tree_read(a, json, &again, &err))
		return arrange_within(a, left, schema, again.root);
	return json;
}

struct str schema_arrange(struct arena *a, const struct schema *schema,
			  const struct json_node *value)
{
	struct work left = schema_work_for(value);

	return arrange_within(a, &left, schema, value);
}
