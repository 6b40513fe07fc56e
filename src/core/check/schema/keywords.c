/*
 * core/check/schema/keywords.c - checks the keywords of a schema, and follows its references.
 */
#include "keywords.h"

#include "base/core/array.h"
#include "base/text/suggest.h"

enum shape { ANY, FLAG, TEXT, NUMBER, DIVISOR, COUNT, LIST, BRANCHES, NAMES, MAP, EMPTY };

#define AS_ROW(name, shape) {STR(#name), shape},
static const struct row {
	struct str name;
	enum shape shape;
} rows[] = {KEYWORDS(AS_ROW)};

/* These constrain nothing. A definition is read only where it is used. */
static const char *const annotations[] = {
	"$schema",	   "$comment",	       "$defs",	     "definitions", "id",
	"examples",	   "example",	       "deprecated", "readOnly",    "writeOnly",
	"contentEncoding", "contentMediaType", nullptr};

const char *const schema_type_names[] = {"null",   "boolean", "integer", "number",
					 "string", "array",   "object",	 nullptr};

void compiler_refuse(struct compiler *c, const struct json_node *place, const char *format, ...)
{
	va_list args;

	if (c->refused)
		return;
	c->refused = place;
	va_start(args, format);
	err_setv(c->err, format, args);
	va_end(args);
}

static bool has_only_strings(const struct json_node *list)
{
	JSON_FOR_CHILDREN(item, list)
		if (item->kind != JSON_STRING)
			return false;
	return list->kind == JSON_ARRAY;
}

/* Returns what is wrong with a keyword's value, or NULL. */
static const char *flaw_of(const struct json_node *value, enum shape shape)
{
	const unsigned types = value_types(value);
	struct decimal d = {0};
	const bool is_size =
		(types & SCHEMA_NUMBER) && decimal_read(value->text, &d) && !d.negative;

	switch (shape) {
	case FLAG:
		return types == SCHEMA_BOOLEAN ? nullptr : "must be true or false";
	case TEXT:
		return types == SCHEMA_STRING ? nullptr : "must be a string";
	case NUMBER:
		return types & SCHEMA_NUMBER ? nullptr : "must be a number";
	case DIVISOR:
		return is_size && d.n_digit > 0 && d.n_digit <= DIVISOR_DIGITS_MAX
			       ? nullptr
			       : "must be a number above 0, with at most 18 digits";
	case COUNT:
		return is_size && decimal_is_integer(&d) ? nullptr : "must be an integer from 0";
	case LIST:
		return types == SCHEMA_ARRAY ? nullptr : "must be a list";
	case BRANCHES:
		return types == SCHEMA_ARRAY && value->n_child ? nullptr
							       : "must be a list of schemas";
	case NAMES:
		return has_only_strings(value) ? nullptr : "must be a list of the members' names";
	case MAP:
		return types == SCHEMA_OBJECT ? nullptr : "must be an object";
	case EMPTY:
		return str_is(value->json, "{}") ? nullptr : "this keyword is not supported";
	default:
		return nullptr;
	}
}

static void refuse_keyword(struct compiler *c, const struct json_node *value)
{
	struct suggest similar = {.wanted = value->key};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		if (rows[i].shape != EMPTY)
			suggest_offer(&similar, rows[i].name);
	if (similar.best.p)
		compiler_refuse(c, value, "this keyword is not supported; did you mean %s?",
				similar.best.p);
	compiler_refuse(c, value, "this keyword is not supported");
}

static void read_keywords(struct compiler *c, struct layer *layer)
{
	JSON_FOR_CHILDREN(value, layer->node) {
		const struct row *row = str_row(value->key, rows, ARRAY_LEN(rows));
		const char *flaw = row ? flaw_of(value, row->shape) : nullptr;

		if (flaw)
			compiler_refuse(c, value, "%s", flaw);
		else if (row)
			layer->keyword[row - rows] = value;
		else if (str_among(value->key, annotations) < 0 && !str_is(value->key, "$ref") &&
			 !str_starts(value->key, "x-") &&
			 !(str_is(value->key, "$id") && layer->node == c->root))
			refuse_keyword(c, value);
	}
}

/* In a layer, `number` includes `integer`, so that the masks of layers can be intersected. */
static unsigned read_types(struct compiler *c, const struct json_node *type)
{
	const int i = type->kind == JSON_STRING ? str_among(type->text, schema_type_names) : -1;
	unsigned types = i < 0 ? 0 : 1U << i;

	if (type->kind == JSON_ARRAY)
		JSON_FOR_CHILDREN(item, type)
			types |= read_types(c, item);
	if (types == 0)
		compiler_refuse(
			c, type,
			"must be string, number, integer, boolean, object, array or \"null\"");
	return types & SCHEMA_NUMBER ? types | SCHEMA_INTEGER : types;
}

/* Decodes one part of a JSON Pointer in a URI fragment (RFC 6901, sections 3 and 6). */
static struct str decode_token(struct arena *a, struct str token)
{
	char *decoded = arena_array(a, char, token.n + 1);
	size_t n = 0;

