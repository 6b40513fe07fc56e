/*
 * worker/sandbox/syscalls.h - the system calls that a sandboxed tool may make. All others fail with
 * ENOSYS.
 */
#ifndef WORKER_SANDBOX_SYSCALLS_H
#define WORKER_SANDBOX_SYSCALLS_H

#include "base/core/str.h"

/* Returns the filter as a BPF program for `bwrap --seccomp`. It lives as long as the process. On
 * failure it is empty, and bubblewrap rejects it. Not thread-safe. */
struct str syscalls_filter(void);

#endif
