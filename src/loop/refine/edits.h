/*
 * loop/refine/edits.h - the two steps between reading the refiner's edits and checking the result.
 */
#ifndef LOOP_REFINE_EDITS_H
#define LOOP_REFINE_EDITS_H

#include "loop/refinement.h"

/* Returns the non-empty @edit for @span without the words that it copies from around the span, in
 * the form that fits between them. The result borrows from @edit, or is allocated in @a. */
struct str edit_fit(struct arena *a, const struct draft *, const struct edit_span *span,
		    struct str edit);

/* Builds the draft with edit[i] in span i, in @a. An absent edit leaves its span as it is. The
 * draft has not been checked. */
struct draft edits_splice(struct arena *a, const struct refinement *, const struct str *edit);

#endif
