/*
 * check/entity/calendar.c - reads dates and times of day in their English, German and Japanese
 * forms.
 *
 * The ends of a range share what only one of them says: "8 to 12 March", "2-4 pm". Where a spelling
 * has two readings, as 1/5 and 2:30 have, the entity carries both. A day that does not exist, such
 * as 30 February, is read like any other; the check `dates` reports it.
 */
#include "scan.h"

enum { SHORT_DIGITS = 2, YEAR_DIGITS = 4 };
enum { CENTURY = 2000 };     /* of a year with two digits */
enum { LATE_HOUR_MAX = 29 }; /* in Japan, a bar closes at 26:00 */

struct date {
	int year, month, day, last_day; /* 0: not stated */
	bool may_swap;			/* day and month */
};

struct clock {
	int hour, minute;
	enum half_day half;
	bool is_padded;	 /* 09:00 is in the morning */
	bool is_certain; /* a colon or a word shows that it is a time */
};

/* Takes an optional space and a whole number in [min, max]. */
static bool take_int(const char **cursor, int min, int max, int *out)
{
	const char *p = skip_space(*cursor);
	const int n_digits = count_digits(p);
	struct number number = {0};

	if (n_digits > (max < YEAR_MIN ? SHORT_DIGITS : YEAR_DIGITS))
		return false;
	for (int i = 0; i < n_digits; i++)
		number.value = number.value * TEN + (*p++ - '0');
	if (n_digits == 0 && !take_number(&p, &number))
		return false;
	if (number.value < min || number.value > max || number.value != (int)number.value)
		return false;
	*out = (int)number.value;
	*cursor = p;
	return true;
}

/* Takes a number and the @suffix behind it: 3月. */
static bool take_with_suffix(const char **cursor, int min, int max, const char *suffix, int *out)
{
	const char *p = *cursor;
	int value;

	if (!take_int(&p, min, max, &value))
		return false;
	p = skip_space(p);
	if (!take(&p, suffix))
		return false;
	*out = value;
	*cursor = p;
	return true;
}

/* Whether the digits before @p begin an amount or a time. */
static bool number_goes_on(const char *p)
{
	if ((*p == ':' || *p == '.' || *p == ',') && is_digit(p[1]))
		return true;
	return take_word(&p, WORD_unit) || (take_word(&p, WORD_currency) && !is_digit(*p));
}

/* 2027-01-05, 2027/1/5, 5.1.2027, 5.1., 1/5/27, 1/5 */
static bool take_numeric_date(const char **cursor, struct date *d)
{
	const char *p = *cursor;
	const char separator = p[count_digits(p)];
	int first, second, third = 0;

	if ((separator != '-' && separator != '.' && separator != '/') ||
	    !take_int(&p, 1, YEAR_MAX, &first))
		return false;
	if (separator == '/' && first <= YEAR_MONTHS &&
	    count_digits(p + 1) == YEAR_DIGITS) { /* 03/2027 */
		*d = (struct date){.month = first};
		p++;
		if (!take_int(&p, YEAR_MIN, YEAR_MAX, &d->year))
			return false;
		*cursor = p;
		return true;
	}
	if (!is_digit(*++p) || !take_int(&p, 1, MONTH_DAYS_MAX, &second))
		return false;
	const bool is_closed = *p == separator;
	const bool is_month = first >= YEAR_MIN && !is_closed && separator != '.'; /* 2027-03 */
	p += is_closed;
	const int third_digits = count_digits(p);
	if (third_digits && !take_int(&p, 1, YEAR_MAX, &third))
		return false;
	if (*p == separator && is_digit(p[1]))
		return false;

	if (first >= YEAR_MIN) {
		*d = (struct date){.year = first, .month = second, .day = third};
	} else {
		const bool day_leads = separator != '/' || first > YEAR_MONTHS;
		*d = (struct date){.month = day_leads ? second : first,
				   .day = day_leads ? first : second,
				   .may_swap = separator != '.' && first <= YEAR_MONTHS &&
					       second <= YEAR_MONTHS};
		if (third_digits == YEAR_DIGITS)
			d->year = third;
		else if (third_digits == SHORT_DIGITS && separator != '-')
			d->year = CENTURY + third;
		else if (third_digits || separator == '-' || is_closed != (separator == '.'))
			return false;
	}
	if (d->month > YEAR_MONTHS || (d->day == 0 && !is_month) || d->day > MONTH_DAYS_MAX)
		return false;
	*cursor = p + (*p == 't' && is_digit(p[1])); /* 2027-01-05T09:00 */
	return true;
}

