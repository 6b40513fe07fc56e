/*
 * mailing/batch/release_outlook.c - compares the profile versions of pending jobs with the files.
 */
#include "mailing/batch/release_outlook.h"

#include "io/config/profiles.h"
#include "io/db/query.h"

#include <unistd.h>

static bool has_changed(struct arena *a, const struct json *version,
			const struct settings *settings, const struct profiles *profiles)
{
	const struct str name = member_str(version, "profile");
	const struct profile *current;

	for (int i = 0; profiles && (current = profiles_at(profiles, i)); i++) /* in any arm */
		if (str_eq(arena_hex(a, current->sha, SHA_BYTES),
			   member_str(version, "profile_sha")))
			return false;
	const char *path = arena_printf(a, "%s.yaml", settings_profile_path(a, settings, name)).p;

	return access(path, F_OK) == 0 || member_bool(version, "has_newer");
}

int64_t release_outlook_count_changed(const struct json *outlook, const struct settings *settings)
{
	const struct json *versions = json_get(outlook, "versions");
	struct profiles *profiles = profiles_open(settings, "", &(struct diagnostics){.n = 0});
	struct arena *a = arena_new();
	int64_t n = 0;

	for (size_t i = 0; i < json_size(versions); i++) {
		const struct json *version = json_item(versions, i);

		if (has_changed(a, version, settings, profiles))
			n += member_int(version, "n") + member_int(version, "n_later");
	}
	arena_free(a);
	profiles_free(profiles);
	return n;
}
