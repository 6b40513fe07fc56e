/*
 * io/config/profile_template.c - reads, stores and validates the key `template` of a profile.
 *
 * The rules guarantee that rendering (job/output.h) puts each field of the draft into the output
 * exactly once, whatever values a job has. A field that a template fixes is no part of a draft.
 */
#include "io/config/profile_keys.h"

#include "core/job/output.h"
#include "core/loop/format.h"

#include <stdlib.h>

enum { QUOTED_BYTES_MAX = 40 };

static const struct field_row text_row = {
	"text", &as_localized, MEMBER(struct field_template, text), .max = TEMPLATE_BYTES_MAX};

bool profile_read_field_texts(struct field_reader *r, const struct node *node,
			      const struct field_template **out, int *n)
{
	struct field_template *all = arena_array(r->a, struct field_template, node->n_child);

	if (node->kind != NODE_MAP)
		return field_reject(r, node, nullptr,
				    "expected a map by field; put this text under the name of its "
				    "field, or under `text:` if the profile has no fields");
	for (const struct node *field = node->child; field; field = field->next) {
		all[field->index].field = arena_str(r->a, field->key);
		field_read_value(r, &text_row, field, &all[field->index]);
		all[field->index].written = all[field->index].text;
	}
	qsort(all, (size_t)node->n_child, sizeof(*all), str_order); /* as in the stored form */
	*out = all;
	*n = node->n_child;
	return true;
}

struct node *profile_write_field_texts(struct arena *a, const struct field_template *texts, int n)
{
	struct node *map = node_new(a, NODE_MAP, str_c(nullptr));

	for (int i = 0; i < n; i++)
		node_append(map, texts[i].field,
			    as_localized.write(a, &text_row, &texts[i].written));
	return map->child ? map : nullptr;
}

static bool read_templates(struct field_reader *r, const struct field_row *row,
			   const struct node *node, void *member)
{
	struct profile *profile = member;

	return profile_read_field_texts(r, node, &profile->template, &profile->n_template);
}

static struct node *write_templates(struct arena *a, const struct field_row *row,
				    const void *member)
{
	const struct profile *profile = member;

	return profile_write_field_texts(a, profile->template, profile->n_template);
}

const struct field_type as_templates = {"map", NODE_MAP | NODE_WORD, read_templates,
					write_templates, nullptr};

/* ---- fixed fields ---- */

/* A template that has its field's placeholder in one language, or "{subject}" by mistake, is meant
 * to go around the model's text. So is any template of the main text. */
static bool is_whole_field(struct arena *a, const struct profile *p, struct str field)
{
	const struct field_template *t = str_row(field, p->template, p->n_template);
	const struct str mistake = arena_printf(a, "{%s}", field.p);

	if (!t || str_is(field, "body") || str_is(field, "text"))
		return false;
	for (int i = 0; i < t->text.n; i++) {
		struct str text = t->text.translation[i].text;

		if (str_has(text, mistake.p))
			return false;
		for (struct placeholder one; placeholder_next(&text, &one);)
			if (str_eq(one.name, field))
				return false;
	}
	return true;
}

void profile_find_fixed_fields(struct arena *a, struct profile *p)
{
	struct str *all = arena_array(a, struct str, FIELDS_MAX + 1);
	struct str *written = arena_array(a, struct str, FIELDS_MAX);
	const struct str subject = STR("subject");
	int n = 0, n_written = 0;

	if (p->schema)
		return;
	/* Any other name that `fields` lacks is more likely a typo. */
	if (is_whole_field(a, p, subject) && !str_row(subject, p->field, p->n_field))
		all[n++] = subject;
	if (n && !p->n_field)
		all[n++] = str_c(str_row(STR_OF("text"), p->template, p->n_template) ? "text"
										     : "body");
	for (int i = 0; i < p->n_field; i++)
		all[n++] = p->field[i];
	for (int i = 0; i < n; i++)
		if (!is_whole_field(a, p, all[i]))
			written[n_written++] = all[i];
	if (n_written == n || !n_written || n > FIELDS_MAX)
		return; /* in the last two cases, validation asks for a placeholder or a field */
	p->field = written;
	p->n_field = n_written;
	p->output_field = all;
	p->n_output_field = n;
}

/* ---- validation ---- */

/* What one line of a template names. */
struct line {
	int n_field;	    /* placeholders of the template's own field */
	struct str list;    /* its name, or absent */
	struct str varying; /* a list or an optional variable, or absent */
};

static bool add_value(struct line *line, struct str name, struct str list, bool is_optional,
		      struct err *err)
{
	if (list.p && line->list.p && !str_eq(list, line->list))
		return ERR_SET(err, false,
			       "names the lists \"%s\" and \"%s\"; put each on its own line",
			       line->list.p, list.p);
	if (list.p)
		line->list = list;
	if (list.p || is_optional)
		line->varying = name;
	return true;
}

static bool add_member(struct arena *a, const struct profile *profile, struct str name,
		       struct line *line, struct err *err)
{
	struct printed_member member;

