/* batch/submit/tally.h - accounts for the items once their actions are final. */
#ifndef BATCH_SUBMIT_TALLY_H
#define BATCH_SUBMIT_TALLY_H

#include "counts.h"

/* Counts the items by what they did, and reports those that need attention. */
void tally_items(struct items *, struct counts *);

#endif
