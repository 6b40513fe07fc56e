/*
 * worker/admit/admit.h - decides whether a request may be sent now. Jobs, probes, the judge and the
 * critic test all ask here. admit.c has the gates, in their order.
 *
 *	admit() --> commit the intent --> permit_confirm() --> permit_send() --> permit_close()
 *
 * A permit holds the three things that a request uses up: a slot in the model's rate limit, the
 * money for its worst case, and memory for itself and its response. permit_close() is the only way
 * to return them, and it works in every state.
 */
#ifndef WORKER_ADMIT_ADMIT_H
#define WORKER_ADMIT_ADMIT_H

#include "io/db/parking.h"
#include "worker/admit/request.h"
#include "worker/admit/service.h"
#include "worker/admit/spend.h"

/* These limits apply to an estimate of the resident memory of jobs and their requests. Keep
 * MemoryMax in config/deploy/systemd/draftmill.service in sync. */
enum {
	BYTES_IN_MEMORY = 768 << 20,  /* above this, a worker takes no more jobs */
	BYTES_TO_PARK_AT = 960 << 20, /* the jobs have grown, so the memory gate parks some */
};

/* The budget of one command, which has no database to share it through. */
struct local_budget {
	int64_t micro_usd;
	int64_t spent_micro_usd, reserved_micro_usd;
	bool has_seen_bill;
	int64_t largest_bill_micro_usd;
	bool is_exhausted; /* a request does not fit, although none holds a reservation */
};

/* What the gates consult. A command that runs no jobs sets only the first member. */
struct gates {
	struct services *services;
	struct health *health;
	struct spend *spend;		   /* NULL: nothing is capped */
	struct local_budget *local_budget; /* may be NULL */
	struct metrics *metrics;	   /* NULL: nothing is counted */
	/* Whether the process may send requests and can store their responses. NULL: always. */
	bool (*may_send)(void *owner);
	void *owner;
	size_t bytes; /* held by the open permits, plus whatever the owner adds */
};

struct verdict {
	enum {
		VERDICT_GO,    /* the permit is open */
		VERDICT_WAIT,  /* the permit's `wake` follows */
		VERDICT_PARK,  /* the wait is long, so leave memory until `key` is not blocked */
		VERDICT_BATCH, /* store the request for a provider batch, and leave memory */
		VERDICT_STOP,  /* never; `stop` says why */
	} kind;
	struct park_key key; /* its strings are borrowed until the next turn */
	enum stop_reason stop;
};

struct permit_events {
	/* A wait is over. Call admit() again, or permit_close(). */
	reactor_fn *wake;
	/* The request has ended. Call permit_read(), and then permit_close(). */
	reply_fn *replied;
};

/* One permit serves one request at a time, and can be used again after it is closed. It must not
 * move. Only admit.c writes its members. */
struct permit {
	enum { PERMIT_CLOSED, PERMIT_WAITING, PERMIT_OPEN, PERMIT_SENT } state;
	struct gates *gates;
	struct request *request;
	const struct permit_events *events;
	void *owner;

	struct service *service; /* of the request's model; still valid after closing */
	struct bill bill;
	struct timer *timer;	      /* while it waits for the process */
	struct limit_wait *slot_wait; /* while it waits for a slot */
	int64_t slot_wait_ms;	      /* when that wait began, and then how long it took */

	bool has_slot;
	struct token_claim claim; /* on the rate limit; it is taken with the slot */
	struct reservation money;
	size_t bytes;
	struct exchange exchange;
};

/* Makes a closed permit, which borrows all the arguments. */
void permit_init(struct permit *, struct gates *, struct request *, const struct permit_events *,
		 void *owner);

/* Takes the permit's request through the gates. Unless the verdict is to go or to wait, the permit
 * is closed. */
[[nodiscard]] struct verdict admit(struct permit *);
/* Opens the permit if every gate is open now. Otherwise it has no effect at all, so it suits a call
 * that may never be made. */
bool admit_if_free(struct permit *);
/* Asks only the gates that refuse a request for long, and leaves the permit as it is. VERDICT_GO
 * means that none of them did. */
[[nodiscard]] struct verdict admit_screen(struct permit *);
/* Asks only the first gate. Returns why the request must never be sent, or STOP_NONE. */
enum stop_reason admit_stop_reason(const struct request *);

/* Calls back once the open permit's money is committed, unless the permit is closed first. This is
 * for requests that store no intent. */
void permit_commit(struct permit *, reactor_fn *committed);
/* Call this from the callback of the commit. If it returns true, send immediately. Otherwise the
 * batch was stopped, or the lease, the API key or the budget ran out, so close the permit. */
[[nodiscard]] bool permit_confirm(struct permit *);
/* Takes the contents of @body. See `struct transport`. */
void permit_send(struct permit *, struct buf *body, int64_t timeout_ms);

/* Parses the reply into @a. The permit may be closed, if its request could not be sent. */
struct response permit_read(const struct permit *, struct arena *a, const struct reply *);
/* Whether the reply rejects an API key that is being replaced, so that a retry may succeed. */
bool permit_renew_key(const struct permit *, const struct reply *);

/* Leaves any queue, cancels a request in flight, and returns the slot, the money and the memory.
 * @response is NULL if none came. Returns the micro-USD charged, which is the whole bill if a
 * request may have been billed and its usage is unknown. */
int64_t permit_close(struct permit *, const struct response *response);

#endif
