/*
 * base/timestamp.c - parses and formats RFC 3339 timestamps.
 */
#include "base/timestamp.h"

#include <time.h>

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

bool timestamp_read(struct str s, int64_t *unix_ms)
{
	struct tm t = {0};
	int year, month, ms, offset;

	if (!take_digits(&s, 4, &year) || !take_char(&s, "-") || !take_digits(&s, 2, &month) ||
	    !take_char(&s, "-") || !take_digits(&s, 2, &t.tm_mday) || !take_char(&s, "Tt ") ||
	    !take_digits(&s, 2, &t.tm_hour) || !take_char(&s, ":") ||
	    !take_digits(&s, 2, &t.tm_min) || !take_char(&s, ":") ||
	    !take_digits(&s, 2, &t.tm_sec) || !take_fraction(&s, &ms) ||
	    !take_offset(&s, &offset) || s.n != 0)
		return false;
	t.tm_year = year - 1900;
	t.tm_mon = month - 1;
	struct tm parsed = t;
	/* timegm() normalizes February 30 to a day in March, so any field that it changes was
	 * invalid. This also rejects leap seconds. */
	int64_t at = ((int64_t)timegm(&t) - (int64_t)offset * 60) * 1000 + ms;
	if (t.tm_mon != parsed.tm_mon || t.tm_mday != parsed.tm_mday ||
	    t.tm_hour != parsed.tm_hour || t.tm_min != parsed.tm_min || t.tm_sec != parsed.tm_sec ||
	    at < 0 || at > LAST_MS)
		return false;
	*unix_ms = at;
	return true;
}

void timestamp_write(struct buf *b, int64_t unix_ms)
{
	time_t seconds = unix_ms / 1000;
	struct tm t;

	if (unix_ms < 0 || unix_ms > LAST_MS || !gmtime_r(&seconds, &t))
		BUG("timestamp_write: %lld ms is outside 1970 to 9999", (long long)unix_ms);
	buf_printf(b, "%04d-%02d-%02dT%02d:%02d:%02d.%03dZ", t.tm_year + 1900, t.tm_mon + 1,
		   t.tm_mday, t.tm_hour, t.tm_min, t.tm_sec, (int)(unix_ms % 1000));
}
