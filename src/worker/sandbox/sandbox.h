/*
 * worker/sandbox/sandbox.h - runs a tool's command in its sandbox. No tool runs without it.
 *
 * The tool never runs as root. It has no network, no /proc and none of our environment. It reads
 * /usr and /tools and writes /tmp. It has 8 processes of 256 MiB, and they end with the worker. The
 * command `untrusted` separates a draft's code from the tool. See config/tools/README.md.
 */
#ifndef WORKER_SANDBOX_SANDBOX_H
#define WORKER_SANDBOX_SANDBOX_H

#include "base/os/child.h"
#include "config/settings.h"
#include "loop/tool.h"

/* Returns how many sandboxes a worker runs at once: one per processor, at most 4. */
int sandbox_concurrency(void);

/* Fills *out except for input and time limit. It lives in @a and borrows from the tool. */
void sandbox_child_options(struct arena *a, const struct settings *, const struct tool *,
			   struct child_options *out);

/* Runs the tool on an empty text and waits. ST_INVALID: *err names the error and the fix. */
enum status sandbox_self_test(const struct settings *, const struct tool *,
			      struct err *err) MUST_CHECK;

#endif
