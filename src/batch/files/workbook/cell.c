/*
 * batch/files/workbook/cell.c - writes a cell so that its variable can read it in only one way.
 *
 * A date is written in ISO 8601, which every `format` accepts. A number gets the decimal mark of
 * its variable, and the currency or the percent sign of its cell. Only a text variable gets a
 * number as the sheet shows it, with the zeros and letters of a code, or a month without its day.
 */
#include "cell.h"

#include "base/text/text.h"
#include "base/time/duration.h"
#include "base/time/zone.h"
#include "core/check/value.h"
#include "mapping/input.h"

#include <ctype.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

enum { NUMBER_BYTES_MAX = 4000, CENT_DECIMALS = 2, GROUP_DIGITS = 3 };
enum { DOUBLE_DIGITS = 15, TYPED_DECIMALS_MAX = 8 };
enum { DAY_1970 = 25569, DAY_1904 = 1462, LEAP_DAY_1900 = 60 };

static const struct format_section iso = {.has_date = true, .has_time = true, .has_seconds = true};

static bool reads(struct cell_use use, enum variable_type type)
{
	return use.spec && use.spec->type == type;
}

static bool reads_number(struct cell_use use)
{
	return reads(use, VARIABLE_NUMBER) || reads(use, VARIABLE_PERCENT) ||
	       reads(use, VARIABLE_MONEY);
}

static bool reads_time(struct cell_use use)
{
	return reads(use, VARIABLE_DATE) || reads(use, VARIABLE_DATETIME);
}

/* ---- dates and times ---- */

static void put_clock(const struct format_section *s, int64_t seconds, struct buf *out)
{
	const long long hour = seconds / HOUR_S;

	if (s->is_12_hour)
		buf_printf(out, "%lld", (hour + NOON - 1) % NOON + 1);
	else
		buf_printf(out, s->is_duration ? "%lld" : "%02lld", hour);
	buf_printf(out, ":%02d", (int)(seconds % HOUR_S / MINUTE_S));
	if (s->has_seconds)
		buf_printf(out, ":%02d", (int)(seconds % MINUTE_S));
	if (s->is_12_hour)
		buf_puts(out, hour < NOON ? " AM" : " PM");
}

/* Excel counts a February 29, 1900, so the days before it are one later than their distance. Day 0
 * stays December 30, 1899, which is known to stand for a missing date. */
static int64_t midnight_of(int64_t day, bool is_1904)
{
	day += is_1904 ? DAY_1904 : day > 0 && day < LEAP_DAY_1900;
	return (day - DAY_1970) * DAY_S;
}

/* Returns false if no spreadsheet has such a day. */
static bool put_time(const struct format_section *s, struct cell_use use, double days, bool is_1904,
		     struct buf *out)
{
	enum { DAY_YEAR_1 = -693593, DAY_YEAR_10000 = 2958466 };

	if (days < DAY_YEAR_1 || days >= DAY_YEAR_10000)
		return false;
	const int64_t seconds = llround(days * DAY_S);
	const int64_t day = (int64_t)floor((double)seconds / DAY_S), time = seconds - day * DAY_S;

	if (s->is_duration) {
		buf_puts(out, seconds < 0 ? "-" : "");
		put_clock(s, llabs(seconds), out);
	} else if (!s->has_date && s->has_time && (day < 1 || !reads_time(use))) {
		put_clock(s, time, out);
	} else if (s->is_partial_date && use.omits_hidden_parts) {
		number_format_put_date(s, midnight_of(day, is_1904) + time, out);
	} else {
		const struct civil_time t = civil_of_wall(midnight_of(day, is_1904));

		buf_printf(out, "%04d-%02d-%02d", t.year, t.month, t.day);
		if (!s->has_time && !(time && reads(use, VARIABLE_DATETIME)))
			return true;
		buf_putc(out, ' ');
		put_clock(use.spec && !reads_time(use) ? s : &iso, time, out);
	}
	return true;
}

/* ---- numbers ---- */

static int decimals_in(struct str number)
{
	const int64_t point = str_find(number, STR_OF("."), 0);

	return point < 0 ? 0 : (int)((int64_t)number.n - point - 1);
}

/* An amount or a text is what the sheet shows, unless that hides cents. Any other number keeps its
 * digits, unless it has more than anyone types, as a quotient does. */
static bool is_rounded(const struct format_section *s, struct cell_use use, struct str exact)
{
	const bool is_general = !s->whole_min && !s->decimals_max;

	if (is_general || decimals_in(exact) <= s->decimals_max)
		return false;
	if (reads(use, VARIABLE_MONEY))
		return s->decimals_max >= value_spec_decimals(use.spec);
	if (!reads_number(use) && s->decimals_max >= CENT_DECIMALS)
		return true;
	return s->decimals_max && decimals_in(exact) > TYPED_DECIMALS_MAX;
}

static void pad_decimals(struct buf *number, int n)
{
	for (int i = decimals_in(buf_view(number)); i < n; i++)
		buf_puts(number, i ? "0" : ".0");
}

