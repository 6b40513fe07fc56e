/*
 * io/llm/limit.h - the rate and concurrency limiter for one model. Each call needs a slot.
 *
 * It enforces this worker's concurrency limit and its share of the model's requests and tokens per
 * minute. Calls from the same requester are served in FIFO order.
 */
#ifndef LLM_LIMIT_H
#define LLM_LIMIT_H

#include "base/os/reactor.h"
#include "io/llm/api/api.h"

struct limit;	   /* one per model id and provider */
struct limit_wait; /* an entry in the wait queue */

/* Called when a slot has been acquired for a waiting call. */
typedef void slot_fn(void *owner);

struct rates { /* of one model; 0: no limit */
	int64_t requests_per_minute, tokens_per_minute, concurrency;
};

struct load { /* of a batch or a tenant; the caller keeps it up to date */
	int n_calls;
	int64_t served_no; /* higher means served more recently */
};

/* The owner of a call. The next slot goes to the lowest rank, then to the fewest calls (batch plus
 * tenant), then to the least recently served. */
struct requester {
	int rank;
	struct load *batch, *tenant;
};

/* Calls of one kind are expected to have outputs of similar length. */
struct call_kind {
	uint8_t profile_sha[SHA_BYTES]; /* zero if the call is not a job's */
	enum role role;
	enum want want;
};

/* A call's claim on the tokens per minute. It must not move while it waits. */
struct token_claim {
	struct call_kind kind;
	int64_t max_input, max_output;

	/* The limiter sets the rest. */
	int64_t tokens;	    /* reserved with the slot */
	bool is_worst_case; /* no call of its kind has been answered recently */
	int64_t taken_mono_ms;
};

struct limit *limit_new(struct reactor *, const struct rates *);
void limit_free(struct limit *);

/* Appends a line with this worker's recent demand for the model, unless it has none. Call it once
 * for each heartbeat, which carries the lines to the other workers. */
void limit_report_demand(struct limit *, const struct model *, struct buf *lines);
/* Sets this worker's share after that heartbeat. @others has the lines of all other workers, and
 * @n_workers includes this one. A decrease applies at once. An increase applies with the next
 * heartbeat, when the others have made room. Until the first call, the share is the whole. */
void limit_share(struct limit *, const struct model *, struct str others, int n_workers);

/* Acquires a slot if one is free and no call is waiting. */
bool limit_try_acquire(struct limit *, struct token_claim *);
/* Queues for a slot and calls back once from the event loop. The requester is borrowed. A NULL
 * requester has the highest priority. */
struct limit_wait *limit_wait(struct limit *, const struct requester *, struct token_claim *,
			      slot_fn *, void *owner);
/* Leaves the queue. Call it only before the callback. NULL is allowed. */
void limit_cancel(struct limit_wait *);

/* Releases a used slot and corrects its reservation to the usage in the response. If it
 * reports an exhausted limit, other calls wait for the reset, up to 90 s, and resume gradually. */
void limit_release(struct limit *, const struct token_claim *, const struct response *);
/* Releases a slot that was not used, or whose call was canceled. */
void limit_release_unused(struct limit *, const struct token_claim *, bool was_sent);

/* For a model that has recovered: allows two concurrent calls, plus one for each success. */
void limit_slow_start(struct limit *);

int64_t limit_n_acquired(const struct limit *); /* slots in use */

#endif
