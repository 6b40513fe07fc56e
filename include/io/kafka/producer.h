/*
 * io/kafka/producer.h - sends records to Kafka, idempotently and with acks=all.
 *
 * After a fatal error the producer replaces its client in the background. It reports the unsent
 * records as failed, and the caller resends them. Consumers detect duplicates by event id.
 */
#ifndef KAFKA_PRODUCER_H
#define KAFKA_PRODUCER_H

#include "io/kafka/consumer.h"

struct producer;

/* A delivery report. On ST_OK, @partition and @offset locate the record. Otherwise @why has the
 * reason: ST_INVALID means that the record is too large or invalid, and ST_DOWN that it should be
 * retried, although it may have been written. A report without an offset is always a failure. */
typedef void producer_done(void *owner, void *cookie, enum status, const char *why,
			   int32_t partition, int64_t offset);

enum status producer_open(struct reactor *, const char *brokers, const struct kafka_option *option,
			  int n_option, producer_done *, void *owner, struct producer **out,
			  struct err *err);

/*
 * Queues a copy of the record. An absent value is sent as null.
 *
 *	ST_OK       one report follows, from the event loop or from within producer_flush()
 *	ST_AGAIN    the queue is full, or the topic is missing; no report follows
 *	ST_INVALID  the record or the topic's name is too long; no report follows
 */
enum status producer_send(struct producer *, struct str topic, struct str key, struct str value,
			  const struct header *header, int n_header, void *cookie, struct err *err);

int producer_queued(const struct producer *); /* records awaiting a delivery report */

/* Delivers reports for up to @timeout_ms, blocking. Returns ST_DOWN if any are still pending. */
enum status producer_flush(struct producer *, int timeout_ms);
/* Drops the queued records. Waits for librdkafka's threads, which may be blocked on DNS, so call it
 * only at shutdown. NULL is allowed. */
void producer_free(struct producer *);

#endif
