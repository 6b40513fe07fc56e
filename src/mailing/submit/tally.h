/* mailing/submit/tally.h - accounts for the items once their actions are final. */
#ifndef MAILING_SUBMIT_TALLY_H
#define MAILING_SUBMIT_TALLY_H

#include "counts.h"

/* Counts the items by what they did, and reports those that need attention. */
void tally_items(struct items *, struct counts *);

#endif
