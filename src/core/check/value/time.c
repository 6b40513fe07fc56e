/*
 * core/check/value/time.c - parses the types date and datetime.
 *
 * A cell is first read as it is written, into a struct moment. If the moment identifies an instant,
 * either by its own offset or through `input_zone`, it is then converted to the reader's zone.
 */
#include "core/check/value/parsers.h"

#include "base/core/array.h"
#include "base/locale/locale.h"
#include "base/text/text.h"
#include "base/time/duration.h"
#include "base/time/zone.h"

#include <ctype.h>
#include <stdlib.h>
#include <strings.h>
#include <sys/param.h>

/* The range excludes 0001-01-01 and 9999-12-31, which databases use for "no date". */
enum { YEAR_MIN = 1800, YEAR_MAX = 2999, OFFSET_HOURS_MAX = 15, PATTERN_BYTES_MAX = 100 };
enum { YEARS_AHEAD_MAX = 20 };

struct moment {
	int64_t wall_s;
	bool has_time, has_offset;
	int offset_s;
	struct str pattern, text; /* if ICU has read it: with what, and which part */
};

/* ---- ISO 8601, Unix time and serial numbers ---- */

static bool take(struct str *s, const char *prefix)
{
	if (!str_starts(*s, prefix))
		return false;
	*s = str_sub(*s, strlen(prefix), s->n);
	return true;
}

static size_t count_digits(struct str s)
{
	size_t n = 0;

	while (n < s.n && isdigit((unsigned char)s.p[n]))
		n++;
	return n;
}

/* Consumes @min to @max digits. */
static bool take_number(struct str *s, size_t min, size_t max, int *out)
{
	const size_t n = count_digits(str_sub(*s, 0, max));

	*out = 0;
	for (size_t i = 0; i < n; i++)
		*out = *out * 10 + (s->p[i] - '0');
	*s = str_sub(*s, n, s->n);
	return n >= min;
}

/* Consumes optional fractional seconds, which no reader is shown. */
static void skip_fraction(struct str *s)
{
	if (count_digits(str_sub(*s, 1, s->n)) && (take(s, ".") || take(s, ",")))
		*s = str_sub(*s, count_digits(*s), s->n);
}

/* 2027-03-04, 2027/3/4, 2027.03.04 or 20270304. No country writes the year and then the day. */
static bool take_date(struct str *s, struct civil_time *t)
{
	if (!take_number(s, 4, 4, &t->year))
		return false;
	const char *separator = take(s, "-") ? "-" : take(s, "/") ? "/" : take(s, ".") ? "." : "";
	const size_t min = *separator ? 1 : 2;

	return take_number(s, min, 2, &t->month) && take(s, separator) &&
	       take_number(s, min, 2, &t->day);
}

/* 7:30, 07:30:00.123 or 073000 */
static bool take_time(struct str *s, struct civil_time *t)
{
	if (!take_number(s, 1, 2, &t->hour))
		return false;
	const char *separator = take(s, ":") ? ":" : "";

	if (!take_number(s, 2, 2, &t->minute))
		return false;
	if (*separator ? !take(s, separator) : !count_digits(*s))
		return true;
	if (!take_number(s, 2, 2, &t->second))
		return false;
	skip_fraction(s);
	return true;
}

/* All of @s is Z, UTC, GMT, +05, +0530 or +05:30. Go adds the name of the zone after a space, and
 * Java adds it in brackets. */
static bool read_offset(struct str s, int *offset_s)
{
	int hour, minute = 0;

	take(&s, " ");
	if (str_is(s, "Z") || str_is(s, "z") || str_is(s, "UTC") || str_is(s, "GMT"))
		return true;
	const bool is_west = take(&s, "-");

	if ((!is_west && !take(&s, "+")) || !take_number(&s, 2, 2, &hour))
		return false;
	if ((take(&s, ":") || count_digits(s)) && !take_number(&s, 2, 2, &minute))
		return false;
	*offset_s = (is_west ? -1 : 1) * (hour * HOUR_S + minute * MINUTE_S);
	if (hour > OFFSET_HOURS_MAX || minute >= 60)
		return false;
	if (take(&s, "["))
		return str_ends(s, STR_OF("]")) && zone_find(str_sub(s, 0, s.n - 1));
	return !s.n || (take(&s, " ") && s.n >= 3 && str_only(s, "ABCDEFGHIJKLMNOPQRSTUVWXYZ"));
}

