/*
 * base/time/timestamp.c - parses and formats RFC 3339 timestamps.
 */
#include "base/time/timestamp.h"

#include "base/time/duration.h"
#include "base/time/zone.h"

static const int64_t LAST_MS = 253402300799999; /* 9999-12-31T23:59:59.999Z */

/* Consumes @n digits from the front of @s. */
static bool take_digits(struct str *s, size_t n, int *out)
{
	int value = 0;

	if (s->n < n)
		return false;
	for (size_t i = 0; i < n; i++) {
		if (s->p[i] < '0' || s->p[i] > '9')
			return false;
		value = value * 10 + (s->p[i] - '0');
	}
	*s = str_sub(*s, n, s->n);
	*out = value;
	return true;
}

static bool take_char(struct str *s, const char *one_of)
{
	if (s->n == 0 || s->p[0] == '\0' || !strchr(one_of, s->p[0]))
		return false;
	*s = str_sub(*s, 1, s->n);
	return true;
}

/* Consumes optional fractional seconds: ".5" is 500 ms. Digits after the third are dropped. */
static bool take_fraction(struct str *s, int *ms)
{
	int digit, weight = 100;

	*ms = 0;
	if (!take_char(s, "."))
		return true;
	if (!take_digits(s, 1, &digit))
		return false;
	do {
		*ms += digit * weight;
		weight /= 10;
	} while (take_digits(s, 1, &digit));
	return true;
}

/* Consumes Z, +05, +0530 or +05:30. */
static bool take_offset(struct str *s, int *minutes)
{
	int hour, minute = 0;

	*minutes = 0;
	if (take_char(s, "Zz"))
		return true;
	bool west = s->n && s->p[0] == '-';
	if (!take_char(s, "+-") || !take_digits(s, 2, &hour))
		return false;
	if ((take_char(s, ":") || s->n) && !take_digits(s, 2, &minute))
		return false;
	if (hour > 23 || minute > 59)
		return false;
	*minutes = (west ? -1 : 1) * (hour * 60 + minute);
	return true;
}

static bool take_date(struct str *s, struct civil_time *t)
{
	return take_digits(s, 4, &t->year) && take_char(s, "-") && take_digits(s, 2, &t->month) &&
	       take_char(s, "-") && take_digits(s, 2, &t->day);
}

static bool take_time(struct str *s, struct civil_time *t)
{
	return take_digits(s, 2, &t->hour) && take_char(s, ":") && take_digits(s, 2, &t->minute) &&
	       take_char(s, ":") && take_digits(s, 2, &t->second);
}

bool timestamp_read(struct str s, int64_t *unix_ms)
{
	struct civil_time t;
	int ms, offset_minutes;
	int64_t wall_s;

	if (!take_date(&s, &t) || !take_char(&s, "Tt ") || !take_time(&s, &t) ||
	    !take_fraction(&s, &ms) || !take_offset(&s, &offset_minutes) || s.n != 0 ||
	    !civil_to_wall(t, &wall_s))
		return false;
	const int64_t at_ms = (wall_s - offset_minutes * MINUTE_S) * 1000 + ms;

	if (at_ms < 0 || at_ms > LAST_MS)
		return false;
	*unix_ms = at_ms;
	return true;
}

bool timestamp_read_day(struct str s, int64_t *wall_s)
{
	struct civil_time t = {0};

	return take_date(&s, &t) && s.n == 0 && civil_to_wall(t, wall_s);
}

bool timestamp_is_day(struct str text)
{
	int64_t wall_s;

	return timestamp_read_day(text, &wall_s) && wall_s >= 0;
}

void timestamp_write(struct buf *b, int64_t unix_ms)
{
	if (unix_ms < 0 || unix_ms > LAST_MS)
		BUG("timestamp_write: %lld ms is outside 1970 to 9999", (long long)unix_ms);
	const struct civil_time t = civil_of_wall(unix_ms / 1000);

	buf_printf(b, "%04d-%02d-%02dT%02d:%02d:%02d.%03dZ", t.year, t.month, t.day, t.hour,
		   t.minute, t.second, (int)(unix_ms % 1000));
}
