/* batch/submit/look_alikes.h - new ids that are another spelling of a known one. */
#ifndef BATCH_SUBMIT_LOOK_ALIKES_H
#define BATCH_SUBMIT_LOOK_ALIKES_H

#include "chunk.h"
#include "counts.h"
#include "doubts.h"

struct look_alikes *look_alikes_new(struct items *, struct counts *, struct doubts *);
/* Sets such rows of a planned chunk aside, so that they do nothing for now. */
void look_alikes_add(struct look_alikes *, const struct chunk *);
/* Call this at the end of the input. It does the same for the rows that are not valid. */
void look_alikes_end_input(struct look_alikes *);
/* After that, call this until it returns false. It has the database decide about the next of those
 * rows, and puts the ones that must be planned again into the empty chunk. */
bool look_alikes_fill(struct look_alikes *, struct chunk *);

#endif
