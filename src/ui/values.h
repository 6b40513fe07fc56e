/*
 * ui/values.h - the values of a typed text: their labels, the notes that stand beside them, and
 * what has become of them in another version. Everything lives until the request ends.
 */
#ifndef UI_VALUES_H
#define UI_VALUES_H

#include "core/check/schema.h"
#include "core/job/fields.h"
#include "request.h"

struct value_tree {
	struct ui_request *req;
	const struct profile *profile;
	const struct json_node *root;
	const struct value_schema *described; /* parallel to the nodes */
	struct shapes *shapes;		      /* the same; controls_place() fills it in */
};

/* Returns NULL unless the text is typed. */
static inline const struct json_node *values_root(const struct answer *text)
{
	return fields_root(text->field, text->n_field);
}

struct value_tree values_describe(struct ui_request *, const struct profile *,
				  const struct json_node *root);
/* Shortens a text of the schema that a page may repeat for each value. */
struct str values_abridge(struct ui_request *, struct str text);
/* Returns the label of the member @key of @object, which @schema declares. */
struct str values_member_label(const struct value_tree *, const struct json_node *object,
			       struct str key, const struct schema *schema);
/* Returns the label of a value within its parent, or with those of its ancestors. */
struct str values_label(const struct value_tree *, const struct json_node *);
struct str values_place(const struct value_tree *, const struct json_node *);
/* Returns the words that stand for a null or an empty value, and NULL for any other. */
const char *values_placeholder(struct ui_request *, const struct json_node *);

/* Returns the value under @root that stands for @node of another version, or NULL if none does. */
const struct json_node *values_counterpart(const struct json_node *node,
					   const struct json_node *root);

/* What a page says beside a value. */
struct note {
	const struct json_node *node;
	int no; /* of its remark, or 0 */
	const char *tone;
	struct str message;
	const struct json *issue; /* in place of the message */
};

struct notes {
	struct note *note;
	int n;
};

/* Adds `notes`, the data of notes.html, for @n_node nodes from @first on. */
void values_put_notes(struct template_data *out, struct notes, const struct json_node *first,
		      int n_node);

#endif
