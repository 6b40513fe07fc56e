/*
 * loop/profile.c - the names of a profile's enum values, and lookup of its models by role.
 */
#include "loop/profile.h"

const char *const role_names[] = {"generator", "critic", "refiner", "tool", NULL};
const char *const stakes_names[] = {"low", "normal", "high", NULL};
const char *const language_names[] = {"en", "ja", NULL};
const char *const want_names[] = {"draft", "edits", "critique", "comparison", NULL};

int profile_n_roles(const struct profile *profile)
{
	return profile->mode == MODE_ONESHOT ? 1 : N_ROLES;
}

const struct model *profile_model(const struct profile *profile, enum role role)
{
	return &profile->model[profile->mode == MODE_ONESHOT ? ROLE_GENERATOR : role];
}

enum derived_policy profile_derived_policy(const struct profile *profile)
{
	const bool has_structured_critique =
		(profile->mode == MODE_CRITIC_REFINER || profile->mode == MODE_REFLECT) &&
		profile->critique != CRITIQUE_TEXT;

	return has_structured_critique ? DERIVED_TO_CRITIC : DERIVED_FAILS;
}

bool profile_uses(const struct profile *profile, struct str model_name)
{
	for (int role = 0; role < profile_n_roles(profile); role++)
		if (str_eq(profile->model[role].name, model_name))
			return true;
	return false;
}
