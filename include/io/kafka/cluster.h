/*
 * io/kafka/cluster.h - fetches a Kafka cluster's id, topics, offsets and records, and manages
 * topics.
 *
 * Every call blocks, for at most the timeout of cluster_open() per request, so use these functions
 * at startup and in commands, never on the event loop. Transient errors, such as a new topic
 * without a leader, are retried within that timeout.
 *
 * ST_DOWN means that the broker did not respond; *err then has librdkafka's diagnosis, such as an
 * authentication, TLS or address error. ST_INVALID means that the broker rejected the request.
 */
#ifndef KAFKA_CLUSTER_H
#define KAFKA_CLUSTER_H

#include "base/core/arena.h"
#include "core/job/message.h"
#include "io/kafka/option.h"

struct cluster;

/* Connects in the background. Returns ST_INVALID if an option is invalid; *err names it. */
enum status cluster_open(const char *brokers, const struct kafka_option *, int n_option,
			 int timeout_ms, struct cluster **out, struct err *err);
void cluster_close(struct cluster *); /* NULL is allowed */

/* The id is part of the key of intake offsets and dead letters. Valid until cluster_close(). */
enum status cluster_id(struct cluster *, const char **id, struct err *err);

/* TOPIC_DENIED means that this user is not authorized to access the topic. */
enum topic_state { TOPIC_MISSING, TOPIC_DENIED, TOPIC_EXISTS };
struct topic {
	enum topic_state state;
	int n_partitions, n_replicas;
	/* Of the partitions with a replica that is out of sync, the one with the fewest in sync.
	 * All zero if there is none. */
	struct {
		int partition, n_in_sync, n_replicas;
	} least_in_sync;
	int64_t retention_ms;  /* for cluster_create() */
	int message_bytes_max; /* 0: the default of the broker */
};
/* Describes a topic, except for its retention. A missing topic is not an error, and is not
 * created. */
enum status cluster_topic(struct cluster *, const char *name, struct topic *out, struct err *err);

/* Creates the topic. If n_replicas is 0, it is set to three, or to the number of brokers if there
 * are fewer. */
enum status cluster_create(struct cluster *, const char *name, struct topic *, struct err *err);

/* With a @retention_ms of -1, nothing expires. The topic keeps its other settings, and gets
 * @message_bytes_max only if it has no such limit of its own. */
enum status cluster_set_retention(struct cluster *, const char *name, int64_t retention_ms,
				  int64_t segment_ms, int message_bytes_max, struct err *err);

struct partition_end {
	struct str topic;
	int32_t partition;
	int64_t low, end;  /* low and high watermarks */
	int64_t committed; /* set by cluster_committed(); -1: none */
};
/* Lists all partitions of the topics, in @a. A missing topic is also ST_DOWN; *err names it. */
enum status cluster_ends(struct cluster *, const char *const *name, int n_name, struct arena *a,
			 struct partition_end **end, int *n, struct err *err);
/* Fills in the group's committed offsets. @n may be 0. ST_INVALID means that the user is not
 * authorized to fetch them, and so cannot join the group either. */
enum status cluster_committed(struct cluster *, const char *group, struct partition_end *, int n,
			      struct err *err);

/* Passes each record in [low, end) of the partitions to @take, borrowed and without headers. Does
 * not join a group or commit. ST_INVALID: the user is not authorized to read the topic. */
enum status cluster_read(struct cluster *, const struct partition_end *, int n,
			 void (*take)(void *owner, const struct record *), void *owner,
			 struct err *err);

/* Deletes the records in [low, end) of the partitions. See also kafka/segments.h. */
enum status cluster_delete(struct cluster *, const struct partition_end *, int n, struct err *err);

#endif
