/*
 * io/db/coordinator/adopt.h - counts the jobs that a worker could take over.
 */
#ifndef DB_COORDINATOR_ADOPT_H
#define DB_COORDINATOR_ADOPT_H

#include "state.h"

void coordinator_count_orphans(struct coordinator *);
void coordinator_count_parked(struct coordinator *); /* only when due */

#endif
