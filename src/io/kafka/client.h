/*
 * io/kafka/client.h - code shared by the consumer, producer and cluster clients: librdkafka
 * configuration, logging, and event loop wakeups.
 */
#ifndef KAFKA_CLIENT_H
#define KAFKA_CLIENT_H

#include "base/core/err.h"
#include "base/os/reactor.h"
#include "io/kafka/consumer.h"

#include <librdkafka/rdkafka.h>

enum { TOPIC_NAME_BYTES = 250 };  /* Kafka's limit is 249 */
enum { KAFKA_ERROR_BYTES = 256 }; /* for a librdkafka error message */

/* Builds a client configuration. The user's @option overrides the client's @own defaults, which
 * override the common defaults. ST_INVALID: *err names an invalid option. ST_DOWN: see
 * login_first_token(). */
enum status kafka_conf(const char *brokers, const struct kafka_option *own, int n_own,
		       const struct kafka_option *option, int n_option, rd_kafka_conf_t **out,
		       struct err *err);

/* Copies @topic as a NUL-terminated string. Returns false if it is too long for a topic name. */
bool kafka_topic(struct str topic, char text[TOPIC_NAME_BYTES]);

void kafka_clear(rd_kafka_topic_partition_list_t *);

/*
 * Requests the group's committed offsets for @partitions (NULL means all). The result arrives in
 * @answers. @coordinator is the broker id of the group's coordinator, or UNKNOWN_BROKER.
 *
 * librdkafka aborts the process if it finds the coordinator for a request that has already timed
 * out (its issue 4605). Naming the coordinator avoids that search. Otherwise the request gets the
 * longest possible timeout, an hour, and the client should be closed before then.
 */
enum { UNKNOWN_BROKER = -1 };
void kafka_request_offsets(rd_kafka_t *, const char *group, int32_t coordinator,
			   const rd_kafka_topic_partition_list_t *partitions,
			   rd_kafka_queue_t *answers);

/* Returns the partitions in a successful ListConsumerGroupOffsets result for one group. They are
 * owned by @answer. */
const rd_kafka_topic_partition_list_t *kafka_committed_offsets(rd_kafka_event_t *answer);

/* Errors come in bursts, so kafka_warn() logs each code at most once every 10 seconds. */
enum { KAFKA_THROTTLED_CODES = 16 };
struct kafka_log_throttle {
	struct {
		rd_kafka_resp_err_t code;
		int64_t logged_ms;
	} last[KAFKA_THROTTLED_CODES];
};
void kafka_warn(struct kafka_log_throttle *, const rd_kafka_t *, rd_kafka_resp_err_t,
		const char *text);
/* The same with the code's standard text. Does nothing if there is no error. */
void kafka_warn_code(struct kafka_log_throttle *, const rd_kafka_t *, rd_kafka_resp_err_t);

/* Wakes the event loop when an attached queue becomes nonempty. librdkafka signals only the first
 * event, so the callback must poll until the queue is empty. The wakeup also fires twice a second,
 * because a group member must be polled even when its queue is empty. */
struct wakeup {
	int fd;
	struct watch *watch;
	struct timer *timer;
	reactor_fn *fn;
	void *owner;
};
void wakeup_open(struct wakeup *, struct reactor *, reactor_fn *, void *owner);
void wakeup_attach(struct wakeup *, rd_kafka_queue_t *);
void wakeup_destroy_queue(rd_kafka_queue_t *); /* an attached one, or NULL */
void wakeup_close(struct wakeup *);	       /* call it after the client is destroyed */

#endif
