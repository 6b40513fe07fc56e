/*
 * trail/profile_store.c - stores and loads profile versions for commands.
 * Workers do both through trail/trail.h, without blocking.
 */
#include "trail/profile_store.h"

#include "config/profiles.h"

enum status profile_store(struct pg *pg, const struct profile *profile, struct err *err)
{
	struct pg_rows *rows = NULL;
	const enum status status =
		pg_query(pg, "select draftmill.store_profile($1)", &profile->json.p, 1, &rows, err);

	pg_rows_free(rows);
	return status;
}

enum status profile_load(struct pg *pg, struct arena *a, const uint8_t sha[SHA_BYTES],
			 const struct profile **out, struct err *err)
{
	static const char sql[] =
		"select body from draftmill.profile where profile_sha = decode($1, 'hex')";
	const char *hex = arena_hex(a, sha, SHA_BYTES).p;
	struct pg_rows *rows;
	const enum status status = pg_query(pg, sql, &hex, 1, &rows, err);

	if (status != ST_OK)
		return status;
	*out = profile_read_stored(a, sha, pg_n(rows) ? pg_text(rows, 0, 0) : str_c(NULL), err);
	pg_rows_free(rows);
	return *out ? ST_OK : ST_INVALID;
}
