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

struct worker_options {
	/* Exit once every job that was on the topics at startup has an outcome, no matter which
	 * worker produced it. */
	bool drain;
	/* If the variable with an API key is not set, park its jobs instead of failing. */
	bool waits_for_keys;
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
