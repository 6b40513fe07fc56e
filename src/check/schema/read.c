/*
 * check/schema/read.c - compiles the JSON of a schema into a tree of struct schema.
 *
 * The table `keywords` gives each keyword its reader and its member of the struct. A keyword that
 * is not in the table refuses the schema. link.c resolves $ref once the whole tree exists.
 */
#include "pattern.h"
#include "tree.h"

#include <stdlib.h>

enum { SHOWN_BYTES_MAX = 300 };
#define COUNT_MAX 9007199254740992.0 /* 2^53; up to here a double holds every integer */

struct reader {
	struct arena *a;
	struct err *err;
	struct schema_node *node; /* all schemas so far, the latest first */
	struct schema_ref *ref;	  /* the same for $ref */
};

/* Reads one keyword's value into the field of a struct schema that @field points to. */
typedef bool keyword_read(struct reader *, const struct pointer *, const struct json *value,
			  void *field);

static bool compile(struct reader *, const struct pointer *, const struct json *, struct schema *);

static bool refuse(struct reader *r, const struct pointer *at, const char *fits)
{
	(void)err_set(r->err, ST_INVALID, "must be %s", fits);
	schema_name_pointer(at, "#", r->err);
	return false;
}

static bool read_annotation(struct reader *r, const struct pointer *at, const struct json *value,
			    void *field)
{
	return true;
}

/* An inner $id would change what a $ref means. */
static bool read_id(struct reader *r, const struct pointer *at, const struct json *value,
		    void *field)
{
	return at->up->up ? refuse(r, at, "in the outermost schema only") : true;
}

static bool read_dialect(struct reader *r, const struct pointer *at, const struct json *value,
			 void *field)
{
	if (json_kind(value) != JSON_STRING ||
	    !str_is(json_str(value), "https://json-schema.org/draft/2020-12/schema"))
		return refuse(r, at, "\"https://json-schema.org/draft/2020-12/schema\"");
	return read_id(r, at, value, field);
}

static bool read_ref(struct reader *r, const struct pointer *at, const struct json *value,
		     void *field)
{
	struct schema_ref *ref = arena_alloc(r->a, sizeof(*ref));
	struct err place = {""};

	if (json_kind(value) != JSON_STRING || !str_starts(json_str(value), "#"))
		return refuse(r, at, "a place in this schema: \"#\" or \"#/$defs/NAME\"");
	schema_name_pointer(at, "#", &place);
	*ref = (struct schema_ref){json_str(value), field, arena_str(r->a, str_c(place.text)),
				   r->ref};
	r->ref = ref;
	return true;
}

/* Returns the bits of a type, or 0 if @name is not one. */
static unsigned types_named(const struct json *name)
{
	if (json_kind(name) != JSON_STRING)
		return 0;
	const int kind = str_among(json_str(name), json_kind_names);
	if (kind == JSON_DOUBLE)
		return 1U << JSON_DOUBLE | 1U << JSON_INT;
	return kind < 0 ? 0 : 1U << kind;
}

static bool read_types(struct reader *r, const struct pointer *at, const struct json *value,
		       void *field)
{
	bool several = json_kind(value) == JSON_ARRAY && json_size(value) > 0;
	unsigned *types = field;

	*types = 0;
	for (size_t i = 0; i < (several ? json_size(value) : 1); i++) {
		unsigned some = types_named(several ? json_item(value, i) : value);
		if (!some)
			return refuse(r, at, "the name of a JSON type, or an array of such names");
		*types |= some;
	}
	return true;
}

static bool read_schema(struct reader *r, const struct pointer *at, const struct json *value,
			void *field)
{
	struct schema **out = field;
	struct schema_node *node = arena_alloc(r->a, sizeof(*node));

	*out = arena_alloc(r->a, sizeof(**out));
	*node = (struct schema_node){value, *out, r->node};
	r->node = node;
	return compile(r, at, value, *out);
}

static bool read_names(struct reader *r, const struct pointer *at, const struct json *value,
		       void *field)
{
	struct names *names = field;

	if (json_kind(value) != JSON_ARRAY)
		return refuse(r, at, "an array of strings");
	struct str *name = arena_array(r->a, struct str, json_size(value));
	for (size_t i = 0; i < json_size(value); i++) {
		if (json_kind(json_item(value, i)) != JSON_STRING)
			return refuse(r, at, "an array of strings");
		name[i] = arena_str(r->a, json_str(json_item(value, i)));
	}
	*names = (struct names){name, json_size(value)};
	return true;
}

static bool read_schemas(struct reader *r, const struct pointer *at, const struct json *value,
			 void *field)
{
	struct parts *parts = field;
	struct pointer in = {.up = at};

	if (json_kind(value) != JSON_ARRAY || json_size(value) == 0)
		return refuse(r, at, "an array of at least one schema");
	*parts = (struct parts){arena_array(r->a, struct part, json_size(value)), json_size(value)};
	for (; in.i < parts->n; in.i++) {
		if (!read_schema(r, &in, json_item(value, in.i), &parts->part[in.i].schema))
			return false;
	}
	return true;
}

