/*
 * core/job/output/validate.c - rejects the jobs and drafts from which no safe output can be
 * rendered.
 *
 * The values that a template prints are validated twice, by the rule in printed.c: at intake,
 * before a model is paid, and with the draft that is about to be released. A subject becomes an
 * email header, so it must stay one plain line.
 */
#include "printed.h"

#include "base/format/markdown.h"
#include "base/text/text.h"
#include "core/check/raw_html.h"
#include "core/check/schema.h"
#include "core/job/values.h"

static const struct str SUBJECT = STR("subject");

bool is_bad_subject(struct str text)
{
	int32_t c;

	for (size_t at = 0; (c = text_next(text, &at)) >= 0;)
		if (is_line_break(c))
			return true;
	return text_encoded_word(text).n > 0;
}

/* ---- jobs ---- */

static bool is_printed(const struct rendered *rendered, const struct job_variable *v)
{
	for (int i = 0; i < rendered->n_printed; i++)
		if (rendered->printed[i].variable == v)
			return true;
	return false;
}

bool output_prints(const struct profile *profile, const struct job *job,
		   const struct job_variable *v)
{
	struct arena *scratch = arena_new();
	const struct filling with = {.job = job, .members = members_of(scratch, profile, nullptr)};
	bool is_found = false;

	for (int i = 0; i < profile->n_template && !is_found; i++) {
		const struct str field = profile->template[i].field;
		const struct rendered rendered = render_field(
			scratch, with, field, output_template(profile, job, field), STR_OF(""));

		is_found = is_printed(&rendered, v);
	}
	arena_free(scratch);
	return is_found;
}

/* Returns a variable that shares a line of @template with @v and has no value. May be absent. */
static struct str missing_neighbor(const struct screening *s, struct str template,
				   const struct job_variable *v)
{
	for (struct str line; str_part(&template, "\n", &line);) {
		if (!template_prints(line, s->job, v))
			continue;
		for (struct placeholder p; placeholder_next(&line, &p);)
			if (!members_find(s->members, s->job, p.name, v->item))
				return p.name;
	}
	return str_c(nullptr);
}

/* Printing such a line with a gap could change its meaning, so the profile has to decide. */
static bool keeps_required_values(struct screening *s, struct str template,
				  const struct rendered *rendered)
{
	const struct job *job = s->job;

	for (const struct job_variable *v = job->variable; v < job->variable + job->n_variable;
	     v++) {
		if (!v->declaration || v->declaration->value.is_optional || is_printed(rendered, v))
			continue;
		const struct str missing = missing_neighbor(s, template, v);

		if (missing.p)
			return ERR_IN_VARIABLE(
				s->err, false, missing,
				"has no value, so the template for %s would lose its line with %s; "
				"give it a default in the profile, or a line of its own",
				rendered->field.p, v->typed.name.p);
	}
	return true;
}

enum dead_reason validate_template(struct screening *s, struct str field, struct str template,
				   struct str draft)
{
	const struct job *job = s->job;
	struct str rest = template;

	/* If variables are declared, only optional ones can be missing at this point. */
	for (struct placeholder p; !s->profile->n_variable && placeholder_next(&rest, &p);)
		if (!str_eq(p.name, field) && !is_member(s->members, p.name) &&
		    !variables_find(job, p.name, -1))
			return variables_missing(job, p.name, "the profile's template", s->err);

	const struct rendered rendered =
		render_field(s->scratch, (struct filling){.job = job, .members = s->members}, field,
			     template, draft);

	if (!rendered.text.p)
		return ERR_IN(s->err, DEAD_too_large, "variables",
			      "with these values, the template for %s exceeds %d KiB; "
			      "shorten them",
			      field.p, FRAME_BYTES_MAX >> 10);
	if (!keeps_required_values(s, template, &rendered))
		return DEAD_missing_field;
	if (str_eq(field, SUBJECT) && profile_fixes(s->profile, field) &&
	    !text_trim(rendered.text).n)
		return ERR_IN(s->err, DEAD_missing_field, "variables",
			      "with these values, the subject is empty; add words to its template");
	return printed_validate(s, &rendered) && printed_validate_members(s, &rendered)
		       ? DEAD_NONE
		       : DEAD_out_of_range;
}

