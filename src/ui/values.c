/*
 * ui/values.c - labels the values of a typed text, and follows them into other versions.
 */
#include "values.h"

#include "controls.h"
#include "format.h"

#include <ctype.h>

enum { LABEL_BYTES_MAX = 300 };

/* ---- labels ---- */

struct value_tree values_describe(struct ui_request *req, const struct profile *profile,
				  const struct json_node *root)
{
	return (struct value_tree){req, profile, root,
				   schema_describe(req->a, profile->schema, root),
				   arena_array(req->a, struct shapes, root->size)};
}

struct str values_abridge(struct ui_request *req, struct str text)
{
	const struct str start = str_cut(text, LABEL_BYTES_MAX);

	return start.n < text.n ? arena_printf(req->a, "%.*s…", STR_ARG(start)) : text;
}

static bool selects_member(struct json_path path, const struct json_node *object, struct str key)
{
	return path.n > 0 && path.step[path.n - 1].key.p &&
	       str_eq(path.step[path.n - 1].key, key) &&
	       json_path_selects((struct json_path){path.step, path.n - 1}, object);
}

/* Pydantic gives an object or an enum the name of its class, which several members may share. */
static bool is_class_name(const struct schema *schema)
{
	return (schema->n_member || schema->n_choice) &&
	       str_only(str_cut(schema->title, LABEL_BYTES_MAX),
			"abcdefghijklmnopqrstuvwxyz0123456789_[]"
			"ABCDEFGHIJKLMNOPQRSTUVWXYZ");
}

/* Returns the absent string unless the profile has a label for the member. */
static struct str label_in_profile(const struct value_tree *tree, const struct json_node *object,
				   struct str key)
{
	struct arena *scratch = arena_new();
	struct str found = str_c(nullptr);

	for (int i = 0; i < tree->profile->n_label && !found.p; i++) {
		const struct name_label *label = &tree->profile->label[i];
		struct json_path path;

		if (json_path_read(scratch, label->name, &path) &&
		    selects_member(path, object, key))
			found = label->text[tree->req->language];
	}
	arena_free(scratch);
	return found;
}

struct str values_member_label(const struct value_tree *tree, const struct json_node *object,
			       struct str key, const struct schema *schema)
{
	struct ui_request *req = tree->req;
	const struct str own = label_in_profile(tree, object, key);

	if (own.p)
		return values_abridge(req, own);
	if (schema && schema->title.n && !is_class_name(schema))
		return values_abridge(req, schema->title);

	const struct str words = format_words(req, key);

	if (!words.n || !islower((unsigned char)words.p[0]))
		return words;
	return arena_printf(req->a, "%c%s", toupper(words.p[0]), words.p + 1);
}

struct str values_label(const struct value_tree *tree, const struct json_node *node)
{
	const struct value_schema *described = &tree->described[node - tree->root];

	if (!node->parent)
		return str_c(tr(tree->req, "Output", nullptr));
	if (!node->key.p)
		return arena_printf(tree->req->a, "#%d", node->index + 1);
	if (!described->has_declared_key)
		return node->key.n ? node->key : STR_OF("“”");
	return values_member_label(tree, node->parent, node->key, described->declared);
}

struct str values_place(const struct value_tree *tree, const struct json_node *node)
{
	if (!node->parent || !node->parent->parent)
		return values_label(tree, node);

	const struct str outer = values_abridge(tree->req, values_place(tree, node->parent));
	const struct str own = values_label(tree, node);

	return arena_printf(tree->req->a, "%.*s%s%.*s", STR_ARG(outer), node->key.p ? " › " : " ",
			    STR_ARG(own));
}

const char *values_placeholder(struct ui_request *req, const struct json_node *node)
{
	if (node->kind == JSON_NULL)
		return tr(req, "No value", nullptr);
	return node->n_child || node->text.n ? nullptr : tr(req, "Empty", nullptr);
}

/* ---- other versions ---- */

static const struct json_node *equal_item(const struct json_node *list,
					  const struct json_node *wanted)
{
	const struct json_node *found = nullptr;

	JSON_FOR_CHILDREN(item, list)
		if (str_eq(item->json, wanted->json) && (!found || item->index == wanted->index))
			found = item;
	return found;
}

/* An item may have moved. If it has changed, it is the one at its index, unless that one has moved
 * there. */
const struct json_node *values_counterpart(const struct json_node *node,
					   const struct json_node *root)
{
	if (!node->parent || !root)
		return root;

	const struct json_node *parent = values_counterpart(node->parent, root);

	if (!parent || parent->kind != node->parent->kind)
		return nullptr;
	if (node->key.p)
		return json_node_get(parent, node->key);

	const struct json_node *item = equal_item(parent, node);

	if (item)
		return item;
	item = json_node_step(parent, (struct json_step){.index = node->index});
	return item && !equal_item(node->parent, item) ? item : nullptr;
}

/* ---- notes ---- */

void values_put_notes(struct template_data *out, struct notes notes, const struct json_node *first,
		      int n_node)
{
	for (const struct note *note = notes.note; note < notes.note + notes.n; note++) {
		if (note->node < first || note->node >= first + n_node)
			continue;

		struct template_data *item = template_add_item(out, "notes");

		template_add_int(item, "no", note->no);
		template_add_chars(item, "tone", note->tone);
		template_add_text(item, "message", note->message);
		template_add_json(item, "issue", note->issue);
	}
}
