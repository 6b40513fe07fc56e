/* batch/submit/drops.h - guards against an input that would cancel too much. */
#ifndef BATCH_SUBMIT_DROPS_H
#define BATCH_SUBMIT_DROPS_H

#include "counts.h"
#include "doubts.h"

/* Passes the items of such an input to doubts_add_missing(), so that their jobs wait. Returns false
 * if the input is also refused, and counts->accident then says why. */
bool drops_check(struct items *, struct counts *, struct doubts *);

#endif
