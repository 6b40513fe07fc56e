/*
 * db/profile_store.h - stores profile versions in PostgreSQL, for commands. Calls block.
 *
 * A version is a resolved profile (loop/profile.h), named by its SHA-256. It never changes.
 */
#ifndef DB_PROFILE_STORE_H
#define DB_PROFILE_STORE_H

#include "db/pg/pg.h"
#include "loop/profile.h"

/* Stores the version if it is new. Call this before a job refers to it. Fails like pg_query(). */
enum status profile_store(struct pg *, const struct profile *, struct err *err) MUST_CHECK;

#endif
