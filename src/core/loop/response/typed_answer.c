/*
 * core/loop/response/typed_answer.c - turns the `output` of a response into a typed draft.
 *
 * Its strings are kept as they are, and the schema is left to its check.
 */
#include "core/loop/response/typed_answer.h"

#include "core/check/schema.h"
#include "core/loop/answer.h"
#include "core/loop/unwrap.h"

/* Tolerates a Markdown fence. The first attempt keeps a string that looks like reasoning intact. */
static bool read_json(struct arena *a, struct str text, struct json_tree *tree, struct err *err)
{
	return json_tree_read(a, text, tree, err) ||
	       json_tree_read(a, unwrap_bare(text), tree, err);
}

/* Some models and gateways encode the value twice. Other strings are left to the schema's check. */
static bool decode_again(struct arena *a, struct json_tree *tree, struct err *err)
{
	const struct str text = unwrap_bare(tree->root->text);

	return read_json(a, tree->root->text, tree, err) ||
	       !(str_starts(text, "{") || str_starts(text, "["));
}

/* JSON has no first line, so the refiner's confirmation may begin any string. */
static struct str without_confirmation(struct arena *a, struct str json, const struct nonce *nonce)
{
	const struct str marker = arena_printf(a, ANSWER_SHORTENED "%s", nonce->text);
	struct str before, after = json;

	if (!str_has(json, marker.p) || !str_part(&after, marker.p, &before))
		return json;
	while (str_starts(after, " ") || str_starts(after, "\\n"))
		after = str_sub(after, *after.p == ' ' ? 1 : 2, after.n);
	return arena_printf(a, "%.*s%.*s", STR_ARG(before), STR_ARG(after));
}

static bool read_tree(struct arena *a, const struct nonce *nonce, const struct json *value,
		      struct str json, struct json_tree *tree, struct err *err)
{
	if (value && !json_tree_of(a, value, tree, err))
		return false;

	const struct str given = value ? tree->root->json : json;
	const struct str kept = without_confirmation(a, given, nonce);

	return (value && kept.n == given.n) || read_json(a, kept, tree, err);
}

bool typed_answer_read(const struct history *history, const struct call *call,
		       const struct json *value, struct str json, struct answer *out,
		       struct err *err)
{
	const struct schema *schema = history->profile->schema;
	struct arena *a = history->arena;
	struct json_tree tree;

	if (!read_tree(a, &call->nonce, value, json, &tree, err) ||
	    (tree.root->kind == JSON_STRING && !(schema->types & SCHEMA_STRING) &&
	     !decode_again(a, &tree, err))) {
		err_at(err, FORMAT_OUTPUT " is not valid JSON: ");
		return false;
	}
	if (format_has_trace_of(tree.root->json, &call->nonce))
		return ERR_SET(err, false,
			       FORMAT_OUTPUT " contains the nonce, which must not be part of it");
	*out = answer_of_tree(a, schema, tree);
	return true;
}
