/*
 * core/check/job_spec.c - looks up the variables and the language of a job spec.
 */
#include "core/check/job_spec.h"

#include <ctype.h>
#include <strings.h>

struct str job_spec_variable(const struct job_spec *spec, struct str name)
{
	const struct variable *v = str_row(name, spec->variable, spec->n_variable);

	for (int i = 0; !v && i < spec->n_variable; i++) {
		const struct str other = spec->variable[i].name;

		if (other.n == name.n && strncasecmp(other.p, name.p, name.n) == 0)
			v = &spec->variable[i];
	}
	return v ? v->value : (struct str){0};
}

struct str variable_label(const struct variable *v)
{
	return v->label.p ? v->label : v->name;
}

bool variable_is_under(struct str name, struct str wanted)
{
	size_t i = 0;

	for (size_t at = 0; at < wanted.n; at++, i++) {
		if (i < name.n && name.p[i] == '[' && wanted.p[at] != '[')
			while (i < name.n && name.p[i++] != ']')
				continue;
		if (i == name.n ||
		    tolower((unsigned char)name.p[i]) != tolower((unsigned char)wanted.p[at]))
			return false;
	}
	return i == name.n || name.p[i] == '[' || name.p[i] == '.';
}

const struct variable *job_spec_next_leaf(const struct job_spec *spec, struct str wanted,
					  const struct variable *previous)
{
	for (int i = previous ? (int)(previous - spec->variable) + 1 : 0; i < spec->n_variable; i++)
		if (variable_is_under(spec->variable[i].name, wanted))
			return &spec->variable[i];
	return nullptr;
}

bool job_spec_has_other_language(const struct job_spec *spec)
{
	return spec->language_code.p && spec->language != LANG_JA &&
	       !str_is(spec->language_code, "en");
}

struct str job_spec_language_code(const struct job_spec *spec)
{
	if (job_spec_has_other_language(spec))
		return spec->language_code;
	return spec->language == LANG_JA ? STR_OF("ja") : STR_OF("en");
}

struct str job_spec_language_name(const struct job_spec *spec)
{
	if (job_spec_has_other_language(spec))
		return spec->language_name;
	return spec->language == LANG_JA ? STR_OF("Japanese") : STR_OF("English");
}
