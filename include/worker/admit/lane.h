/*
 * worker/admit/lane.h - shares a worker's memory and slots fairly, and knows which batches are
 * paused or canceled.
 *
 * The jobs of one topic, batch and tenant form a lane. Three mechanisms keep lanes fair:
 *
 *  - Slots go to the lane whose batch and tenant have the fewest calls in flight (llm/limit.h).
 *  - When memory is full, intake keeps consuming. A job of a small lane is admitted from the spare
 *    capacity. Any other job is stored and then parked under the key of its lane.
 *  - Free memory is filled evenly from all keys. See lock_due_jobs() in the schema.
 *
 * Jobs over MESSAGE_BYTES_MAX are large. They stay for long, so together they get only a share of
 * the memory. The others are parked under a key of their own, and small jobs pass them.
 */
#ifndef WORKER_ADMIT_LANE_H
#define WORKER_ADMIT_LANE_H

#include "io/config/settings.h"
#include "io/db/coordinator/coordinator.h"
#include "io/db/parking.h"
#include "io/llm/limit.h"
#include "worker/admit/request.h"

struct lanes;

/* How many more jobs may be admitted, that is, may stay in memory and make calls. Either number may
 * be negative. */
struct capacity {
	int64_t n_free;	 /* of worker.max_in_flight, minus the waiting orphans */
	int64_t n_spare; /* what is left of spare_capacity() */
};

/* Returns how many jobs may be admitted beyond worker.max_in_flight, so that a small batch need not
 * wait for the jobs of a large one to finish. */
static inline int64_t spare_capacity(const struct settings *s)
{
	return 8 + s->max_in_flight / 8;
}

struct lanes *lanes_new(const struct settings *); /* borrows the settings */
void lanes_free(struct lanes *);		  /* after all jobs have left */

/* Copies the list. All other batches are running, and have no hold. */
void lanes_set_batches(struct lanes *, const struct watched_batch *, int n);
enum batch_hold lanes_hold(const struct lanes *, struct str batch); /* @batch may be absent */
bool lanes_is_closed(const struct lanes *, struct str batch);	    /* released or canceled */

/* Adds a job that arrived on @topic to its lane, and sets request->lane and ->is_admitted. With a
 * NULL @capacity, every job of a running batch is admitted, unless it is one large job too many. */
void lane_join(struct lanes *, const struct job *, struct str topic,
	       const struct capacity *capacity, struct request *request);
/* Does nothing if the request has no lane. */
void lane_leave(struct request *, bool has_ended);

/* The state of the batch of a request that has a lane. */
enum batch_state lane_state(const struct request *);
/* The key under which the jobs of its lane are parked. It borrows from the lane. */
struct park_key lane_key(const struct request *);
const struct requester *lane_requester(const struct lane *);
/* Counts a slot that was taken (1) or returned (-1). */
void lane_count_calls(struct lane *, int change);

/* Adds the key of the large jobs while they have their share. */
void lanes_blocked_keys(const struct lanes *, struct park_keys *);

int lanes_n_admitted(const struct lanes *);
/* Whether intake should keep consuming although memory is full. */
bool lanes_may_keep_reading(const struct lanes *);
/* Updates that decision. Call it twice a second. @is_mostly_waiting: most of the jobs in memory
 * have no request or write in flight. */
void lanes_sweep(struct lanes *, bool is_mostly_waiting);

#endif
