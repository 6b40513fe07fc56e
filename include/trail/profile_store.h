/*
 * trail/profile_store.h - profile versions in PostgreSQL, for commands. Both functions block.
 *
 * A version is a resolved profile (loop/profile.h), named by its SHA-256. It never changes.
 */
#ifndef TRAIL_PROFILE_STORE_H
#define TRAIL_PROFILE_STORE_H

#include "loop/profile.h"
#include "trail/pg/pg.h"

/* Stores the version unless it is there. Do this before a job names it. Fails as pg_query(). */
enum status profile_store(struct pg *, const struct profile *, struct err *err) MUST_CHECK;

/* Loads a version into @a. ST_INVALID: it is not stored, or this program cannot read it.
 * ST_DOWN: the connection is gone. */
enum status profile_load(struct pg *, struct arena *a, const uint8_t sha[SHA_BYTES],
			 const struct profile **out, struct err *err) MUST_CHECK;

#endif