static bool read_iso(struct str s, struct moment *out)
{
	struct civil_time t = {0};

	if (!take_date(&s, &t))
		return false;
	out->has_time = take(&s, "T") || take(&s, "t") || take(&s, " ");
	if (!out->has_time && str_is(s, "Z")) /* Debezium's IsoDate */
		s.n = 0;
	if (out->has_time ? !take_time(&s, &t) : s.n > 0)
		return false;
	out->has_offset = s.n > 0;
	return (!out->has_offset || read_offset(s, &out->offset_s)) &&
	       civil_to_wall(t, &out->wall_s);
}

/* Seconds have 9 or 10 digits (from 1973 on), and milliseconds 13 (from 2001 on). The other lengths
 * could as well be something else, such as 202703041230. */
static bool read_unix(struct str s, struct moment *out)
{
	enum { SECONDS_DIGITS = 10, MILLISECONDS_DIGITS = 13 };
	const size_t n = count_digits(s);
	struct str rest = str_sub(s, n, s.n);

	skip_fraction(&rest);
	if (rest.n || (n != SECONDS_DIGITS - 1 && n != SECONDS_DIGITS && n != MILLISECONDS_DIGITS))
		return false;
	*out = (struct moment){.has_time = true, .has_offset = true};
	return str_to_int(str_sub(s, 0, MIN(n, SECONDS_DIGITS)), 0, INT64_MAX, &out->wall_s);
}

/* A spreadsheet counts days from 1899-12-30, with the time as a fraction. Only the years 1970 to
 * 2099 are read, because a lower number may as well count days from 1970, as databases do. */
static bool read_serial(struct str s, struct moment *out)
{
	enum { DAY_1970 = 25569, DAY_2100 = 73051, DAY_DIGITS = 5, FRACTION_DIGITS = 9 };
	int day, fraction = 0;
	int64_t scale = 1;

	if (!take_number(&s, DAY_DIGITS, DAY_DIGITS, &day) || day < DAY_1970 || day >= DAY_2100)
		return false;
	const bool has_time = take(&s, ".") || take(&s, ",");

	if (s.n && (!has_time || count_digits(s) < s.n))
		return false;
	for (size_t i = 0; i < MIN(s.n, FRACTION_DIGITS); i++, scale *= 10)
		fraction = fraction * 10 + (s.p[i] - '0');
	/* The fraction is rounded, so 9:30 would otherwise be 9:29:59. */
	const int64_t minute = ((int64_t)fraction * (DAY_S / MINUTE_S) + scale / 2) / scale;

	*out = (struct moment){(int64_t)(day - DAY_1970) * DAY_S +
				       MIN(minute * MINUTE_S, DAY_S - 1),
			       .has_time = has_time};
	return true;
}

/* ---- ICU patterns ---- */

/* Returns where @pattern first has one of @letters outside quotes, or -1. */
static int64_t find_field(struct str pattern, const char *letters)
{
	bool is_quoted = false;

	for (size_t i = 0; i < pattern.n; i++) {
		is_quoted ^= pattern.p[i] == '\'';
		if (!is_quoted && pattern.p[i] && strchr(letters, pattern.p[i]))
			return (int64_t)i;
	}
	return -1;
}

static bool has_field(struct str pattern, const char *letters)
{
	return find_field(pattern, letters) >= 0;
}

/* ICU accepts many patterns that silently give a wrong date: Y is the year of the week, D the day
 * of the year, and m the minute. Names of zones (z) are ambiguous. */
