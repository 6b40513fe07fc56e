/*
 * io/db/coordinator/rollups.h - updates the daily rollups.
 */
#ifndef DB_COORDINATOR_ROLLUPS_H
#define DB_COORDINATOR_ROLLUPS_H

#include "state.h"

/* Adds queued jobs to the rollups until few are left. Does nothing if it is already running. */
void coordinator_update_rollups(struct coordinator *);

#endif
