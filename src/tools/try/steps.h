/*
 * tools/try/steps.h - describes a step of a job, for --verbose.
 */
#ifndef TOOLS_TRY_STEPS_H
#define TOOLS_TRY_STEPS_H

#include "base/os/terminal.h"
#include "worker/run/run.h"

void try_put_step(struct terminal *, const struct step_rows *, const struct loop_output *,
		  const struct history *);

#endif
