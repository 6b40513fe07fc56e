/*
 * core/check/figure/date.c - reads dates, in digits and with the names of months.
 *
 * scan_date() starts at a date's first digit, and tries these forms in order:
 *
 *	2027-03-04, 4.3.2027	scan_numeric()
 *	2027年3月4日		scan_year_first()
 *	2027. gada 4. marts	scan_year_day_month()
 *	4 March 2027		scan_day_first()
 *	March 4, 2027		scan_month_first(), which looks back for the month
 *
 * "4.3." and "3/2027" could also be numbers, so scan.c asks for them separately. A day that does
 * not exist, such as February 30, is still read as a date, so that `grounding` can report it.
 */
#include "scan.h"

#include "base/text/text.h"

enum { MONTHS = 12, DAYS_MAX = 31, ORDINAL_BYTES_MAX = 6 };
enum { FIRST_UNCASED = 0x590 }; /* Hebrew; the alphabets before it have capitals */
enum { YEAR_MIN = 1000, BUDDHIST_YEAR_MIN = 2400, BUDDHIST_OFFSET = -543, YEAR_MAX = 2700 };

/* A part of a date. Its value is 0 if it is not there. */
struct part {
	int value;
	size_t at, end;
};

static bool is_day(struct digits d)
{
	return d.n <= 2 && d.value >= 1 && d.value <= DAYS_MAX;
}

static bool is_month(struct digits d)
{
	return d.n <= 2 && d.value >= 1 && d.value <= MONTHS;
}

/* Returns the Gregorian year, or 0. */
static int year_of(const struct scanner *s, struct digits d)
{
	if (d.n == 2 && s->vocabulary->era_offset == BUDDHIST_OFFSET && d.value >= 50)
		return 2500 + d.value + BUDDHIST_OFFSET;
	if (d.n == 2) /* as in strptime() */
		return d.value + (d.value < 69 ? 2000 : 1900);
	if (d.n != 4 || d.value < YEAR_MIN || d.value > YEAR_MAX)
		return 0;
	return d.value + (d.value >= BUDDHIST_YEAR_MIN ? BUDDHIST_OFFSET : 0);
}

/* Whether the digits that end at @end go on as a decimal or a time, or are an amount. */
static bool is_other_number(const struct scanner *s, size_t end)
{
	const struct word_match currency = word_after(s, WORD_CURRENCY, end);

	return (among_at(s, end, ".,:") && digit_at(s, end + 1) && digits_at(s, end + 1).n != 4) ||
	       peek(s, skip_over(s, end, " ")) == '%' ||
	       (currency.word && !digit_at(s, skip_over(s, currency.end, " ")));
}

static void add_date(struct scanned *f, int year, int month, int day)
{
	scanned_add(f, (struct interpretation){INTERPRETATION_DATE, .date = {year, month, day}});
}

/* ---- dates in digits ---- */

static void add_day_and_month(const struct scanner *s, struct scanned *f, struct digits first,
			      struct digits second, int year)
{
	const bool is_dotted = peek(s, first.end) == '.';
	const enum date_order order = s->vocabulary->order;
	/* Where the year usually comes first, a date that ends with it is written the other way. */
	const bool prefers_month = order == ORDER_MDY || (!s->vocabulary->day_is_first && !year);
	struct interpretation r = {INTERPRETATION_DATE, .date = {year, second.value, first.value}};

	if (!is_month(second) || (is_month(first) && prefers_month))
		r.date = (struct day){year, first.value, second.value};
	r.order_is_assumed = is_month(first) && is_month(second) && first.value != second.value &&
			     (!is_dotted || order == ORDER_MDY);
	scanned_add(f, r);
}

static bool is_day_and_month(struct digits a, struct digits b)
{
	return is_day(a) && is_day(b) && (is_month(a) || is_month(b));
}

/* Returns the digits after a separator, and after the space that may follow a period. */
static struct digits next_field(const struct scanner *s, size_t at, int separator)
{
	if (peek(s, at) != separator)
		return (struct digits){0};
	return digits_at(s, at + 1 + (separator == '.' && peek(s, at + 1) == ' '));
}

