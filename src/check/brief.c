/*
 * check/brief.c - looks up the variables and the language of a brief.
 */
#include "check/brief.h"

#include <strings.h>

struct str brief_variable(const struct brief *brief, struct str name)
{
	const struct variable *v = str_row(name, brief->variable, brief->n_variable);

	for (int i = 0; !v && i < brief->n_variable; i++) {
		const struct str other = brief->variable[i].name;

		if (other.n == name.n && strncasecmp(other.p, name.p, name.n) == 0)
			v = &brief->variable[i];
	}
	return v ? v->value : (struct str){0};
}

bool brief_has_other_language(const struct brief *brief)
{
	return brief->language_code.p && brief->language != LANG_JA &&
	       !str_is(brief->language_code, "en");
}
