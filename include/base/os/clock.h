/*
 * base/os/clock.h - reads the clocks, and converts times to and from text.
 *
 * Pure code reads no clock. It gets the time as part of each fact.
 */
#ifndef BASE_OS_CLOCK_H
#define BASE_OS_CLOCK_H

#include "base/buf.h"

int64_t clock_unix_ms(void);
/* This clock never goes back, and keeps running while the machine sleeps (CLOCK_BOOTTIME). */
int64_t clock_mono_ms(void);

/* Reads an RFC 3339 time of the years 1970 to 9999. It drops digits beyond the millisecond. */
bool time_read(struct str, int64_t *unix_ms);
/* Writes 24 characters, such as "2026-11-30T12:00:00.123Z". It aborts outside those years. */
void time_write(struct buf *, int64_t unix_ms);

#endif
