/*
 * batch/control/withdraw.h - takes back a job in any state, with its output.
 */
#ifndef BATCH_CONTROL_WITHDRAW_H
#define BATCH_CONTROL_WITHDRAW_H

#include "io/context.h"

struct withdraw_options {
	const char *job;    /* its id or number */
	const char *source; /* only match the jobs of this one; may be NULL */
	const char *note;   /* may be NULL */
};

/* Returns EXIT_DONE only if the job is withdrawn in the audit trail, and then sets *result to what
 * `withdraw --json` prints. Otherwise ctx->failure has the error, and *result is NULL or the list
 * of several jobs that match. */
int withdraw_run(struct context *, const struct withdraw_options *, const struct json **result);

#endif
