/*
 * core/job/affordable.h - how much text a job's limits allow in each of its prompts.
 */
#ifndef JOB_AFFORDABLE_H
#define JOB_AFFORDABLE_H

#include "core/job/job.h"

/* Whether so many tokens and micro-USD take a job through one refinement, if each prompt has
 * @source_bytes of its sources. */
bool job_affords(const struct job *, const struct profile *, int64_t source_bytes, int64_t tokens,
		 int64_t micro_usd);

#endif