/* Whether the "4.2." in [from, to) is rather a decimal number at the end of a sentence. */
static bool is_decimal(const struct scan *s, const char *from, const char *to)
{
	const char *next = skip_space(to);

	if (to[-1] != '.' || from[0] == '0' ||
	    count_digits(from + count_digits(from) + 1) == SHORT_DIGITS)
		return false;
	return next == s->end || *next == '\n' || scan_is_capital(s, next);
}

/* 2027年1月5日, 令和9年, 1月, 3月8日から12日 */
static bool take_japanese_date(const char **cursor, struct date *d)
{
	const char *p = *cursor;
	const struct word *era = take_word(&p, WORD_era);

	*d = (struct date){0};
	if (take_with_suffix(&p, era ? 1 : YEAR_MIN, YEAR_MAX, "年", &d->year) && era)
		d->year += (int)era->value;
	if (take_with_suffix(&p, 1, YEAR_MONTHS, "月", &d->month) &&
	    take_with_suffix(&p, 1, MONTH_DAYS_MAX, "日", &d->day)) {
		const char *end = p;
		int last;
		if (take(&end, "(")) { /* a weekday: (月) */
			while (!is_ascii(*end))
				end++;
			take(&end, ")");
		}
		if (take_word(&end, WORD_range) &&
		    take_with_suffix(&end, d->day, MONTH_DAYS_MAX, "日", &last) &&
		    !take(&end, "間") && !take(&end, "以内")) {
			d->last_day = last;
			p = end;
		}
	}
	if (!d->year && !d->month)
		return false;
	*cursor = p;
	return true;
}

/* 5, 5th, fifth */
static bool take_day(const char **cursor, int *day)
{
	const char *p = *cursor;
	int value;

	take(&p, " the");
	if (is_digit(*skip_space(p))) {
		if (!take_int(&p, 1, MONTH_DAYS_MAX, &value) || number_goes_on(p))
			return false;
	} else if (!take_ordinal(&p, &value) || value > MONTH_DAYS_MAX) {
		return false;
	}
	take_word(&p, WORD_ordinal_ending);
	*day = value;
	*cursor = p;
	return true;
}

/* "8" or "8 to 12". Before a month, German puts a dot behind each. */
static bool take_days(const char **cursor, const char *dot, struct date *d)
{
	int last;

	if (!take_day(cursor, &d->day))
		return false;
	take(cursor, dot);
	const char *p = *cursor;
	if (take_word(&p, WORD_range) && take_day(&p, &last) && last > d->day &&
	    !take_word(&p, WORD_after_time)) {
		take(&p, dot);
		d->last_day = last;
		*cursor = p;
	}
	return true;
}

/* 5 January 2027, 5. Januar, 5th of January, Jan. 5, 2027, January 2027 */
static bool take_named_date(const struct scan *s, const char **cursor, struct date *d)
{
	const char *p = *cursor;
	int year;

	*d = (struct date){0};
	if (take_days(&p, ".", d))
		take(&p, " of");
	const bool has_hyphens = d->day && take(&p, "-"); /* 05-Jan-2027 */
	const char *name = skip_space(p);
	const struct word *month = take_word(&p, WORD_month);
	if (!month)
		return false;
	const struct str written = {name, (size_t)(p - name)};
	if (str_is(written, "may") && !scan_is_capital(s, name))
		return false;
	d->month = (int)month->value;

	const char *end = p;
	if (written.n <= strlen("sept"))
		take(&end, ".");
	if (!d->day && take_days(&end, "", d))
		p = end;
	take(&end, has_hyphens ? "-" : ",");
	if (take_int(&end, YEAR_MIN, YEAR_MAX, &year) && !number_goes_on(end)) {
		d->year = year;
		p = end;
	}
	if ((!d->day && !d->year) || is_digit(name[written.n])) /* MAY20 is a code */
		return false;
	*cursor = p;
	return true;
}

