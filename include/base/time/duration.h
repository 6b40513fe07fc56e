/*
 * base/time/duration.h - the lengths of the units of time. A name's suffix is its unit.
 */
#ifndef BASE_DURATION_H
#define BASE_DURATION_H

#include <stdint.h>

enum { MINUTE_S = 60, HOUR_S = 60 * MINUTE_S, DAY_S = 24 * HOUR_S, WEEK_DAYS = 7 };
enum { SECOND_MS = 1000, MINUTE_MS = 60 * SECOND_MS, HOUR_MS = 60 * MINUTE_MS };

/* It has 64 bits, because 25 days overflow an int. */
#define DAY_MS (INT64_C(24) * HOUR_MS)

#endif
