/*
 * worker/cases.h - the worker's part in a case. It stores the decisions that come by the topic,
 * settles decisions when their undo time is over, and makes the events of each case that ends.
 *
 * It has a connection of its own, so a reviewer's open transaction delays no job and no heartbeat.
 */
#ifndef WORKER_CASES_H
#define WORKER_CASES_H

#include "crash_note.h"
#include "publish.h"
#include "worker/run/run.h"

struct cases;

/* The struct is copied. What it points to must outlive the cases. */
struct cases_config {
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

struct cases *cases_new(const struct cases_config *);
/* A transaction that is open rolls back, and another worker repeats it. NULL is fine. */
void cases_free(struct cases *);

/* Looks for cases that are due. Call it a few times a second while the worker is registered. */
void cases_tick(struct cases *);
/* Begins no further transaction. */
void cases_stop(struct cases *);
/* Whether a transaction is open. */
bool cases_busy(const struct cases *);

/* Copies a record of the decisions topic. The record is settled once the decision or its dead
 * letter is stored. Decisions about one job are stored in the order of these calls. */
void cases_message(struct cases *, const struct record *);
/* These count the records that wait, and their memory. */
int cases_n_waiting(const struct cases *);
size_t cases_bytes(const struct cases *);

#endif
