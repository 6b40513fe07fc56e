/*
 * io/kafka/segments.h - makes a broker start new log segments.
 *
 * A deleted record stays on disk until its whole segment is removed. That never happens to a
 * partition's active segment, and only a write can end that one.
 */
#ifndef KAFKA_SEGMENTS_H
#define KAFKA_SEGMENTS_H

#include "io/kafka/topics.h"

enum { SEGMENT_ROLL_MS = 1000 };

/* Ends the active segment of each partition, whose segment.ms must be SEGMENT_ROLL_MS. Blocks for
 * that long, and for at most @timeout_ms per request. ST_DOWN: the broker did not take the write.
 * ST_INVALID: an option is invalid. */
enum status segments_roll(const struct topics *, const struct partition_end *, int n,
			  int timeout_ms, struct err *err);

#endif
