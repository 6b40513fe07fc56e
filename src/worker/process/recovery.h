/*
 * worker/process/recovery.h - what a worker does about a database that may have lost commits. Both
 * functions block, so they run before the event loop starts or after it has been abandoned.
 */
#ifndef WORKER_PROCESS_RECOVERY_H
#define WORKER_PROCESS_RECOVERY_H

#include "io/config/settings.h"
#include "io/db/epoch.h"
#include "io/kafka/cluster.h"

/* Checks for a failover or a restore, and pauses the running batches if commits may be lost. Call
 * it before registering. Any failure is ST_DOWN, and the worker must then not start. */
enum status recovery_start(const struct settings *, struct cluster *, const char *cluster_id,
			   struct err *err);

/* For a fenced worker: reports how many of its commits were acknowledged, because that
 * evidence is lost when the process exits. Calls lease_guard_exit() within a few seconds. */
[[noreturn]] void recovery_exit(const struct settings *, const struct commit_counts *);

#endif