static enum dead_reason validate_field(struct screening *s, struct str field, struct str draft)
{
	const struct job *job = s->job;
	const struct str template = output_template(s->profile, job, field);

	if (!template.p) {
		(void)err_set(s->err, ST_INVALID,
			      "the profile has no template for %s in %s; add "
			      "template.%s.%s or template.%s.default",
			      field.p, job->spec.locale.p ? job->spec.locale.p : "en", field.p,
			      job->spec.language_code.p ? job->spec.language_code.p : "en",
			      field.p);
		err_in(s->err, "language");
		err_set_code(s->err, "no_template");
		return DEAD_out_of_range;
	}
	return validate_template(s, field, template, draft);
}

/* Returns what the template of @field goes around. It is absent if a typed draft lacks that. */
static struct str inner_part(const struct profile *profile, const struct answer *draft,
			     struct str field)
{
	if (!profile->schema)
		return answer_part(draft, field);
	if (profile_fixes(profile, field))
		return STR_OF("");
	const struct json_node *node = json_node_get(draft->field->node, field);

	return node && node->kind == JSON_STRING ? node->text : str_c(nullptr);
}

/* @draft is NULL at intake. */
static enum dead_reason validate_fields(const struct profile *profile, const struct job *job,
					const struct answer *draft, struct doubt *doubt,
					struct err *err)
{
	enum dead_reason reason = DEAD_NONE;

	if (!profile->n_template)
		return DEAD_NONE;
	struct screening s = screening_new(job, profile, err);

	s.doubt = doubt;
	s.members = members_of(s.scratch, profile, draft);
	for (int i = 0; i < profile->n_template && reason == DEAD_NONE; i++) {
		const struct str field = profile->template[i].field;
		const struct str any = str_c(profile_fixes(profile, field) ? "" : ANY_DRAFT);
		const struct str part = draft ? inner_part(profile, draft, field) : any;

		if (part.p || !profile->schema)
			reason = validate_field(&s, field, part);
	}
	arena_free(s.scratch);
	return reason;
}

enum dead_reason output_validate_job(const struct profile *profile, const struct job *job,
				     struct doubt *doubt, struct err *err)
{
	return validate_fields(profile, job, nullptr, doubt, err);
}

/* ---- typed drafts in their templates ---- */

/* Each value with markup makes the parser read the whole text, so there is a limit to that. */
static bool is_contained(struct str text, struct span value, size_t *n_read)
{
	enum { READ_BYTES_MAX = 8 << 20 };
	const struct str own = span_text(text, value);

	if (!own.n || (text_is_word(text_at(own, 0)) && !str_has_any(own, "\\`*_~[]()<>|!&\r\n")))
		return true;
	return (*n_read += text.n) <= READ_BYTES_MAX &&
	       markdown_is_contained(str_sub(text, 0, (size_t)value.at), own,
				     str_sub(text, (size_t)span_end(value), text.n));
}

static bool is_markdown_contained(struct arena *a, const struct profile *profile,
				  const struct job *job, const struct answer *draft)
{
	const struct filling with = {job, members_of(a, profile, draft), .escapes = true};
	size_t n_read = 0;

	for (int i = 0; i < profile->n_template; i++) {
		const struct str field = profile->template[i].field;
		const struct str part = inner_part(profile, draft, field);

		if (!part.p || !render_escapes(a, profile, field))
			continue;
		const struct rendered all =
			render_field(a, with, field, output_template(profile, job, field), part);

		if (!is_contained(all.text, all.draft, &n_read))
			return false;
		for (int k = 0; k < all.n_member; k++)
			if (!is_contained(all.text, all.member[k].span, &n_read))
				return false;
	}
	return true;
}

