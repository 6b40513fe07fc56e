/*
 * base/time/zone.h - the Gregorian calendar, and time zones from the system's tzdata.
 *
 * ICU has zone data too, but Debian does not update them. A wall time, `wall_s`, is a reading of a
 * local clock in seconds since 1970-01-01 00:00 on that clock: Unix time plus the zone's offset.
 */
#ifndef BASE_ZONE_H
#define BASE_ZONE_H

#include "base/core/str.h"

struct civil_time {
	int year, month, day; /* month and day count from 1 */
	int hour, minute, second;
};

/* Returns false if there is no such date or time, such as February 30 or 24:00. */
bool civil_to_wall(struct civil_time, int64_t *wall_s);
struct civil_time civil_of_wall(int64_t wall_s);

/* Returns the weekday of a day that is counted from 1970-01-01. Monday is 0. */
int civil_weekday(int64_t day);

#define ZONE_DIRECTORY "/usr/share/zoneinfo/"

struct zone;

/* Returns the zone with an IANA name, such as "Europe/Berlin" or "UTC", or NULL. Abbreviations such
 * as "EST" are ambiguous, and therefore unknown. A zone is read from ZONE_DIRECTORY on first use,
 * and kept until the process ends. Thread-safe. */
const struct zone *zone_find(struct str name);

/* Returns the offset at a Unix time, in seconds east of UTC. */
int zone_offset(const struct zone *, int64_t unix_s);

/* Returns how often the zone's clocks show @wall_s: 0 in the gap when they go forward, 2 in the
 * overlap when they go back, and otherwise 1. Only then is *unix_s meaningful. */
int zone_resolve(const struct zone *, int64_t wall_s, int64_t *unix_s);

#endif
