/*
 * worker/review/reviews.h - the worker's part in a review. It stores the decisions from the
 * decisions topic, settles them when their undo window has passed, and creates the events of each
 * finished review.
 */
#ifndef WORKER_REVIEW_REVIEWS_H
#define WORKER_REVIEW_REVIEWS_H

#include "worker/admit/service.h"
#include "worker/message/dead_letter.h"
#include "worker/message/publish.h"
#include "worker/process/crash_note.h"

struct reviews;

/* The struct is copied. What it points to must outlive the reviews. */
struct reviews_config {
	const struct settings *settings;
	struct profiles *profiles;
	struct services *services; /* for the tools */
	struct coordinator *coordinator;
	struct dead_letters *dead_letters;
	struct publisher *publisher;
	struct crash_note *crash_note;
	const struct observer *observers;
	void (*settled)(void *owner, const struct record *, enum settled); /* as in run_hooks */
	void *owner;
};

struct reviews *reviews_new(const struct reviews_config *);
/* An open transaction is rolled back, and another worker retries it. NULL is fine. */
void reviews_free(struct reviews *);

/* Looks for reviews that are due. Call it a few times a second while the worker is registered. */
void reviews_tick(struct reviews *);
/* Stops starting new transactions. */
void reviews_stop(struct reviews *);
/* Whether a transaction is open. */
bool reviews_busy(const struct reviews *);

/* Copies a record of the decisions topic. The record is settled once the decision is stored and
 * checked, or its dead letter is stored. Decisions about one job are stored in the order of these
 * calls. */
void reviews_message(struct reviews *, const struct record *);
/* Return the number of waiting records and the memory they use. */
int reviews_n_waiting(const struct reviews *);
size_t reviews_bytes(const struct reviews *);

#endif
