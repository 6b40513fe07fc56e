/*
 * worker/message/publish.h - publishes committed outbox rows to Kafka, retrying until they are
 * delivered.
 *
 * Delivery is at least once. After a crash, the worker that takes over a row sends it again with
 * the same event id.
 */
#ifndef WORKER_MESSAGE_PUBLISH_H
#define WORKER_MESSAGE_PUBLISH_H

#include "core/record/row.h"
#include "io/db/trail.h"
#include "worker/watch/metrics.h"

struct publisher;

/* Returns false if the lease may have expired, in which case nothing is sent. */
typedef bool publish_may_fn(void *owner);

/* Returns ST_INVALID if a Kafka option is invalid; *err names it. Free *out in either case. */
enum status publisher_open(struct reactor *, const struct settings *, struct trail *,
			   struct metrics *, publish_may_fn *, void *owner, struct publisher **out,
			   struct err *err);
/* Drops the events that are not delivered yet. NULL is fine. */
void publisher_free(struct publisher *);

/* Copies the event and sends it. The last argument is the dead letter whose bytes the event
 * carries, or NULL for another kind of event. */
void publisher_add(struct publisher *, const struct outbox_row *,
		   const struct dead_letter_row *dead_letter);

/* Drops the job's undelivered events and reports each one, unless the producer has one of them. */
typedef void publish_dropped_fn(void *owner, int64_t job_no, struct str kind);
void publisher_give_up(struct publisher *, int64_t job_no, publish_dropped_fn *);

int publisher_count(const struct publisher *);	       /* the events that are not delivered yet */
size_t publisher_bytes(const struct publisher *);      /* the memory of those events */
int64_t publisher_oldest_ms(const struct publisher *); /* the age of the oldest one, or 0 */
bool publisher_has(const struct publisher *, int64_t job_no, struct str kind);

#endif
