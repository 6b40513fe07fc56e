/*
 * core/loop/prompt/strict_schema.c - a typed output's schema, in the subset that servers enforce.
 *
 * That subset has types, scalar enums, `anyOf`, lists, and closed objects whose members are all
 * required. An optional member therefore becomes nullable, and schema_arrange() drops that null.
 * References are inlined.
 *
 * Bounds, patterns and formats go into descriptions. One API has servers that accept and servers
 * that reject them, and some enforce `maxLength` by cutting a string off in mid-word.
 */
#include "core/check/schema.h"
#include "core/job/llm_api.h"
#include "rendering.h"

#include <inttypes.h>

/* OpenAI's limits, less what the response's own object takes. Other servers have lower ones, which
 * only a probe can find (io/llm/probe.h). */
enum { LEVELS_MAX = 9, MEMBERS_MAX = 4990, CHOICES_MAX = 1000, STRICT_BYTES_MAX = 110000 };
enum { LONG_ENUM_CHOICES = 250, LONG_ENUM_BYTES_MAX = 15000 };

struct translator {
	struct arena *a;
	struct json_out o;
	bool is_openapi; /* which has `nullable` instead of unions, and only enums of strings */
	int n_member, n_choice, n_union;
	bool has_excess_choices; /* which are only in a description */
	const char *obstacle;	 /* what the subset cannot express, or NULL */
	struct str path;	 /* of the member that has the obstacle */
};

/* One type that a schema allows. */
struct variant {
	const struct schema *schema;
	enum json_kind kind;
	int first; /* of an object: the member that is written first */
};

static const unsigned type_of[] = {[JSON_NULL] = SCHEMA_NULL,	  [JSON_BOOL] = SCHEMA_BOOLEAN,
				   [JSON_INT] = SCHEMA_INTEGER,	  [JSON_DOUBLE] = SCHEMA_NUMBER,
				   [JSON_STRING] = SCHEMA_STRING, [JSON_ARRAY] = SCHEMA_ARRAY,
				   [JSON_OBJECT] = SCHEMA_OBJECT};

/* ---- descriptions ---- */

static void add_keyword(struct buf *text, const char *keyword, struct str value)
{
	if (value.p)
		buf_printf(text, "%s%s: %.*s", text->n ? "\n" : "", keyword, STR_ARG(value));
}

static void add_count(struct buf *text, const char *keyword, int64_t n)
{
	if (n != 0 && n != INT64_MAX)
		buf_printf(text, "%s%s: %" PRId64, text->n ? "\n" : "", keyword, n);
}

static void describe(struct buf *text, const struct schema *s)
{
	buf_puts(text, text->n && s->description.n ? "\n" : "");
	buf_str(text, s->description);
	add_keyword(text, "minimum", s->minimum);
	add_keyword(text, "exclusiveMinimum", s->exclusive_minimum);
	add_keyword(text, "maximum", s->maximum);
	add_keyword(text, "exclusiveMaximum", s->exclusive_maximum);
	add_keyword(text, "multipleOf", s->multiple_of);
	add_count(text, "minLength", s->min_length);
	add_count(text, "maxLength", s->max_length);
	add_keyword(text, "pattern", s->pattern_text);
	add_keyword(text, "format", s->format);
	add_count(text, "minItems", s->min_items);
	add_count(text, "maxItems", s->max_items);
	add_keyword(text, "uniqueItems", str_c(s->unique_items ? "true" : nullptr));
	add_count(text, "minProperties", s->min_members);
	add_count(text, "maxProperties", s->max_members);
}

static void put_description(struct translator *w, struct buf *text)
{
	if (text->n)
		json_put_str(&w->o, "description", buf_view(text));
	buf_release(text);
}

/* ---- one type ---- */

static bool put_schema(struct translator *, const char *key, const struct schema *,
		       bool is_optional, int level);

static bool give_up(struct translator *w, const char *obstacle)
{
	w->obstacle = obstacle;
	return false;
}

/* OpenAI rejects a name or a choice that needs an escape, and Gemini an empty one. */
static bool is_plain(struct str json)
{
	return !str_has(json, "\\") && !str_is(json, "\"\"");
}

static bool is_number(enum json_kind kind)
{
	return kind == JSON_INT || kind == JSON_DOUBLE;
}