bool take_dates(struct scan *s, const char **cursor)
{
	const char *const from = *cursor, *p = from;
	struct date d;

	if (take_numeric_date(&p, &d)) {
		if (is_decimal(s, from, p))
			return false;
	} else if (!take_japanese_date(&p, &d) && !take_named_date(s, &p, &d)) {
		return false;
	}
	struct entity e = {.kind = ENTITY_date,
			   .claim = CLAIM_firm,
			   .value = ENTITY_MONTH * d.month + d.day,
			   .year = d.year,
			   .other = d.may_swap ? ENTITY_MONTH * d.day + d.month : 0,
			   .begins_range = d.last_day > 0};
	if (d.month)
		scan_emit(s, &e, from, p);
	e.value = ENTITY_MONTH * d.month + d.last_day;
	e.begins_range = false;
	if (d.last_day)
		scan_emit(s, &e, from, p);
	e = (struct entity){
		.kind = ENTITY_number, .claim = CLAIM_firm, .value = d.year, .year = d.year};
	if (d.year)
		scan_emit(s, &e, from, p);
	*cursor = p;
	return true;
}

/* Takes "pm", "Uhr" and the like. The German "am" of "14:30 am Montag" is none of them. */
static bool take_time_word(const char **cursor, struct clock *c)
{
	const char *p = *cursor;
	const struct word *word = take_word(&p, WORD_after_time);
	const bool follows_word = is_alpha((*cursor)[-1]) && c->is_certain;

	if (!word || (word->value == HALF_am && (c->hour > HALF_DAY_HOURS || follows_word)))
		return false;
	if (word->value != HALF_unknown)
		c->half = (enum half_day)word->value;
	c->is_certain = true;
	*cursor = p;
	return true;
}

static bool take_uhr(const char **cursor)
{
	const char *p = *cursor;

	if (!take(&p, " uhr") || letter_bytes(p))
		return false;
	*cursor = p;
	return true;
}

/* 9, 9:30, 9.30 pm, half past nine, 9 Uhr, 午前9時半, noon */
static bool take_clock(const char **cursor, struct clock *c)
{
	const char *p = skip_space(*cursor);
	const struct word *word = take_word(cursor, WORD_time);

	*c = (struct clock){0};
	if (word) {
		*c = (struct clock){.hour = (int)word->value,
				    .half = word->value ? HALF_pm : HALF_am,
				    .is_certain = true};
		return true;
	}
	if ((word = take_word(&p, WORD_before_time)))
		c->half = (enum half_day)word->value;
	else if (take(&p, "half past"))
		*c = (struct clock){.minute = HOUR_MINUTES / 2, .is_certain = true};
	else if (take(&p, "quarter past"))
		*c = (struct clock){.minute = HOUR_MINUTES / 4, .is_certain = true};
	else if (take(&p, "quarter to"))
		*c = (struct clock){.minute = -HOUR_MINUTES / 4, .is_certain = true};
	else if (take(&p, "halb "))
		*c = (struct clock){.minute = -HOUR_MINUTES / 2, .is_certain = true};
	else if (take(&p, "一時") || take(&p, "eine")) /* "for a while", "a watch" */
		return false;
	c->is_padded = *p == '0';
	if (!take_int(&p, 0, LATE_HOUR_MAX, &c->hour))
		return false;

	if (c->hour > DAY_HOURS && *p != ':' && is_ascii(*p))
		return false;
	if (take(&p, "時") || take(&p, " 時")) {
		if (take(&p, "間") || (!stands_at(p, "限定") && take(&p, "限")))
			return false;
		if (take(&p, "半"))
			c->minute = HOUR_MINUTES / 2;
		else
			take_with_suffix(&p, 0, HOUR_MINUTES - 1, "分", &c->minute);
		c->is_certain = true;
	} else if ((*p == ':' || *p == '.') && count_digits(p + 1) == SHORT_DIGITS) {
		c->is_certain = *p++ == ':';
		if (!take_int(&p, 0, HOUR_MINUTES - 1, &c->minute))
			return false;
		if (*p == ':' && count_digits(p + 1) == SHORT_DIGITS) /* seconds */
			p += 1 + SHORT_DIGITS;
	} else if (take_uhr(&p)) {
		const char *end = p;
		int minute;
		if (take_int(&end, TEN, HOUR_MINUTES - 1, &minute) &&
		    !letter_bytes(skip_space(end)) && !number_goes_on(end)) {
			c->minute = minute; /* "14 Uhr 30", but not "14 Uhr 30 Gäste" */
			p = end;
		}
		c->is_certain = true;
	}
	if (take_time_word(&p, c))
		take_time_word(&p, c); /* "8:30 Uhr abends" */
	*cursor = p;
	return true;
}

