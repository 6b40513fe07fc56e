/*
 * core/job/doubt.c - collects the variables that a person must judge. stakes.c acts on them.
 */
#include "core/check/link.h"
#include "core/check/long_number.h"
#include "core/job/stakes.h"
#include "core/job/variables.h"

void doubt_add(struct doubt *doubt, enum stakes_code why, struct str variable)
{
	const struct stakes_cause cause = {.code = why, .name = variable};

	if (doubt->all)
		buf_put(doubt->all, &cause, sizeof(cause));
	if (!doubt->why)
		*doubt = (struct doubt){why, variable, doubt->all};
}

/* Email clients turn "Shoply.com" into a link. Only a person can tell a company from a trick. */
void stakes_doubt_names(const struct job *job, struct doubt *doubt)
{
	for (int i = 0; i < job->n_variable; i++) {
		const struct variable *v = &job->variable[i].typed;

		if (v->type == VARIABLE_NAME && link_occurs_in(v->value))
			doubt_add(doubt, STAKES_BY_domain, v->name);
		if (v->type == VARIABLE_NAME && long_number_in_name(v->value))
			doubt_add(doubt, STAKES_BY_long_number, v->name);
	}
}
