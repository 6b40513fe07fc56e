/*
 * worker/sandbox/sandbox.h - runs a tool's command in its sandbox. No tool runs without it.
 *
 * The tool never runs as root. It has no network, no /proc and none of our environment. It reads
 * /usr and /tools and writes /tmp. It is limited to 8 processes of 256 MiB each, which die with the
 * worker. The `untrusted` command isolates a draft's code from the tool. See
 * config/manual/checks.md.
 */
#ifndef WORKER_SANDBOX_SANDBOX_H
#define WORKER_SANDBOX_SANDBOX_H

#include "base/os/child.h"
#include "core/loop/tool.h"
#include "io/config/settings.h"

/* Returns how many sandboxes a worker runs concurrently: one per processor, at most 4. */
int sandbox_concurrency(void);

/* Fills *out except for input and time limit. It is allocated in @a and borrows from the tool. */
void sandbox_child_options(struct arena *a, const struct settings *, const struct tool *,
			   struct child_options *out);

/* Runs the tool on empty input and waits. On ST_INVALID, *err describes the error and the fix. */
enum status sandbox_self_test(const struct settings *, const struct tool *, struct err *err);

#endif