static bool scan_numeric(const struct scanner *s, size_t at, struct scanned *f)
{
	const struct digits a = digits_at(s, at);
	const int separator = among_at(s, a.end, "./-") ? peek(s, a.end) : '/';
	const struct digits b = next_field(s, a.end, separator);
	const struct digits c = next_field(s, b.end, separator);
	const bool year_is_first = a.n == 4 || (s->vocabulary->order == ORDER_YMD && c.n == 2);

	if (!b.n || !c.n || (peek(s, c.end) == separator && digit_at(s, c.end + 1)))
		return false;
	if (year_is_first && year_of(s, a) && is_month(b) && is_day(c))
		add_date(f, year_of(s, a), b.value, c.value);
	else if (year_of(s, c) && is_day_and_month(a, b) &&
		 (c.n == 4 || (digit_at(s, b.end + 1) && !is_other_number(s, c.end))))
		add_day_and_month(s, f, a, b, year_of(s, c));
	f->at = at;
	f->end = c.end + (peek(s, c.end) == 't' && digit_at(s, c.end + 1)); /* ISO 8601 */
	f->is_certain = a.n == 4 || c.n == 4;
	return f->n_interpretation > 0;
}

bool scan_short_date(const struct scanner *s, size_t at, struct scanned *f)
{
	const struct digits a = digits_at(s, at);
	const int separator = among_at(s, a.end, "./") ? peek(s, a.end) : '-';
	const struct digits b = next_field(s, a.end, separator);
	const bool has_period = separator == '.' && b.n && peek(s, b.end) == '.';

	if (!b.n || (among_at(s, b.end, "./,:") && digit_at(s, b.end + 1)))
		return false;
	f->at = at;
	f->end = b.end;
	if (separator != '-' && is_month(a) && b.n == 4 && year_of(s, b))
		add_date(f, year_of(s, b), a.value, 0);
	else if (separator != '.' && a.n == 4 && year_of(s, a) && b.n == 2 && is_month(b))
		add_date(f, year_of(s, a), b.value, 0);
	else if (is_day_and_month(a, b) && (digit_at(s, a.end + 1) || has_period))
		add_day_and_month(s, f, a, b, 0);
	if (f->n_interpretation == 0)
		return false;

	/* "3-5" is more often a range, and in English "9.06" a number. */
	const bool is_decimal = separator == '.' && s->vocabulary->decimal_mark == '.' &&
				!(has_period && s->vocabulary->order == ORDER_YMD);

	const bool is_ratio = (a.value <= b.value && b.value <= MONTHS && peek(s, at) != '0') ||
			      (a.value == 24 && b.value == 7);

	f->interpretation[0].is_guess =
		f->interpretation[0].date.day && (separator == '-' || is_decimal);
	f->may_be_no_date = separator == '/' ? is_ratio : !has_period;
	return true;
}

/* ---- dates with words ---- */

/* Skips what stands between two parts: punctuation, and a literal such as "de" or "年". */
static size_t skip_joint(const struct scanner *s, size_t at, const char *punctuation)
{
	at = skip_over(s, at, punctuation);
	return skip_over(s, word_after(s, WORD_DATE_LITERAL, at).end, BLANKS);
}

/* Returns the end of the literal that belongs to a field, as 日 does to 'd', or @at. */
static size_t mark_end(const struct scanner *s, size_t at, int field)
{
	const struct word_match m = word_after(s, WORD_DATE_LITERAL, at);

	if (!m.word || m.word->value != field || locale_is_spaced_letter(text_at(s->plain, m.at)))
		return at;
	return m.end;
}

/* Returns the end of an ordinal's ending ("1st", "1.º", "2:a", "16-го"), or @at. */
static size_t ordinal_end(const struct scanner *s, size_t at)
{
	const size_t from = at + among_at(s, at, ".:-'"), end = letters_end(s, from);

	if (str_starts(plain_between(s, from, s->plain.n), "°"))
		return from + strlen("°");
	if (end == from || end - from > ORDINAL_BYTES_MAX || word_after(s, WORD_MONTH, from).word)
		return at;
	return end;
}

