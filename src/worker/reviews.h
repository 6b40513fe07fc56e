/*
 * worker/reviews.h - the worker's part in a review. It stores the decisions that come by the topic,
 * settles decisions when their undo time is over, and makes the events of each review that ends.
 *
 * It has a connection of its own, so a reviewer's open transaction delays no job and no heartbeat.
 */
#ifndef WORKER_REVIEWS_H
#define WORKER_REVIEWS_H

#include "crash_note.h"
#include "publish.h"
#include "worker/run/run.h"

struct reviews;

/* The struct is copied. What it points to must outlive the reviews. */
struct reviews_config {
	struct reactor *reactor;
	const struct settings *settings;
	struct profiles *profiles;
	struct fleet *fleet;
	struct runs *runs; /* stores the dead letters */
	struct publisher *publisher;
	struct crash_note *crash_note;
	struct metrics *metrics;
	void (*settled)(void *owner, const struct record *, enum settled); /* as in run_hooks */
	void *owner;
};

struct reviews *reviews_new(const struct reviews_config *);
/* A transaction that is open rolls back, and another worker repeats it. NULL is fine. */
void reviews_free(struct reviews *);

/* Looks for reviews that are due. Call it a few times a second while the worker is registered. */
void reviews_tick(struct reviews *);
/* Begins no further transaction. */
void reviews_stop(struct reviews *);
/* Whether a transaction is open. */
bool reviews_busy(const struct reviews *);

/* Copies a record of the decisions topic. The record is settled once the decision or its dead
 * letter is stored. Decisions about one job are stored in the order of these calls. */
void reviews_message(struct reviews *, const struct record *);
/* These count the records that wait, and their memory. */
int reviews_n_waiting(const struct reviews *);
size_t reviews_bytes(const struct reviews *);

#endif
