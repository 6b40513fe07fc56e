/*
 * core/job/fields.h - the text of a draft or an output, and its fields.
 *
 * A text with several fields is stored as one string, with a blank line between fields, so that
 * the checks, the critic and the refiner all use the same byte offsets.
 *
 * A typed text is a JSON value. It has a field for each of its values, named by its path, and that
 * string is its flat text (base/json/tree.h). What is stored, hashed and published is the JSON, so
 * a text that leaves the loop goes through answer_body().
 */
#ifndef JOB_FIELDS_H
#define JOB_FIELDS_H

#include "base/json/tree.h"
#include "core/job/profile.h"

/* The byte range of a named field within a draft. */
struct field {
	struct str name;
	int64_t at, n;
	const struct json_node *node; /* NULL unless the text is typed */
};

struct answer {
	struct str text;
	const struct field
		*field; /* the profile's fields, if it has any, or a typed text's values */
	int n_field;
	int64_t confidence_permille; /* -1: the response has no number from 0 to 1 */
	bool is_shortened;	     /* the response has ANSWER_SHORTENED and the nonce */
	struct calculations calculations;
};

/* Returns the root of a typed text, whose nodes are parallel to its fields; else NULL. */
static inline const struct json_node *fields_root(const struct field *field, int n_field)
{
	return n_field ? field->node : nullptr;
}

/* Where a span of a flat text is, in the terms that users see. */
struct value_place {
	struct str field; /* the path of the value; absent if the text is not typed */
	struct span span; /* within that value; empty for a list or an object */
};

/* @root may be NULL, and @span may begin at -1. The span is then returned as it is. */
struct value_place fields_place(const struct json_node *root, struct span span);

/* Returns what is stored and published as the text: the JSON if it is typed. */
struct str answer_body(const struct answer *);

/* For a typed text, this is the node's `text`, which can be empty. */
struct str field_text(const struct field *, struct str whole);
/* Returns the field @name, or the whole text if there are no fields or @name is absent. A draft's
 * part of a fixed field is empty. */
struct str answer_part(const struct answer *, struct str name);
/* These return the span of the field of that name; n is 0 if there is no such field. */
struct span subject_of(const struct field *, int n_field);
struct span body_span_of(const struct field *, int n_field);

/* Joins one string per entry of profile_parts() into a draft, allocated in @a. The one part of a
 * typed draft is its JSON. */
void answer_join(struct arena *a, const struct profile *, const struct str *text,
		 struct answer *out);

/* The same for the @n fields @name, or for one text if @n is 0. */
struct answer answer_of_fields(struct arena *a, const struct str *name, int n,
			       const struct str *text);

/* Returns a typed text in @a, arranged by @schema unless that is NULL. What json_tree_read()
 * refuses becomes one string, so a caller that needs the reason must read it first. */
struct answer answer_of_json(struct arena *a, const struct schema *schema, struct str json);
struct answer answer_of_tree(struct arena *a, const struct schema *schema, struct json_tree);

/* The column `fields` of a typed text. It cannot be erased, so it has no keys. */
#define FIELDS_TYPED "{}"

/* Returns the column `fields` of a draft or an output, in @a; absent if there are no fields. */
struct str answer_spans_json(struct arena *a, const struct field *, int n_field);

/* Writes the text as the member @text_key and, if it has fields, these as @fields_key. */
void answer_put(struct json_out *, const char *text_key, const char *fields_key,
		const struct answer *);

#endif