/* Reads "March", "3月" or "tháng 3". */
static struct part month_at(const struct scanner *s, size_t at)
{
	const struct word_match name = word_after(s, WORD_MONTH, at);
	const struct word_match prefix = word_after(s, WORD_MONTH_PREFIX, at);
	const struct digits d = digits_at(s, skip_over(s, prefix.end, BLANKS));
	const struct word_match suffix = word_after(s, WORD_MONTH_SUFFIX, d.end);

	if (is_month(d) && (prefix.word || suffix.word))
		return (struct part){d.value, at, suffix.end};
	return (struct part){name.word ? name.word->value : 0, at, name.end};
}

static struct part day_after(const struct scanner *s, size_t at)
{
	const size_t from = skip_over(s, at, BLANKS ".-");
	const struct digits d = digits_at(s, from);

	if (!is_day(d) || is_other_number(s, d.end) || word_after(s, WORD_MONTH_SUFFIX, d.end).word)
		return (struct part){0, at, at};
	return (struct part){d.value, from, mark_end(s, ordinal_end(s, d.end), 'd')};
}

/* @is_joined says that no space parts the day from the month, unlike in the range "May 3-14". */
static struct part year_after(const struct scanner *s, size_t at, bool is_joined)
{
	const struct word_match era = word_after(s, WORD_ERA, skip_joint(s, at, BLANKS ".,-/"));
	const size_t from = skip_over(s, era.end, BLANKS ".");
	const struct digits d = digits_at(s, from);
	/* Two digits are a year in 09-Aug-27, and where they are too large for anything else. */
	const bool may_be_short = (is_joined && from == at + 1 && among_at(s, at, "-/")) ||
				  (s->vocabulary->era_offset && d.value >= 60);

	if ((d.n == 2 && !may_be_short) || !year_of(s, d) || is_other_number(s, d.end))
		return (struct part){0, at, at};
	return (struct part){year_of(s, d), from, d.end};
}

static bool set_date(struct scanned *f, struct day date, size_t at, size_t end)
{
	f->at = at;
	f->end = end;
	f->is_certain = true;
	scanned_add(f, (struct interpretation){INTERPRETATION_DATE, .date = date});
	return true;
}

/* "2027. gada 4. marts", "2027 ж. 4 наурыз" */
static bool scan_year_day_month(const struct scanner *s, size_t at, struct scanned *f)
{
	const struct digits d = digits_at(s, at);
	const struct word_match mark = word_after(s, WORD_DATE_LITERAL, skip_over(s, d.end, "."));

	if (d.n != 4 || !year_of(s, d) || !mark.word || mark.word->value != 'y' ||
	    (peek(s, mark.end) == '.' && !s->vocabulary->weekday_follows))
		return false;
	const struct part day = day_after(s, mark.end);
	const struct part month = month_at(s, skip_over(s, day.end, " ."));

	return day.value && month.value &&
	       set_date(f, (struct day){year_of(s, d), month.value, day.value}, at, month.end);
}

/* "2027年3月4日", "令和9年3月", "2027. március 4." */
static bool scan_year_first(const struct scanner *s, size_t at, struct scanned *f)
{
	const struct digits d = digits_at(s, at);
	const size_t marked = mark_end(s, d.end, 'y');
	const struct word_match era = marked > d.end ? word_before(s, WORD_ERA, at)
						     : (struct word_match){nullptr, at, at};
	int year = 0;

	if (era.word)
		year = d.value + era.word->value;
	else if (d.n == 4 || marked > d.end)
		year = year_of(s, d);
	if (year < YEAR_MIN || year > YEAR_MAX ||
	    (s->vocabulary->order != ORDER_YMD && marked == d.end))
		return false;
	const struct part month = month_at(s, skip_over(s, skip_joint(s, d.end, " ."), " ."));
	const struct part day = day_after(s, month.end);

	return month.value &&
	       set_date(f, (struct day){year, month.value, day.value}, era.at, day.end);
}

