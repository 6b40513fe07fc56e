/*
 * io/db/coordinator/batch.h - tells batches that their jobs have ended.
 */
#ifndef DB_COORDINATOR_BATCH_H
#define DB_COORDINATOR_BATCH_H

#include "state.h"

/* Reports the ended jobs and wakes those of canceled batches, if there are any. */
void coordinator_update_batches(struct coordinator *);

#endif
