/*
 * base/os/clock.h - reads the clocks, in milliseconds.
 *
 * Pure code never reads a clock; it receives the time as part of each input.
 */
#ifndef BASE_OS_CLOCK_H
#define BASE_OS_CLOCK_H

#include <stdint.h>

int64_t clock_unix_ms(void);
/* A monotonic clock that keeps running while the system is suspended (CLOCK_BOOTTIME). */
int64_t clock_mono_ms(void);

#endif
