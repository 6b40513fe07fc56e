/*
 * base/time/zone.c - reads the system's time zone files (TZif, RFC 8536).
 *
 * A file lists the transitions of a zone up to some year, and ends with a POSIX TZ string that
 * gives the rule for all later years. The C library can read these files too, but only for one zone
 * at a time, through the environment of the whole process.
 */
#include "base/time/zone.h"

#include "base/core/memory.h"
#include "base/time/duration.h"

#include <ctype.h>
#include <pthread.h>
#include <stdio.h>
#include <time.h>

enum { NAME_BYTES_MAX = 64, FILE_BYTES_MAX = 16384 };
enum { HEADER_BYTES = 44, COUNTS_AT = 20, TIME_BYTES = 8, TYPE_BYTES = 6 };
enum { THURSDAY = 3 /* the weekday of 1970-01-01 */ };

/* A yearly change of the clocks, such as "M3.5.0/2": the last Sunday in March at 2:00. */
struct change {
	int month, week, weekday, time_s;
};

struct zone {
	struct zone *next;
	char name[NAME_BYTES_MAX + 1];

	/* These point into the file. */
	const uint8_t *transition, *type_index, *type;
	size_t n_transition;

	/* The rule after the last transition. The offsets are equal if the clocks never change. */
	int standard_s, daylight_s;
	struct change start, end;

	uint8_t file[];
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

/* ---- the POSIX TZ string, such as "CET-1CEST,M3.5.0,M10.5.0/3" ---- */

static bool take(const char **p, char c)
{
	return **p == c && ++*p;
}

static int take_number(const char **p)
{
	int n = 0;

	for (int i = 0; i < 3 && isdigit((unsigned char)**p); i++)
		n = n * 10 + *(*p)++ - '0';
	return n;
}

/* Parses [+-]h[:mm[:ss]]. */
static int take_seconds(const char **p)
{
	const int sign = take(p, '-') ? -1 : (take(p, '+'), 1);
	int seconds = take_number(p) * HOUR_S;

	for (int unit = MINUTE_S; unit && take(p, ':'); unit /= MINUTE_S)
		seconds += take_number(p) * unit;
	return sign * seconds;
}

/* Skips "CET" or "<+03>". */
static bool take_abbreviation(const char **p)
{
	const char *from = *p;

	if (take(p, '<')) {
		*p += strcspn(*p, ">");
		return take(p, '>');
	}
	while (isalpha((unsigned char)**p))
		++*p;
	return *p > from;
}

/* POSIX also has forms that count the days of the year, which no current zone uses. */
static bool take_change(const char **p, struct change *out)
{
	if (!take(p, ',') || !take(p, 'M'))
		return false;
	out->month = take_number(p);
	out->week = take(p, '.') ? take_number(p) : 0;
	out->weekday = take(p, '.') ? take_number(p) : 0;
	out->time_s = take(p, '/') ? take_seconds(p) : 2 * HOUR_S;
	return out->week > 0;
}

/* POSIX counts offsets westward. */
static bool read_rule(const char *p, struct zone *zone)
{
	if (!take(&p, '\n') || !take_abbreviation(&p))
		return false;
	zone->standard_s = zone->daylight_s = -take_seconds(&p);
	if (!take_abbreviation(&p))
		return *p == '\n';
	zone->daylight_s = *p == ',' ? zone->standard_s + HOUR_S : -take_seconds(&p);
	return take_change(&p, &zone->start) && take_change(&p, &zone->end) && *p == '\n';
}

/* Returns the wall time of a change in @year. Week 5 means the last week. */
static int64_t change_in(const struct change *change, int year)
{
	const int64_t first = wall_of((struct civil_time){year, change->month, .day = 1}) / DAY_S;
	const int64_t next =
		wall_of((struct civil_time){year, change->month + 1, .day = 1}) / DAY_S;
	/* POSIX counts weekdays from Sunday. */
	const int wait = (change->weekday - 1 - civil_weekday(first) + WEEK_DAYS) % WEEK_DAYS;
	const int64_t day = first + wait + (change->week - 1) * WEEK_DAYS;

	return (day < next ? day : day - WEEK_DAYS) * DAY_S + change->time_s;
}

static int offset_by_rule(const struct zone *zone, int64_t unix_s)
{
	if (zone->daylight_s == zone->standard_s)
		return zone->standard_s;
	const int year = civil_of_wall(unix_s + zone->standard_s).year;
	const int64_t start = change_in(&zone->start, year) - zone->standard_s;
	const int64_t end = change_in(&zone->end, year) - zone->daylight_s;
	/* In the southern hemisphere, daylight saving time spans the new year. */
	const bool is_daylight =
		start < end ? unix_s >= start && unix_s < end : unix_s >= start || unix_s < end;

	return is_daylight ? zone->daylight_s : zone->standard_s;
}

/* ---- the file ---- */

static uint64_t big_endian(const uint8_t *p, int n)
{
	uint64_t value = 0;

	while (n--)
		value = value << 8 | *p++;
	return value;
}

struct block {
	uint64_t n_transition, n_type;
	uint64_t end; /* the position after the header and its data */
};

/* Reads the header at position @at, for data whose times have @time_bytes. */
static bool read_block(const uint8_t *file, size_t n, uint64_t at, unsigned time_bytes,
		       struct block *out)
{
	/* The size of each kind of record, in the order of the header's counts. */
	const unsigned record_bytes[] = {1, 1, time_bytes + 4, time_bytes + 1, TYPE_BYTES, 1};
	enum { TRANSITIONS = 3, TYPES = 4, N_COUNTS = 6 };
	uint64_t count[N_COUNTS];