static void put_plain(const struct format_section *s, struct cell_use use, struct str number,
		      struct buf *out)
{
	const size_t from = out->n;

	buf_str(out, number);
	if (str_ends(use.spec->format, STR_OF(",56")) && decimals_in(number) && !out->full)
		out->p[from + number.n - (size_t)decimals_in(number) - 1] = ',';
	if (s->is_percent || s->has_percent_sign)
		buf_putc(out, '%');
	else if (s->currency.n && reads(use, VARIABLE_MONEY))
		buf_printf(out, " %.*s", STR_ARG(s->currency));
}

static void put_shown(const struct format_section *s, struct cell_use use, struct str number,
		      struct buf *out)
{
	const bool is_negative = str_starts(number, "-");
	const struct str digits = str_sub(number, is_negative, number.n);
	const size_t n_whole = strcspn(digits.p, ".");
	struct buf whole = BUF(NUMBER_BYTES_MAX);

	for (size_t n = n_whole; n < (size_t)s->whole_min; n++)
		buf_putc(&whole, '0');
	buf_put(&whole, digits.p, n_whole);
	buf_puts(out, is_negative && !(s->has_sign && s->is_for_negatives) ? "-" : "");
	number_format_put(s, buf_view(&whole), str_sub(digits, n_whole, digits.n), use.spec, out);
	buf_puts(out, s->is_percent && !s->code.n ? "%" : "");
	buf_release(&whole);
}

/* A lone separator before three digits could also group thousands. */
static bool may_be_ambiguous(struct cell_use use, struct str number)
{
	return decimals_in(number) == GROUP_DIGITS && (!use.spec || reads_number(use));
}

static bool put_number(const struct cell *cell, const struct format_section *s, struct cell_use use,
		       struct buf *out)
{
	const int shift = s->is_percent ? CENT_DECIMALS : 0;
	struct buf number = BUF(NUMBER_BYTES_MAX);

	if (!value_put_float(&number, cell->text, shift, -1))
		return false;
	if (is_rounded(s, use, buf_view(&number))) {
		buf_clear(&number);
		value_put_float(&number, cell->text, shift, s->decimals_max);
	}
	pad_decimals(&number, s->decimals_min);
	if (may_be_ambiguous(use, buf_view(&number)))
		buf_putc(&number, '0');
	if (reads_number(use))
		put_plain(s, use, buf_view(&number), out);
	else
		put_shown(s, use, buf_view(&number), out);
	buf_release(&number);
	return true;
}

static bool put_numeric(const struct cell *cell, struct cell_use use, struct buf *out)
{
	enum { SERIAL_MAX = 99999 };
	const struct format_section *s = number_format_section(cell->format, cell->text);
	char text[64], *end;

	(void)snprintf(text, sizeof(text), "%.*s", STR_ARG(cell->text));
	const double value = strtod(text, &end);
	/* A date variable would count an unformatted day from 1900. */
	const bool is_day =
		cell->is_1904 && reads_time(use) && !use.spec->format.p && value <= SERIAL_MAX;

	if (*end || !isfinite(value))
		return false;
	if (s->has_date || s->has_time || is_day)
		return put_time(s, use, value, cell->is_1904, out);
	if (fabs(value) < pow(10, DOUBLE_DIGITS))
		return put_number(cell, s, use, out);
	/* Its last digits are lost, which columns_check_digits() can tell from this form. */
	buf_printf(out, "%.*E", DOUBLE_DIGITS - 1, value);
	return true;
}

/* ---- dates and times in ISO 8601, as strict workbooks store them ---- */

/* Takes a number that one of the @marks follows, with that mark. The end of the text is a mark. */
static bool take_number(const char **at, const char *marks, double *out)
{
	enum { VALUE_MAX = 1 << 30 };
	char *end;
	const double value = strtod(*at, &end);

	if (!isdigit((unsigned char)**at) || !strchr(marks, *end) || value > VALUE_MAX)
		return false;
	*out = value;
	*at = end + (*end != '\0');
	return true;
}

/* Reads what follows the P of "P1DT12H30M". */
static bool read_duration(const char *at, double *days)
{
	double day = 0, hour = 0, minute = 0, second = 0;

	take_number(&at, "D", &day);
	if (*at == 'T') {
		at++;
		take_number(&at, "H", &hour);
		take_number(&at, "M", &minute);
		take_number(&at, "S", &second);
	}
	*days = day + (hour * HOUR_S + minute * MINUTE_S + second) / DAY_S;
	return !*at;
}

