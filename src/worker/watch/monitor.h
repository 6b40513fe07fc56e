/*
 * worker/watch/monitor.h - serves a worker's state over HTTP, at metrics.listen.
 *
 *	/metrics    for Prometheus
 *	/healthz    200 while the event loop runs
 *	/readyz     200 if the worker can accept jobs; otherwise 503 with the reason
 */
#ifndef WORKER_WATCH_MONITOR_H
#define WORKER_WATCH_MONITOR_H

#include "worker/message/publish.h"
#include "worker/run/run.h"
#include "worker/watch/metrics.h"

struct monitor;

struct monitored { /* all borrowed */
	struct reactor *reactor;
	const struct settings *settings;
	struct metrics *metrics;
	const struct runs *runs;
	struct consumer *consumer;
	const struct coordinator *coordinator;
	const struct trail *trail;
	const struct publisher *publisher;
};

/* Listens if metrics.listen is set. If the port is in use, retries until it becomes free. */
struct monitor *monitor_new(const struct monitored *);
/* Free it before the parts that it watches. NULL is fine. */
void monitor_free(struct monitor *);

void monitor_stopping(struct monitor *); /* /readyz returns 503 from now on */

#endif
