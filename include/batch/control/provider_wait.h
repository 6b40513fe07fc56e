/*
 * batch/control/provider_wait.h - explains what jobs that use a batch API are waiting for.
 *
 * A wait is a row of the view v_provider_wait, as a JSON object.
 */
#ifndef BATCH_CONTROL_PROVIDER_WAIT_H
#define BATCH_CONTROL_PROVIDER_WAIT_H

#include "base/os/terminal.h"

/* Returns at most 25 characters that complete "waiting for". */
const char *provider_wait_cause(const struct json *wait);

/* Writes "for CAUSE since TIME (N jobs): DETAIL", without a line break. */
void provider_wait_put(struct terminal *, const struct json *wait);

/* Writes each wait of the list on an indented line. */
void provider_wait_put_each(struct terminal *, const struct json *waits);

#endif
