/*
 * base/os/reactor.h - the event loop, with libuv. All callbacks run on its one thread.
 *
 * Each time the loop wakes, it runs:
 * 1. The guard. A worker whose lease ran out while it was stopped must not act on the events that
 *    waited for it, so its guard ends the process.
 * 2. The callbacks of watches, timers and signals.
 * 3. The turn functions, in the order in which they were added. They send in one batch what many
 *    callbacks have queued.
 */
#ifndef BASE_OS_REACTOR_H
#define BASE_OS_REACTOR_H

#include "base/buf.h"
#include "base/status.h"
#include "base/str.h"

struct reactor;
struct watch; /* a file descriptor */
struct timer;

typedef void reactor_fn(void *owner);

struct reactor *reactor_new(void);
/* Aborts if a watch or timer is still open. Pending name lookups end without their callback. */
void reactor_free(struct reactor *);

void reactor_guard(struct reactor *, reactor_fn *, void *owner);
void reactor_turn(struct reactor *, reactor_fn *, void *owner);
/* Removes all turn functions of @owner. */
void reactor_turn_end(struct reactor *, void *owner);
/* Makes the next turn come without sleeping. A turn function calls this when it has work left, or
 * has given work to an earlier turn function. Other callbacks need not: a turn follows them. */
void reactor_wake(struct reactor *);

enum { WATCH_READ = 1, WATCH_WRITE = 2 };
typedef void watch_fn(void *owner, int events); /* an error sets both events */
struct watch *watch_new(struct reactor *, int fd, watch_fn *, void *owner);
/* Sets the events to wait for; 0 pauses the watch. It costs nothing if they are unchanged. */
void watch_set(struct watch *, int events);
/* Call it before the descriptor is closed. No callback follows. NULL is fine. */
void watch_close(struct watch *);

struct timer *timer_new(struct reactor *, reactor_fn *, void *owner);
/* Starts or restarts the timer. The delay is at least 1 ms. With @repeat_ms 0 it fires once. */
void timer_start(struct timer *, int64_t delay_ms, int64_t repeat_ms);
void timer_stop(struct timer *);
void timer_close(struct timer *); /* NULL is fine */

/* Looks up @host on another thread. The callback comes once, never from within reactor_resolve().
 * It gets the first address as text, or the absent string on failure. */
struct resolving;
typedef void resolved_fn(void *owner, struct str address);
struct resolving *reactor_resolve(struct reactor *, const char *host, resolved_fn *, void *owner);
/* Cancels the callback, which must not have come yet. NULL is fine. */
void resolving_cancel(struct resolving *);

/* The handler runs as a callback. Signals stay handled until reactor_free(). */
typedef void signal_fn(void *owner, int signal_no);
void reactor_signal(struct reactor *, int signal_no, signal_fn *, void *owner);

void reactor_run(struct reactor *);  /* until reactor_stop() */
void reactor_stop(struct reactor *); /* after the current turn */

/* Writes libuv's name and version, for `draftmill --version`. */
void reactor_library(struct buf *out);

#endif