bool validate_time_format(const struct value_spec *spec, struct err *err)
{
	const struct str pattern = spec->format;
	const bool has_hour = has_field(pattern, "Hh");

	if (pattern.n > PATTERN_BYTES_MAX ||
	    has_field(pattern, "%ABCDFGIJKLNOPQRTUVWYbcefgijklnopqrtuvwz"))
		return ERR_SET(
			err, false,
			"expected an ICU pattern, such as \"dd/MM/yyyy HH:mm\", with y (year), "
			"M (month), d (day), E (weekday), H or h (hour), a (AM or PM), m "
			"(minute), s (second), S (fraction) and X (offset); put other "
			"letters in single quotes");
	if (!has_field(pattern, "y") || !has_field(pattern, "M") || !has_field(pattern, "d"))
		return ERR_SET(err, false,
			       "needs a year (y), a month (M) and a day (d), as in dd/MM/yyyy");
	if (has_field(pattern, "h") != has_field(pattern, "a"))
		return ERR_SET(err, false,
			       "needs h and a together (h:mm a), or the 24-hour clock (HH:mm)");
	if (!has_hour && (spec->type == VARIABLE_DATETIME || has_field(pattern, "msSXxZ")))
		return ERR_SET(err, false, "needs an hour, as in \"dd/MM/yyyy HH:mm\"");
	return true;
}

bool value_format_swaps_iso(struct str pattern)
{
	const int64_t day_at = find_field(pattern, "d");

	return find_field(pattern, "y") < day_at && day_at < find_field(pattern, "M");
}

static bool read_pattern(const struct parse *p, struct str pattern, struct str text,
			 struct moment *out)
{
	*out = (struct moment){.has_time = has_field(pattern, "Hh"),
			       .has_offset = has_field(pattern, "XxZ"),
			       .pattern = pattern,
			       .text = text};
	if (locale_parse_time(p->a, pattern, (int)p->spec->century, text, &out->wall_s,
			      &out->offset_s))
		return true;
	*out = (struct moment){0};
	return false;
}

/* Databases export ISO 8601, whatever format the file had that the profile was written for. */
static bool read_formatted(const struct parse *p, struct moment *out)
{
	return read_pattern(p, p->spec->format, p->text, out) ||
	       (count_digits(p->text) == 4 && str_starts(str_sub(p->text, 4, p->text.n), "-") &&
		!value_format_swaps_iso(p->spec->format) && read_iso(p->text, out));
}

static bool has_four_digits(struct str s)
{
	for (size_t at = 0; at < s.n; at++)
		if (count_digits(str_sub(s, at, s.n)) >= 4)
			return true;
	return false;
}

/* ---- dates as people write them ---- */

/* Returns @s without the time of day at its end, such as ", 9:30 PM", and sets *clock to that. */
static struct str split_clock(struct str s, struct str *clock)
{
	const int64_t colon = str_find(s, STR_OF(":"), 0);
	size_t n = colon < 0 ? s.n : (size_t)colon;

	while (colon >= 0 && n && isdigit((unsigned char)s.p[n - 1]))
		n--;
	*clock = str_sub(s, n, s.n);
	while (colon >= 0 && n && (s.p[n - 1] == ' ' || s.p[n - 1] == ','))
		n--;
	return str_sub(s, 0, n);
}

/* Adds @clock, which may be empty, to the date in *out. */
static bool add_clock(struct str clock, struct moment *out)
{
	struct civil_time t = civil_of_wall(out->wall_s);

	out->has_time = clock.n > 0;
	if (out->has_time && !take_time(&clock, &t))
		return false;
	const bool is_pm = take(&clock, " PM") || take(&clock, " pm");

	if (is_pm || take(&clock, " AM") || take(&clock, " am")) {
		if (t.hour < 1 || t.hour > 12)
			return false;
		t.hour = t.hour % 12 + (is_pm ? 12 : 0);
	}
	out->has_offset = clock.n > 0;
	return (!out->has_offset || read_offset(clock, &out->offset_s)) &&
	       civil_to_wall(t, &out->wall_s);
}

