/*
 * io/config/profile_members.c - decides what the names in a typed profile's templates mean.
 *
 * A name that begins with a top-level member is a value of the draft, and any other is a variable.
 * {{.NAME}} and {{variables.NAME}} say so explicitly. Each template is rewritten so that a draft's
 * value is a dot and its whole path, and a variable is its plain name. So nothing that reads a
 * template needs the schema, and no job can change what a name means.
 */
#include "io/config/profile_keys.h"

#include "core/check/schema.h"
#include "core/job/output.h"

#define VARIABLE_PREFIX "variables."

static bool is_list(const struct schema *schema)
{
	return (schema->types & ~SCHEMA_NULL) == SCHEMA_ARRAY;
}

static const struct schema *schema_of(struct arena *a, const struct profile *p, struct str text)
{
	struct json_path path;

	return json_path_read(a, text, &path) ? schema_at(p->schema, path) : nullptr;
}

/* Whether every value of the schema has something at @step. */
static bool always_has(const struct schema *schema, struct json_step step)
{
	const struct schema_member *member = str_row(step.key, schema->member, schema->n_member);

	if (schema->types & SCHEMA_NULL)
		return false;
	return step.key.p ? member && member->is_required
			  : step.index != JSON_PATH_EACH && step.index < schema->min_items;
}

static struct str with_step(struct arena *a, struct str path, struct json_step step)
{
	if (step.key.p)
		return json_path_member(a, path, step.key);
	return step.index == JSON_PATH_EACH
		       ? arena_printf(a, "%s[]", path.p)
		       : arena_printf(a, "%s[%lld]", path.p, (long long)step.index);
}

bool profile_find_member(struct arena *a, const struct profile *p, struct str name,
			 struct printed_member *out, struct err *err)
{
	static const struct json_step each = {.index = JSON_PATH_EACH};
	const struct schema *schema = p->schema;
	struct json_path path = {0};

	*out = (struct printed_member){.path = STR("")};
	if (!json_path_read(a, name, &path))
		schema = nullptr;
	for (int i = 0; schema && (i < path.n || is_list(schema));) {
		const bool is_implied = is_list(schema) && (i == path.n || path.step[i].key.p);
		const struct json_step step = is_implied ? each : path.step[i++];

		out->is_optional |= !always_has(schema, step);
		if (!step.key.p && step.index == JSON_PATH_EACH) {
			if (out->list.p)
				return ERR_SET(err, false,
					       "{{%.*s}} is a list within a list; name one item of "
					       "either, such as %s[0]",
					       STR_ARG(name), out->path.p);
			out->list = out->path;
		}
		out->path = with_step(a, out->path, step);
		schema = schema_of(a, p, out->path);
	}
	if (!schema)
		return ERR_SET(err, false,
			       "output_schema has no value \"%.*s\"; correct the path, or write "
			       "{{" VARIABLE_PREFIX "%.*s}} for a variable",
			       STR_ARG(name), STR_ARG(name));
	out->is_optional |= (schema->types & SCHEMA_NULL) != 0;
	return !(schema->types & (SCHEMA_ARRAY | SCHEMA_OBJECT)) ||
	       ERR_SET(err, false,
		       "{{%.*s}} can be an object or a list; name a string, a number or a boolean",
		       STR_ARG(name));
}

/* Returns the name as rendering expects it, or the absent string. */
static struct str resolve_name(struct arena *a, const struct profile *p, struct str field,
			       struct str name, struct err *err)
{
	const bool has_dot = str_starts(name, ".");
	const struct str path = str_sub(name, has_dot, name.n);
	const struct str head = str_sub(path, 0, strcspn(path.p, ".["));
	struct printed_member member;

	if (str_eq(path, field))
		return field;
	if (!has_dot && str_starts(name, VARIABLE_PREFIX)) {
		name = str_sub(name, strlen(VARIABLE_PREFIX), name.n);
		if (str_eq(name, field) || str_starts(name, "."))
			return ERR_SET(err, str_c(nullptr),
				       "this template cannot print a variable named \"%.*s\"; "
				       "rename the variable, and add `from:` to it",
				       STR_ARG(name));
		return name;
	}
	if (!has_dot && !output_member(p, head) && !str_starts(name, "["))
		return name;
	return profile_find_member(a, p, path, &member, err) ? arena_printf(a, ".%s", member.path.p)
							     : str_c(nullptr);
}

static struct str resolve_text(struct arena *a, const struct profile *p, struct str field,
			       struct str text, struct err *err)
{
	struct buf out = BUF(SIZE_MAX / 2);
	struct str rest = text;

	/* What is no placeholder stays, so that validation reports it. */
	for (struct placeholder one; placeholder_next(&rest, &one) && one.name.n; text = rest) {
		const struct str name = resolve_name(a, p, field, arena_str(a, one.name), err);

		if (!name.p) {
			buf_release(&out);
			return name;
		}
		buf_printf(&out, "%.*s{{%.*s}}", (int)(one.whole.p - text.p), text.p,
			   STR_ARG(name));
	}
	buf_str(&out, text);
	return arena_take(a, &out);
}

void profile_resolve_templates(struct field_reader *r, const struct node *root, struct profile *p)
{
	struct field_template *all = arena_array(r->a, struct field_template, p->n_template);
	struct err err;

	for (int i = 0; i < p->n_template; i++) {
		const struct field_template *t = &p->template[i];
		const struct node *node = node_get(node_get(root, STR_OF("template")), t->field);
		struct translation *one = arena_array(r->a, struct translation, t->written.n);

		all[i] = (struct field_template){t->field, {one, t->written.n}, t->written};
		for (int k = 0; k < t->written.n; k++) {
			one[k] = t->written.translation[k];
			const struct str text = resolve_text(r->a, p, t->field, one[k].text, &err);

			if (text.p)
				one[k].text = text;
			else
				field_reject(r, localized_node(node, one[k].tag), nullptr, "%s",
					     err.text);
		}
	}
	p->template = all;
}

static bool takes_any_longer_string(const struct schema *schema)
{
	for (int i = 0; i < schema->n_branch; i++)
		if (!takes_any_longer_string(schema->branch[i]))
			return false;
	return !(schema->types & ~(SCHEMA_STRING | SCHEMA_NULL)) && !schema->n_choice &&
	       schema->max_length == INT64_MAX && !schema->pattern && !schema->format.p;
}

bool profile_allows_template(const struct profile *p, struct str field, struct err *err)
{
	const struct schema *member = output_member(p, field);

	if (p->schema->types != SCHEMA_OBJECT)
		return ERR_SET(err, false,
			       "a template is a member of the output, so output_schema must be an "
			       "object; put the value into one");
	if (p->n_template > FIELDS_MAX)
		return ERR_SET(err, false, "there are more than %d templates", FIELDS_MAX);
	if (!field.n || field.n > JSON_TREE_KEY_BYTES_MAX || str_starts(field, "."))
		return ERR_SET(err, false, "expected the name of a top-level member");
	return !member || (!p->schema->n_branch && takes_any_longer_string(member)) ||
	       ERR_SET(err, false,
		       "with text around it, \"%s\" could break output_schema; give the template a "
		       "new name, so that it adds a member and can print {{%s}}",
		       field.p, field.p);
}