/* Whether an email's subject or body shows nothing, or nothing but its template. */
static bool is_missing(const struct answer *draft, const struct answer *output, struct str name)
{
	const struct json_node *own = json_node_get(draft->field->node, name);

	return is_blank(own && own->kind == JSON_STRING ? own->text : answer_part(output, name));
}

static enum message_id misfit_of(struct arena *a, const struct profile *profile,
				 const struct job *job, const struct answer *draft)
{
	struct err unused;
	const enum dead_reason reason =
		validate_fields(profile, job, draft, &(struct doubt){0}, &unused);
	const struct answer output = output_render(a, profile, job, draft);
	const struct str subject = answer_part(&output, SUBJECT);

	if (reason == DEAD_too_large || output.field->node->kind != JSON_OBJECT)
		return MSG_output_too_long;
	if ((profile->send || output_template(profile, job, SUBJECT).p) && is_bad_subject(subject))
		return MSG_bad_subject;
	if (reason == DEAD_missing_field ||
	    (profile_writes_emails(profile) &&
	     (is_missing(draft, &output, SUBJECT) || is_missing(draft, &output, STR_OF("body")))))
		return MSG_value_needed;
	if (reason != DEAD_NONE)
		return MSG_value_joins_template;
	/* An open tag swallows what follows it, so the rest is judged after the repair. */
	return output_has_raw_html(profile, draft) || is_markdown_contained(a, profile, job, draft)
		       ? MSG_NONE
		       : MSG_uncontained_markdown;
}

/* Tells why a typed draft makes no output or no email. One that breaks its schema is repaired
 * first. */
static enum message_id find_misfit(const struct profile *profile, const struct job *job,
				   const struct answer *draft)
{
	const struct json_node *root = fields_root(draft->field, draft->n_field);

	if (!profile->schema || !(profile->n_template || profile_writes_emails(profile)) || !root ||
	    !schema_accepts(profile->schema, root))
		return MSG_NONE;
	struct arena *scratch = arena_new();
	const enum message_id misfit = misfit_of(scratch, profile, job, draft);

	arena_free(scratch);
	return misfit;
}

/* ---- releases ---- */

bool output_may_release(const struct profile *profile, const struct job *job,
			const struct answer *draft, struct err *err)
{
	const struct json_node *root = fields_root(draft->field, draft->n_field);

	if (profile->schema && !(root && schema_accepts(profile->schema, root)))
		return ERR_SET(err, false, "the output does not match the profile's schema");

	/* An earlier version may have stored a draft with a defect. */
	enum message_id refusal = output_find_display_defect(profile, job, draft).message.id;

	if (refusal == MSG_NONE)
		refusal = find_misfit(profile, job, draft);
	if (output_has_raw_html(profile, draft))
		refusal = MSG_raw_html;
	if (refusal != MSG_NONE)
		return ERR_SET(err, false, "%.*s",
			       STR_ARG(catalog_entry(LANG_EN, message_id_names[refusal], "")));
	struct doubt doubt = {0};

	stakes_doubt_names(job, &doubt);
	if (!variables_recheck(job, err) ||
	    validate_fields(profile, job, draft, &doubt, err) != DEAD_NONE)
		return false;
	return !doubt.why || job->stakes == STAKES_HIGH ||
	       ERR_IN_VARIABLE(err, false, doubt.variable,
			       "needs a review, but the job was accepted without "
			       "high stakes; submit a revision");
}

/* ---- drafts ---- */

static struct check with_free_name(struct arena *a, const struct profile *profile,
				   const struct job *job, const struct check *model)
{
	struct check check = *model;

	/* Results are stored by name, and a listed check may have this one. */
	for (int no = 2; str_row(check.name, profile->check, profile->n_check) ||
			 str_row(check.name, job->spec.check, job->spec.n_check);
	     no++)
		check.name = arena_printf(a, "%s-%d", model->name.p, no);
	return check;
}