/* Writes the choices of this type as an `enum`, or else adds them to the @description. */
static void put_choices(struct translator *w, struct variant v, struct buf *description)
{
	bool is_enum = v.kind == JSON_STRING || (is_number(v.kind) && !w->is_openapi);
	struct buf text = BUF(SIZE_MAX / 2);
	struct json_out list = {.buf = &text};
	int n = 0;

	json_open(&list, nullptr, '[');
	for (int i = 0; i < v.schema->n_choice; i++) {
		const struct json_node *choice = v.schema->choice[i];

		if (choice->kind != v.kind && !(is_number(choice->kind) && is_number(v.kind)))
			continue;
		json_put_raw(&list, nullptr, choice->json);
		is_enum &= is_plain(choice->json);
		n++;
	}
	json_close(&list, ']');
	if (n && is_enum && w->n_choice + n <= CHOICES_MAX &&
	    (n <= LONG_ENUM_CHOICES || text.n <= LONG_ENUM_BYTES_MAX)) {
		json_put_raw(&w->o, "enum", buf_view(&text));
		w->n_choice += n;
	} else if (n) {
		add_keyword(description, "enum", buf_view(&text));
		w->has_excess_choices |= is_enum;
	}
	buf_release(&text);
}

static bool put_members(struct translator *w, struct variant v, int level)
{
	const struct schema *s = v.schema;
	struct str *name = arena_array(w->a, struct str, s->n_member);
	int n = 0;

	json_open(&w->o, "properties", '{');
	for (int i = 0; i < s->n_member; i++) {
		const struct schema_member *m = &s->member[i == 0 ? v.first : i - (i <= v.first)];

		if (!m->schema->types)
			continue;
		name[n++] = arena_str(w->a, m->name);
		if (++w->n_member > MEMBERS_MAX)
			return give_up(w, "too many members");
		if (!is_plain(json_quote(w->a, m->name)))
			return give_up(w, "a name that is empty or needs an escape");
		if (!put_schema(w, name[n - 1].p, m->schema, !m->is_required, level + 1)) {
			w->path = arena_printf(w->a, "%s%s%.*s", name[n - 1].p,
					       w->path.n ? "." : "", STR_ARG(w->path));
			return false;
		}
	}
	json_close(&w->o, '}');
	json_put_strs(&w->o, "required", name, n);
	if (!w->is_openapi)
		json_put_bool(&w->o, "additionalProperties", false);
	return (n > 0 && !s->other_member) || give_up(w, "a map or an object without properties");
}

/* Writes the keywords of a variant, and consumes the @description that its union has begun. */
static bool put_variant(struct translator *w, struct variant v, struct buf *description, int level)
{
	const struct schema *s = v.schema;

	json_put_str(&w->o, "type", str_c(json_kind_names[v.kind]));
	describe(description, s);
	put_choices(w, v, description);
	put_description(w, description);
	if (v.kind != JSON_ARRAY && v.kind != JSON_OBJECT)
		return true;
	if (s->n_choice)
		return give_up(w, "a choice among lists or objects");
	if (level > LEVELS_MAX)
		return give_up(w, "too many levels");
	if (v.kind == JSON_OBJECT)
		return put_members(w, v, level);
	if (s->n_prefix_item || !s->item)
		return give_up(w, s->n_prefix_item ? "a tuple" : "an untyped value");
	return put_schema(w, "items", s->item, false, level + 1);
}

/* ---- unions ---- */

/* Appends the variants of @s to @all, with nested unions flattened. Null is none. */
static void add_variants(struct buf *all, const struct schema *s)
{
	for (int i = 0; i < s->n_branch; i++)
		add_variants(all, s->branch[i]);
	for (enum json_kind kind = JSON_BOOL; !s->n_branch && kind <= JSON_OBJECT; kind++)
		if (s->types & type_of[kind] && !(kind == JSON_INT && s->types & SCHEMA_NUMBER))
			buf_put(all, &(struct variant){s, kind, 0}, sizeof(struct variant));
}

/* A model must choose the branch before it writes the rest, so an object's tag comes first. */
static int tag_of(const struct schema *s)
{
	for (int i = 0; i < s->n_member; i++)
		if (s->member[i].schema->n_choice == 1)
			return i;
	return 0;
}

/* Azure rejects a union of objects that begin with the same member, unless that is a tag. */
static bool begin_alike(struct variant x, struct variant y)
{
	return x.kind == JSON_OBJECT && y.kind == JSON_OBJECT && x.schema->n_member &&
	       y.schema->n_member && x.schema->member[x.first].schema->n_choice != 1 &&
	       str_eq(x.schema->member[x.first].name, y.schema->member[y.first].name);
}