/* ICU ignores a weekday that contradicts the date. */
static bool begins_with_weekday(struct str date, int64_t wall_s)
{
	static const char *const names[] = {"Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"};

	return strncasecmp(date.p, names[civil_weekday(wall_s / DAY_S)], strlen("Mon")) == 0;
}

/* This spares other texts the slow patterns of read_in_words(). */
static bool may_name_month(struct str date)
{
	static const char months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
	const size_t n = strlen("Jan");

	for (size_t at = 0; at + n <= date.n; at++)
		for (const char *month = months; *month; month += n)
			if (*month == toupper((unsigned char)date.p[at]) &&
			    strncasecmp(date.p + at, month, n) == 0)
				return true;
	return str_has(date, "月");
}

/* With the name of its month, a date has only one interpretation. "yy" also reads four digits. */
static bool read_in_words(const struct parse *p, struct moment *out)
{
	static const char *const patterns[] = {
		"d MMM yy",	 "d MMMM yy",	     "d-MMM-yy",	"d/MMM/yy",
		"MMM d, yy",	 "MMM. d, yy",	     "MMMM d, yy",	"MMM d yy",
		"MMMM d yy",	 "EEEE, MMMM d, yy", "EEEE, d MMMM yy", "EEE, MMM d, yy",
		"EEE, d MMM yy", "EEE d MMM yy",     "yyyy年M月d日",	nullptr};
	const struct str format = p->spec->format;
	struct str clock;
	const struct str date = split_clock(p->text, &clock);

	*out = (struct moment){0};
	/* Under yy-MMM-dd, 26-Feb-30 is a typo, and not a day in 2030. */
	if (!str_has_any(date, "0123456789") || !may_name_month(date) ||
	    (format.p && find_field(format, "y") < find_field(format, "d") &&
	     !has_four_digits(date)))
		return false;
	for (const char *const *pattern = patterns; *pattern; pattern++)
		if (read_pattern(p, str_c(*pattern), date, out))
			return (**pattern != 'E' || begins_with_weekday(date, out->wall_s)) &&
			       add_clock(clock, out);
	return false;
}

/* Consumes 16.11.2026, 16/11/2026 or 16-11-2026, with the first number as the day. */
static bool take_in_figures(struct str *s, struct civil_time *t)
{
	if (!take_number(s, 1, 2, &t->day))
		return false;
	const char *separator = take(s, "-")   ? "-"
				: take(s, "/") ? "/"
				: take(s, ".") ? "."
					       : nullptr;

	return separator && take_number(s, 1, 2, &t->month) && take(s, separator) &&
	       take_number(s, 4, 4, &t->year);
}

static bool read_in_figures(struct str text, enum day_order order, struct moment *out)
{
	struct str clock, date = split_clock(text, &clock);
	struct civil_time t = {0};

	*out = (struct moment){0};
	if (!order || !take_in_figures(&date, &t) || date.n)
		return false;
	if (order == ORDER_MONTH_FIRST)
		t = (struct civil_time){.year = t.year, .month = t.day, .day = t.month};
	return civil_to_wall(t, &out->wall_s) && add_clock(clock, out);
}

struct date_readings value_date_readings(struct str text)
{
	struct moment one, other;
	const bool fits_day = read_in_figures(text_trim(text), ORDER_DAY_FIRST, &one);
	const bool fits_month = read_in_figures(text_trim(text), ORDER_MONTH_FIRST, &other);

	return (struct date_readings){fits_day && !fits_month, fits_month && !fits_day,
				      fits_day && fits_month && one.wall_s != other.wall_s};
}

bool value_may_need_date_order(struct str text)
{
	struct civil_time unused;

	for (size_t at = 0; at < text.n; at++) {
		if (!isdigit((unsigned char)text.p[at]))
			continue;
		struct str rest = str_sub(text, at, text.n);

		if (take_in_figures(&rest, &unused))
			return true;
	}
	return false;
}

/* ---- doubts ---- */