const struct check *output_own_checks(struct arena *a, const struct profile *profile,
				      const struct job *job, int *n)
{
	struct check *check = arena_array(a, struct check, OWN_CHECKS_MAX);

	*n = 0;
	if (profile->schema)
		check[(*n)++] = with_free_name(a, profile, job, &schema_check);
	if (profile->format == OUTPUT_MARKDOWN)
		check[(*n)++] = with_free_name(a, profile, job, &raw_html_check);
	return check;
}

/* Unlike placeholder_next(), this is not misled by stray braces. */
static bool has_placeholder(struct str text, struct str name)
{
	for (int64_t at = 0; (at = str_find(text, STR_OF("{{"), (size_t)at)) >= 0; at++) {
		size_t end = (size_t)at + strlen("{{");

		while (end < text.n && text.p[end] == ' ')
			end++;
		if (!str_eq(str_sub(text, end, name.n), name))
			continue;
		for (end += name.n; end < text.n && text.p[end] == ' ';)
			end++;
		if (str_starts(str_sub(text, end, text.n), "}}"))
			return true;
	}
	return false;
}

static struct draft_defect placeholder_defect(struct arena *a, struct str field, struct str name)
{
	const struct str placeholder = arena_printf(a, "{{%.*s}}", STR_ARG(name));

	return (struct draft_defect){field, CHECK_MESSAGE(a, MSG_template_placeholder,
							  {"placeholder", .text = placeholder})};
}

/* Searches one field of a draft for the placeholders of all templates. */
static struct draft_defect find_placeholder(struct arena *a, const struct profile *profile,
					    const struct job *job, struct str field,
					    struct str text)
{
	for (int i = 0; i < profile->n_template; i++) {
		struct str template = output_template(profile, job, profile->template[i].field);

		for (struct placeholder p; placeholder_next(&template, &p);)
			if (has_placeholder(text, p.name))
				return placeholder_defect(a, field, p.name);
	}
	return (struct draft_defect){0};
}

/* The one part of a typed draft has all of its values and keys. */
static struct str written_part(struct arena *a, const struct profile *profile,
			       const struct answer *draft, struct str name)
{
	return fields_root(draft->field, draft->n_field) ? answer_words(a, profile, draft)
							 : answer_part(draft, name);
}

/* A source may have a placeholder, and an evidence member then has to copy it. */
static struct str without_quotations(struct arena *a, const struct profile *profile,
				     const struct answer *draft, struct str words)
{
	const struct json_node *root = fields_root(draft->field, draft->n_field);
	char *copy = memcpy(arena_alloc(a, words.n), words.p, words.n);

	for (int i = 0; root && i < root->size; i++)
		if (profile_is_quotation(profile, root[i].path))
			memset(copy + root[i].span.at, ' ', (size_t)root[i].span.n);
	return (struct str){copy, words.n};
}

struct draft_defect output_find_defect(struct arena *a, const struct profile *profile,
				       const struct job *job, const struct answer *draft)
{
	struct draft_defect defect = {0};
	int n_field;
	const struct str *field = profile_parts(profile, &n_field);

	if (is_bad_subject(span_text(draft->text, subject_of(draft->field, draft->n_field))))
		return (struct draft_defect){SUBJECT, {.id = MSG_bad_subject}};
	for (int i = 0; i < n_field && job->is_masked; i++)
		if (str_has(written_part(a, profile, draft, field[i]), PRIVACY_MASK))
			return (struct draft_defect){
				field[i], CHECK_MESSAGE(a, MSG_mask_in_draft,
							{"mask", .text = STR(PRIVACY_MASK)})};
	for (int i = 0; i < n_field && profile->n_template && !defect.field.p; i++) {
		const struct str text = written_part(a, profile, draft, field[i]);

		if (str_has(text, "{{"))
			defect = find_placeholder(a, profile, job, field[i],
						  without_quotations(a, profile, draft, text));
	}
	if (!defect.field.p && (defect.message.id = find_misfit(profile, job, draft)) != MSG_NONE)
		defect.field = STR_OF("text");
	return defect.field.p ? defect : output_find_display_defect(profile, job, draft);
}
