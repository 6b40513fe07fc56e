/*
 * core/job/affordable.h - how much text a job's limits allow in each of its prompts.
 */
#ifndef JOB_AFFORDABLE_H
#define JOB_AFFORDABLE_H

#include "core/job/job.h"

/* Whether the job's limits take it through one refinement with its whole sources. */
bool job_affords_sources(const struct job *, const struct profile *);

/* Whether so many tokens and micro-USD do so with @n_bytes of excerpts. */
bool job_affords_excerpts(const struct job *, const struct profile *, int64_t n_bytes,
			  int64_t tokens, int64_t micro_usd);

#endif
