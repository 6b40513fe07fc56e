/*
 * batch/control/find_job.h - finds the one job that a person names.
 */
#ifndef BATCH_CONTROL_FIND_JOB_H
#define BATCH_CONTROL_FIND_JOB_H

#include "io/context.h"

/* Returns the row of the query withdraw_find for @name, an id or a job number. @source may be NULL.
 * It fails unless there is exactly one. If there are several, it first sets *matches to the list of
 * them, and the error begins with @consequence. */
const struct json *find_job(struct context *, const char *name, const char *source,
			    const char *consequence, const struct json **matches);

#endif