	if (at + HEADER_BYTES > n || memcmp(file + at, "TZif", 4) != 0)
		return false;
	out->end = at + HEADER_BYTES;
	for (int i = 0; i < N_COUNTS; i++) {
		count[i] = big_endian(file + at + COUNTS_AT + 4 * i, 4);
		out->end += count[i] * record_bytes[i];
	}
	out->n_transition = count[TRANSITIONS];
	out->n_type = count[TYPES];
	return out->end <= n && out->n_type > 0;
}

/* zone->file has @n bytes and a NUL. Its first block, with 32-bit times, is obsolete. */
static bool read_file(struct zone *zone, size_t n)
{
	struct block obsolete, block;

	if (!read_block(zone->file, n, 0, 4, &obsolete) ||
	    !read_block(zone->file, n, obsolete.end, TIME_BYTES, &block))
		return false;
	zone->n_transition = block.n_transition;
	zone->transition = zone->file + obsolete.end + HEADER_BYTES;
	zone->type_index = zone->transition + zone->n_transition * TIME_BYTES;
	zone->type = zone->type_index + zone->n_transition;
	for (size_t i = 0; i < zone->n_transition; i++)
		if (zone->type_index[i] >= block.n_type)
			return false;
	return read_rule((const char *)zone->file + block.end, zone);
}

static struct zone *load_zone(struct str name)
{
	char path[sizeof(ZONE_DIRECTORY) + NAME_BYTES_MAX];
	uint8_t bytes[FILE_BYTES_MAX];

	snprintf(path, sizeof(path), ZONE_DIRECTORY "%.*s", STR_ARG(name));
	FILE *file = fopen(path, "rbe");

	if (!file)
		return NULL;
	const size_t n = fread(bytes, 1, sizeof(bytes), file);
	struct zone *zone = mem_must(calloc(1, sizeof(*zone) + n + 1));

	fclose(file);
	memcpy(zone->name, name.p, name.n);
	memcpy(zone->file, bytes, n);
	if (read_file(zone, n))
		return zone;
	free(zone);
	return NULL;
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
		return NULL;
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
	size_t n_past = 0;

	for (size_t end = zone->n_transition; n_past < end;) {
		const size_t middle = (n_past + end) / 2;

		if ((int64_t)big_endian(zone->transition + middle * TIME_BYTES, TIME_BYTES) <=
		    unix_s)
			n_past = middle + 1;
		else
			end = middle;
	}
	if (n_past == zone->n_transition)
		return offset_by_rule(zone, unix_s);
	const int type = n_past ? zone->type_index[n_past - 1] : 0;

	return (int32_t)big_endian(zone->type + type * TYPE_BYTES, 4);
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
