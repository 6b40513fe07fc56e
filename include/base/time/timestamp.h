/*
 * base/time/timestamp.h - converts between Unix milliseconds and RFC 3339 timestamps.
 */
#ifndef BASE_TIMESTAMP_H
#define BASE_TIMESTAMP_H

#include "base/core/buf.h"

/* Parses an RFC 3339 timestamp in the years 1970 to 9999, truncated to milliseconds. It also
 * takes the form that PostgreSQL writes, such as "2027-03-15 12:00:00+00". */
bool timestamp_read(struct str, int64_t *unix_ms);
/* Parses just a date, such as "2027-03-15", into its midnight in seconds since 1970. */
bool timestamp_read_day(struct str, int64_t *wall_s);
/* Whether the text is such a date in the years 1970 to 9999. */
bool timestamp_is_day(struct str);
/* Writes 24 characters, such as "2026-11-30T12:00:00.123Z". Aborts outside those years. */
void timestamp_write(struct buf *, int64_t unix_ms);

#endif
