/*
 * worker/watch/notify.h - reports the worker's state to a service manager, with sd_notify(3).
 *
 * A report is one datagram to the socket that NOTIFY_SOCKET names. Without that variable nothing is
 * sent. A report that cannot be sent is logged and dropped.
 */
#ifndef WORKER_WATCH_NOTIFY_H
#define WORKER_WATCH_NOTIFY_H

#include "base/os/reactor.h"

/* @state is "READY=1" or "STOPPING=1". */
void notify(const char *state);

/* Returns a timer that sends WATCHDOG=1 twice per WATCHDOG_USEC. The caller closes it. Returns NULL
 * if the manager does not watch this process. */
struct timer *notify_watchdog(struct reactor *);

#endif
