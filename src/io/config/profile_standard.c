/*
 * io/config/profile_standard.c - reads, stores and validates the key `standard_text` of a profile.
 */
#include "io/config/profile_keys.h"

#include "core/job/standard.h"

static const struct field_type as_condition, as_draft;

/* clang-format off */
static const struct field_row condition_rows[] = {
	{"variable", &as_text, "Variable to test, which may be private.",
	 MEMBER(struct standard_condition, variable), .required = true, .max = RULE_BYTES_MAX},
	PREDICATE_ROWS(struct standard_condition),
	{0},
};

/* A profile's `standard` points to the first member. */
struct standard_keys {
	struct standard_text text;
};

const struct field_row standard_rows[] = {
	{"when", &as_condition,
	 "Conditions that a job must all meet to get the text. Without any, every job gets it.",
	 LIST(struct standard_keys, text.when, text.n_when), .rows = condition_rows,
	 .max_items = STANDARD_CONDITIONS_MAX},
	{"draft", &as_draft,
	 "The text of each field, written like a template but without private variables. Each is a "
	 "string in the profile's language, or a map by language.",
	 MEMBER(struct standard_keys, text), .required = true},
	{0},
};
/* clang-format on */

static bool read_condition(struct field_reader *r, const struct field_row *row,
			   const struct node *node, void *member)
{
	struct standard_condition *condition = member;

	return field_read(r, condition_rows, node, condition) &&
	       profile_complete_predicate(r, node, &condition->test);
}

static bool read_draft(struct field_reader *r, const struct field_row *row, const struct node *node,
		       void *member)
{
	struct standard_text *text = member;

	return profile_read_field_texts(r, node, &text->draft, &text->n_draft);
}

static struct node *write_draft(struct arena *a, const struct field_row *row, const void *member)
{
	const struct standard_text *text = member;

	return profile_write_field_texts(a, text->draft, text->n_draft);
}

static bool read_standard(struct field_reader *r, const struct field_row *row,
			  const struct node *node, void *member)
{
	struct standard_keys *keys = arena_alloc(r->a, sizeof(*keys));

	*(const struct standard_text **)member = &keys->text;
	return field_read(r, standard_rows, node, keys);
}

static struct node *write_standard(struct arena *a, const struct field_row *row, const void *member)
{
	const struct standard_text *text = *(const struct standard_text *const *)member;

	return text ? field_write_map(a, row, text) : nullptr;
}

static const struct field_type as_condition = {"map", NODE_MAP, read_condition, field_write_map,
					       nullptr};
static const struct field_type as_draft = {"map", NODE_MAP | NODE_WORD, read_draft, write_draft,
					   nullptr};
const struct field_type as_standard = {"map", NODE_MAP, read_standard, write_standard, nullptr};

/* ---- validation ---- */

static bool validate_text(const struct profile *profile, struct str field, struct str text,
			  struct err *err)
{
	int n_field;
	const struct str *fields = profile_output_parts(profile, &n_field);
	struct str rest = text;

	for (struct placeholder p; placeholder_next(&rest, &p);) {
		const struct declaration *list, *found = declarations_find(profile, p.name, &list);

		if (str_row(p.name, fields, n_field))
			return ERR_SET(
				err, false,
				"{{%.*s}} is a field; write the whole text here, and put the "
				"text around it under `template`",
				STR_ARG(p.name));
		if (found && found->value.is_private && !found->is_implied)
			return ERR_SET(
				err, false,
				"{{%.*s}} is private, and models see this text; put it under "
				"`template`",
				STR_ARG(p.name));
	}
	return profile_check_template_lines(profile, field, text, &(int){0}, err);
}

static void check_draft(struct field_reader *r, const struct node *node, const struct profile *p)
{
	const struct field_template *draft = p->standard->draft;
	int n_field;
	const struct str *fields = profile_parts(p, &n_field);
	const int n_before = r->errors->n;
	struct err err;

	for (const struct field_template *t = draft; t < draft + p->standard->n_draft; t++) {
		const struct node *texts = node_get(node, t->field);

		if (profile_fixes(p, t->field)) {
			field_reject(
				r, texts, nullptr,
				"template.%s is the whole field for every job; remove this key",
				t->field.p);
			continue;
		}
		if (!str_row(t->field, fields, n_field)) {
			field_reject(r, texts, nullptr, "a draft has no such field; %s",
				     p->n_field ? "name one of `fields`"
						: "without `fields`, the only one is `text`");
			continue;
		}
		for (int i = 0; i < t->text.n; i++)
			if (!validate_text(p, t->field, t->text.translation[i].text, &err))
				field_reject(r, localized_node(texts, t->text.translation[i].tag),
					     nullptr, "%s", err.text);
	}
	for (int i = 0; i < n_field && r->errors->n == n_before; i++)
		if (!str_row(fields[i], draft, p->standard->n_draft))
			field_reject(r, node, nullptr, "has no %s; add a text for each field",
				     fields[i].p);
}

void profile_check_standard(struct field_reader *r, const struct node *root,
			    const struct profile *p)
{
	const struct node *node = node_get(root, STR_OF("standard_text"));

	if (p->schema) {
		field_reject(r, node, nullptr,
			     "cannot be used with output_schema; remove it, and supply a draft "
			     "with the jobs that need no model");
		return;
	}
	for (int i = 0; i < p->standard->n_when; i++)
		profile_check_condition(r, node_item(node_get(node, STR_OF("when")), i), p,
					p->standard->when[i].variable, &p->standard->when[i].test);
	check_draft(r, node_get(node, STR_OF("draft")), p);
}
