/*
 * loop/profile.c - the names of a profile's enums, and what follows from its members.
 */
#include "loop/profile.h"

enum { FLEX_TIMEOUT_MS = 20 * 60 * 1000, THINKING_TOKENS_MAX = 1000000000 };

const char *const role_names[] = {"generator", "critic", "refiner", "tool", NULL};
const char *const stakes_names[] = {"low", "normal", "high", NULL};
const char *const language_names[] = {"en", "ja", NULL};
const char *const sampling_names[] = {"send", "omit", NULL};
const char *const schema_mode_names[] = {"json_schema", "json_object", "openapi", "none", NULL};
const char *const tier_names[] = {"standard", "flex", NULL};
const char *const want_names[] = {"draft", "edits", "critique", "comparison", NULL};
const char *const max_tokens_names[] = {"max_completion_tokens", "max_tokens", NULL};

int64_t model_timeout_ms(const struct model *m)
{
	return m->tier == TIER_FLEX && m->timeout_ms < FLEX_TIMEOUT_MS ? FLEX_TIMEOUT_MS
								       : m->timeout_ms;
}

int64_t model_thinking_tokens(const struct model *m)
{
	int64_t tokens;

	return m->thinking.p && str_to_int(m->thinking, 0, THINKING_TOKENS_MAX, &tokens) ? tokens
											 : -1;
}

int profile_n_roles(const struct profile *p)
{
	return p->mode == MODE_ONESHOT ? 1 : N_ROLES;
}

const struct model *profile_model(const struct profile *p, enum role role)
{
	return &p->model[p->mode == MODE_ONESHOT ? ROLE_GENERATOR : role];
}

bool profile_uses(const struct profile *p, struct str model_name)
{
	for (int role = 0; role < profile_n_roles(p); role++)
		if (str_eq(p->model[role].name, model_name))
			return true;
	return false;
}
