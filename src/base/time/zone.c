/*
 * base/time/zone.c - the calendar, and time zones from GLib.
 *
 * GLib gets only the path of a file in the zone database. Given a name, it would also accept POSIX
 * rules, in which "GMT+2" is two hours behind UTC.
 */
#include "base/time/zone.h"

#include "base/core/memory.h"
#include "base/time/duration.h"

#include <ctype.h>
#include <glib.h>
#include <pthread.h>
#include <stdio.h>
#include <time.h>

enum { NAME_BYTES_MAX = 64 };
enum { THURSDAY = 3 /* the weekday of 1970-01-01 */ };

/* The calendar repeats after 400 years. The other two are the Unix times of January 1. */
static const int64_t CYCLE_S = 146097LL * DAY_S, YEAR_1996_S = 820454400, YEAR_2400_S = 13569465600;

struct zone {
	struct zone *next;
	char name[NAME_BYTES_MAX + 1];
	GTimeZone *file;
	GTimeZone *since_1996; /* NULL unless GLib misreads the file's rule for those years */
};

/* ---- the calendar ---- */

static int64_t wall_of(struct civil_time t)
{
	return timegm(&(struct tm){.tm_year = t.year - 1900,
				   .tm_mon = t.month - 1,
				   .tm_mday = t.day,
				   .tm_hour = t.hour,
				   .tm_min = t.minute,
				   .tm_sec = t.second});
}

struct civil_time civil_of_wall(int64_t wall_s)
{
	struct tm t = {0};

	gmtime_r(&(time_t){wall_s}, &t);
	return (struct civil_time){t.tm_year + 1900, t.tm_mon + 1, t.tm_mday,
				   t.tm_hour,	     t.tm_min,	   t.tm_sec};
}

bool civil_to_wall(struct civil_time given, int64_t *wall_s)
{
	*wall_s = wall_of(given);
	/* timegm() turns February 30 into a day in March. */
	const struct civil_time normal = civil_of_wall(*wall_s);

	return memcmp(&normal, &given, sizeof(given)) == 0;
}

int civil_weekday(int64_t day)
{
	return (int)((day % WEEK_DAYS + WEEK_DAYS + THURSDAY) % WEEK_DAYS);
}

/* ---- zones ---- */

/* GLib applies a zone's yearly rule only up to 2999, so later times are moved back. */
static int offset_in(GTimeZone *tz, int64_t unix_s)
{
	if (unix_s > YEAR_2400_S)
		unix_s = YEAR_2400_S + (unix_s - YEAR_2400_S) % CYCLE_S;
	return g_time_zone_get_offset(tz,
				      g_time_zone_find_interval(tz, G_TIME_TYPE_UNIVERSAL, unix_s));
}

static struct zone *load_zone(struct str name)
{
	char path[sizeof(ZONE_DIRECTORY) + NAME_BYTES_MAX];

	snprintf(path, sizeof(path), ZONE_DIRECTORY "%.*s", STR_ARG(name));
	GTimeZone *file = g_time_zone_new_identifier(path);

	if (!file)
		return nullptr;
	struct zone *zone = mem_new(struct zone);

	memcpy(zone->name, name.p, name.n);
	zone->file = file;
	/* Ireland's rule, "IST-1GMT0", has a daylight offset of 0 for the winter. GLib 2.74 takes
	 * that for a missing one, and adds an hour to IST. This is the rule with GMT first. */
	if (str_is(name, "Europe/Dublin") && offset_in(file, YEAR_2400_S) == 2 * HOUR_S)
		zone->since_1996 = g_time_zone_new_identifier("GMT0IST,M3.5.0/1,M10.5.0");
	return zone;
}

/* Each part of a name begins with a capital. That excludes "..", the directories "posix" and
 * "right", and other spellings of one path, which would let the cache grow without a limit. */
static bool is_zone_name(struct str name)
{
	if (name.n > NAME_BYTES_MAX || !str_has(name, "/"))
		return str_is(name, "UTC") || str_is(name, "GMT");
	for (size_t i = 0; i < name.n; i++) {
		const unsigned char c = (unsigned char)name.p[i];
		const bool begins_part = i == 0 || name.p[i - 1] == '/';

		if (begins_part ? !isupper(c) : !isalnum(c) && !memchr("/_+-", c, 4))
			return false;
	}
	return true;
}

const struct zone *zone_find(struct str name)
{
	static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
	static struct zone *loaded;
	struct zone *zone;

	if (!is_zone_name(name))
		return nullptr;
	pthread_mutex_lock(&mutex);
	for (zone = loaded; zone && !str_is(name, zone->name);)
		zone = zone->next;
	if (!zone && (zone = load_zone(name))) {
		zone->next = loaded;
		loaded = zone;
	}
	pthread_mutex_unlock(&mutex);
	return zone;
}

int zone_offset(const struct zone *zone, int64_t unix_s)
{
	const bool is_misread = zone->since_1996 && unix_s >= YEAR_1996_S;

	return offset_in(is_misread ? zone->since_1996 : zone->file, unix_s);
}

int zone_resolve(const struct zone *zone, int64_t wall_s, int64_t *unix_s)
{
	const int offset[] = {zone_offset(zone, wall_s - DAY_S), zone_offset(zone, wall_s + DAY_S)};
	const int n_offset = offset[0] == offset[1] ? 1 : 2;
	int n = 0;

	for (int i = 0; i < n_offset; i++) {
		if (zone_offset(zone, wall_s - offset[i]) == offset[i]) {
			*unix_s = wall_s - offset[i];
			n++;
		}
	}
	return n;
}
