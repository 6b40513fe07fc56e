/*
 * io/config/profile_schema.c - reads and stores the key `output_schema` of a profile.
 *
 * A stored version has the schema as one string, because canonical JSON would sort its properties
 * and has no fractions.
 */
#include "io/config/profile_keys.h"

#include "core/check/schema.h"

/* As in YAML's JSON schema, a scalar without quotes can be a number or a boolean. */
static bool is_literal(const struct node *node)
{
	struct json *value = node->is_plain ? json_or_null(node->text) : NULL;
	const bool is_parsed = value != NULL;

	json_free(value);
	return is_parsed || node->kind == NODE_LITERAL;
}

static void put_node(struct json_out *o, const struct node *node)
{
	if (node->kind == NODE_MAP || node->kind == NODE_LIST) {
		json_open(o, node->key.p, node->kind == NODE_MAP ? '{' : '[');
		for (const struct node *child = node->child; child; child = child->next)
			put_node(o, child);
		json_close(o, node->kind == NODE_MAP ? '}' : ']');
	} else if (node->kind == NODE_NULL) {
		json_put_null(o, node->key.p);
	} else if (is_literal(node)) {
		json_put_raw(o, node->key.p, node->text);
	} else {
		json_put_str(o, node->key.p, node->text);
	}
}

static struct str json_of(struct arena *a, const struct node *map)
{
	struct buf text = BUF(SIZE_MAX / 2);
	struct node root = *map;

	root.key = str_c(NULL);
	put_node(&(struct json_out){.buf = &text}, &root);
	return arena_take(a, &text);
}

static bool read_schema(struct field_reader *r, const struct field_row *row,
			const struct node *node, void *member)
{
	struct profile *profile = member;
	struct str place;
	struct err err;

	profile->schema =
		schema_compile(r->a, r->is_stored ? node->text : json_of(r->a, node), &place, &err);
	return profile->schema || field_reject(r, node, NULL, "%s: %s", place.p, err.text);
}

static struct node *write_schema(struct arena *a, const struct field_row *row, const void *member)
{
	const struct profile *profile = member;

	return profile->schema ? node_new(a, NODE_STRING, profile->schema->json) : NULL;
}

const struct field_type as_schema = {"map", NODE_MAP | FIELD_TEXT_KINDS, read_schema, write_schema,
				     NULL};
