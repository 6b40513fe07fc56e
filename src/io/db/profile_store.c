/*
 * io/db/profile_store.c - stores profile versions for commands.
 * Workers do that through db/trail.h, without blocking.
 */
#include "io/db/profile_store.h"

static enum status call(struct pg *pg, const char *sql, const char *const *param, int n_param,
			struct err *err)
{
	if (pg_query(pg, sql, param, n_param, nullptr, err) == ST_OK)
		return ST_OK;
	return pg_was_refused(pg) ? ST_INVALID : ST_DOWN;
}

enum status profile_store(struct pg *pg, const struct profile *profile, const char *actor,
			  struct err *err)
{
	return call(pg, "select draftmill.store_profile($1, $2)",
		    (const char *const[]){profile->json.p, actor}, 2, err);
}

enum status profile_require_active(struct pg *pg, const struct profile *profile, struct err *err)
{
	return call(pg, "select draftmill.require_active_profile(sha256(convert_to($1, 'UTF8')))",
		    &profile->json.p, 1, err);
}
