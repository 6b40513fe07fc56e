/* batch/submit/compare.h - decides what the rows of a chunk do. */
#ifndef BATCH_SUBMIT_COMPARE_H
#define BATCH_SUBMIT_COMPARE_H

#include "chunk.h"
#include "outputs.h"

/* These plan the dropped rows and the valid ones, against their jobs, emails and outputs. */
void compare_dropped(struct items *, struct outputs *, struct chunk *);
void compare_valid(struct items *, struct outputs *, struct chunk *);

#endif
