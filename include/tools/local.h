/*
 * tools/local.h - `draftmill local`: a whole system for one project.
 */
#ifndef TOOLS_LOCAL_H
#define TOOLS_LOCAL_H

#include "io/context.h"

/* Replaces this process. Each program that it starts gets the flags that override settings. */
[[noreturn]] void local_run(struct context *, bool is_simulated, const struct flag *, int n_flag);

#endif
