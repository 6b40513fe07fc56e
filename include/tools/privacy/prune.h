/*
 * tools/privacy/prune.h - `draftmill prune`: applies the retention period.
 */
#ifndef TOOLS_PRIVACY_PRUNE_H
#define TOOLS_PRIVACY_PRUNE_H

#include "io/context.h"

/* Also drops the months before @month, which is YYYY-MM or NULL. Sets *result to what was done, as
 * JSON. If a month could not be dropped, it returns an exit status, and ctx->err says why. */
int prune(struct context *, const char *month, struct str *result);

#endif
