/*
 * work/publish.h - events on their way to Kafka: committed rows of the outbox, sent until the broker has them. At least once on the wire, once
 * by event_id: after a crash whoever takes the row over sends it again.
 */
#ifndef WORK_PUBLISH_H
#define WORK_PUBLISH_H

#include "loop/row.h"
#include "trail/trail.h"
#include "work/watch/metrics.h"

struct publisher;

typedef bool publish_may_fn(void *owner); /* false: the lease is gone, send nothing now */

/* ST_INVALID: an option of Kafka's is wrong (named). */
enum status publisher_open(struct reactor *, const struct settings *, struct trail *,
			   struct metrics *, publish_may_fn *, void *owner, struct publisher **out,
			   struct err *err) MUST_CHECK;
void publisher_free(struct publisher *); /* drops what is not on its topic yet; NULL is fine */

/* Copies. @dead_letter: the dead letter whose bytes the event carries; NULL for other kinds. */
void publisher_add(struct publisher *, const struct outbox_row *,
	     const struct dead_letter_row *dead_letter);

int publisher_count(const struct publisher *);	  /* not yet on their topics */
size_t publisher_bytes(const struct publisher *); /* the memory of those events */
bool publisher_has(const struct publisher *, int64_t job_no, struct str kind);

#endif
