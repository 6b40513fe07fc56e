/*
 * tools/privacy/erase.h - `draftmill erase`: erases a person's data.
 */
#ifndef TOOLS_PRIVACY_ERASE_H
#define TOOLS_PRIVACY_ERASE_H

#include "io/context.h"

/* Erases the data subject @key, or else the job with the number @job. Returns what was erased, and
 * where copies remain. *is_announced is false if a withdrawal was not published in time. */
const struct json *erase(struct context *, const char *key, const char *job, int64_t timeout_ms,
			 bool *is_announced);

#endif