/* Makes a part of each member. @read puts the member's value at the offset @into of the part. */
static bool read_members(struct reader *r, const struct pointer *at, const struct json *value,
			 keyword_read *read, size_t into, struct parts *parts)
{
	struct pointer in = {.up = at};
	const struct json *member;

	if (json_kind(value) != JSON_OBJECT)
		return refuse(r, at, "an object");
	*parts = (struct parts){arena_array(r->a, struct part, json_size(value)), json_size(value)};
	for (size_t i = 0; json_member(value, i, &in.key, &member); i++) {
		parts->part[i].name = arena_str(r->a, in.key);
		if (!read(r, &in, member, (char *)&parts->part[i] + into))
			return false;
	}
	return true;
}

static bool read_properties(struct reader *r, const struct pointer *at, const struct json *value,
			    void *field)
{
	return read_members(r, at, value, read_schema, offsetof(struct part, schema), field);
}

static bool read_defs(struct reader *r, const struct pointer *at, const struct json *value,
		      void *field)
{
	struct parts unused;

	return read_properties(r, at, value, &unused);
}

static bool compile_pattern(struct reader *r, const struct pointer *at, struct str text,
			    struct regex *out)
{
	if (pattern_compile(r->a, text, out, r->err) == ST_OK)
		return true;
	schema_name_pointer(at, "#", r->err);
	return false;
}

static bool read_pattern(struct reader *r, const struct pointer *at, const struct json *value,
			 void *field)
{
	if (json_kind(value) != JSON_STRING || json_str(value).n > REGEX_PATTERN_BYTES_MAX)
		return refuse(r, at, "a string of at most 4096 bytes");
	return compile_pattern(r, at, json_str(value), field);
}

static bool read_pattern_property(struct reader *r, const struct pointer *at,
				  const struct json *value, void *field)
{
	struct part *part = field;

	return compile_pattern(r, at, at->key, &part->pattern) &&
	       read_schema(r, at, value, &part->schema);
}

static bool read_pattern_properties(struct reader *r, const struct pointer *at,
				    const struct json *value, void *field)
{
	return read_members(r, at, value, read_pattern_property, 0, field);
}

static bool read_dependent_required(struct reader *r, const struct pointer *at,
				    const struct json *value, void *field)
{
	return read_members(r, at, value, read_names, offsetof(struct part, required), field);
}

static bool read_flag(struct reader *r, const struct pointer *at, const struct json *value,
		      void *field)
{
	if (json_kind(value) != JSON_BOOL)
		return refuse(r, at, "true or false");
	*(bool *)field = json_bool(value);
	return true;
}

static bool is_number(const struct json *value)
{
	return json_kind(value) == JSON_INT || json_kind(value) == JSON_DOUBLE;
}

/* JSON Schema takes 2.0 for an integer. */
static bool read_count(struct reader *r, const struct pointer *at, const struct json *value,
		       void *field)
{
	double count = is_number(value) ? json_double(value) : -1;

	if (!(count >= 0 && count <= COUNT_MAX) || (double)(int64_t)count != count)
		return refuse(r, at, "an integer of 0 or more, at most 2^53");
	*(int64_t *)field = (int64_t)count;
	return true;
}

static bool read_bound(struct reader *r, const struct pointer *at, const struct json *value,
		       void *field)
{
	struct bound *bound = field;
	char digits[JSON_INT_BYTES];

	if (!is_number(value))
		return refuse(r, at, "a number");
	bound->text = arena_str(r->a, json_number(value, digits));
	return decimal_read(bound->text, &bound->value) ||
	       refuse(r, at, "a number with an exponent of at most 9 digits");
}

static bool read_multiple_of(struct reader *r, const struct pointer *at, const struct json *value,
			     void *field)
{
	const struct decimal *unit = &((struct bound *)field)->value;

	if (!read_bound(r, at, value, field))
		return false;
	return (unit->n_digit > 0 && unit->n_digit <= DECIMAL_UNIT_DIGITS && !unit->negative) ||
	       refuse(r, at, "a number over 0 of at most 18 digits");
}

/* Takes @value alone or, if that is NULL, the items of @array. */
static bool read_values(struct reader *r, const struct json *value, const struct json *array,
			struct choice *choice)
{
	const size_t n = value ? 1 : json_size(array);
	struct str *normal = arena_array(r->a, struct str, n);
	struct buf shown = BUF(SHOWN_BYTES_MAX), text = BUF(NORMAL_BYTES_MAX);

	for (size_t i = 0; i < n; i++) {
		const struct json *one = value ? value : json_item(array, i);
		buf_clear(&text);
		json_normal(one, &text);
		normal[i] = arena_str(r->a, buf_view(&text));
		buf_puts(&shown, i > 0 ? ", " : "");
		json_print(one, &shown);
	}
	qsort(normal, n, sizeof(*normal), str_order);
	*choice = (struct choice){normal, n, arena_take(r->a, &shown)};
	buf_release(&text);
	return true;
}

static bool read_enum(struct reader *r, const struct pointer *at, const struct json *value,
		      void *field)
{
	if (json_kind(value) != JSON_ARRAY || json_size(value) == 0)
		return refuse(r, at, "an array of at least one value");
	return read_values(r, NULL, value, field);
}

