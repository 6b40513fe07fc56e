/*
 * tools/eval/file/allowed.c - compares a label with a schema.
 *
 * A label is not validated as it is, because match.h also accepts other spellings of a value, and
 * an object with only some members. In doubt, a label is allowed.
 */
#include "allowed.h"

#include "base/text/text.h"
#include "core/job/output.h"

#include <ctype.h>

#define FORBIDDEN "is not a value that the schema allows"
#define NOT_A_LIST "must be a list in JSON, such as [\"a\", \"b\"]"
#define AMBIGUOUS_NUMBER_LABEL                                                                     \
	"is ambiguous, because no label in its column shows whether the separator marks "          \
	"thousands or decimals; write it like 1250 or 1.25"
#define AMBIGUOUS_DATE_LABEL                                                                       \
	"is ambiguous, because no label in its column shows the order of day and month; write it " \
	"as yyyy-MM-dd"

static const char *objection_of(struct arena *, const struct schema *, const struct comparable *);

bool profile_has_path(const struct profile *profile, struct json_path path)
{
	const struct str key = path.n == 1 ? path.step[0].key : str_c(nullptr);
	int n;
	const struct str *part = profile_output_parts(profile, &n);

	if (!profile->schema)
		return key.p && str_row(key, part, n);
	return schema_at(profile->schema, path) || (key.p && profile_fixes(profile, key));
}

static bool accepts(struct arena *a, const struct schema *schema, struct str json)
{
	struct json_tree tree;
	struct err err;

	return json.p && json_tree_read(a, json, &tree, &err) && schema_accepts(schema, tree.root);
}

/* Returns the rule that the value breaks, as in "must be at most 10", without its period. */
static const char *violation_of(struct arena *a, const struct schema *schema, struct str json)
{
	struct json_tree tree;
	struct err err;

	if (!json_tree_read(a, json, &tree, &err))
		return FORBIDDEN;

	const struct schema_violations found = schema_violations_of(a, schema, tree.root);
	const char *rule = catalog_text(a, LANG_EN, found.violation[0].message).p;
	const char *must = strstr(rule, "must ");

	return must ? arena_printf(a, "%.*s", (int)strlen(must) - 1, must).p : FORBIDDEN;
}

static struct str ascii_upper(struct arena *a, struct str text)
{
	char *upper = arena_alloc(a, text.n);

	for (size_t i = 0; i < text.n; i++)
		upper[i] = isascii(text.p[i]) ? (char)toupper(text.p[i]) : text.p[i];
	return (struct str){upper, text.n};
}

/* A figure has so many spellings that a pattern says nothing about it. */
static bool accepts_as_string(struct arena *a, const struct schema *schema,
			      const struct comparable *label)
{
	return (label->number.p && !schema->format_pattern) || label->day.p ||
	       accepts(a, schema, json_quote(a, label->text)) ||
	       accepts(a, schema, json_quote(a, ascii_upper(a, label->text))) ||
	       accepts(a, schema, json_quote(a, text_lower(a, label->text)));
}

static bool matches_json(struct arena *a, const struct comparable *label,
			 const struct schema *schema, const struct json_node *value)
{
	struct json_tree tree;
	struct err err;

	if (!json_tree_read(a, value->json, &tree, &err))
		return true;

	const struct comparable actual = comparable_at(
		a, tree.root, schema_describe(a, schema, tree.root), (struct json_path){0});

	return label_matches(a, label, &actual, str_c(nullptr), nullptr);
}

/* Most labels spell their choice as the schema does, which is much quicker to find. */
static const char *choice_objection(struct arena *a, const struct schema *schema,
				    const struct comparable *label)
{
	for (int i = 0; i < schema->n_choice; i++)
		if (str_eq(schema->choice[i]->text, label->text))
			return nullptr;
	for (int i = 0; i < schema->n_choice; i++)
		if (matches_json(a, label, schema, schema->choice[i]))
			return nullptr;
	return "is not one of the schema's choices";
}

static const char *scalar_objection(struct arena *a, const struct schema *schema,
				    const struct comparable *label)
{
	static const struct json_node yes = {.json = STR("true")}, no = {.json = STR("false")};
	const bool wants_number = schema->types & (SCHEMA_INTEGER | SCHEMA_NUMBER);

	if (label->is_ambiguous && label->number.p && wants_number)
		return AMBIGUOUS_NUMBER_LABEL;
	if (label->is_ambiguous && !label->number.p && str_starts(schema->format, "date"))
		return AMBIGUOUS_DATE_LABEL;
	if (wants_number && label->number.p &&
	    (str_is(label->unit, "%") || accepts(a, schema, label->number)))
		return nullptr;
	if (wants_number && accepts(a, schema, label->text))
		return nullptr; /* it has more digits than a variable may have */
	if (schema->types & SCHEMA_BOOLEAN &&
	    (matches_json(a, label, schema, &yes) || matches_json(a, label, schema, &no)))
		return nullptr;
	if (schema->types & SCHEMA_STRING && accepts_as_string(a, schema, label))
		return nullptr;
	if (wants_number)
		return label->number.p ? violation_of(a, schema, label->number) : "is not a number";
	if (label->number.p && str_starts(schema->format, "date"))
		return "is a number, and not a date; give its cell the format of a date";
	if (schema->types & SCHEMA_STRING)
		return violation_of(a, schema, json_quote(a, label->text));
	return schema->types & SCHEMA_ARRAY ? NOT_A_LIST : FORBIDDEN;
}

