/*
 * io/db/coordinator/settle.h - stores the events and the next round of a settled review or output.
 */
#ifndef DB_COORDINATOR_SETTLE_H
#define DB_COORDINATOR_SETTLE_H

#include "state.h"

/* These two add statements to an interactive operation. Events are queued for this worker. The
 * round is an orphan, so any worker with free capacity begins it. */
void op_add_events(struct coordinator *, struct op *, const struct outbox_row *, int n);
void op_add_round(struct op *, const struct round *);

#endif
