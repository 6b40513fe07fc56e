/*
 * core/loop/standard.h - decides whether a job gets its profile's standard text (job/standard.h).
 */
#ifndef LOOP_STANDARD_H
#define LOOP_STANDARD_H

#include "core/job/standard.h"

/* Sets job->standard and the filled-in text of a newly bound job, in @a. Call it again after
 * job_set_today(). A rule and the checks decide, and never a model. */
void standard_choose(struct arena *a, struct job *, const struct profile *);

#endif
