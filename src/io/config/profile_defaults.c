/*
 * io/config/profile_defaults.c - gives a profile the default checks that it does not list.
 *
 * Outside emails, and for citations, they are narrow, because nothing is known about the text.
 *
 * They are added when the file is read, and so become part of the stored version. A stored version
 * therefore runs the checks that it had, whatever today's defaults are.
 */
#include "io/config/profile_keys.h"

#include "core/check/evidence_members.h"
#include "core/check/grounding.h"
#include "core/check/placeholders.h"
#include "core/job/output.h"
#include "core/job/standard.h"

const char *const default_check_names[] = {"grounding", "no_placeholders", "subject_line",
					   "citations", nullptr};

/* A check of evidence members reads no prose, so it does not replace the default of its type. */
static bool is_listed(const struct profile *p, const char *type)
{
	for (int i = 0; i < p->n_check; i++)
		if (strcmp(p->check[i].type->name, type) == 0 && !evidence_members_of(&p->check[i]))
			return true;
	return false;
}

/* ---- the merge fields that a profile quotes ---- */

static void put_line(struct buf *out, struct str text)
{
	buf_printf(out, "%.*s\n", STR_ARG(text));
}

static void put_translations(struct buf *out, const struct localized *text)
{
	for (int i = 0; i < text->n; i++)
		put_line(out, text->translation[i].text);
}

static void put_instructions(struct buf *out, const struct profile *p)
{
	put_line(out, p->task);
	for (int i = 0; i < p->n_constraint; i++)
		put_translations(out, &p->constraint[i]);
	for (const struct check *c = p->check; c < p->check + p->n_check; c++) {
		struct str required;

		for (int i = 0; c->type->wanted && (required = c->type->wanted(c->args, i)).p; i++)
			put_line(out, required);
	}
}

static void put_templates(struct buf *out, const struct profile *p)
{
	for (int i = 0; i < p->n_template; i++)
		put_translations(out, &p->template[i].text);
	for (int i = 0; p->standard && i < p->standard->n_draft; i++)
		put_translations(out, &p->standard->draft[i].text);
	for (int language = 0; language < N_LANGUAGES; language++)
		put_line(out, p->prompt[language][ROLE_GENERATOR]);
}

static struct node *merge_fields(struct arena *a, const struct profile *p)
{
	struct node *allow = node_new(a, NODE_LIST, str_c(nullptr));
	struct buf all = BUF(INT32_MAX); /* the size of a profile is the real limit */

	put_instructions(&all, p);
	const size_t templates_at = all.n;

	put_templates(&all, p);
	const struct texts found = placeholders_merge_fields(a, buf_view(&all));

	for (int i = 0; i < found.n; i++) {
		const struct str field = found.text[i];
		/* In a template, {{name}} is draftmill's own, and a draft must not repeat it. */
		const bool is_own = field.p >= all.p + templates_at && str_starts(field, "{{");

		if (!is_own && !str_row(field, found.text, i))
			node_append(allow, str_c(nullptr), node_new(a, NODE_STRING, field));
	}
	buf_release(&all);
	return allow;
}

/* ---- the checks ---- */

/* Returns a default check in its stored form. */
static struct node *default_check(struct arena *a, const struct profile *p, const char *type)
{
	const bool is_taken = str_row(str_c(type), p->check, p->n_check) != nullptr;
	const struct str name =
		is_taken ? arena_printf(a, "default-%.*s", STR_ARG(str_c(type))) : str_c(type);
	struct node *check = node_new(a, NODE_MAP, str_c(nullptr));
	const bool is_narrow = !profile_writes_emails(p) || strcmp(type, "citations") == 0;
	struct node *allow =
		!is_narrow && strcmp(type, "no_placeholders") == 0 ? merge_fields(a, p) : nullptr;

	node_append(check, STR_OF("name"), node_new(a, NODE_STRING, name));
	node_append(check, STR_OF("type"), node_new(a, NODE_STRING, str_c(type)));
	node_append(check, STR_OF("default"), node_new(a, NODE_LITERAL, STR_OF("true")));
	if (is_narrow)
		node_append(check, STR_OF("narrow"), node_new(a, NODE_LITERAL, STR_OF("true")));
	else if (strcmp(type, "grounding") == 0)
		node_append(check, STR_OF("lenient"), node_new(a, NODE_LITERAL, STR_OF("true")));
	if (allow && allow->child)
		node_append(check, STR_OF("allow"), allow);
	return check;
}

void profile_add_default_checks(struct field_reader *r, const struct node *root,
				struct profile_keys *keys)
{
	static const struct field_row row = {"check", &as_check, .rows = check_rows};
	struct field_reader stored = {.a = r->a, .errors = r->errors, .is_stored = true};
	struct profile *p = &keys->profile;

	for (const char *const *type = default_check_names; *type; type++) {
		if ((strcmp(*type, "subject_line") == 0 && !profile_writes_emails(p)) ||
		    is_listed(p, *type) ||
		    str_row(str_c(*type), keys->disabled_checks.text, keys->disabled_checks.n))
			continue;
		struct check *all = arena_array(r->a, struct check, p->n_check + 1);

		for (int i = 0; i < p->n_check; i++)
			all[i] = p->check[i];
		if (!field_read_value(&stored, &row, default_check(r->a, p, *type),
				      &all[p->n_check]))
			return;
		p->check = all;
		p->n_check++;
	}
	if (p->has_formulas)
		checks_prefer_copying(p->check, p->n_check);
	if (profile_writes_emails(p))
		checks_review_quoted_links(p->check, p->n_check);
	if (p->n_check > CHECKS_MAX)
		field_reject(r, root, "checks",
			     "with the default checks, there are more than %d; "
			     "combine some",
			     CHECKS_MAX);
}
