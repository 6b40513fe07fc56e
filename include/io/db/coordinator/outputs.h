/*
 * io/db/coordinator/outputs.h - the transaction that releases held outputs and follows up on
 * withdrawals.
 *
 * It shares the connection of db/coordinator/reviews.h, and follows the same rules: only one of
 * these transactions may run at a time, and it starts over if the connection breaks. Callbacks
 * borrow their arguments.
 */
#ifndef DB_COORDINATOR_OUTPUTS_H
#define DB_COORDINATOR_OUTPUTS_H

#include "core/record/release.h"
#include "io/db/coordinator/coordinator.h"

/* An output that the transaction has locked. It needs either an event or a review. */
struct claimed_output {
	struct job_row job;
	struct output_change change;
	/* For a review, change.text is the output without its templates. */
	int64_t round_no;    /* the job number of the round that reviews it; else ROW_NULL */
	struct str note;     /* of the person who found the defect; may be absent */
	struct str doubt;    /* the stop reason of the review, if a doubt is its cause; or absent */
	struct str excerpts; /* for a review, the column outcome.excerpts */

	/* The owner sets either the event or the round. */
	struct outbox_row event;
	const struct round *round;
};

struct output_events {
	/* Runs inside the transaction, and allocates in @a. */
	void (*settle)(void *owner, struct arena *a, struct claimed_output *);
	/* Ends every call. @n is 0 if the transaction was rolled back. */
	void (*settled)(void *owner, const struct claimed_output *, int n, bool may_be_more);
};

/* Settles some of the outputs that are due, and queues their events for this worker. @events must
 * stay valid until `settled` is called. */
void coordinator_settle_outputs(struct coordinator *, const struct output_events *events,
				void *owner);

#endif