/* Day zero of Unix, SQL Server, spreadsheets and old Macs stands for a missing date. An export may
 * have moved its midnight to the day before, which only a time of day can show. */
static bool is_placeholder(const struct moment *moment)
{
	enum { SHIFT_MAX_S = 14 * HOUR_S };
	static const int64_t days[] = {0 /* 1970-01-01 */, -25567 /* 1900-01-01 */,
				       -25569 /* 1899-12-30 */, -24107 /* 1904-01-01 */};

	for (size_t i = 0; i < ARRAY_LEN(days); i++) {
		const int64_t after_s = moment->wall_s - days[i] * DAY_S;

		if (after_s >= -SHIFT_MAX_S && after_s < DAY_S)
			return true;
	}
	return false;
}

bool is_placeholder_text(struct str text)
{
	struct moment moment = {0};

	text = str_trim(text);
	return count_digits(text) == 4 && read_iso(text, &moment) && is_placeholder(&moment);
}

/* A year has two digits if the cell would mean another day in another century. */
static bool has_distant_two_digit_year(const struct parse *p, const struct moment *moment)
{
	struct str today = p->context->today;
	const struct civil_time t = civil_of_wall(moment->wall_s);
	struct civil_time now;
	struct moment other;

	if (!moment->pattern.p || p->spec->century || !today.p || !take_date(&today, &now))
		return false;
	const int has_begun_year = t.month != now.month ? t.month > now.month : t.day > now.day;

	return t.year - now.year + has_begun_year > YEARS_AHEAD_MAX &&
	       locale_parse_time(p->a, moment->pattern, YEAR_MIN, moment->text, &other.wall_s,
				 &other.offset_s) &&
	       civil_of_wall(other.wall_s).year != t.year;
}

/* ---- any form ---- */

static bool reject_unformatted(const struct parse *p, const char *type_name)
{
	struct moment unused;

	if (read_in_figures(p->text, ORDER_DAY_FIRST, &unused) ||
	    read_in_figures(p->text, ORDER_MONTH_FIRST, &unused))
		return REJECT_AS(
			p, "unknown_date_order",
			"needs the order of day and month, but its column shows neither order, "
			"or both; export it as yyyy-MM-dd, or set the variable's format, such as "
			"dd/MM/yyyy or MM/dd/yyyy");
	return REJECT_AS(p, p->spec->type == VARIABLE_DATE ? "not_a_date" : "",
			 "is not a valid %s in ISO 8601 or Unix time; export it as %s, or set "
			 "the variable's format, such as %s",
			 type_name,
			 p->spec->type == VARIABLE_DATE ? "yyyy-MM-dd" : "yyyy-MM-ddTHH:mm:ssZ",
			 p->spec->type == VARIABLE_DATE ? "dd/MM/yyyy or MM/dd/yyyy"
							: "\"dd/MM/yyyy HH:mm\"");
}

static bool read_moment(const struct parse *p, struct moment *out)
{
	const char *type_name = p->spec->type == VARIABLE_DATE ? "date" : "datetime";
	const struct str pattern = p->spec->format;

	*out = (struct moment){0};
	if (pattern.p && !read_formatted(p, out) && !read_in_words(p, out))
		return REJECT_AS(p, "wrong_format", "is not a valid %s in the format \"%.*s\"",
				 type_name, STR_ARG(pattern));
	if (!pattern.p && !read_unix(p->text, out) && !read_iso(p->text, out) &&
	    !read_serial(p->text, out) && !read_in_words(p, out) &&
	    !read_in_figures(p->text, p->context->date_order, out))
		return reject_unformatted(p, type_name);
	const int year = civil_of_wall(out->wall_s).year;

	if (year < YEAR_MIN && pattern.p && !has_four_digits(p->text))
		return REJECT_AS(
			p, "wrong_format",
			"needs a year with four digits, such as 2027, in the format \"%.*s\"",
			STR_ARG(pattern));
	if (year < YEAR_MIN || year > YEAR_MAX)
		return REJECT(p, "is outside the years %d to %d; leave a missing date empty",
			      YEAR_MIN, YEAR_MAX);
	if (is_placeholder(out))
		p->out->doubt = VALUE_PLACEHOLDER;
	else if (has_distant_two_digit_year(p, out))
		p->out->doubt = VALUE_TWO_DIGIT_YEAR;
	return true;
}