	return profile_find_member(a, profile, str_sub(name, 1, name.n), &member, err) &&
	       add_value(line, name,
			 member.list.p ? arena_printf(a, ".%s", member.list.p) : member.list,
			 member.is_optional, err);
}

static bool add_placeholder(struct arena *a, const struct profile *profile, struct str field,
			    const struct placeholder *p, struct line *line, struct err *err)
{
	int n_field;
	const struct str *fields = profile_output_parts(profile, &n_field);
	const struct declaration *list, *found = declarations_find(profile, p->name, &list);

	if (!p->name.n || str_has(p->name, "{") || str_has(p->name, "}"))
		return ERR_SET(err, false, "\"%.*s\" is not a placeholder; write {{NAME}}",
			       STR_ARG(str_cut(p->whole, QUOTED_BYTES_MAX)));
	if (str_eq(p->name, field)) {
		line->n_field++;
		return true;
	}
	if (profile->schema && str_starts(p->name, "."))
		return add_member(a, profile, p->name, line, err);
	if (!profile->schema && str_row(p->name, fields, n_field))
		return ERR_SET(err, false, "{{%.*s}} is another field; use only {{%s}} here",
			       STR_ARG(p->name), field.p);
	if (!declarations_allow(profile, p->name, USE_IN_TEMPLATE, err))
		return false;
	return add_value(line, p->name, list ? list->name : str_c(nullptr),
			 found && found->value.is_optional && !found->value.default_value.p, err);
}

static bool validate_line(const struct profile *profile, struct str field, struct str text,
			  int *n_field, struct err *err)
{
	struct arena *scratch = arena_new();
	struct line line = {0};
	bool is_valid = true;

	for (struct placeholder p; is_valid && placeholder_next(&text, &p);)
		is_valid = add_placeholder(scratch, profile, field, &p, &line, err);
	const bool has_list = line.list.p != nullptr;

	arena_free(scratch);
	if (!is_valid)
		return false;
	*n_field += line.n_field;
	if (*n_field > 1)
		return ERR_SET(err, false, "{{%s}} is used twice; remove one", field.p);
	if (line.varying.p && str_is(field, "subject") && profile_fixes(profile, field))
		return ERR_SET(err, false,
			       "a subject cannot be left out or repeated, so it cannot name "
			       "{{%.*s}}, which is %s",
			       STR_ARG(line.varying),
			       has_list			       ? "in a list"
			       : str_starts(line.varying, ".") ? "optional"
							       : "optional; give it a default");
	if (line.n_field && line.varying.p)
		return ERR_SET(err, false,
			       "the line with {{%s}} cannot be left out or repeated, so it cannot "
			       "name {{%.*s}}, which is %s",
			       field.p, STR_ARG(line.varying), has_list ? "in a list" : "optional");
	return true;
}

bool profile_check_template_lines(const struct profile *profile, struct str field, struct str text,
				  int *n_field, struct err *err)
{
	const struct str one_line = str_sub(text, 0, text.n - str_ends(text, STR_OF("\n")));
	struct str line;

	if (str_is(field, "subject") && is_bad_subject(one_line))
		return ERR_SET(err, false,
			       "a subject must be one line of plain text; remove the line break or "
			       "the encoded word");
	for (int line_no = 1; str_part(&text, "\n", &line); line_no++)
		if (!validate_line(profile, field, line, n_field, err)) {
			if (line_no > 1 || text.n > 0)
				err_at(err, "line %d: ", line_no);
			return false;
		}
	return true;
}

static bool validate_text(const struct profile *profile, struct str field, struct str text,
			  struct err *err)
{
	int n_field = 0;

	if (!profile_check_template_lines(profile, field, text, &n_field, err))
		return false;
	if (n_field && profile->schema && profile_fixes(profile, field))
		return ERR_SET(err, false,
			       "output_schema has no member \"%s\" to put here; declare it, or "
			       "remove {{%s}}",
			       field.p, field.p);
	return n_field == 1 || profile_fixes(profile, field) ||
	       ERR_SET(err, false, "{{%s}} is missing; add it where the model's text belongs",
		       field.p);
}

void profile_check_templates(struct field_reader *r, const struct node *root,
			     const struct profile *p)
{
	int n_field;
	const struct str *fields = profile_output_parts(p, &n_field);
	struct err err;

	for (const struct field_template *t = p->template; t && t < p->template + p->n_template;
	     t++) {
		const struct node *node = node_get(node_get(root, STR_OF("template")), t->field);

		if (p->schema && !profile_allows_template(p, t->field, &err)) {
			field_reject(r, node, nullptr, "%s", err.text);
			continue;
		}
		if (!p->schema && !str_row(t->field, fields, n_field)) {
			field_reject(r, node, nullptr, "there is no such field; %s",
				     p->n_field ? "name one of `fields`"
						: "without `fields`, the only one is `text`");
			continue;
		}
		for (int i = 0; i < t->text.n; i++) {
			const struct translation *one = &t->text.translation[i];

			if (!validate_text(p, t->field, one->text, &err))
				field_reject(r, localized_node(node, one->tag), nullptr, "%s",
					     err.text);
		}
	}
}
