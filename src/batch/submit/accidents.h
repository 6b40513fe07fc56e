/* batch/submit/accidents.h - finds who would get a second output, and likely mistakes. */
#ifndef BATCH_SUBMIT_ACCIDENTS_H
#define BATCH_SUBMIT_ACCIDENTS_H

#include "chunk.h"
#include "guards.h"

struct accidents *accidents_new(struct items *);
/* Call this for each chunk once it is planned. */
void accidents_add(struct accidents *, const struct chunk *);
/* Call this at the end of the input, before the guards. */
void accidents_end_input(struct accidents *, const struct counts *);

/* These are guards; see guards.c. */
bool accidents_changed_campaign(const struct whole_input *, struct accident *);
bool accidents_misplaced_correction(const struct whole_input *, struct accident *);
bool accidents_old_file(const struct whole_input *, struct accident *);

#endif
