/*
 * tools/try/outcome.h - describes a job that has ended.
 */
#ifndef TOOLS_TRY_OUTCOME_H
#define TOOLS_TRY_OUTCOME_H

#include "job.h"
#include "worker/run/run.h"

/* Writes to job->text how the job ended, and to job->draft_text what was fixed, and the output or
 * the best draft. */
void try_put_outcome(struct trial_job *, const struct step_rows *last, const struct history *);
/* Appends a labeled line, or several, to job->text. */
void try_put_note(struct trial_job *, const char *label, struct str text);

#endif
