/*
 * core/job/fields.c - joins the fields of a text into one string, and finds them in it.
 */
#include "core/job/fields.h"

#include "core/check/schema.h"

#include <sys/param.h>

struct str answer_body(const struct answer *answer)
{
	const struct json_node *root = fields_root(answer->field, answer->n_field);

	return root ? root->json : answer->text;
}

struct value_place fields_place(const struct json_node *root, struct span span)
{
	if (!root || span.at < 0)
		return (struct value_place){.span = span};

	const struct json_node *node = json_node_at(root, span.at);
	const int64_t n = (int64_t)node->text.n, at = MIN(span.at - node->span.at, n);

	return (struct value_place){node->path.n ? node->path : STR_OF(""),
				    {at, MIN(span.n, n - at)}};
}

struct str field_text(const struct field *f, struct str whole)
{
	return str_sub(whole, (size_t)f->at, f->node ? f->node->text.n : (size_t)f->n);
}

struct str answer_part(const struct answer *answer, struct str name)
{
	const struct field *f = str_row(name, answer->field, answer->n_field);

	if (f)
		return field_text(f, answer->text);
	return name.p && answer->n_field ? str_sub(answer->text, 0, 0) : answer->text;
}

static struct span span_of_field(const struct field *field, int n_field, struct str name)
{
	const struct field *f = str_row(name, field, n_field);

	return f ? (struct span){f->at, f->n} : (struct span){0, 0};
}

struct span subject_of(const struct field *field, int n_field)
{
	return span_of_field(field, n_field, STR_OF("subject"));
}

struct span body_span_of(const struct field *field, int n_field)
{
	return span_of_field(field, n_field, STR_OF("body"));
}

struct answer answer_of_fields(struct arena *a, const struct str *name, int n,
			       const struct str *text)
{
	struct field *field = arena_array(a, struct field, n);
	struct buf all = BUF(SIZE_MAX / 2);

	if (!n)
		buf_str(&all, text[0]);
	for (int i = 0; i < n; i++) {
		buf_puts(&all, i ? "\n\n" : "");
		field[i] = (struct field){name[i], (int64_t)all.n, (int64_t)text[i].n, nullptr};
		buf_str(&all, text[i]);
	}
	return (struct answer){.text = arena_take(a, &all),
			       .field = field,
			       .n_field = n,
			       .confidence_permille = -1};
}

static struct json_tree tree_of(struct arena *a, struct str json)
{
	struct json_tree tree;
	struct err err;

	if (!json_tree_read(a, json, &tree, &err) &&
	    !json_tree_read(a, json_quote(a, json), &tree, &err))
		BUG("a quoted string is no JSON: %s", err.text);
	return tree;
}

struct answer answer_of_tree(struct arena *a, const struct schema *schema, struct json_tree tree)
{
	const struct str arranged = schema ? schema_arrange(a, schema, tree.root) : tree.root->json;

	if (!str_eq(arranged, tree.root->json))
		tree = tree_of(a, arranged);

	struct field *field = arena_array(a, struct field, tree.root->size);

	for (int i = 0; i < tree.root->size; i++) {
		const struct json_node *node = &tree.root[i];

		field[i] = (struct field){node->path, node->span.at, node->span.n, node};
	}
	return (struct answer){.text = tree.text,
			       .field = field,
			       .n_field = tree.root->size,
			       .confidence_permille = -1};
}

struct answer answer_of_json(struct arena *a, const struct schema *schema, struct str json)
{
	return answer_of_tree(a, schema, tree_of(a, json));
}

void answer_join(struct arena *a, const struct profile *profile, const struct str *text,
		 struct answer *out)
{
	*out = profile->schema ? answer_of_json(a, profile->schema, text[0])
			       : answer_of_fields(a, profile->field, profile->n_field, text);
}

struct str answer_spans_json(struct arena *a, const struct field *field, int n_field)
{
	enum { FIELD_JSON_BYTES_MAX = 100 };
	struct buf text = BUF(FIELDS_MAX * FIELD_JSON_BYTES_MAX);
	struct json_out o = {.buf = &text};

	if (!n_field)
		return str_c(nullptr);
	if (field->node)
		return STR_OF(FIELDS_TYPED);
	json_open(&o, nullptr, '{');
	for (int i = 0; i < n_field; i++) {
		json_open(&o, field[i].name.p, '[');
		json_put_int(&o, nullptr, field[i].at);
		json_put_int(&o, nullptr, field[i].n);
		json_close(&o, ']');
	}
	json_close(&o, '}');
	return arena_take(a, &text);
}

void answer_put(struct json_out *o, const char *text_key, const char *fields_key,
		const struct answer *answer)
{
	json_put_str(o, text_key, answer_body(answer));
	if (!answer->n_field)
		return;
	if (answer->field->node) {
		json_put_raw(o, fields_key, answer_body(answer));
		return;
	}
	json_open(o, fields_key, '{');
	for (int i = 0; i < answer->n_field; i++)
		json_put_pair(o, answer->field[i].name,
			      field_text(&answer->field[i], answer->text));
	json_close(o, '}');
}
