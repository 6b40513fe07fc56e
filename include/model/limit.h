/*
 * model/limit.h - slots for the calls of one model: requests and tokens per minute, and concurrency.
 * Each of n live workers gets 1/n of the rates.
 * Calls of one party wait in the order of their arrival.
 */
#ifndef MODEL_LIMIT_H
#define MODEL_LIMIT_H

#include "base/os/reactor.h"
#include "model/wire/wire.h"

struct limit;	   /* of one model, by its id and provider */
struct limit_wait; /* a place in the queue */

typedef void slot_fn(void *owner); /* its slot has come and is taken */

struct rates { /* of one model; 0: no limit */
	int64_t requests_per_minute, tokens_per_minute, concurrency;
};

struct load { /* of a batch or a tenant; the caller keeps it up to date */
	int n_calls;
	int64_t served_no; /* higher: it got a slot more recently */
};
/* Whom a call is for. The next slot goes to the lowest rank, then to the fewest calls of batch and
 * tenant together, then to whoever was served longest ago. */
struct party {
	int rank;
	struct load *batch, *tenant;
};

struct limit *limit_new(struct reactor *, const struct rates *);
void limit_free(struct limit *);
void limit_set_fleet(struct limit *, int n_workers);

/* @tokens: what the call may use, its reserve. True: taken now. */
bool limit_take(struct limit *, int64_t tokens);
/* Queues; one callback, from the loop. Borrows the party. NULL goes before all parties. */
struct limit_wait *limit_wait(struct limit *, const struct party *, int64_t tokens, slot_fn *,
			      void *owner);
void limit_cancel(struct limit_wait *); /* before its callback; NULL is fine */

/* Gives a used slot back, with those of its @tokens that the reply has not spent. */
void limit_give(struct limit *, int64_t tokens, const struct reply *);
/* Gives a slot back that was not used, or of a call that is dropped. */
void limit_return(struct limit *, int64_t unused_tokens);

/* For a model that comes back: allows two calls at once, and one more with each answer. */
void limit_start_slowly(struct limit *);

int64_t limit_n_out(const struct limit *); /* slots that are taken */

#endif
