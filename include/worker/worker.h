/*
 * worker/worker.h - runs a worker until it is told to stop.
 *
 *	STARTING    until it is registered in the database
 *	WORKING     until SIGTERM or SIGINT, or until the topics are drained
 *	STOPPING    until all is stored and published, or its time is up
 *	LEAVING     until it has left the consumer group and the fleet
 *
 * A worker that is fenced exits at once with EX_TEMPFAIL, in any state. See worker/watch/notify.h
 * for what a service manager is told.
 */
#ifndef WORKER_WORKER_H
#define WORKER_WORKER_H

#include "config/profiles.h"

/*
 * Returns the exit status:
 *
 *	EX_OK        it has ended in order
 *	EX_TEMPFAIL  the broker or the database was down at the start
 *	EX_CONFIG    the configuration is wrong
 *
 * With @drain it ends when all jobs that were on the topics at its start have an outcome, whichever
 * worker made it.
 */
int worker_run(const struct settings *, struct profiles *, bool drain);

#endif
