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

	for (int i = 0; profiles && profiles_at(profiles, i); i++) {
		struct str name_and_arm = profiles_name_at(profiles, i), name;

		str_part(&name_and_arm, "/", &name);
		const struct profile *profile = profiles_named(profiles, name, &(struct err){0});

		if (!profile || profile == previous)
			continue;

		struct template_data *item = template_add_item(req->data, "profiles");

		template_add_text(item, "name", name);
		template_add_text(
			item, "version",
			str_cut(arena_hex(req->a, profile->sha, SHA_BYTES), SHORT_SHA_DIGITS));
		template_add_text(item, "task", profile->task);
		template_add_json(item, "mean_usd", json_get(costs, profile->name.p));
		template_add_usd(item, "limit_usd", profile->limits.max_cost_micro_usd);
		template_add_bool(item, "is_first", !previous);
		template_add_bool(item, "is_chosen",
				  chosen ? str_is(name, chosen) : !profiles_at(profiles, 1));
		previous = profile;
	}
	profiles_free(profiles);
}
