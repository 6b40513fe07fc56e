/* batch/submit/accidents.h - finds who would get a second output, and likely mistakes. */
#ifndef BATCH_SUBMIT_ACCIDENTS_H
#define BATCH_SUBMIT_ACCIDENTS_H

#include "chunk.h"
#include "counts.h"

struct accidents *accidents_new(struct items *);
/* Call this for each chunk once it is planned. */
void accidents_add(struct accidents *, const struct chunk *);
/* Call this at the end of the input. It fails after an accident, but a preview gets that in
 * @worst. */
void accidents_check(const struct accidents *, struct accident *worst);

#endif
