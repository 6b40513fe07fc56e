/* batch/submit/lookup.h - finds a row's columns and variables, for messages. */
#ifndef BATCH_SUBMIT_LOOKUP_H
#define BATCH_SUBMIT_LOOKUP_H

#include "core/job/job.h"
#include "mapping/input.h"

/* Returns the member of the job, the variable or the column that an error is about, or "". */
struct str lookup_place(const struct err *, bool *is_variable);
/* Returns the binding of the member or variable at @place, such as "items[1].price", or NULL. */
const struct binding *lookup_binding(const struct input *, struct str place, bool is_variable);
/* Returns the first variable of a type in @a, if any. The job need not be bound. */
struct str lookup_variable(struct arena *a, const struct profile *, const struct job *,
			   enum variable_type);

#endif
