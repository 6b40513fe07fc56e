/*
 * base/os/reactor.h - the event loop, with libuv. All callbacks run on its one thread.
 *
 * Each time the loop wakes up, it runs:
 * 1. The guard. A worker whose lease expired while it was suspended must not act on the events that
 *    are pending, so its guard terminates the process.
 * 2. The callbacks of watches, timers and signals.
 * 3. The turn functions, in the order in which they were added. They batch the work that the
 *    callbacks have queued.
 */
#ifndef BASE_OS_REACTOR_H
#define BASE_OS_REACTOR_H

#include "base/core/buf.h"
#include "base/core/status.h"
#include "base/core/str.h"

struct reactor;
struct watch; /* a file descriptor */
struct timer;

typedef void reactor_fn(void *owner);

struct reactor *reactor_new(void);
/* Aborts if a watch or timer is still open. */
void reactor_free(struct reactor *);

void reactor_guard(struct reactor *, reactor_fn *, void *owner);
void reactor_turn(struct reactor *, reactor_fn *, void *owner);
/* Removes all turn functions of @owner. */
void reactor_turn_end(struct reactor *, void *owner);
/* Schedules another turn without sleeping. A turn function calls this when it has work left, or has
 * queued work for an earlier one. Other callbacks need not, because a turn always follows them. */
void reactor_wake(struct reactor *);
/* Whether a file descriptor was ready in this turn. If none was, the loop has caught up. */
bool reactor_had_io(const struct reactor *);

enum { WATCH_READ = 1, WATCH_WRITE = 2 };
typedef void watch_fn(void *owner, int events); /* an error sets both events */
struct watch *watch_new(struct reactor *, int fd, watch_fn *, void *owner);
/* Sets the events to wait for; 0 pauses the watch. A no-op if they are unchanged. */
void watch_set(struct watch *, int events);
/* Call this before closing the descriptor. No callback follows. Accepts NULL. */
void watch_close(struct watch *);

struct timer *timer_new(struct reactor *, reactor_fn *, void *owner);
/* Starts or restarts the timer. The delay is at least 1 ms. With @repeat_ms 0 it fires once. */
void timer_start(struct timer *, int64_t delay_ms, int64_t repeat_ms);
void timer_stop(struct timer *);
void timer_close(struct timer *); /* accepts NULL */

/* The handler runs as a callback. Signals stay handled until reactor_free(). */
typedef void signal_fn(void *owner, int signal_no);
void reactor_signal(struct reactor *, int signal_no, signal_fn *, void *owner);

void reactor_run(struct reactor *);  /* until reactor_stop() */
void reactor_stop(struct reactor *); /* after the current turn */

/* Writes libuv's name and version, for `draftmill --version`. */
void reactor_library(struct buf *out);

#endif