struct day scan_leading_year(const struct scanner *s, size_t at)
{
	const struct digits d = digits_at(s, at);

	if (d.n != 4 || year_of(s, d) != d.value)
		return (struct day){0};
	const struct part month = month_at(s, skip_over(s, d.end, " ,"));
	const struct part day = day_after(s, month.end);

	if (year_after(s, day.end, false).value)
		return (struct day){0};
	return (struct day){d.value, month.value, day.value};
}

/* Whether a word of two letters may join a day to its month: "4th of March", "4 من مارس". In cased
 * scripts it needs an ordinal, because "4 in March" is not a date. */
static bool is_preposition(const struct scanner *s, size_t at, bool follows_ordinal)
{
	return text_code_points(plain_between(s, at, letters_end(s, at))) == 2 &&
	       (follows_ordinal || text_at(s->plain, at) >= FIRST_UNCASED);
}

/* Whether a day follows the month, as in "Room 4 March 5", unlike the hour in "4 March 5 pm". */
static bool has_own_day(const struct scanner *s, struct part month)
{
	const struct part day = day_after(s, month.end);

	return day.value && !word_after(s, WORD_DAY_PERIOD, digits_at(s, day.at).end).word;
}

/* "4 March 2027", "the 4th of March", "4 de marzo" */
static bool scan_day_first(const struct scanner *s, size_t at, struct scanned *f)
{
	const struct digits d = digits_at(s, at);

	if (!is_day(d) || word_after(s, WORD_MONTH_SUFFIX, d.end).word)
		return false;
	const size_t ordinal = ordinal_end(s, d.end);
	const size_t next = skip_over(s, ordinal, BLANKS ".-/");
	struct part month = month_at(s, next);

	if (!month.value)
		month = month_at(s, skip_joint(s, next, ""));
	if (!month.value && is_preposition(s, next, ordinal > d.end))
		month = month_at(s, letters_end(s, next));
	if (!month.value)
		return false;

	const struct part year = year_after(s, month.end, peek(s, ordinal) != ' ');
	const bool is_bare = !year.value && ordinal == d.end && month_at(s, next).value;

	if (s->vocabulary->order != ORDER_DMY && is_bare && has_own_day(s, month))
		return false;
	return set_date(f, (struct day){year.value, month.value, d.value}, at, year.end);
}

/* "March 4, 2027", "March 2027", "3月4日", "tháng 3" */
static bool scan_month_first(const struct scanner *s, size_t at, struct scanned *f)
{
	const size_t joint = skip_back(s, at, BLANKS);
	const struct word_match literal = word_before(s, WORD_DATE_LITERAL, joint);
	const struct word_match name = word_before(s, WORD_MONTH, literal.at);
	struct part month = month_at(s, word_before(s, WORD_MONTH_PREFIX, at).at);

	/* A month in digits must be the number at @at. */
	if ((month.end <= at || digit_at(s, month.end)) &&
	    !word_after(s, WORD_MONTH_SUFFIX, digits_at(s, at).end).word)
		month.value = 0;
	if (!month.value && name.word)
		month = (struct part){name.word->value, name.at, name.end};
	if (!month.value)
		return false;

	const struct part day = day_after(s, month.end),
			  year = year_after(s, day.end, peek(s, month.end) != ' ');

	if (year.end <= at)
		return false;
	set_date(f, (struct day){year.value, month.value, day.value}, month.at, year.end);
	/* "In June 31 people came" */
	f->is_certain = year.value || !digit_at(s, day.end - 1) || peek(s, day.end) != ' ' ||
			!locale_is_letter(text_at(s->plain, day.end + 1));
	f->may_be_no_date = !f->is_certain && (s->vocabulary->order == ORDER_DMY ||
					       word_after(s, WORD_DURATION, day.end).word);
	return true;
}

bool scan_date(const struct scanner *s, size_t at, struct scanned *f)
{
	return scan_numeric(s, at, f) || scan_year_first(s, at, f) ||
	       scan_year_day_month(s, at, f) || scan_day_first(s, at, f) ||
	       scan_month_first(s, at, f);
}
