/*
 * tests/unit/fake_kafka.h - librdkafka's mock cluster inside the test process. The functions that
 * write and read records share no code with src/.
 */
#ifndef FAKE_KAFKA_H
#define FAKE_KAFKA_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

struct fake_kafka;

struct fake_kafka *fake_kafka_new(void);
void fake_kafka_free(struct fake_kafka *);
const char *fake_kafka_brokers(const struct fake_kafka *);
void fake_kafka_topic(struct fake_kafka *, const char *topic, int n_partitions);

/* Stops the broker, and starts it again with its data. */
void fake_kafka_stop(struct fake_kafka *);
void fake_kafka_restart(struct fake_kafka *);

/* From now on, requests about the topic fail with the Kafka error @code. */
void fake_kafka_topic_fails(struct fake_kafka *, const char *topic, int code);

/*
 * Produces @n_times records with the key "k", and waits until the broker has them. @value may be
 * NULL. Unless @header_value is NULL, each record has a header named "h".
 */
void fake_kafka_put(struct fake_kafka *, const char *topic, int32_t partition, const void *value,
		    size_t n_value, const char *header_value, int n_times);

/* Commits an offset as a member of @group. */
void fake_kafka_commit(struct fake_kafka *, const char *group, const char *topic, int32_t partition,
		       int64_t next_offset);

/* Returns the committed offset of @group, or -1. */
int64_t fake_kafka_committed(struct fake_kafka *, const char *group, const char *topic,
			     int32_t partition);

struct fake_record { /* strings are truncated; "-" means null */
	char key[64], value[64];
	char header[64];	   /* value of the header "h"; "" if there is none */
	ssize_t n_value, n_header; /* value length; header count */
};
/* Fetches the record at @offset. Fails the test if it does not arrive. */
void fake_kafka_get(struct fake_kafka *, const char *topic, int32_t partition, int64_t offset,
		    struct fake_record *out);

/*
 * fake_kafka_fail() makes the broker respond to the next @n requests of a type after @after_ms,
 * with the Kafka error @code. Code 0 only delays the response.
 */
enum fake_request {
	PRODUCE = 0,
	LIST_OFFSETS = 2,
	OFFSET_FETCH = 9,
	FIND_COORDINATOR = 10,
	HEARTBEAT = 12
}; /* the API keys of the Kafka protocol */
void fake_kafka_fail(struct fake_kafka *, enum fake_request, int n, int code, int after_ms);

/* How many of those failures no request has met yet. */
int fake_kafka_n_failures_left(struct fake_kafka *, enum fake_request);

#endif
