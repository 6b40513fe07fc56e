/*
 * ui/pool.h - the database connection pool that the web UI's threads share.
 */
#ifndef UI_POOL_H
#define UI_POOL_H

#include "io/db/pg/pg.h"

struct pool;

struct pool *pool_new(const char *conninfo); /* borrows @conninfo; connects on demand */
void pool_free(struct pool *);		     /* all connections must have been released */

/* Waits up to 20 s for a free connection and checks that it is alive. Returns NULL on failure. */
struct pg *pool_acquire(struct pool *, struct err *err);
/* Returns a connection to the pool. After an error its state is unknown, so it is closed. */
void pool_release(struct pool *, struct pg *, bool had_error);

#endif
