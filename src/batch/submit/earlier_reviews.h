/* batch/submit/earlier_reviews.h - the open reviews in the campaign's earlier batches. */
#ifndef BATCH_SUBMIT_EARLIER_REVIEWS_H
#define BATCH_SUBMIT_EARLIER_REVIEWS_H

#include "items.h"

/* Sets items->earlier_reviews. Once the items are locked, this also records the order of their
 * batches and cancels reviews, in the open transaction. */
void earlier_reviews_plan(struct items *);

#endif