static bool read_const(struct reader *r, const struct pointer *at, const struct json *value,
		       void *field)
{
	return read_values(r, value, NULL, field);
}

/* clang-format off */
#define FIELD(name, read, field) {name, read, offsetof(struct schema, field)}
/* clang-format on */

static const struct keyword {
	const char *name;
	keyword_read *read;
	size_t field;
} keywords[] = {
	{"$schema", read_dialect, 0},
	{"$id", read_id, 0},
	{"$defs", read_defs, 0},
	{"$comment", read_annotation, 0},
	{"title", read_annotation, 0},
	{"description", read_annotation, 0},
	{"default", read_annotation, 0},
	{"examples", read_annotation, 0},
	{"deprecated", read_annotation, 0},
	{"readOnly", read_annotation, 0},
	{"writeOnly", read_annotation, 0},
	FIELD("$ref", read_ref, ref),
	FIELD("type", read_types, types),
	FIELD("enum", read_enum, choice),
	FIELD("const", read_const, constant),
	FIELD("minimum", read_bound, minimum),
	FIELD("maximum", read_bound, maximum),
	FIELD("exclusiveMinimum", read_bound, exclusive_minimum),
	FIELD("exclusiveMaximum", read_bound, exclusive_maximum),
	FIELD("multipleOf", read_multiple_of, multiple_of),
	FIELD("minLength", read_count, min_length),
	FIELD("maxLength", read_count, max_length),
	FIELD("pattern", read_pattern, pattern),
	FIELD("prefixItems", read_schemas, prefix_items),
	FIELD("items", read_schema, items),
	FIELD("contains", read_schema, contains),
	FIELD("minItems", read_count, min_items),
	FIELD("maxItems", read_count, max_items),
	FIELD("minContains", read_count, min_contains),
	FIELD("maxContains", read_count, max_contains),
	FIELD("uniqueItems", read_flag, unique),
	FIELD("properties", read_properties, properties),
	FIELD("patternProperties", read_pattern_properties, pattern_properties),
	FIELD("additionalProperties", read_schema, additional_properties),
	FIELD("propertyNames", read_schema, property_names),
	FIELD("required", read_names, required),
	FIELD("dependentRequired", read_dependent_required, dependent_required),
	FIELD("dependentSchemas", read_properties, dependent_schemas),
	FIELD("minProperties", read_count, min_properties),
	FIELD("maxProperties", read_count, max_properties),
	FIELD("not", read_schema, negated),
	FIELD("if", read_schema, condition),
	FIELD("then", read_schema, consequence),
	FIELD("else", read_schema, alternative),
	FIELD("allOf", read_schemas, all_of),
	FIELD("anyOf", read_schemas, any_of),
	FIELD("oneOf", read_schemas, one_of),
};

static const struct keyword *keyword_named(struct str name)
{
	for (size_t i = 0; i < sizeof(keywords) / sizeof(*keywords); i++)
		if (str_is(name, keywords[i].name))
			return &keywords[i];
	return NULL;
}

static bool read_keyword(struct reader *r, const struct pointer *at, const struct json *argument,
			 struct schema *out)
{
	const struct keyword *keyword = keyword_named(at->key);

	if (keyword)
		return keyword->read(r, at, argument, (char *)out + keyword->field);
	(void)err_set(r->err, ST_INVALID, "this keyword is not supported; leave it out");
	schema_name_pointer(at, "#", r->err);
	return false;
}

static bool compile(struct reader *r, const struct pointer *at, const struct json *value,
		    struct schema *out)
{
	struct pointer in = {.up = at};
	const struct json *argument;

	*out = (struct schema){
		.refuses_all = json_kind(value) == JSON_BOOL && !json_bool(value),
		.types = ~0U,
		.max_length = INT64_MAX,
		.max_items = INT64_MAX,
		.min_contains = 1,
		.max_contains = INT64_MAX,
		.max_properties = INT64_MAX,
	};
	if (json_kind(value) == JSON_BOOL)
		return true;
	if (json_kind(value) != JSON_OBJECT)
		return refuse(r, at, "a schema: an object of keywords, true or false");
	for (size_t i = 0; json_member(value, i, &in.key, &argument); i++) {
		if (!read_keyword(r, &in, argument, out))
			return false;
	}
	return true;
}

enum status schema_compile(struct arena *a, const struct json *doc, const struct schema **out,
			   struct err *err)
{
	struct reader r = {.a = a, .err = err};
	const struct pointer at = {0};
	struct schema *root;

	if (!read_schema(&r, &at, doc, &root))
		return ST_INVALID;
	*out = root;
	return schema_link(a, doc, r.node, r.ref, err);
}

enum status schema_read(struct arena *a, struct str json, const struct schema **out,
			struct err *err)
{
	struct json *doc;

	if (json_read_exact(json, &doc, err) != JSON_FINE)
		return ST_INVALID;
	enum status status = schema_compile(a, doc, out, err);
	json_free(doc);
	return status;
}
