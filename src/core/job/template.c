/*
 * core/job/template.c - finds the profile's templates for a job, and the placeholders in them.
 */
#include "core/job/output.h"
#include "core/job/standard.h"
#include "core/job/variables.h"

bool placeholder_next(struct str *rest, struct placeholder *out)
{
	const size_t n_brace = strlen("{{");
	const int64_t open = str_find(*rest, STR_OF("{{"), 0);

	if (open < 0)
		return false;
	const struct str from = str_sub(*rest, (size_t)open, rest->n);
	const int64_t close = str_find(from, STR_OF("}}"), n_brace);

	*out = (struct placeholder){.whole = from};
	if (close >= 0) {
		out->whole.n = (size_t)close + n_brace;
		out->name = str_trim(str_sub(from, n_brace, (size_t)close - n_brace));
	}
	*rest = str_sub(from, out->whole.n, from.n);
	return true;
}

bool template_prints(struct str template, const struct job *job, const struct job_variable *v)
{
	for (struct placeholder p; placeholder_next(&template, &p);)
		if (variable_is_named(v->typed.name, p.name) &&
		    variables_find(job, p.name, v->item) == v)
			return true;
	return false;
}

struct str output_template(const struct profile *profile, const struct job *job, struct str field)
{
	const struct field_template *t = str_row(field, profile->template, profile->n_template);

	return t ? localized_text(&t->text, job->spec.locale) : str_c(nullptr);
}

static const struct localized *texts_of(const struct profile *profile, struct str field)
{
	const struct field_template *t =
		str_row(field, profile->standard->draft, profile->standard->n_draft);

	return &t->text;
}

struct str standard_template(const struct profile *profile, const struct job *job, struct str field)
{
	const struct localized *texts = texts_of(profile, field);
	struct str text = localized_text(texts, job->spec.locale);

	if (!text.p)
		text = localized_text(texts, profile->locale.tag);
	return text.p ? text : texts->translation[0].text;
}