static bool put_union(struct translator *w, struct variant *variant, int n, bool is_nullable,
		      int level)
{
	w->n_union++;
	json_open(&w->o, "anyOf", '[');
	for (int i = 0; i < n; i++) {
		struct buf description = BUF(SIZE_MAX / 2);

		variant[i].first = n > 1 ? tag_of(variant[i].schema) : 0;
		for (int k = 0; k < i; k++)
			if (begin_alike(variant[k], variant[i]))
				return give_up(w, "a union of objects with the same first member");
		json_open(&w->o, nullptr, '{');
		if (!put_variant(w, variant[i], &description, level))
			return false;
		json_close(&w->o, '}');
	}
	if (is_nullable)
		json_put_raw(&w->o, nullptr, STR_OF("{\"type\":\"null\"}"));
	json_close(&w->o, ']');
	return !w->is_openapi || give_up(w, "a union, which OpenAPI schemas lack");
}

/* Returns false if the subset cannot express the schema. */
static bool put_schema(struct translator *w, const char *key, const struct schema *s,
		       bool is_optional, int level)
{
	const bool is_nullable = is_optional || s->types & SCHEMA_NULL;
	struct buf all = BUF(SIZE_MAX / 2), description = BUF(SIZE_MAX / 2);
	bool is_written;

	add_variants(&all, s);

	const int n = (int)(all.n / sizeof(struct variant));
	struct variant *variant = arena_array(w->a, struct variant, n);

	if (n > 0)
		memcpy(variant, all.p, all.n);
	buf_release(&all);
	json_open(&w->o, key, '{');
	if (n > 0 && variant->schema != s)
		describe(&description, s);
	if (n == 0) {
		json_put_str(&w->o, "type", STR_OF("null"));
		is_written = (is_nullable && !w->is_openapi) || give_up(w, "a type with no value");
	} else if (n == 1 && (!is_nullable || w->is_openapi)) {
		is_written = put_variant(w, *variant, &description, level);
	} else {
		put_description(w, &description);
		is_written = put_union(w, variant, n, is_nullable, level);
	}
	if (is_nullable && w->is_openapi)
		json_put_bool(&w->o, "nullable", true);
	json_close(&w->o, '}');
	return is_written && !w->o.buf->full;
}

/* Returns why the server cannot be sent the translation, or the absent string. */
static struct str obstacle_of(struct translator *w, const struct schema *schema,
			      const struct model *model)
{
	const int unions_max =
		model->api->schema_unions_max ? model->api->schema_unions_max(model->id) : 0;

	if (model->schema_mode == SCHEMA_MODE_JSON_OBJECT || model->schema_mode == SCHEMA_MODE_NONE)
		return arena_printf(w->a, "its schema_mode is %s",
				    schema_mode_names[model->schema_mode]);
	if (!put_schema(w, nullptr, schema, false, 1) && !w->obstacle)
		return arena_printf(w->a,
				    "the schema has over %d bytes with its references inlined",
				    STRICT_BYTES_MAX);
	if (w->obstacle)
		return arena_printf(w->a, "the schema has %s%s%.*s", w->obstacle,
				    w->path.n ? " at " : "", STR_ARG(w->path));
	if (unions_max && w->n_union > unions_max)
		return arena_printf(w->a,
				    "the schema has %d unions and optional members, and %.*s "
				    "has room for %d",
				    w->n_union - 1, STR_ARG(model->id), unions_max - 1);
	return str_c(nullptr);
}

struct strict_schema strict_schema(struct arena *a, const struct schema *schema,
				   const struct model *model)
{
	struct buf text = BUF(STRICT_BYTES_MAX);
	struct translator w = {.a = a,
			       .o = {.buf = &text},
			       .is_openapi = model->schema_mode == SCHEMA_MODE_OPENAPI,
			       .n_union = 1, /* the response may have a nullable do_not_send */
			       .path = STR_OF("")};
	const struct str obstacle = obstacle_of(&w, schema, model);

	if (obstacle.p) {
		buf_release(&text);
		return (struct strict_schema){.gap = obstacle};
	}
	return (struct strict_schema){
		.json = arena_take(a, &text),
		.gap = str_c(w.has_excess_choices ? "the schema has more choices than an API takes"
						  : nullptr)};
}
