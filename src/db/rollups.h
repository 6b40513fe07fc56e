/*
 * db/rollups.h - maintains the daily rollups that keep reports fast.
 *
 * It uses a separate connection, opened on first use, so it never delays a heartbeat
 * or a commit. A failure is logged and loses nothing: the jobs stay queued.
 */
#ifndef DB_ROLLUPS_H
#define DB_ROLLUPS_H

#include "base/os/reactor.h"

struct rollups;

struct rollups *rollups_new(struct reactor *, const char *conninfo); /* copies @conninfo */
void rollups_free(struct rollups *);				     /* NULL is fine */

/* Adds queued jobs to the rollups until few are left. Does nothing if it is already running. */
void rollups_catch_up(struct rollups *);

#endif