	for (size_t i = 0; i < token.n; i++) {
		uint8_t byte = (uint8_t)token.p[i];

		if (byte == '%' && hex_read(str_sub(token, i + 1, 2), &byte, 1))
			i += 2;
		else if (byte == '~' && i + 1 < token.n)
			byte = token.p[++i] == '1' ? '/' : '~';
		decoded[n++] = (char)byte;
	}
	return (struct str){decoded, n};
}

static const struct json_node *resolve(struct compiler *c, const struct json_node *reference)
{
	const struct json_node *node = c->root;
	struct str rest = reference->text, token;

	if (!str_part(&rest, "/", &token) || !str_is(token, "#"))
		compiler_refuse(c, reference, "must point into this schema, as #/$defs/Name does");
	while (node && str_part(&rest, "/", &token)) {
		struct json_step step = {.key = decode_token(c->scratch, token)};

		if (node->kind == JSON_ARRAY && str_to_int(token, 0, INT32_MAX, &step.index))
			step.key = str_c(nullptr);
		node = json_node_step(node, step);
	}
	if (!node)
		compiler_refuse(c, reference, "the schema has no %s", reference->text.p);
	return node;
}

static void follow_reference(struct compiler *c, struct layers *all, const struct layer *layer)
{
	const struct json_node *reference = json_node_get(layer->node, STR_OF("$ref"));
	const struct json_node *target = reference ? resolve(c, reference) : nullptr;

	for (const struct layer *outer = layer; target && outer; outer = outer->outer)
		if (outer->node == target)
			compiler_refuse(c, reference,
					"recursion is not supported: %s contains itself",
					reference->text.p);
	layers_add(c, all, layer, target);
}

/* Pydantic 1 wraps a reference in `allOf`, and Zod lists the patterns of a string there. */
static void follow_all_of(struct compiler *c, struct layers *all, const struct layer *layer)
{
	const struct json_node *list = layer->keyword[KEY_allOf];

	if (!list)
		return;
	JSON_FOR_CHILDREN(item, list) {
		if (list->n_child > 1 && !json_node_get(item, STR_OF("pattern")) &&
		    !json_node_get(item, STR_OF("format")))
			compiler_refuse(c, list,
					"this keyword is supported only for one schema, or for "
					"several patterns");
		layers_add(c, all, layer, item);
	}
}

/* Otherwise, every job would fail after it has paid for its repairs. */
static void refuse_empty_ranges(struct compiler *c, const struct layer *layer)
{
	static const enum keyword ranges[][2] = {{KEY_minimum, KEY_maximum},
						 {KEY_minLength, KEY_maxLength},
						 {KEY_minItems, KEY_maxItems},
						 {KEY_minProperties, KEY_maxProperties}};

	for (size_t i = 0; i < ARRAY_LEN(ranges); i++) {
		const struct json_node *least = layer->keyword[ranges[i][0]];
		const struct json_node *most = layer->keyword[ranges[i][1]];

		if (least && most && value_compare_numbers(least->text, most->text) > 0)
			compiler_refuse(c, least, "must not be greater than %s", most->key.p);
	}
}

static void enforce_limits(struct compiler *c, const struct layers *all, const struct layer *layer)
{
	static const enum keyword copied[] = {KEY_pattern, KEY_required, KEY_title, KEY_description,
					      KEY_default};
	int depth = 1;

	for (const struct layer *outer = layer->outer; outer; outer = outer->outer)
		depth++;
	c->bytes += layer->node->key.n;
	for (size_t i = 0; i < ARRAY_LEN(copied); i++)
		c->bytes += layer->keyword[copied[i]] ? layer->keyword[copied[i]]->json.n : 0;
	if (all->n == LAYERS_MAX || depth > SCHEMA_NESTING_MAX)
		compiler_refuse(c, layer->node, "the schema is nested too deeply");
	if (++c->n_schema > SCHEMA_PARTS_MAX || c->bytes > SCHEMA_BYTES_MAX)
		compiler_refuse(
			c, c->root,
			"the schema is too large: with its references expanded, it may have "
			"%d subschemas and %d bytes of text",
			SCHEMA_PARTS_MAX, SCHEMA_BYTES_MAX);
}

void layers_add(struct compiler *c, struct layers *all, const struct layer *outer,
		const struct json_node *node)
{
	if (!node || c->refused)
		return;

	struct layer *layer = arena_array(c->scratch, struct layer, 1);

	*layer = (struct layer){node, outer, .types = SCHEMA_ANY};
	if (node->kind == JSON_OBJECT)
		read_keywords(c, layer);
	else if (node->kind != JSON_BOOL)
		compiler_refuse(c, node, "must be a schema, such as {\"type\": \"string\"}");
	if (layer->keyword[KEY_type])
		layer->types = read_types(c, layer->keyword[KEY_type]);
	if (layer->keyword[KEY_not] || str_is(node->json, "false"))
		layer->types = 0;
	if (layer->keyword[KEY_anyOf] && layer->keyword[KEY_oneOf])
		compiler_refuse(c, layer->keyword[KEY_oneOf], "cannot be combined with anyOf");
	refuse_empty_ranges(c, layer);
	enforce_limits(c, all, layer);
	if (c->refused)
		return;
	all->layer[all->n++] = layer;
	follow_reference(c, all, layer);
	follow_all_of(c, all, layer);
}
