/*
 * worker/process/lease_guard.h - ends a worker that has lost its lease, and blames a job only if
 * the job stalled the worker.
 *
 * A stall is measured in CPU time, which does not pass while the process is frozen from outside.
 * The guard uses signal handlers, because it must also work while the event loop is stuck.
 */
#ifndef WORKER_PROCESS_LEASE_GUARD_H
#define WORKER_PROCESS_LEASE_GUARD_H

#include "crash_note.h"

/* Installs the handlers. Call it once, on the event loop's thread. @note is borrowed until
 * lease_guard_stop(). */
void lease_guard_start(struct crash_note *note, int64_t lease_timeout_ms);
void lease_guard_stop(void);

/* Makes the process exit with EX_OK after @seconds, even if a library call never returns. Call it
 * once the worker has nothing left to store; its lease then simply expires. */
void lease_guard_limit_shutdown(unsigned seconds);

/* Tells the guard when the lease expires. A renewal excuses the stalls before it. */
void lease_guard_update(int64_t lease_until_mono_ms);

/*
 * Exits with EX_TEMPFAIL. If a message or job has stalled the worker since its last renewal, the
 * process executes its command line again instead. The new worker then counts the stall, even in a
 * container whose state directory would be lost. Safe to call from a signal handler.
 */
[[noreturn]] void lease_guard_exit(void);

#endif
