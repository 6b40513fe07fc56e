/* batch/submit/hold.h - decides which batches are on hold. */
#ifndef BATCH_SUBMIT_HOLD_H
#define BATCH_SUBMIT_HOLD_H

#include "items.h"

struct holds {
	bool has_any;	       /* a batch that gets jobs is on hold */
	struct str held_batch; /* absent unless exactly one is */
	const char **other;    /* the batches that get jobs besides the submitted one, then NULL */
};

/* Puts the batches that need it on hold, in the open transaction, and sets each item's is_held. */
struct holds hold_batches(struct items *);

#endif
