/*
 * worker/review/round.h - the round that follows the verdict `revise`, or a defect in a held
 * output.
 *
 * A round is a row in the job table with its own job number, hash chain and limits. It shares its
 * parent's identity, batch and profile version. Its message is the parent's, with the reviewed text
 * as `draft` and the reviewer's note appended to `issues` (job/given.h). A draft that came
 * with the job moves to another member, and one more has the excerpts of long sources. A round is
 * stored without a step; the worker that adopts it computes the first one.
 */
#ifndef WORKER_REVIEW_ROUND_H
#define WORKER_REVIEW_ROUND_H

#include "core/record/decision.h"
#include "io/db/coordinator/coordinator.h"

/* A draft on which a reviewer has requested changes. Everything is borrowed. */
struct sent_back {
	const struct job_row *job;
	struct answer text;	/* without its templates */
	struct str note;	/* may be absent */
	bool failed_spot_check; /* else a reviewer has requested changes */
	struct str doubt;	/* if that is a doubt and no defect: its stop reason */
	struct str excerpts;	/* the column outcome.excerpts; may be absent */
	int64_t round_no;	/* the job number of the next round */
	int64_t at_ms;		/* Unix time */
};

/* Returns the rows of the next round. They are allocated in @a and borrow from the argument. If the
 * message gets too large, the round ends in a review without a draft; decide() prevents that. */
const struct round *round_after(struct arena *a, const struct sent_back *, int64_t worker_id);

#endif
