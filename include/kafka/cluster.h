/*
 * kafka/cluster.h - asks a Kafka cluster for its id, topics, offsets and records, and creates
 * topics.
 *
 * Every call blocks, each request for at most the timeout of cluster_open(). Use it at start-up and
 * in commands, never on the event loop. Passing errors, such as a new topic without a leader, are
 * tried again within that time.
 *
 * ST_DOWN means that no answer came. *err then says what librdkafka knows: the login, TLS or the
 * address is wrong. ST_INVALID means that the broker has refused.
 */
#ifndef KAFKA_CLUSTER_H
#define KAFKA_CLUSTER_H

#include "base/arena.h"
#include "kafka/option.h"
#include "loop/message.h"

struct cluster;

/* Connects in the background. Returns ST_INVALID if an option is wrong; *err names it. */
enum status cluster_open(const char *brokers, const struct kafka_option *, int n_option,
			 int timeout_ms, struct cluster **out, struct err *err) MUST_CHECK;
void cluster_close(struct cluster *); /* NULL is fine */

/* The id is part of the key of intake offsets and dead letters. It lives until cluster_close(). */
enum status cluster_id(struct cluster *, const char **id, struct err *err) MUST_CHECK;

/* A topic is denied if this user has no right to it. */
enum topic_state { TOPIC_MISSING, TOPIC_DENIED, TOPIC_EXISTS };
struct topic {
	enum topic_state state;
	int n_partitions, n_replicas;
	int64_t retention_ms; /* for cluster_create() */
};
/* Describes a topic, but not its retention. It returns ST_OK also for a missing topic, and does
 * not create it. */
enum status cluster_topic(struct cluster *, const char *name, struct topic *out,
			  struct err *err) MUST_CHECK;

/* Creates the topic. If n_replicas is 0, it is set to three, or to the number of brokers if there
 * are fewer. */
enum status cluster_create(struct cluster *, const char *name, struct topic *,
			   struct err *err) MUST_CHECK;

struct partition_end {
	struct str topic;
	int32_t partition;
	int64_t low, end;  /* the first offset that is kept, and the next to be written */
	int64_t committed; /* set by cluster_committed(); -1: none */
};
/* Lists all partitions of the topics, in @a. A missing topic is ST_DOWN too; *err names it. */
enum status cluster_ends(struct cluster *, const char *const *name, int n_name, struct arena *a,
			 struct partition_end **end, int *n, struct err *err) MUST_CHECK;
/* Fills in the group's committed offsets. @n may be 0. ST_INVALID means that the user may not ask,
 * and so may not join the group either. */
enum status cluster_committed(struct cluster *, const char *group, struct partition_end *, int n,
			      struct err *err) MUST_CHECK;

/* Gives each record in [low, end) of the partitions to @take, borrowed and without headers. It
 * joins no group and commits nothing. ST_INVALID: the user may not read the topic. */
enum status cluster_read(struct cluster *, const struct partition_end *, int n,
			 void (*take)(void *owner, const struct record *), void *owner,
			 struct err *err) MUST_CHECK;

#endif
