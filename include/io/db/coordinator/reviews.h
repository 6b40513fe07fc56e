/*
 * io/db/coordinator/reviews.h - the two transactions that store a decision and settle due reviews.
 *
 * They use a separate connection, so a reviewer's open transaction delays no job and no heartbeat.
 * Only one may run at a time. It starts over if the connection breaks, and it ends with `stored`,
 * `settled` or `failed`. Callbacks borrow their arguments.
 */
#ifndef DB_COORDINATOR_REVIEWS_H
#define DB_COORDINATOR_REVIEWS_H

#include "core/record/decision.h"
#include "io/db/coordinator/coordinator.h"

/* A review that the transaction has locked. */
struct review {
	struct job_row job;
	struct decision_row decision;
	struct review_ending ending;
	struct str profile_json;
	struct str excerpts; /* the column outcome.excerpts */
	int64_t opened_ms;   /* Unix time */
	int64_t n_crash;
	int64_t round_no; /* the next round's job number; ROW_NULL unless `revise` */

	/* The owner sets the rest, and ending.output. */
	struct decision_refusal refusal; /* with a reason, it revokes the decision */
	bool awaits_tools;		 /* the edit stays pending until they have finished */
	const struct round *round;	 /* NULL: none follows */
	struct outbox_row event[REVIEW_EVENTS_MAX];
	int n_event;
};

struct decision_result {
	struct str reason, detail; /* why the decision was rejected; absent if it was not */
	struct str redacted_value; /* replaces the message's value if its job is erased */
	/* The job's number if its edit is stored but awaits the tools, or else 0. Storing the
	 * message again has no effect, but tells whether they have rejected it. */
	int64_t awaited_no;
};

struct review_events {
	/* These two run inside the transaction, and allocate in @a. The first may refuse an edit
	 * that was just stored. The second fills in how a due review ends. */
	void (*check_edit)(void *owner, struct arena *a, struct review *);
	void (*settle)(void *owner, struct arena *a, struct review *);
	/* Returns the jobs whose reviews must not be claimed now, as an SQL array. */
	struct str (*busy_jobs)(void *owner, struct arena *a);

	void (*stored)(void *owner, const struct decision_result *);
	void (*settled)(void *owner, const struct review *, int n, bool may_be_more);
	void (*failed)(void *owner); /* it was rolled back, and may succeed later */
};

/* Call it once, before the functions below. @events must outlive the coordinator. */
void coordinator_watch_reviews(struct coordinator *, const struct review_events *events,
			       void *owner);
/* Stores a message of the decisions topic. @json is copied. */
void coordinator_store_decision(struct coordinator *, struct str json);
/* Settles some of the reviews that are due, and queues their events for this worker. */
void coordinator_settle_reviews(struct coordinator *);
/* Rolls back the transaction, if there is one. No callback follows. */
void coordinator_abandon_reviews(struct coordinator *);
/* If false, a transaction waits for the connection, and nothing is locked. */
bool coordinator_reviews_are_connected(const struct coordinator *);

#endif
