/*
 * worker/worker.h - runs a worker until it is shut down. Its states are:
 *
 *	STARTING    until it is registered in the database
 *	WORKING     until SIGTERM or SIGINT, or until the topics are drained
 *	STOPPING    until everything is stored and published, or the drain timeout expires
 *	LEAVING     until it has left the consumer group and deregistered
 *
 * A fenced worker exits immediately with EX_TEMPFAIL, in any state, or restarts itself if a job
 * stalled it. See worker/watch/notify.h for the notifications to the service manager.
 */
#ifndef WORKER_WORKER_H
#define WORKER_WORKER_H

#include "io/config/profiles.h"

/* Work that blocks, and so runs in a thread, one at a time. It opens its own connection, and names
 * that @session. It returns soon after *must_stop is set, but the process may end before that. */
typedef void background_task(const struct settings *, const char *session,
			     const _Atomic bool *must_stop);

struct worker_options {
	/* Exit once every job that was on the topics at startup has an outcome, no matter which
	 * worker produced it. */
	bool drain;
	/* If the variable with an API key is not set, park its jobs instead of failing. */
	bool waits_for_keys;
	/* Runs whenever a rerun is due. If it is NULL, the worker leaves reruns to others. */
	background_task *advance_reruns;
};

/*
 * Returns the exit status:
 *
 *	EX_OK        clean shutdown
 *	EX_TEMPFAIL  the broker or the database was down at startup
 *	EX_CONFIG    the configuration is invalid
 */
int worker_run(const struct settings *, struct profiles *, struct worker_options);

#endif
