/* batch/submit/outputs.h - the released outputs that the input makes out of date. */
#ifndef BATCH_SUBMIT_OUTPUTS_H
#define BATCH_SUBMIT_OUTPUTS_H

#include "items.h"
#include "revision/unsent.h"

struct outputs *outputs_new(struct run *);
/* Compares up to ROWS_AT_ONCE planned items with the released outputs of their ids. */
void outputs_compare(struct outputs *, struct item *const *, const struct newer_row *, int n);
/* Stores the results. Call it in the submission's transaction, once its jobs are expected. */
void outputs_record(const struct outputs *);

#endif
