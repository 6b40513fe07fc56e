/*
 * batch/control/retry.h - queues the failed or unknown emails of a batch or a job again.
 */
#ifndef BATCH_CONTROL_RETRY_H
#define BATCH_CONTROL_RETRY_H

#include "io/context.h"

struct retry_options {
	const char *batch;  /* NULL: only the email of `job` */
	const char *job;    /* its id or number */
	const char *source; /* only match the jobs of this one; may be NULL */
	bool is_unknown; /* retry the emails that may have been sent, instead of the failed ones */
};

/* Sets *result to what `send retry --json` prints, and returns an exit status. After a failure,
 * ctx->failure has the error, and *result is NULL or the list of several jobs that match. */
int retry_run(struct context *, const struct retry_options *, const struct json **result);

#endif
