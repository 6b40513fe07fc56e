/*
 * tools/retire.c - closes a profile version to new jobs.
 */
#include "tools/retire.h"

/* Invalid profile files must not prevent a retirement, so their errors are ignored. */
static bool is_in_files(const struct context *ctx, struct str version)
{
	struct profiles *profiles =
		profiles_open(&ctx->settings, nullptr, &(struct diagnostics){0});
	uint8_t sha[SHA_BYTES];
	const bool is_found =
		profiles && hex_read(version, sha, SHA_BYTES) && profiles_version(profiles, sha);

	profiles_free(profiles);
	return is_found;
}

const struct json *retire_version(struct context *ctx, const char *prefix)
{
	const struct pg_rows *found = context_rows(ctx, SQL(profile_find), prefix);

	if (pg_n(found) == 0)
		context_fail(ctx, EXIT_DATA,
			     "no such version; `draftmill profile list` lists them");
	if (pg_n(found) > 1)
		context_fail(ctx, EXIT_DATA,
			     "several versions begin with these digits; pass more of them");

	const struct str version = pg_text(found, 0, 0);
	const struct pg_rows *is_new =
		context_rows(ctx, SQL(profile_retire), version.p, ctx->actor);

	return context_query(ctx, SQL(profile_retired), version.p,
			     pg_bool(is_new, 0, 0) ? "false" : "true",
			     is_in_files(ctx, version) ? "true" : "false");
}
