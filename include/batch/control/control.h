/*
 * batch/control/control.h - lists, pauses, resumes and cancels batches, sets their budgets, and
 * draws their spot checks.
 */
#ifndef BATCH_CONTROL_CONTROL_H
#define BATCH_CONTROL_CONTROL_H

#include "io/context.h"

/* A member that is NULL is left unchanged. */
struct batch_change {
	const char *batch;
	const char *state; /* "running", "paused" or "canceled" */
	const char *budget_micro_usd;
	const char *n_revisions; /* if set, it refuses unless the batch still has this size */
};

/* Applies the change, and creates the batch if it is unknown. Returns an exit status, with the
 * error in ctx->failure. */
int batch_change(struct context *, const struct batch_change *);

/* The warning for a batch whose member `may_resend` is true. */
#define RESEND_WARNING                                                                             \
	"The emails of its pending jobs may have been sent, and would then be sent again."

/* These two return the queries batch_list and spot_check_status, or call context_fail(). */

/* Lists the batch @name, or all batches if that is NULL. */
const struct json *batch_list(struct context *, const char *name);
/* Draws whatever the sample of the batch lacks for a defect rate under @percent, which may be NULL.
 * sql/routines/batches/spot_checks.sql has the rules and the statistics. */
const struct json *batch_spot_check(struct context *, const char *name, const char *percent);

#endif
