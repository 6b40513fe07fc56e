/*
 * check/job_spec.c - looks up the variables and the language of a job spec.
 */
#include "check/job_spec.h"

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

bool job_spec_has_other_language(const struct job_spec *spec)
{
	return spec->language_code.p && spec->language != LANG_JA &&
	       !str_is(spec->language_code, "en");
}
