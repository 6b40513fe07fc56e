/*
 * loop/output/validate.c - rejects the jobs and drafts from which no safe output can be rendered.
 *
 * No check and no critic reads the text that a template adds, so its values are validated at
 * intake. A subject becomes an email header, so it must stay one plain line.
 */
#include "loop/output.h"

#include "base/text.h"
#include "check/link.h"
#include "loop/format.h"
#include "loop/job/bind.h"

static const struct str SUBJECT = STR("subject");

struct span subject_defect(struct str text)
{
	int32_t c;

	for (size_t from = 0, at = 0; (c = text_next(text, &at)) >= 0; from = at)
		if ((c >= '\n' && c <= '\r') || c == 0x85 || c == 0x2028 || c == 0x2029)
			return span_between((int64_t)from, (int64_t)at);
	return text_encoded_word(text);
}

/* ---- jobs ---- */

static enum dead_reason validate_value(const struct variable *v, struct str field, struct err *err)
{
	if (str_eq(field, SUBJECT) && subject_defect(v->value).n)
		return ERR_SET(err, DEAD_out_of_range,
			       "variables.%.*s: has a line break or an encoded word (=?...?=), but "
			       "the template puts it into the subject; remove that part",
			       STR_ARG(v->name));
	if (v->type == VARIABLE_STRING && link_occurs_in(v->value))
		return ERR_SET(err, DEAD_out_of_range,
			       "variables.%.*s: has a link or an email address, which the template "
			       "would print unchecked; remove it, or declare the variable with "
			       "type url or email",
			       STR_ARG(v->name));
	return DEAD_NONE;
}

bool template_prints(struct str template, const struct job *job, const struct job_variable *v)
{
	for (struct placeholder p; placeholder_next(&template, &p);)
		if (variable_is_named(v->typed.name, p.name) &&
		    variables_find(job, p.name, v->item) == v)
			return true;
	return false;
}

static enum dead_reason validate_values(const struct profile *profile, const struct job *job,
					struct str field, struct str template, struct err *err)
{
	enum dead_reason reason = DEAD_NONE;
	struct str rest = template;

	/* If variables are declared, only optional ones can be missing at this point. */
	for (struct placeholder p; !profile->n_variable && placeholder_next(&rest, &p);)
		if (!str_eq(p.name, field) && !variables_find(job, p.name, -1))
			return variables_missing(job, p.name, "the profile's template", err);
	for (int i = 0; i < job->n_variable && reason == DEAD_NONE; i++)
		if (template_prints(template, job, &job->variable[i]))
			reason = validate_value(&job->variable[i].typed, field, err);
	return reason;
}

static enum dead_reason validate_field(struct arena *scratch, const struct profile *profile,
				       const struct job *job, struct str field, struct err *err)
{
	const struct str template = output_template(profile, job, field);

	if (!template.p)
		return ERR_SET(err, DEAD_out_of_range,
			       "language: the profile has no template for %s in %s; add "
			       "template.%s.%s or template.%s.default",
			       field.p, job->spec.locale.p ? job->spec.locale.p : "en", field.p,
			       job->spec.language_code.p ? job->spec.language_code.p : "en",
			       field.p);
	const enum dead_reason reason = validate_values(profile, job, field, template, err);

	if (reason == DEAD_NONE && !output_frame(scratch, profile, job, field).before.p)
		return ERR_SET(err, DEAD_too_large,
			       "variables: with these values, the template for %s exceeds %d KiB; "
			       "shorten them",
			       field.p, FRAME_BYTES_MAX >> 10);
	return reason;
}

enum dead_reason output_validate_job(const struct profile *profile, const struct job *job,
				     struct err *err)
{
	struct arena *scratch = profile->n_template ? arena_new() : NULL;
	enum dead_reason reason = DEAD_NONE;

	for (int i = 0; i < profile->n_template && reason == DEAD_NONE; i++)
		reason = validate_field(scratch, profile, job, profile->template[i].field, err);
	arena_free(scratch);
	return reason;
}

/* ---- drafts ---- */

/* Returns the first placeholder called @name in @text, or an absent string. Unlike
 * placeholder_next(), it is not misled by stray braces. */
static struct str find_placeholder(struct str text, struct str name)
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
			return str_sub(text, (size_t)at, end + strlen("}}") - (size_t)at);
	}
	return str_c(NULL);
}

static struct draft_defect find_placeholders(struct arena *a, struct str template,
					     const struct answer *draft, struct str field)
{
	for (struct placeholder p; placeholder_next(&template, &p);) {
		const struct str found = find_placeholder(answer_part(draft, field), p.name);

		if (found.p)
			return (struct draft_defect){
				field,
				span_of(draft->text, found),
				{arena_printf(
					 a,
					 "The text must not contain {{%.*s}}. Placeholders are "
					 "filled in only in the template.",
					 STR_ARG(p.name)),
				 arena_printf(a,
					      "文章に {{%.*s}} を含めないでください。"
					      "値が入るのは定型文の中だけです。",
					      STR_ARG(p.name))}};
	}
	return (struct draft_defect){0};
}

struct draft_defect output_find_defect(struct arena *a, const struct profile *profile,
				       const struct job *job, const struct answer *draft)
{
	const struct span subject = subject_of(draft->field, draft->n_field);
	const struct span in_subject = subject_defect(span_text(draft->text, subject));
	struct draft_defect defect = {0};
	int n_field;
	const struct str *field = format_parts(profile, &n_field);

	if (in_subject.n)
		return (struct draft_defect){
			SUBJECT,
			{subject.at + in_subject.at, in_subject.n},
			{STR("The subject must be one line of plain text."),
			 STR("件名は、改行や符号化のない1行にしてください。")}};
	if (!profile->n_template || !str_has(draft->text, "{{"))
		return defect;
	for (int i = 0; i < profile->n_template; i++) {
		const struct str template =
			output_template(profile, job, profile->template[i].field);

		for (int k = 0; k < n_field && !defect.field.p; k++)
			defect = find_placeholders(a, template, draft, field[k]);
	}
	return defect;
}
