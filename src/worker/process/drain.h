/*
 * worker/process/drain.h - determines what `worker --drain` must finish: all records that are on
 * the topics at startup.
 */
#ifndef WORKER_PROCESS_DRAIN_H
#define WORKER_PROCESS_DRAIN_H

#include "io/config/settings.h"
#include "io/kafka/cluster.h"

/* Lists the end offsets of all partitions, allocated in @a. If a topic was recreated, resets its
 * old intake offsets to the start of each partition, because unread records would otherwise count
 * as settled. Blocks on the broker and the database. */
enum status drain_start(const struct settings *, struct cluster *, struct arena *a,
			struct partition_end **end, int *n, struct err *err) MUST_CHECK;

#endif
