/*
 * base/timestamp.h - converts between Unix milliseconds and the text of RFC 3339.
 */
#ifndef BASE_TIMESTAMP_H
#define BASE_TIMESTAMP_H

#include "base/buf.h"

/* Reads an RFC 3339 time of the years 1970 to 9999. It drops digits beyond the millisecond. */
bool timestamp_read(struct str, int64_t *unix_ms);
/* Writes 24 characters, such as "2026-11-30T12:00:00.123Z". It aborts outside those years. */
void timestamp_write(struct buf *, int64_t unix_ms);

#endif
