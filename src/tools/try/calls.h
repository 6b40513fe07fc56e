/*
 * tools/try/calls.h - the file of --calls. With a NULL file, these functions do nothing.
 */
#ifndef TOOLS_TRY_CALLS_H
#define TOOLS_TRY_CALLS_H

#include "core/loop/loop.h"
#include "job.h"

#include <stdio.h>

void calls_begin(FILE *, struct trial_job *, const struct call *, struct str request);
/* @ending is NULL if the run ends first. */
void calls_end(FILE *, struct trial_job *, const struct loop_input *ending);
/* Returns whether the file is complete. */
bool calls_close(FILE *);

#endif
