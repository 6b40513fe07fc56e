/*
 * worker/admit/spend.h - keeps a worker's requests within the shared caps: a batch's budget and
 * spend.daily_cap_usd. Money is in micro-USD.
 *
 *	spend_reserve() --> database commit --> spend_start() --> request --> spend_settle()
 *
 * The commit that stores a call's intent also stores what the worker has spent and reserved, and
 * enlarges the grant if necessary. The database therefore knows the worst-case cost before a
 * request is sent.
 *
 * Every function accepts a NULL `struct spend`, which means no caps, as in `draftmill try`.
 */
#ifndef WORKER_ADMIT_SPEND_H
#define WORKER_ADMIT_SPEND_H

#include "io/db/trail.h"
#include "worker/watch/metrics.h"

#include <sys/queue.h>

struct spend;

enum cap_kind { CAP_BATCH, CAP_DAY, N_CAP_KINDS };

/* The worst-case cost of a request, and the batch that is charged. */
struct bill {
	struct str batch;  /* absent: only the daily cap applies */
	int64_t micro_usd; /* cost_bound_micro_usd(); 0: it is free and always fits */
};

/* The budget reserved for one request. A zeroed one is empty. It must be empty before it is freed.
 * Only spend.c writes its members. */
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
	bool goes_first;   /* while it waits */
	int64_t commit_no; /* the first commit that includes it */
	TAILQ_ENTRY(reservation) link;
	TAILQ_HEAD(reservations, reservation) * queue;
	reactor_fn *wake;
	void *owner;
};

/* Borrows all three. The audit trail must not commit after spend_free(). */
struct spend *spend_new(struct reactor *, struct trail *, struct metrics *);
void spend_free(struct spend *);

/* Whether the bill fits on top of the open reservations, as far as this worker knows. */
bool spend_fits(struct spend *, struct bill);
/* Reserves a bill that fits. */
void spend_reserve(struct spend *, struct bill, struct reservation *empty);
/* Calls back once the reservation is committed. This is for probes, which store no intent. */
void spend_when_stored(struct spend *, struct reservation *, reactor_fn *, void *owner);
/* Call this from that commit's callback. If it returns true, send the request immediately. False
 * means that other workers claimed the budget first. */
[[nodiscard]] bool spend_start(struct spend *, struct reservation *);
/* Records the actual cost of the request, and empties the reservation in any state. */
void spend_settle(struct reservation *, int64_t micro_usd);

/* Calls back once, with the reservation empty again, when the bill fits or spend_refuses() it. */
void spend_wait(struct spend *, struct bill, bool goes_first, struct reservation *empty,
		reactor_fn *, void *owner);

/* Refuses a bill that would not fit even if all open requests cost nothing. The cap then counts as
 * reached, and *key is blocked until the bill fits. The key is borrowed until the next turn. */
bool spend_refuses(struct spend *, struct bill, struct park_key *key);
/* Add the blocked keys of the batches' budgets, and of the daily cap. NULL has none. */
void spend_blocked_budget_keys(const struct spend *, struct park_keys *);
void spend_blocked_day_keys(const struct spend *, struct park_keys *);

#endif