/* ---- zones ---- */

/* Sets *unix_s to the instant of a moment that has a time. */
static bool find_instant(const struct parse *p, const struct moment *moment,
			 const struct zone *readers, int64_t *unix_s)
{
	const struct str input_zone = p->spec->input_zone;

	*unix_s = moment->wall_s - moment->offset_s;
	if (moment->has_offset)
		return true;
	if (!input_zone.p)
		return REJECT(p, "has no UTC offset; set the variable's input_zone to the zone of "
				 "the export, such as UTC, or to local if it is the reader's time");
	const int n = zone_resolve(str_is(input_zone, "local") ? readers : zone_find(input_zone),
				   moment->wall_s, unix_s);

	return n == 1 || REJECT(p,
				"%s in its input_zone, because the clocks change then; export it "
				"with a UTC offset",
				n ? "occurs twice" : "does not exist");
}

/* Converts a moment that has a time to the reader's zone, and sets *name to that zone. */
static bool convert(const struct parse *p, struct moment *moment, struct str *name)
{
	const struct value_spec *spec = p->spec;
	int64_t unix_s;

	*name = spec->zone.p ? spec->zone : p->context->zone;
	if (!name->n)
		return REJECT(p, "has no time zone, because %.*s has no value",
			      STR_ARG(spec->zone_from));
	*name = text_trim(*name);
	const struct zone *zone = zone_find(*name);

	if (!zone)
		return REJECT(p,
			      "has an unknown time zone; %.*s must be an IANA name, such as "
			      "America/New_York",
			      STR_ARG(spec->zone_from));
	if (!find_instant(p, moment, zone, &unix_s))
		return false;
	moment->offset_s = zone_offset(zone, unix_s);
	moment->wall_s = unix_s + moment->offset_s;
	return true;
}

/* ---- the types ---- */

bool parse_date(const struct parse *p)
{
	const bool has_zone = p->spec->zone.p || p->spec->zone_from.p;
	struct moment moment;
	struct str zone;

	if (!read_moment(p, &moment))
		return false;
	if (has_zone && moment.has_time && !convert(p, &moment, &zone))
		return false;
	/* Midnight is how systems without a date type write a date, and an offset other than zero
	 * shows that the export has already chosen a zone. */
	if (!has_zone && moment.has_offset && !moment.offset_s && moment.wall_s % DAY_S != 0)
		return REJECT(p, "is an instant, whose date depends on the time zone; set the "
				 "variable's zone or zone_from");
	const struct civil_time t = civil_of_wall(moment.wall_s);

	p->out->exact = arena_printf(p->a, "%04d-%02d-%02d", t.year, t.month, t.day);
	p->out->value = locale_date(p->a, p->context->locale, moment.wall_s);
	return true;
}

bool parse_datetime(const struct parse *p)
{
	struct moment moment;
	struct str zone;

	if (!read_moment(p, &moment))
		return false;
	if (!moment.has_time)
		return REJECT(p,
			      "has no time of day; add one, or change the variable's type to date");
	if (!convert(p, &moment, &zone))
		return false;
	const struct civil_time t = civil_of_wall(moment.wall_s);
	const int minutes = abs(moment.offset_s) / MINUTE_S;

	p->out->zone = arena_str(p->a, zone);
	p->out->exact = arena_printf(p->a, "%04d-%02d-%02dT%02d:%02d:%02d%c%02d:%02d", t.year,
				     t.month, t.day, t.hour, t.minute, t.second,
				     moment.offset_s < 0 ? '-' : '+', minutes / 60, minutes % 60);
	p->out->value =
		locale_datetime(p->a, p->context->locale, moment.wall_s, moment.offset_s, zone);
	return true;
}
