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

static struct str edited_json(struct arena *a, const struct json_node *root, part_editor *edit,
			      const void *owner)
{
	struct json_edit *of = arena_array(a, struct json_edit, root->size);

	for (int i = 0; i < root->size; i++) {
		const struct json_node *node = &root[i];
		const struct str key = node->key.p ? edit(a, owner, node->key, -1) : node->key;
		struct json_tree value;

		/* Two keys may get the same new text, such as a mask, so an index is added. */
		if (!str_eq(key, node->key))
			of[i].key = arena_printf(a, "%.*s (%d)", STR_ARG(key), node->index + 1);
		if (json_node_is_container(node))
			continue;

		const struct str text = edit(a, owner, node->text, i);

		of[i].json = node->kind != JSON_STRING &&
					     json_tree_read(a, text, &value, &(struct err){0})
				     ? value.root->json
				     : json_quote(a, text);
	}
	return json_tree_edit(a, root, of);
}

struct answer answer_edit_parts(struct arena *a, const struct answer *text, part_editor *edit,
				const void *owner)
{
	const struct json_node *root = fields_root(text->field, text->n_field);
	struct str name[FIELDS_MAX], part[FIELDS_MAX];

	if (root)
		return answer_of_json(a, nullptr, edited_json(a, root, edit, owner));
	if (!text->n_field)
		part[0] = edit(a, owner, text->text, 0);
	for (int i = 0; i < text->n_field; i++) {
		name[i] = text->field[i].name;
		part[i] = edit(a, owner, field_text(&text->field[i], text->text), i);
	}
	return answer_of_fields(a, name, text->n_field, part);
}
