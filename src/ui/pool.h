/*
 * ui/pool.h - the few database connections that the web UI's threads share.
 */
#ifndef UI_POOL_H
#define UI_POOL_H

#include "db/pg/pg.h"

struct pool;

struct pool *pool_new(const char *conninfo); /* borrows it; connects on demand */
void pool_free(struct pool *);		     /* all connections must be back */

/* Waits up to 20 s for a free connection, and returns it alive. On failure it returns NULL. */
struct pg *pool_acquire(struct pool *, struct err *err);
/* Gives it back. After an error its state is unknown, so it is closed. */
void pool_release(struct pool *, struct pg *, bool had_error);

#endif
