/*
 * db/profile_store.h - profile versions in PostgreSQL, for commands. It blocks.
 *
 * A version is a resolved profile (loop/profile.h), named by its SHA-256. It never changes.
 */
#ifndef DB_PROFILE_STORE_H
#define DB_PROFILE_STORE_H

#include "db/pg/pg.h"
#include "loop/profile.h"

/* Stores the version unless it is there. Do this before a job names it. Fails as pg_query(). */
enum status profile_store(struct pg *, const struct profile *, struct err *err) MUST_CHECK;

#endif
