/*
 * llm/limit.h - gives out slots for the calls of one model.
 *
 * It keeps the model's requests and tokens per minute, of which each of n live workers gets 1/n,
 * and this worker's concurrency. Calls of one requester are served in the order of their arrival.
 */
#ifndef LLM_LIMIT_H
#define LLM_LIMIT_H

#include "base/os/reactor.h"
#include "llm/api/api.h"

struct limit;	   /* of one model, by its id and provider */
struct limit_wait; /* a place in the queue */

/* Tells a waiting call that a slot has been taken for it. */
typedef void slot_fn(void *owner);

struct rates { /* of one model; 0: no limit */
	int64_t requests_per_minute, tokens_per_minute, concurrency;
};

struct load { /* of a batch or a tenant; the caller keeps it up to date */
	int n_calls;
	int64_t served_no; /* higher: it got a slot more recently */
};

/* Whom a call is for. The next slot goes to the lowest rank, then to the fewest calls of batch and
 * tenant together, then to whoever was served longest ago. */
struct requester {
	int rank;
	struct load *batch, *tenant;
};

struct limit *limit_new(struct reactor *, const struct rates *);
void limit_free(struct limit *);
void limit_set_fleet(struct limit *, int n_workers);

/* Takes a slot if one is free and nobody waits. @tokens is the most that the call may use. */
bool limit_try_acquire(struct limit *, int64_t tokens);
/* Waits for a slot, and calls back once from the event loop. It borrows the requester. A NULL
 * requester goes before all others. */
struct limit_wait *limit_wait(struct limit *, const struct requester *, int64_t tokens, slot_fn *,
			      void *owner);
/* Leaves the queue. Call it only before the callback. NULL is allowed. */
void limit_cancel(struct limit_wait *);

/* Gives a used slot back, with those of its @tokens that the response has not spent. */
void limit_release(struct limit *, int64_t tokens, const struct response *);
/* Gives back a slot that was not used, or whose call was dropped. */
void limit_release_unused(struct limit *, int64_t unused_tokens);

/* For a model that comes back: allows two calls at once, and one more with each answer. */
void limit_slow_start(struct limit *);

int64_t limit_n_acquired(const struct limit *); /* slots that are taken */

#endif