static int minutes_of(const struct clock *c)
{
	int hour = c->hour % (c->half ? HALF_DAY_HOURS : DAY_HOURS);

	if (c->half == HALF_pm)
		hour += HALF_DAY_HOURS;
	return ((hour + DAY_HOURS) * HOUR_MINUTES + c->minute) % (DAY_HOURS * HOUR_MINUTES);
}

static void emit_time(struct scan *s, const struct clock *c, const char *from, const char *to)
{
	struct entity e = {.kind = ENTITY_time, .claim = CLAIM_firm, .value = minutes_of(c)};

	if (!c->half && !c->is_padded && c->hour < HALF_DAY_HOURS)
		e.other = minutes_of(c) + HALF_DAY_HOURS * HOUR_MINUTES;
	scan_emit(s, &e, from, to);
}

/* The ".000" and the "-05:00" of a timestamp. "T09:00-17:00" is a range. */
static void take_timestamp_rest(const char **cursor)
{
	const char *p = *cursor;

	if (*p == '.' && is_digit(p[1]))
		p += 1 + count_digits(p + 1);
	if ((*p == '+' || (*p == '-' && p[1] == '0')) && count_digits(p + 1) == SHORT_DIGITS) {
		p += strlen("+09");
		if (*p == ':')
			p += 1 + count_digits(p + 1);
	}
	if (*p != ':')
		*cursor = p;
}

bool take_times(struct scan *s, const char **cursor)
{
	const char *const from = *cursor, *p = from;
	struct clock first, last;

	if (!take_clock(&p, &first))
		return false;
	if (first.is_certain && is_digit(p[-1]) &&
	    (from[-1] == 't' || p == from + strlen("09:00:00")))
		take_timestamp_rest(&p);
	const char *end = p;
	const bool is_range =
		take_word(&end, WORD_range) && take_clock(&end, &last) && last.is_certain;
	if (!is_range && !first.is_certain)
		return false;
	if (is_range) {
		const bool same_half = first.hour % HALF_DAY_HOURS <= last.hour % HALF_DAY_HOURS;
		if (same_half && !first.half && last.half == HALF_pm)
			first.half = HALF_pm;
		if (same_half && !last.half && first.half == HALF_pm)
			last.half = HALF_pm;
		p = end;
	}
	emit_time(s, &first, from, p);
	if (is_range)
		emit_time(s, &last, from, p);

	const char *zone = skip_space(p);
	take(&zone, "(");
	end = zone;
	if (take_word(&end, WORD_zone)) {
		struct entity code = {.kind = ENTITY_code,
				      .claim = CLAIM_firm,
				      .text = {zone, (size_t)(end - zone)}};
		scan_emit(s, &code, zone, end);
		p = end;
	}
	*cursor = p;
	return true;
}
