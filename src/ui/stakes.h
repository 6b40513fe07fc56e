/*
 * ui/stakes.h - explains why a job's stakes are high.
 */
#ifndef UI_STAKES_H
#define UI_STAKES_H

#include "job_view.h"

/* Names the rule and the value that sent the job to review, or whatever else made its stakes high.
 * Returns NULL unless its stop reason is high_stakes. */
const char *stakes_cause(struct ui_request *, const struct job_view *);

#endif
