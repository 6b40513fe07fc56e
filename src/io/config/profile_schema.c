/*
 * io/config/profile_schema.c - reads and stores the key `output_schema` of a profile.
 *
 * A stored version has the schema as one string, because canonical JSON would sort its properties
 * and has no fractions. The content of a schema's file is read in that form too.
 */
#include "io/config/profile_keys.h"

#include "base/core/memory.h"
#include "base/os/file.h"
#include "base/schema/yaml.h"
#include "base/text/decode.h"
#include "core/check/schema.h"

/* ---- YAML ---- */

/* What a node is, which decides the meaning of a scalar without quotes. */
enum reading { AS_SCHEMA, AS_SCHEMAS_BY_NAME, AS_VALUE, AS_STRING_OR_NULL, AS_STRING };

static bool is_null(const struct node *node)
{
	return node->kind == NODE_NULL || (node->is_plain && str_is(node->text, "~"));
}

static bool allows_only_strings(const struct node *type)
{
	for (const struct node *item = type->child; item; item = item->next)
		if (!is_null(item) && !str_is(item->text, "null") && !allows_only_strings(item))
			return false;
	return type->kind == NODE_LIST || str_is(type->text, "string");
}

static enum reading reading_of_keyword(const struct node *keyword)
{
	static const char *const texts[] = {"type",    "title",	   "description",
					    "pattern", "required", nullptr};
	static const char *const maps[] = {"properties", "patternProperties", "$defs",
					   "definitions", nullptr};
	static const char *const values[] = {"enum", "const", "default", "examples", nullptr};
	const struct node *type = node_get(keyword->parent, STR_OF("type"));

	if (str_among(keyword->key, texts) >= 0)
		return AS_STRING;
	if (str_among(keyword->key, maps) >= 0)
		return AS_SCHEMAS_BY_NAME;
	if (str_among(keyword->key, values) < 0)
		return AS_SCHEMA;
	return type && allows_only_strings(type) ? AS_STRING_OR_NULL : AS_VALUE;
}

/* Returns the JSON of a number or a boolean, or else an absent string. As in YAML 1.2, `yes` and
 * `on` are strings. So is 007, whose zeros a number would lose. */
static struct str literal_of(const struct node *node)
{
	static const char *const booleans[] = {"true", "false", "True", "False",
					       "TRUE", "FALSE", nullptr};
	const int boolean = str_among(node->text, booleans);
	struct json *value;

	if (!node->is_plain)
		return str_c(nullptr);
	if (boolean >= 0)
		return str_c(booleans[boolean % 2]);
	if (json_read_exact(node->text, &value, &(struct err){0}) != JSON_OK)
		return str_c(nullptr);
	json_free(value);
	return node->text;
}

static void put_node(struct json_out *o, const char *key, const struct node *node, enum reading how)
{
	if (node->kind == NODE_MAP || node->kind == NODE_LIST) {
		json_open(o, key, node->kind == NODE_MAP ? '{' : '[');
		for (const struct node *child = node->child; child; child = child->next) {
			const enum reading inner = how == AS_SCHEMAS_BY_NAME ? AS_SCHEMA : how;

			put_node(o, child->key.p, child,
				 how == AS_SCHEMA && child->key.p ? reading_of_keyword(child)
								  : inner);
		}
		json_close(o, node->kind == NODE_MAP ? '}' : ']');
	} else if (is_null(node) && how != AS_STRING) {
		json_put_null(o, key);
	} else if (how != AS_STRING && how != AS_STRING_OR_NULL && literal_of(node).p) {
		json_put_raw(o, key, literal_of(node));
	} else {
		json_put_str(o, key, is_null(node) && node->text.n ? STR_OF("null") : node->text);
	}
}

static struct str json_of(struct arena *a, const struct node *map)
{
	struct buf text = BUF(SIZE_MAX / 2);

	put_node(&(struct json_out){.buf = &text}, nullptr, map, AS_SCHEMA);
	return arena_take(a, &text);
}

/* ---- a file ---- */

static bool read_decoded(struct arena *a, const char *path, struct str *text, struct err *err)
{
	if (file_read(a, path, text, err) != ST_OK)
		return false;
	if (text->n == 0)
		return true;

	FILE *bytes = mem_must(fmemopen((void *)text->p, text->n, "r"));
	const char *encoding = decode_detect(bytes, nullptr);

	rewind(bytes);

	struct decode *decoder = decode_new(bytes, encoding);
	struct buf all = BUF(SIZE_MAX / 2);
	struct str chunk;
	enum status status;

	while ((status = decode_next(decoder, &chunk, err)) == ST_OK && chunk.n > 0)
		buf_str(&all, chunk);
	decode_free(decoder);
	fclose(bytes);
	*text = arena_take(a, &all);
	return status == ST_OK || ERR_SET(err, false, "%s is not UTF-8; convert it to UTF-8", path);
}

bool profile_insert_schema(struct field_reader *r, const struct node *root,
			   const struct settings *settings)
{
	struct node *node = node_get(root, STR_OF("output_schema"));
	struct err err;

	if (!node || node->kind != NODE_WORD || !node->text.n || str_starts(node->text, "{"))
		return true;

	const char *path = settings_profile_file(r->a, settings, node->text, ".json");
	struct node_source *source = arena_array(r->a, struct node_source, 1);

	if (!path)
		return field_reject(
			r, node, nullptr,
			"expected a map, or a file in the profiles directory: NAME.json "
			"or FOLDER/NAME.json");
	if (!read_decoded(r->a, path, &node->text, &err))
		return field_reject(r, node, nullptr, "%s", err.text);
	source->name = path;
	node->kind = NODE_STRING;
	node->source = source;
	node->line = 0;
	return true;
}

/* ---- the key ---- */

/* Returns the line of the keyword at @place, or else that of @node. A file's JSON is YAML too. */
static int line_of(struct arena *a, const struct node *node, struct str place)
{
	struct json_path path;
	struct node *file;

	if (node->kind == NODE_STRING && node->source && place.n &&
	    yaml_read(a, node->source, node->text, &file, &(struct err){0}) == ST_OK)
		node = file;
	if (!json_path_read(a, place, &path))
		return node->line;
	for (const struct json_step *step = path.step; step < path.step + path.n; step++) {
		const struct node *child =
			step->key.p ? node_get(node, step->key) : node_item(node, (int)step->index);

		if (!child)
			break;
		node = child;
	}
	return node->line;
}

static bool read_schema(struct field_reader *r, const struct field_row *row,
			const struct node *node, void *member)
{
	const struct node *fields = node_get(node->parent, STR_OF("fields"));
	struct profile *profile = member;
	struct str place;
	struct err err;

	if (fields && fields->kind != NODE_NULL)
		return field_reject(r, node, nullptr,
				    "cannot be used with `fields`; remove one of the two keys");
	profile->schema = schema_compile(
		r->a, node->kind == NODE_MAP ? json_of(r->a, node) : node->text, &place, &err);
	if (profile->schema)
		return true;

	struct node at = *node;

	at.line = line_of(r->a, node, place);
	return field_reject(r, &at, nullptr, "%s%s%s", place.p, place.n ? ": " : "", err.text);
}

static struct node *write_schema(struct arena *a, const struct field_row *row, const void *member)
{
	const struct profile *profile = member;

	return profile->schema ? node_new(a, NODE_STRING, profile->schema->json) : nullptr;
}

const struct field_type as_schema = {"map", NODE_MAP | FIELD_TEXT_KINDS, read_schema, write_schema,
				     "or the name of a file"};
