/*
 * core/job/declarations.c - matches the names of variables, and decides what may refer to them.
 */
#include "core/job/variables.h"

#include "base/text/suggest.h"

#include <ctype.h>

bool variable_is_named(struct str name, struct str wanted)
{
	size_t at = 0;

	for (size_t i = 0; i < name.n; i++) {
		if (at < wanted.n &&
		    tolower((unsigned char)name.p[i]) == tolower((unsigned char)wanted.p[at]))
			at++;
		else if (name.p[i] != '[')
			return false;
		else
			while (i < name.n && name.p[i] != ']')
				i++;
	}
	return at == wanted.n;
}

const struct job_variable *variables_find(const struct job *job, struct str name, int item)
{
	const struct job_variable *found = str_row(name, job->variable, job->n_variable);

	for (int i = 0; !found && i < job->n_variable; i++) {
		const struct job_variable *v = &job->variable[i];

		if ((v->item < 0 ? v->typed.name.n == name.n : v->item == item) &&
		    variable_is_named(v->typed.name, name))
			found = v;
	}
	return !found && str_is(name, TODAY_VARIABLE) ? job->today_variable : found;
}

const struct declaration *declarations_find(const struct profile *profile, struct str name,
					    const struct declaration **list)
{
	const struct declaration *found = str_row(name, profile->variable, profile->n_variable);

	*list = found && found->n_member ? found : nullptr;
	if (found)
		return *list && !found->member[0].name.n ? found->member : found;
	for (int i = 0; i < profile->n_variable; i++) {
		const struct declaration *d = &profile->variable[i];

		if (d->n_member && str_starts(name, d->name.p) && name.n > d->name.n + 1 &&
		    name.p[d->name.n] == '.') {
			*list = d;
			return str_row(str_sub(name, d->name.n + 1, name.n), d->member,
				       d->n_member);
		}
	}
	return nullptr;
}

static bool reject_undeclared(const struct profile *profile, struct str name, struct err *err)
{
	struct suggest near = {.wanted = name};

	for (int i = 0; i < profile->n_variable; i++)
		if (!profile->variable[i].is_implied)
			suggest_offer(&near, profile->variable[i].name);
	return ERR_SET(err, false, "\"%.*s\" is not declared; %s%.*s", STR_ARG(name),
		       near.best.p ? "did you mean " : "add it to the profile's `variables`",
		       STR_ARG(near.best));
}

bool declarations_allow(const struct profile *profile, struct str name, enum variable_use use,
			struct err *err)
{
	const struct declaration *list, *found = declarations_find(profile, name, &list);

	if (!profile->n_variable && use != USE_AS_DATA_SUBJECT)
		return true;
	if (!found && str_is(name, TODAY_VARIABLE) &&
	    (use == USE_IN_TEMPLATE || use == USE_IN_CHECK))
		return true;
	if (!found || found->is_implied)
		return reject_undeclared(profile, name, err);
	if (found->value.formula.p && use == USE_AS_DATA_SUBJECT)
		return ERR_SET(err, false,
			       "\"%s\" is computed; name a variable that the job supplies",
			       found->name.p);
	if (list && use == USE_AS_DATA_SUBJECT && !is_address_list(list))
		return ERR_SET(
			err, false,
			"\"%s\" is a list; name a single value, or a list of email addresses",
			list->name.p);
	if (found->n_member && use != USE_IN_CHECK)
		return ERR_SET(err, false, "\"%s\" is a list; name a member, such as %s.%s",
			       found->name.p, found->name.p, found->member[0].name.p);
	if (found->value.is_private && use == USE_IN_CHECK)
		return ERR_SET(err, false,
			       "\"%s\" is private, so no draft can contain it; remove it here, and "
			       "use a template to put it into the output",
			       found->name.p);
	return true;
}

static bool is_any_personal(const struct declaration *declaration, int n)
{
	for (int i = 0; i < n; i++) {
		const struct declaration *d = &declaration[i];

		if (d->value.type == VARIABLE_NAME || d->value.type == VARIABLE_EMAIL)
			return true;
		if (d->value.is_private && !d->is_implied)
			return true;
		if (is_any_personal(d->member, d->n_member))
			return true;
	}
	return false;
}

bool declarations_have_person(const struct profile *profile)
{
	return profile->data_subject.p || is_any_personal(profile->variable, profile->n_variable);
}
