/*
 * core/loop/place.h - follows the passage of an objection (loop/objection.h) from draft to draft.
 */
#ifndef LOOP_PLACE_H
#define LOOP_PLACE_H

#include "core/loop/history.h"

struct place {
	struct span span; /* its length is 0 if the draft does not have the words */
	/* How many edits since the objection have kept the words, but have added to them or have
	 * changed their sentence. "Returns are not free" may have fixed "free", or may not. */
	int n_rewordings;
};

/* Returns the objection's place in the draft @to, given its `place` in the draft @from. One of the
 * two must have been made from the other. */
struct place place_follow(const struct history *, const struct objection *, int from, int to);

#endif