/* Reads a date, a time or both as days from 1900, and sets the parts that it has in @shape. */
static bool read_moment(const char *at, double *days, struct format_section *shape)
{
	double year = 0, month = 0, day = 0, hour = 0, minute = 0, second = 0;
	int64_t wall_s;

	*days = 0;
	shape->has_date = strchr(at, '-');
	if (shape->has_date) {
		if (!take_number(&at, "-", &year) || !take_number(&at, "-", &month) ||
		    !take_number(&at, "T ", &day) ||
		    !civil_to_wall((struct civil_time){(int)year, (int)month, .day = (int)day},
				   &wall_s))
			return false;
		*days = (double)wall_s / DAY_S + DAY_1970;
		*days -= *days > 0 && *days <= LEAP_DAY_1900;
	}
	shape->has_time = take_number(&at, ":", &hour) && take_number(&at, ":", &minute);
	take_number(&at, "", &second);
	*days += (hour * HOUR_S + minute * MINUTE_S + second) / DAY_S;
	return !*at && (shape->has_date || shape->has_time);
}

/* Writes it like a serial number, which rounds 08:29:59.9999998 up. Some libraries add an offset,
 * which a variable needs unless only the day is shown. Returns false if the text is not valid. */
static bool put_iso(const struct cell *cell, struct cell_use use, struct buf *out)
{
	char text[64];

	(void)snprintf(text, sizeof(text), "%.*s", STR_ARG(cell->text));
	const bool is_negative = *text == '-';
	char *clock = text + strcspn(text, ":"), *offset = clock + strcspn(clock, "Z+-");
	const struct str zone = str_sub(cell->text, (size_t)(offset - text), cell->text.n);
	struct format_section shape = {.has_seconds = true,
				       .is_duration = text[is_negative] == 'P'};
	double days;

	*offset = '\0';
	if (shape.is_duration ? !read_duration(text + is_negative + 1, &days)
			      : !read_moment(text, &days, &shape))
		return false;
	const struct format_section *s =
		number_format_section(cell->format, str_c(days < 1 ? "0" : "1"));
	const bool is_day = s->has_date && !s->has_time && !reads(use, VARIABLE_DATETIME);
	const bool keeps_zone = zone.n && shape.has_date && !is_day && !reads(use, VARIABLE_STRING);

	if (keeps_zone || (shape.has_time && shape.has_date && reads(use, VARIABLE_DATETIME)))
		s = &iso;
	else if (!s->has_date && !s->has_time)
		s = &shape;
	if (!put_time(s, use, is_negative ? -days : days, false, out))
		return false;
	buf_str(out, keeps_zone ? zone : STR_OF(""));
	return true;
}

/* An ID keeps its spelling, because another would make its row a new job. */
static void put_iso_date(const struct cell *cell, struct cell_use use, struct buf *out)
{
	const struct format_section *s = number_format_section(cell->format, STR_OF("1"));
	struct str rest = cell->text, day;

	str_part(&rest, "T", &day);
	if (use.is_id || !put_iso(cell, use, out))
		buf_str(out, s->has_date && !s->has_time ? day : cell->text);
}

/* ---- all types ---- */

bool cell_is_blank(const struct cell *cell)
{
	return cell->type == CELL_EMPTY || (cell->type == CELL_TEXT && !text_trim(cell->text).n);
}

bool cell_is_code(const struct cell *cell)
{
	if (cell->type != CELL_NUMBER)
		return false;
	const struct format_section *s = number_format_section(cell->format, cell->text);

	return s->n_whole && s->code.n;
}

bool cell_hides_date(const struct cell *cell, struct cell_use use)
{
	if (use.is_unread || !reads(use, VARIABLE_STRING) ||
	    (cell->type != CELL_NUMBER && cell->type != CELL_ISO_DATE))
		return false;
	const struct str number = cell->type == CELL_NUMBER ? cell->text : STR_OF("1");

	return number_format_section(cell->format, number)->is_partial_date;
}

size_t cell_work(const struct cell *cell)
{
	enum { TEXT_WORK = 16, NUMBER_WORK = 64 };
	const bool is_text = cell->type == CELL_TEXT;
	const struct format_section *s =
		number_format_section(cell->format, is_text ? str_c(nullptr) : cell->text);

	return (is_text ? TEXT_WORK : NUMBER_WORK) + cell->text.n + s->code.n;
}

void cell_put(const struct cell *cell, struct cell_use use, struct buf *out)
{
	if (cell->type == CELL_EMPTY)
		return;
	if (cell->type == CELL_NO_RESULT)
		buf_puts(out, use.is_unread ? "" : CELL_WITHOUT_RESULT);
	else if (cell->is_merged && use.is_list_item && reads(use, VARIABLE_MONEY))
		buf_puts(out, CELL_MERGED_AMOUNT);
	else if (cell->type == CELL_BOOLEAN)
		buf_puts(out,
			 str_is(cell->text, "0") || str_is(cell->text, "false") ? "FALSE" : "TRUE");
	else if (cell->type == CELL_ISO_DATE)
		put_iso_date(cell, use, out);
	else if (cell->type == CELL_TEXT && !reads_number(use) && !reads_time(use))
		number_format_put(number_format_section(cell->format, str_c(nullptr)), STR_OF(""),
				  cell->text, false, out);
	else if (cell->type != CELL_NUMBER || !put_numeric(cell, use, out))
		buf_str(out, cell->text);
}
