/*
 * ui/stakes.h - explains why a job's stakes are high.
 */
#ifndef UI_STAKES_H
#define UI_STAKES_H

#include "core/job/stakes.h"
#include "job_view.h"

/* Explains one cause of the job's stakes. Returns NULL if it is unknown. */
const char *stakes_state_cause(struct ui_request *, const struct job_view *, struct stakes_cause);

/* Names the rule and the value that sent the job to review, or whatever else made its stakes high.
 * Returns NULL unless its stop reason is high_stakes. */
const char *stakes_cause(struct ui_request *, const struct job_view *);

#endif
