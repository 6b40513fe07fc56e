/*
 * worker/batch/collector.h - creates provider batches from the calls that all workers have parked,
 * and collects their results. Any worker can take any step of any provider batch.
 */
#ifndef WORKER_BATCH_COLLECTOR_H
#define WORKER_BATCH_COLLECTOR_H

#include "io/db/coordinator/coordinator.h"
#include "worker/admit/service.h"

struct collector;

/* Borrows both. */
struct collector *collector_new(struct coordinator *, struct services *);
/* Abandons its provider batch, which the next worker continues. NULL is fine. */
void collector_free(struct collector *);

/* Looks for work, unless it has some. Call it twice a second. */
void collector_tick(struct collector *);
/* Takes no more work. */
void collector_stop(struct collector *);
/* Whether it is creating a provider batch, which would have to be looked up if it stopped now. */
bool collector_busy(const struct collector *);

#endif
