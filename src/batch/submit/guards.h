/* batch/submit/guards.h - the checks on an input as a whole. */
#ifndef BATCH_SUBMIT_GUARDS_H
#define BATCH_SUBMIT_GUARDS_H

#include "counts.h"
#include "doubts.h"

/* What the guards see. */
struct whole_input {
	struct items *items;
	struct counts *counts;
	struct doubts *doubts;
	const struct accidents *accidents;
	struct input_history *history;
};

/* Some guards need only the rows, and others also the items for the IDs that the input lacks. */
enum guard_stage { AFTER_READING, AFTER_ABSENT_ROWS };

enum guard_verdict {
	GUARD_ACCEPTS,
	GUARD_REFUSES,		   /* Nothing of the input is recorded. */
	GUARD_REFUSES_WITH_DOUBTS, /* Only its doubts are recorded, so that their jobs wait. */
};

/* Applies the guards of one stage in order. If one refuses the input, counts->accident says why. */
enum guard_verdict guards_check(const struct whole_input *, enum guard_stage);

#endif
