/*
 * worker/round.h - the round that follows the verdict `revise`.
 *
 * A round is a row of the table job, with a number, a chain and limits of its own. It has the
 * identity, batch and profile version of its parent. Its message is the parent's, with the shown
 * text as `draft` and the reviewer's note as the last of its `issues` (loop/job/given.h). It is
 * stored without a step; the worker that adopts it makes the first one.
 */
#ifndef WORKER_ROUND_H
#define WORKER_ROUND_H

#include "loop/decision.h"

struct round {
	struct job_row job;
	struct key_row key;
};

/* Returns the rows of the next round of a review that ends with `revise`. They live in @a and borrow
 * from the review. decide() has made sure that the message is not too large. */
struct round round_after(struct arena *a, const struct review_ending *, int64_t job_no,
			 int64_t worker_id);

#endif
