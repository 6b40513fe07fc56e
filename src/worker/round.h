/*
 * worker/round.h - the round that follows the verdict `revise`.
 *
 * A round is a row in the job table with its own job number, hash chain and limits. It shares its
 * parent's identity, batch and profile version. Its message is the parent's, with the reviewed text
 * as `draft` and the reviewer's note appended to `issues` (loop/job/given.h). It is stored without
 * a step; the worker that adopts it computes the first one.
 */
#ifndef WORKER_ROUND_H
#define WORKER_ROUND_H

#include "loop/decision.h"

struct round {
	struct job_row job;
	struct key_row key;
};

/* Returns the rows of the next round of a review that ends with `revise`. They are allocated in @a
 * and borrow from the review. decide() has verified that the message is not too large. */
struct round round_after(struct arena *a, const struct review_ending *, int64_t job_no,
			 int64_t worker_id);

#endif
