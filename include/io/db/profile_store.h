/*
 * io/db/profile_store.h - stores profile versions in PostgreSQL, for commands. Calls block.
 *
 * A version is a resolved profile (job/profile.h), named by its SHA-256. It never changes.
 */
#ifndef DB_PROFILE_STORE_H
#define DB_PROFILE_STORE_H

#include "core/job/profile.h"
#include "io/db/pg/pg.h"

/* Stores the version if it is new, with @actor as its author, or the login if that is NULL. Call
 * this before a job refers to it. Returns ST_INVALID if the version is retired, and ST_DOWN on any
 * other error. */
enum status profile_store(struct pg *, const struct profile *, const char *actor, struct err *err);

/* Fails in the same way, but stores nothing. */
enum status profile_require_active(struct pg *, const struct profile *, struct err *err);

#endif
