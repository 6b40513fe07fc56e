/*
 * core/job/values.c - reads and changes a text part by part.
 */
#include "core/job/values.h"

#include "base/json/readable.h"
#include "core/check/schema.h"

struct texts answer_split(struct arena *a, const struct profile *profile, const struct answer *text)
{
	int n;
	const struct str *name = profile_parts(profile, &n);
	struct str *part = arena_array(a, struct str, n);

	for (int i = 0; i < n; i++)
		part[i] = profile->schema ? answer_body(text) : answer_part(text, name[i]);
	return (struct texts){part, n};
}

struct str answer_readable(struct arena *a, const struct answer *text)
{
	const struct json_node *root = fields_root(text->field, text->n_field);

	return root ? json_readable(a, root) : text->text;
}

struct str answer_words(struct arena *a, const struct profile *profile, const struct answer *text)
{
	const struct json_node *root = fields_root(text->field, text->n_field);
	struct buf words = BUF(SIZE_MAX / 2);

	if (!root || !profile->schema)
		return text->text;

	const struct value_schema *described = schema_describe(a, profile->schema, root);

	buf_str(&words, text->text);
	for (int i = 0; i < root->size; i++)
		if (root[i].key.p && !described[i].has_declared_key)
			buf_printf(&words, "\n\n%.*s", STR_ARG(root[i].key));
	return arena_take(a, &words);
}

/* ---- edits ---- */

struct editing {
	struct arena *a;
	part_editor *edit;
	const void *owner;
	const struct json_node *root;
};

/* Two keys may get the same new text, such as a mask, so their places keep them apart. */
static const char *edited_key(const struct editing *e, const struct json_node *node)
{
	const struct str key = node->key.p ? e->edit(e->a, e->owner, node->key, -1) : node->key;

	return str_eq(key, node->key)
		       ? node->key.p
		       : arena_printf(e->a, "%.*s (%d)", STR_ARG(key), node->index + 1).p;
}

static void put_edited(const struct editing *e, struct json_out *o, const struct json_node *node)
{
	const char *key = edited_key(e, node);
	struct json_tree value;

	if (json_node_is_container(node)) {
		json_open(o, key, node->json.p[0]);
		JSON_FOR_CHILDREN(child, node)
			put_edited(e, o, child);
		json_close(o, node->json.p[node->json.n - 1]);
		return;
	}

	const struct str text = e->edit(e->a, e->owner, node->text, (int)(node - e->root));

	if (node->kind != JSON_STRING && json_tree_read(e->a, text, &value, &(struct err){0}))
		json_put_raw(o, key, value.root->json);
	else
		json_put_str(o, key, text);
}

struct answer answer_edit_parts(struct arena *a, const struct answer *text, part_editor *edit,
				const void *owner)
{
	const struct editing e = {a, edit, owner, fields_root(text->field, text->n_field)};
	struct str name[FIELDS_MAX], part[FIELDS_MAX];

	if (e.root) {
		struct buf json = BUF(SIZE_MAX / 2);

		put_edited(&e, &(struct json_out){.buf = &json}, e.root);
		return answer_of_json(a, NULL, arena_take(a, &json));
	}
	if (!text->n_field)
		part[0] = edit(a, owner, text->text, 0);
	for (int i = 0; i < text->n_field; i++) {
		name[i] = text->field[i].name;
		part[i] = edit(a, owner, field_text(&text->field[i], text->text), i);
	}
	return answer_of_fields(a, name, text->n_field, part);
}
