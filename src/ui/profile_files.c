/*
 * ui/profile_files.c - reads the profile files for a request.
 */
#include "profile_files.h"

enum { SHORT_SHA_DIGITS = 7 };

struct profiles *request_profiles(struct ui_request *req, const char *name, const char **error)
{
	struct diagnostics errors = {.n = 0};
	struct profiles *profiles =
		profiles_open(req->ui->setup.settings, name ? name : "", &errors);

	if (profiles && (!name || profiles_named(profiles, str_c(name), &errors.first)))
		return profiles;
	profiles_free(profiles);
	*error = tr(req, "The profile cannot be used: {reason}", "reason", errors.first.text,
		    nullptr);
	return nullptr;
}

void request_put_profiles(struct ui_request *req, const char *chosen, const struct json *costs)
{
	const char *error;
	struct profiles *profiles = request_profiles(req, nullptr, &error);
	const struct profile *previous = nullptr;

	json_open(&req->data, "profiles", '[');
	for (int i = 0; profiles && profiles_at(profiles, i); i++) {
		struct str name_and_arm = profiles_name_at(profiles, i), name;

		str_part(&name_and_arm, "/", &name);
		const struct profile *profile = profiles_named(profiles, name, &(struct err){0});

		if (!profile || profile == previous)
			continue;
		json_open(&req->data, nullptr, '{');
		json_put_str(&req->data, "name", name);
		json_put_str(&req->data, "version",
			     str_cut(arena_hex(req->a, profile->sha, SHA_BYTES), SHORT_SHA_DIGITS));
		json_put_str(&req->data, "task", profile->task);
		request_put_json(req, "mean_usd", json_get(costs, profile->name.p));
		json_put_usd(&req->data, "limit_usd", profile->limits.max_cost_micro_usd);
		json_put_bool(&req->data, "is_first", !previous);
		json_put_bool(&req->data, "is_chosen",
			      chosen ? str_is(name, chosen) : !profiles_at(profiles, 1));
		json_close(&req->data, '}');
		previous = profile;
	}
	json_close(&req->data, ']');
	profiles_free(profiles);
}
