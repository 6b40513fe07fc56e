/*
 * core/check/figure/time.c - reads times of day, with their day periods and time zones.
 */
#include "scan.h"

#include "base/core/array.h"
#include "base/text/text.h"

enum { HOUR = 60, HALF_DAY = 12 * HOUR, DAY = 24 * HOUR };
enum { ZONE_LETTERS_MIN = 3, ZONE_LETTERS_MAX = 4 };

struct clock {
	int minute; /* of the day, as written */
	size_t end;
	bool has_minutes;
	bool is_marked; /* a colon or a word such as "Uhr" shows that it is a time */
	bool has_unit;	/* "h" or "hours" follows, so it may also be a duration */
};

/* Returns the minute of the day for a time on a 12-hour clock. @hours is a day period's value. */
static int time_in_period(int minute, int hours)
{
	const int morning = minute % HALF_DAY, hour = morning / HOUR;

	if (minute >= HALF_DAY + HOUR || minute < HOUR)
		return minute;
	/* People stretch a period: CLDR's evening may begin at 7 when theirs begins at 5. */
	for (int distance = 0; distance < 6; distance++) {
		for (int half = 0; half <= 12; half += 12)
			if (hours & (1 << (hour + half + distance) % 24 |
				     1 << (hour + half + 24 - distance) % 24))
				return morning + half * HOUR;
	}
	return minute;
}

static bool is_minutes(struct digits d)
{
	return d.n == 2 && d.value < HOUR;
}

/* Reads what follows the word in "9h30", "9時5分" or "9時半". */
static void read_minutes(const struct scanner *s, struct clock *c)
{
	static const char *const halves[] = {"半", "반"};
	const size_t at = skip_over(s, c->end, " ");
	const struct digits d = digits_at(s, at);
	const struct word_match unit = word_after(s, WORD_MINUTE, d.end);

	for (size_t i = 0; i < ARRAY_LEN(halves); i++)
		if (str_starts(plain_between(s, at, s->plain.n), halves[i]))
			*c = (struct clock){c->minute + HOUR / 2, at + strlen(halves[i]), true,
					    .is_marked = true};
	if (d.n && (is_minutes(d) || (d.n == 1 && unit.word)) &&
	    !(among_at(s, d.end, ".,:/") && digit_at(s, d.end + 1)))
		*c = (struct clock){c->minute + d.value, unit.end, true, .is_marked = true};
}

static struct clock clock_at(const struct scanner *s, struct digits hour)
{
	const struct digits minutes = digits_at(s, hour.end + 1);
	struct clock c = {hour.value * HOUR, .end = hour.end};

	if (among_at(s, hour.end, ":.") && is_minutes(minutes)) {
		const struct digits seconds = digits_at(s, minutes.end + 1);

		c = (struct clock){c.minute + minutes.value, minutes.end, true,
				   .is_marked = peek(s, hour.end) == ':'};
		if (c.is_marked && peek(s, c.end) == ':' && is_minutes(seconds))
			c.end = peek(s, seconds.end) == '.' && digit_at(s, seconds.end + 1)
					? digits_at(s, seconds.end + 1).end
					: seconds.end;
	}

	struct word_match word = word_after(s, WORD_HOUR, c.end);

	if (!word.word && c.has_minutes)
		word = word_after(s, WORD_MINUTE, c.end);
	if (!word.word)
		return c;
	c.end = word.end;
	c.is_marked |= word.word->value != 0;
	c.has_unit = true;
	if (!c.has_minutes && (c.is_marked || word.word->n_letter <= 3))
		read_minutes(s, &c);
	return c;
}

/* Reads "+2", "+02:00" or "-0500", and returns its end. */
static size_t read_offset(const struct scanner *s, size_t at, struct interpretation *r)
{
	const struct digits hours = digits_at(s, at + 1), minutes = digits_at(s, hours.end + 1);
	const bool has_minutes = peek(s, hours.end) == ':' && is_minutes(minutes);

	if (!among_at(s, at, "+-") || hours.n == 0 || hours.n > 4)
		return at;
	r->has_offset = true;
	r->offset_minutes = hours.n > 2 ? hours.value / 100 * HOUR + hours.value % 100
					: hours.value * HOUR + (has_minutes ? minutes.value : 0);
	r->offset_minutes *= peek(s, at) == '-' ? -1 : 1;
	return has_minutes ? minutes.end : hours.end;
}

/* Reads an offset or an abbreviation such as CEST after a time, and returns the end of both. */
static size_t read_zone(const struct scanner *s, size_t end, struct interpretation *r)
{
	const size_t at = skip_over(s, end, BLANKS "(."), word_end = letters_end(s, at);
	const struct str word = plain_between(s, at, word_end);
	const bool is_timestamp = peek(s, end) == '+' || (end >= strlen("00:00:00") &&
							  peek(s, end - strlen(":00:00")) == ':');

	if (str_is(word, "utc") || str_is(word, "gmt") || (str_is(word, "z") && at == end)) {
		r->has_offset = true;
		end = read_offset(s, word_end, r);
	} else if (is_timestamp && read_offset(s, end, r) > end) {
		return read_offset(s, end, r);
	} else if (word.n >= ZONE_LETTERS_MIN && word.n <= ZONE_LETTERS_MAX &&
		   count_capitals(s, at, word_end) == (int)word.n) {
		r->zone = word;
		end = word_end;
	}
	return end + (end > at && peek(s, at - 1) == '(' && peek(s, end) == ')');
}

bool scan_time(const struct scanner *s, size_t at, struct scanned *f)
{
	const struct digits hour = digits_at(s, at);

	if (hour.n > 2 || hour.value > 24)
		return false;
	const struct clock c = clock_at(s, hour);
	struct word_match period = word_after(s, WORD_DAY_PERIOD, c.end);

	if (!period.word)
		period = word_before(s, WORD_DAY_PERIOD, at);
	/* "AM" follows a time. Before a number it is another word, as in German "am 12.05." */
	if (period.at < at && period.end - period.at <= strlen("am"))
		period.word = nullptr;
	if ((!c.has_minutes && !c.has_unit && !period.word) || c.minute > DAY ||
	    (among_at(s, c.end, ".,") && digit_at(s, c.end + 1) && !c.is_marked))
		return false;

	struct interpretation r = {INTERPRETATION_TIME, .minute = c.minute % DAY};

	if (period.word)
		r.minute = time_in_period(r.minute, period.word->value);
	f->at = period.word && period.at < at ? period.at : at;
	f->end = read_zone(s, period.word && period.end > c.end ? period.end : c.end, &r);
	f->is_certain = c.is_marked || (period.word && (c.has_minutes || period.at >= c.end));
	/* "2 hours" is rarely a time, and a job's "9.30" may be a price. */
	r.is_guess =
		!f->is_certain && !period.word &&
		(c.has_minutes ? s->is_foreign && s->vocabulary->decimal_mark == '.' && !c.has_unit
			       : hour.value <= 12);
	scanned_add(f, r);

	const bool is_in_period = period.word && period.word->value & 1 << r.minute / HOUR;

	if (!is_in_period && r.minute < HALF_DAY && hour.value >= 1 && hour.value < 12 &&
	    peek(s, at) != '0') {
		r.minute += HALF_DAY;
		r.is_guess = true;
		scanned_add(f, r);
	}
	return true;
}
