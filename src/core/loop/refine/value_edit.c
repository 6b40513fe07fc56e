/*
 * core/loop/refine/value_edit.c - turns the text of an edit into the JSON of a typed draft's value.
 *
 * A refiner writes every edit as text, so the schema decides whether 12 is a number or a string.
 * The result may still break the schema, which the checks then find.
 */
#include "edits.h"

#include "base/text/text.h"
#include "core/check/schema.h"

static const struct str NO_CHANGE = {nullptr, 0};

/* Returns NULL if @text is not JSON. */
static const struct json_node *parsed(struct arena *a, struct str text)
{
	struct json_tree tree;
	struct err err;

	return json_tree_read(a, text, &tree, &err) ? tree.root : nullptr;
}

static bool allows_kind(const struct schema *schema, enum json_kind kind)
{
	static const unsigned types[] = {[JSON_NULL] = SCHEMA_NULL,
					 [JSON_BOOL] = SCHEMA_BOOLEAN,
					 [JSON_INT] = SCHEMA_INTEGER | SCHEMA_NUMBER,
					 [JSON_DOUBLE] = SCHEMA_INTEGER | SCHEMA_NUMBER,
					 [JSON_STRING] = SCHEMA_STRING,
					 [JSON_ARRAY] = SCHEMA_ARRAY,
					 [JSON_OBJECT] = SCHEMA_OBJECT};

	return !schema || schema->types & types[kind];
}

/* 2 if the value is valid, 1 if only its type is. */
static int fitness(const struct schema *schema, const struct json_node *value)
{
	if (!value || !allows_kind(schema, value->kind))
		return 0;
	return !schema || schema_accepts(schema, value) ? 2 : 1;
}

/* Reads @text as JSON or as a string, whichever fits better. */
static const struct json_node *value_of(struct arena *a, const struct schema *schema,
					struct str text, bool prefers_string)
{
	const struct json_node *literal = parsed(a, text), *string = parsed(a, json_quote(a, text));
	const int advantage = fitness(schema, literal) - fitness(schema, string);

	return literal && (advantage > 0 || (advantage == 0 && !prefers_string)) ? literal : string;
}

struct str value_emptied(const struct refinement *refinement, const struct json_node *node)
{
	const struct json_node *root = draft_root(refinement->draft);
	const struct value_schema *own = &refinement->described[node - root];
	const struct schema *object =
		node->key.p ? refinement->described[node->parent - root].fitting : nullptr;
	const struct schema_member *member =
		object ? str_row(node->key, object->member, object->n_member) : nullptr;

	if (node->parent && !member)
		return STR_OF("");
	if (allows_kind(own->declared, JSON_NULL))
		return STR_OF("null");
	return member && !member->is_required ? STR_OF("") : NO_CHANGE;
}

/* ---- additions ---- */

/* A refiner may repeat what the container has. Each old item cancels one copy of itself. */
static bool is_repeated(const struct json_node *container, const struct json_node *child,
			bool *is_used)
{
	JSON_FOR_CHILDREN(old, container) {
		if (is_used[old->index] ||
		    !(child->key.p ? str_eq(old->key, child->key) : str_eq(old->json, child->json)))
			continue;
		is_used[old->index] = true;
		return true;
	}
	return false;
}

/* Reads the edit of a list as its new items, or else as one item. */
static const struct json_node *new_items(struct arena *a, const struct schema *list,
					 struct str edit)
{
	const struct schema *item = list ? list->item : nullptr;
	const struct json_node *all = parsed(a, edit);

	if (all && all->kind == JSON_ARRAY &&
	    (all->n_child == 0 || fitness(item, all + 1) >= fitness(item, all)))
		return all;
	if (!all && str_starts(edit, "[")) /* broken JSON must not become an item */
		return nullptr;
	return parsed(a, arena_printf(a, "[%s]", value_of(a, item, edit, false)->json.p));
}

static struct str addition(struct arena *a, const struct json_node *container,
			   const struct schema *schema, struct str edit)
{
	const struct json_node *added =
		container->kind == JSON_ARRAY ? new_items(a, schema, edit) : parsed(a, edit);
	bool *is_used = arena_array(a, bool, container->n_child);
	struct buf text = BUF(SIZE_MAX / 2);
	struct json_out o = {.buf = &text};

	if (!added || added->kind != container->kind)
		return NO_CHANGE;
	JSON_FOR_CHILDREN(child, added)
		if (!is_repeated(container, child, is_used))
			json_put_raw(&o, child->key.p, child->json);
	return text.n ? arena_take(a, &text) : NO_CHANGE;
}

/* ---- the edit of a span ---- */

const struct json_node *edit_span_node(const struct refinement *refinement,
				       const struct edit_span *span)
{
	return draft_root(refinement->draft) && !refinement->whole
		       ? refinement->draft->field[span->flag->part].node
		       : nullptr;
}

bool edit_span_adds(const struct refinement *refinement, const struct edit_span *span)
{
	const struct json_node *node = edit_span_node(refinement, span);

	return node && json_node_is_container(node) && span->range.at > node->span.at;
}

bool edit_span_is_value(const struct refinement *refinement, const struct edit_span *span)
{
	const struct json_node *node = edit_span_node(refinement, span);

	return node && (json_node_is_container(node) || span->range.n == node->span.n);
}

/* Prompts show a value after its path, which a refiner may copy. */
static struct str without_path(struct arena *a, const struct json_node *node, struct str edit)
{
	const struct str label = arena_printf(a, "%s: ", node->path.p);

	if (str_starts(edit, label.p) && !str_starts(node->text, label.p))
		return str_sub(edit, label.n, edit.n);
	return edit;
}

/* A refiner may write a string as JSON. The quotation marks stay only if the old value has some. */
static struct str without_quotes(struct arena *a, const struct json_node *node, struct str edit)
{
	const struct json_node *literal = parsed(a, edit);

	if (!literal || literal->kind != JSON_STRING)
		return edit;
	return literal->text.n && str_has(node->text, "\"") ? edit : text_trim(literal->text);
}

struct str value_edit_json(struct arena *a, const struct refinement *refinement,
			   const struct edit_span *span, struct str edit)
{
	const struct json_node *node = edit_span_node(refinement, span);
	const struct value_schema *own = &refinement->described[span->flag->part];
	struct str json;

	edit = without_path(a, node, text_trim(edit));
	if (edit_span_adds(refinement, span))
		return edit.n ? addition(a, node, own->fitting, edit) : NO_CHANGE;

	const struct str words = own->role == VALUE_PROSE ? without_quotes(a, node, edit) : edit;
	const bool prefers_string = own->role == VALUE_PROSE && node->text.n &&
				    !(own->declared && own->declared->is_decimal);

	if (str_is(edit, "null") && own->declared && allows_kind(own->declared, JSON_NULL))
		json = edit;
	else if (words.n == 0 || str_is(edit, "null"))
		json = value_emptied(refinement, node);
	else if (!str_eq(words, edit))
		json = json_quote(a, words);
	else
		json = value_of(a, own->declared, edit, prefers_string)->json;
	return json.n && str_eq(json, node->json) ? NO_CHANGE : json;
}
