/*
 * worker/drain.h - finds out what `worker --drain` must finish: all records that the topics have at
 * its start.
 */
#ifndef WORKER_DRAIN_H
#define WORKER_DRAIN_H

#include "config/settings.h"
#include "kafka/cluster.h"

/* Lists the ends of all partitions, in @a. If a topic was recreated, it lowers the old intake
 * offsets to the partitions' beginnings; otherwise unread records would count as settled. It blocks
 * on the broker and the database. */
enum status drain_start(const struct settings *, struct cluster *, struct arena *a,
			struct partition_end **end, int *n, struct err *err) MUST_CHECK;

#endif
