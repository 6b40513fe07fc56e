/*
 * batch/submit/lookup.c - finds the column that an error is about, and whom a row is about.
 */
#include "lookup.h"

#include "core/job/variables.h"
#include "io/db/query.h"

struct str lookup_place(const struct err *why, bool *is_variable)
{
	static const char variables[] = "variables.";

	*is_variable = str_starts(err_place(why), variables);
	return str_sub(err_place(why), *is_variable ? strlen(variables) : 0, SIZE_MAX);
}

const struct binding *lookup_binding(const struct input *input, struct str place, bool is_variable)
{
	for (int i = 0; input && i < input->n_binding; i++)
		if ((input->binding[i].kind != BINDING_MEMBER) == is_variable &&
		    variable_is_under(place, input->binding[i].name))
			return &input->binding[i];
	return nullptr;
}

struct str lookup_variable(struct arena *a, const struct profile *profile, const struct job *job,
			   enum variable_type type)
{
	struct json *variables = nullptr;
	struct str text = {0};

	if (job->originals.p && json_read_exact(job->originals, &variables, nullptr) == JSON_OK)
		for (int i = 0; i < profile->n_variable && !text.n; i++)
			if (profile->variable[i].value.type == type)
				text = member_str(variables, profile->variable[i].name.p);
	text = arena_str(a, text.n ? str_trim(text) : str_c(nullptr));
	json_free(variables);
	return text;
}
