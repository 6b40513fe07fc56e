/* batch/submit/standard_flips.h - queued standard texts whose rows no longer meet `when`. */
#ifndef BATCH_SUBMIT_STANDARD_FLIPS_H
#define BATCH_SUBMIT_STANDARD_FLIPS_H

#include "chunk.h"
#include "doubts.h"

struct standard_flips *flips_new(struct items *);
/* Call this for each chunk once it is planned. It keeps the rows with QUESTIONS_EMAIL. */
void flips_add(struct standard_flips *, const struct chunk *);
/* Call this at the end of the input, until it returns false. It puts the next of those rows that
 * do outdate their emails into the empty chunk, and makes the emails of the others wait. */
bool flips_fill(struct standard_flips *, struct doubts *, struct chunk *);

#endif
