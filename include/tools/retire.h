/*
 * tools/retire.h - `draftmill profile retire`: closes a profile version to new jobs.
 */
#ifndef TOOLS_RETIRE_H
#define TOOLS_RETIRE_H

#include "io/context.h"

/* Retires the one version whose hash begins with the hex digits @prefix, and returns its state. */
const struct json *retire_version(struct context *, const char *prefix);

#endif
