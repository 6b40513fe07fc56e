/*
 * db/profile_store.c - stores profile versions for commands.
 * Workers do that through db/trail.h, without blocking.
 */
#include "db/profile_store.h"

enum status profile_store(struct pg *pg, const struct profile *profile, struct err *err)
{
	struct pg_rows *rows = NULL;
	const enum status status =
		pg_query(pg, "select draftmill.store_profile($1)", &profile->json.p, 1, &rows, err);

	pg_rows_free(rows);
	return status;
}
