/*
 * admin/send_outlook.c - compares the `send` of stored profile versions with that of the files.
 */
#include "admin/send_outlook.h"

#include "db/query.h"

/* @stored is absent for a version without `send`. Both texts are canonical JSON. */
static bool has_send(const struct profile *profile, struct str stored)
{
	return stored.p ? profile->send && str_has(profile->json, stored.p) : !profile->send;
}

static bool has_changed(const struct json *version, const struct profiles *profiles)
{
	const struct profile *current;
	bool is_loaded = false;

	for (int i = 0; profiles && (current = profiles_at(profiles, i)); i++) {
		if (!str_eq(current->name, member_str(version, "profile")))
			continue;
		if (has_send(current, member_str(version, "send"))) /* in any of its arms */
			return false;
		is_loaded = true;
	}
	return is_loaded || member_bool(version, "newest_differs");
}

int64_t send_outlook_count_changed(const struct json *outlook, const struct profiles *profiles)
{
	const struct json *versions = json_get(outlook, "versions");
	int64_t n = 0;

	for (size_t i = 0; i < json_size(versions); i++) {
		const struct json *version = json_item(versions, i);

		if (has_changed(version, profiles))
			n += member_int(version, "n") + member_int(version, "n_later");
	}
	return n;
}