static const char *items_objection(struct arena *a, const struct schema *item,
				   const struct comparable *label)
{
	for (const struct comparable *c = label->child; c < label->child + label->n_child; c++) {
		const char *why = objection_of(a, item, c);

		if (why)
			return arena_printf(a, "has an item that %s", why).p;
	}
	return nullptr;
}

/* A null also stands for a member that the output leaves out. */
static const char *members_objection(struct arena *a, const struct schema *schema,
				     const struct comparable *label)
{
	for (const struct comparable *c = label->child; c < label->child + label->n_child; c++) {
		const struct schema_member *member =
			str_row(c->key, schema->member, schema->n_member);
		const struct schema *allowed = member ? member->schema : schema->other_member;

		if (c->kind == JSON_NULL && !(member && member->is_required))
			continue;

		const char *why =
			allowed ? objection_of(a, allowed, c) : "the schema does not have";

		if (why)
			return arena_printf(a, "has a member \"%.*s\" that %s", STR_ARG(c->key),
					    why)
				.p;
	}
	return nullptr;
}

static const char *objection_of(struct arena *a, const struct schema *schema,
				const struct comparable *label)
{
	if (!schema || schema == &schema_anything)
		return nullptr;
	if (schema->n_branch) {
		for (int i = 1; i < schema->n_branch; i++)
			if (!objection_of(a, schema->branch[i], label))
				return nullptr;
		return objection_of(a, schema->branch[0], label);
	}
	if (schema->n_choice)
		return choice_objection(a, schema, label);
	if (label->kind == JSON_NULL)
		return schema->types & SCHEMA_NULL ? nullptr
						   : "is null, but the schema needs a value";
	if (label->kind == JSON_OBJECT && schema->types & SCHEMA_OBJECT)
		return members_objection(a, schema, label);
	if (label->kind != JSON_ARRAY || !(schema->types & SCHEMA_ARRAY))
		return scalar_objection(a, schema, label);
	if (label->n_child < schema->min_items || label->n_child > schema->max_items)
		return "has more or fewer items than the schema allows";
	return schema->n_prefix_item ? nullptr : items_objection(a, schema->item, label);
}

static bool may_be_absent(const struct schema *root, struct json_path path)
{
	for (int i = 0; i < path.n; i++) {
		const struct schema *parent = schema_at(root, (struct json_path){path.step, i});
		const struct schema_member *member =
			parent && path.step[i].key.p
				? str_row(path.step[i].key, parent->member, parent->n_member)
				: nullptr;

		if (!member || !member->is_required || parent->types != SCHEMA_OBJECT)
			return true;
	}
	return false;
}

/* Several branches of a union may have the path, and schema_at() knows only the first. */
static const char *objection_below(struct arena *a, const struct schema *schema,
				   struct json_path path, const struct comparable *label)
{
	const char *why = FORBIDDEN;

	if (!schema || path.n == 0)
		return objection_of(a, schema, label);
	if (!schema->n_branch)
		return objection_below(a, schema_at(schema, (struct json_path){path.step, 1}),
				       (struct json_path){path.step + 1, path.n - 1}, label);
	for (int i = 0; i < schema->n_branch && why; i++)
		if (schema_at(schema->branch[i], path))
			why = objection_below(a, schema->branch[i], path, label);
	return why;
}

const char *label_objection(struct arena *a, const struct profile *profile, struct json_path path,
			    const struct comparable *label)
{
	const struct schema *schema = profile->schema;

	if (!schema)
		return label->kind == JSON_NULL ? "is null, but every output has this field"
						: nullptr;
	if (path.n == 1 && path.step[0].key.p &&
	    str_row(path.step[0].key, profile->template, profile->n_template))
		return nullptr; /* the schema describes only the part that the model writes */
	if (!path_selects_list(path))
		return label->kind == JSON_NULL && may_be_absent(schema, path)
			       ? nullptr
			       : objection_below(a, schema, path, label);
	if (label->kind != JSON_ARRAY)
		return NOT_A_LIST;
	for (const struct comparable *c = label->child; c < label->child + label->n_child; c++) {
		const char *why = objection_below(a, schema, path, c);

		if (why)
			return arena_printf(a, "has an item that %s", why).p;
	}
	return nullptr;
}
