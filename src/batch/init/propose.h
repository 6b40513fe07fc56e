/*
 * batch/init/propose.h - asks about the types of the columns that the model will see.
 */
#ifndef BATCH_INIT_PROPOSE_H
#define BATCH_INIT_PROPOSE_H

#include "ask.h"

/* Sets the spec and the reference of each VISIBLE column. */
void ask_types(struct dialogue *);
/* Applies an answer such as "2 4 name", and asks only the questions that this raises. Returns
 * false if it is rejected. */
bool correct_type(struct dialogue *, const struct question *, struct str answer);

#endif
