/*
 * tools/try/critic.h - notices a critic that fails nearly every draft.
 */
#ifndef TOOLS_TRY_CRITIC_H
#define TOOLS_TRY_CRITIC_H

#include "core/loop/history.h"
#include "io/context.h"
#include "job.h"

/* Sets job->n_judged and job->n_rejected for a job that has ended. */
void try_count_verdicts(struct trial_job *, const struct history *);

/* Warns of each profile of the @n jobs whose critic has done so. @path is that of the input. */
void try_put_weak_critics(struct terminal *, const struct context *, const struct trial_job *,
			  int64_t n, const char *path);

#endif
