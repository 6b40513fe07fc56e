/*
 * db/sums.h - keeps the sums by day up to date, which make reports quick.
 *
 * It has a connection of its own, opened when it is first needed, so it never delays a heartbeat
 * or a commit. A failure is logged and loses nothing: the jobs stay queued.
 */
#ifndef DB_SUMS_H
#define DB_SUMS_H

#include "base/os/reactor.h"

struct sums;

struct sums *sums_new(struct reactor *, const char *conninfo); /* copies @conninfo */
void sums_free(struct sums *);				       /* NULL is fine */

/* Adds queued jobs to the sums until few are left. It does nothing while that is under way. */
void sums_catch_up(struct sums *);

#endif
