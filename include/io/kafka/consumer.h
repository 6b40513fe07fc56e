/*
 * io/kafka/consumer.h - reads jobs and decisions from Kafka, as a member of a consumer group.
 *
 * The caller passes an offset to consumer_store() only after PostgreSQL has stored all earlier
 * records. The consumer commits these offsets to the broker once a second.
 *
 * A newly assigned partition starts at the lower of the broker's committed offset and the
 * database's intake offset. So records are read again after a rewind or a database restore.
 * Without an intake offset it starts at the beginning. Without a committed offset it resumes at the
 * intake offset, unless the bookmark shows that the topic was recreated.
 *
 * A rebalance does not stop intake. The old partitions are read until the broker returns the
 * committed offsets of the new ones. Records read in the meantime are delivered again.
 *
 * No function here waits for a broker. Some wait briefly for librdkafka's main thread.
 */
#ifndef KAFKA_CONSUMER_H
#define KAFKA_CONSUMER_H

#include "base/core/buf.h"
#include "base/core/err.h"
#include "base/os/reactor.h"
#include "core/job/message.h"
#include "io/kafka/bookmark.h"
#include "io/kafka/option.h"

struct consumer;

struct consumer_config {
	const char *brokers, *group;
	const char *const *topic; /* each once, in priority order */
	int n_topic;
	/* The last so many topics had other readers first, so what the broker deleted before a
	 * partition's first record was read is not a loss. */
	int n_foreign;
	const struct kafka_option *option;
	int n_option;
};

struct consumer_events {
	/* A record has arrived. It is borrowed for the call. */
	void (*record)(void *owner, const struct record *);
	/* A partition is assigned. Returns its intake offset, or -1 if the database has none.
	 * It also sets the bookmark, if there is one. */
	int64_t (*assigned)(void *owner, struct str topic, int32_t partition, struct bookmark *);
	/* A partition is revoked. Store no offset for it until it is assigned again. */
	void (*revoked)(void *owner, struct str topic, int32_t partition);
	/* The consumer has reached the end of the partition. Every offset below @next_offset was
	 * delivered or has no record, as in a gap left by compaction. */
	void (*at_end)(void *owner, struct str topic, int32_t partition, int64_t next_offset);
	/* The broker deleted @n offsets before they were read. The consumer has logged the loss. */
	void (*lost)(void *owner, struct str topic, int32_t partition, int64_t n);
};

/* The consumer joins its group on the first consumer_poll(). Returns ST_INVALID if an option is
 * invalid or a topic is listed twice. */
enum status consumer_open(struct reactor *, const struct consumer_config *,
			  const struct consumer_events *, void *owner, struct consumer **out,
			  struct err *err);

/* Delivers up to @n_want records, one at a time, and returns the count. Call it on every event loop
 * iteration. The consumer stays in its group even while @n_want is 0. */
int consumer_poll(struct consumer *, int n_want);
/* Delivers one record of the first @n_topic topics, which must not be all of them. Returns false if
 * there is none. */
bool consumer_poll_first(struct consumer *, int n_topic);
/* Whether more records may be waiting. */
bool consumer_ready(const struct consumer *);

/* Sets the offset to read from after a restart. It is ignored during a rebalance, and for a
 * partition that is not assigned. */
void consumer_store(struct consumer *, struct str topic, int32_t partition, int64_t next_offset);

/* Returns the bookmark to store with an assigned partition's intake offset. Only this hashes a
 * record, so call it once for many records. */
struct bookmark consumer_bookmark(struct consumer *, struct str topic, int32_t partition);

/* Whether the member has lost its place in the group for good. *err then says why. */
bool consumer_has_failed(const struct consumer *, struct err *err);
/* Whether the member has received its assignment, which is empty if there are too few
 * partitions. */
bool consumer_is_assigned(const struct consumer *);
/* Returns the total lag of @topic's assigned partitions in records, as of the last fetch. */
int64_t consumer_lag(struct consumer *, const char *topic);

/* Commits the stored offsets and leaves the group in the background. @done runs once. Call
 * consumer_free() afterward. */
void consumer_close(struct consumer *, reactor_fn *done, void *owner);
/* Frees the consumer immediately, with or without consumer_close(). NULL is allowed. */
void consumer_free(struct consumer *);

/* Writes librdkafka's name and version, for `draftmill --version`. */
void consumer_library(struct buf *out);

#endif
