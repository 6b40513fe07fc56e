/*
 * worker/spend.h - keeps a worker's requests within the fleet's caps: a batch's budget and
 * spend.daily_cap_usd. Money is in micro-USD.
 *
 *	spend_reserve() --> a commit of the trail --> spend_start() --> request --> spend_settle()
 *
 * The commit that stores a call's intent also stores what the worker has spent and reserved, and
 * draws a larger grant if it must. So the database knows the worst case before a request leaves.
 *
 * Every function takes NULL for `struct spend`. Then nothing is capped, as in `draftmill try`.
 */
#ifndef WORKER_SPEND_H
#define WORKER_SPEND_H

#include "db/trail.h"
#include "worker/watch/metrics.h"

#include <sys/queue.h>

struct spend;

enum cap_kind { CAP_BATCH, CAP_DAY, N_CAP_KINDS };

/* What a request asks for. */
struct bill {
	struct str batch;  /* absent: only the day pays */
	int64_t micro_usd; /* cost_bound_micro_usd(); 0: it is free and always fits */
};

/* The money that is set aside for one request. A zeroed one is empty. It must be empty before it is
 * freed. Only spend.c writes its members. */
struct reservation {
	enum {
		RESERVATION_EMPTY,
		RESERVATION_WAITING,
		RESERVATION_RESERVED,
		RESERVATION_SENT
	} state;
	int64_t micro_usd;
	struct budget_grant *grant[N_CAP_KINDS];
	int n_grant;
	int64_t commit_no; /* the first commit that carries it */
	TAILQ_ENTRY(reservation) link;
	TAILQ_HEAD(reservations, reservation) * queue;
	reactor_fn *wake;
	void *owner;
};

/* Borrows all three. The trail must not commit after spend_free(). */
struct spend *spend_new(struct reactor *, struct trail *, struct metrics *);
void spend_free(struct spend *);

/* Whether the bill fits beside the open requests, as far as this worker knows. */
bool spend_fits(struct spend *, struct bill);
/* Reserves a bill that fits. */
void spend_reserve(struct spend *, struct bill, struct reservation *empty);
/* Calls back once when a commit has carried the reservation. Probes need it: they have no
 * intent. */
void spend_when_stored(struct spend *, struct reservation *, reactor_fn *, void *owner);
/* Call it from that commit's callback. If it returns true, send the request now. If not, other
 * workers have drawn the money first. */
bool spend_start(struct spend *, struct reservation *) MUST_CHECK;
/* Books what the request cost, and empties the reservation. */
void spend_settle(struct reservation *, int64_t micro_usd);
/* Empties the reservation in any state. A request that was sent is booked in full. */
void spend_drop(struct reservation *);

/* Calls back once, with the reservation empty again, when the bill fits or spend_refuses() it. */
void spend_wait(struct spend *, struct bill, bool goes_first, struct reservation *empty,
		reactor_fn *, void *owner);

struct refusal {
	const char *reason; /* for run_park(); NULL: it is not refused */
	struct str key;	    /* borrowed until the next turn */
};
/* Refuses a bill that would not fit even if all open requests cost nothing. The cap then counts as
 * reached, and the key is blocked until the bill fits. */
struct refusal spend_refuses(struct spend *, struct bill);
/* Writes the blocked keys, one a line. */
void spend_blocked_keys(const struct spend *, struct buf *keys);

#endif
