/*
 * core/job/excerpts.h - the parts of a job's long sources that its models see.
 *
 * Spans count in all sources one after another, as the bound job has them. They have no text, so
 * they are no personal data.
 */
#ifndef JOB_EXCERPTS_H
#define JOB_EXCERPTS_H

#include "core/job/job.h"

/* The length of all sources' texts, and of what the models see of them. */
int64_t sources_bytes(const struct job_spec *);
int64_t sources_shown_bytes(const struct job_spec *);

/* Makes a bound job show only @excerpts, whose spans it borrows. Its new sources are in @a. Returns
 * false, and changes nothing, unless each span is within one source and after the one before it. */
bool excerpts_apply(struct arena *a, struct job_spec *, struct excerpts excerpts) MUST_CHECK;

#endif
