/*
 * base/os/clock.h - reads the clocks, in milliseconds.
 *
 * Pure code reads no clock. It gets the time as part of each input.
 */
#ifndef BASE_OS_CLOCK_H
#define BASE_OS_CLOCK_H

#include <stdint.h>

int64_t clock_unix_ms(void);
/* This clock never goes back, and keeps running while the machine sleeps (CLOCK_BOOTTIME). */
int64_t clock_mono_ms(void);

#endif
