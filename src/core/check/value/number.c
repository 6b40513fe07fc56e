/*
 * core/check/value/number.c - parses the types number, percent and money.
 *
 * A cell is split into its sign, its unit and its digits, such as "-", "$" and "1,249.50". The
 * digits stay decimal digits throughout, so no value ever passes through a double.
 */
#include "core/check/value/parsers.h"

#include "base/core/array.h"
#include "base/locale/locale.h"
#include "base/text/text.h"

#include <ctype.h>
#include <stdlib.h>
#include <sys/param.h>

enum { CELL_BYTES_MAX = 100, WHOLE_DIGITS_MAX = 24, DECIMALS_MAX = 15, MONEY_DECIMALS_MAX = 6 };
enum { GROUP_DIGITS = 3, EXPONENT_DIGITS_MAX = 3 };
/* A double has 15 reliable digits. Digits up to the fourth decimal are never taken for noise. */
enum { DOUBLE_DIGITS = 15, KEPT_DECIMALS = 4 };

/* These separate groups of digits under every format. */
#define GROUP_SPACES " \u00A0\u202F\u2009'’"

static const struct separators {
	struct str format;
	char point, group;
} formats[] = {
	{STR("1,234.56"), '.', ','}, {STR("1.234,56"), ',', '.'}, {STR("1234.56"), '.', 0},
	{STR("1234,56"), ',', 0},    {STR("1 234,56"), ',', 0},	  {STR("1'234.56"), '.', 0},
};

struct cell {
	bool is_negative;
	struct str head,
		tail; /* the units around the digits, such as "$", "EUR" or "%"; may be empty */
	struct str mantissa; /* digits and separators */
	int exponent;
};

/* The value is 0.DIGITS * 10^point. There are no leading or trailing zeros. */
struct number {
	bool is_negative;
	char digit[CELL_BYTES_MAX + 1];
	int n, point;
};

static const struct separators *separators_named(struct str format)
{
	return str_row(format, formats, ARRAY_LEN(formats));
}

bool validate_number_format(const struct value_spec *spec, struct err *err)
{
	const bool is_percent = spec->type == VARIABLE_PERCENT;

	if (separators_named(spec->format) ||
	    (is_percent && (str_is(spec->format, "fraction") || str_is(spec->format, "percent"))))
		return true;
	return ERR_SET(err, false,
		       "expected %s\"1,234.56\", \"1.234,56\", \"1234.56\", \"1234,56\", "
		       "\"1 234,56\" or \"1'234.56\"",
		       is_percent ? "fraction (0.2 is 20%), percent (0.2 is 0.2%), " : "");
}

/* ---- sign, unit and exponent ---- */

static bool is_digit_at(struct str s, size_t at)
{
	return at < s.n && isdigit((unsigned char)s.p[at]);
}

/* Removes @affix from either end of *s. */
static bool strip(struct str *s, const char *affix)
{
	const size_t n = strlen(affix);
	const bool is_prefix = str_starts(*s, affix);

	if (!is_prefix && !str_ends(*s, str_c(affix)))
		return false;
	*s = text_trim(str_sub(*s, is_prefix ? n : 0, s->n - n));
	return true;
}

static bool strip_minus(struct str *s)
{
	return strip(s, "-") || strip(s, "−") || strip(s, "–");
}

/* In "49,- €" and "CHF 49.–", a dash stands for the cents. */
static struct str without_dash_for_cents(struct str tail)
{
	static const char *const dashes[] = {",--", ".--", ",-", ".-", ",–", ".–", nullptr};

	for (const char *const *dash = dashes; *dash; dash++)
		if (str_starts(tail, *dash))
			return str_sub(tail, strlen(*dash), tail.n);
	return tail;
}

static bool has_unit(const struct cell *cell)
{
	return cell->head.n || cell->tail.n;
}

/* Splits "1.2345E+3" into its mantissa and exponent. */
static bool split_exponent(struct str text, struct cell *cell)
{
	const char *e = memchr(text.p, 'e', text.n);

	e = e ? e : memchr(text.p, 'E', text.n);
	cell->mantissa = e ? (struct str){text.p, (size_t)(e - text.p)} : text;
	if (!e)
		return true;
	const size_t n_sign = e[1] == '-' || e[1] == '+';
	const struct str digits = str_sub(text, cell->mantissa.n + 1 + n_sign, text.n);

	if (digits.n > EXPONENT_DIGITS_MAX || !str_only(digits, "0123456789"))
		return false;
	for (size_t i = 0; i < digits.n; i++)
		cell->exponent = cell->exponent * 10 + (e[1] == '-' ? -1 : 1) * (digits.p[i] - '0');
	return true;
}

/* A negative number may be written -5, $-5, -$5, 5-, (5) or ▲5. Exports put an apostrophe before a
 * sign, so that a spreadsheet does not take the cell for a formula. */
static bool split_cell(struct str text, struct cell *out)
{
	text = str_sub(text, str_starts(text, "'"), text.n);
	size_t from = 0, to = text.n;

	while (from < to && !is_digit_at(text, from))
		from++;
	while (from < to && !is_digit_at(text, to - 1))
		to--;
	if (from == to || text.n > CELL_BYTES_MAX)
		return false;
	/* The point in ".5" belongs to the number, and the one in "Rs.5" does not. */
	if (from && text.p[from - 1] == '.' && !text_is_word(text_ending_at(text, from - 1)))
		from--;
	struct str head = text_trim(str_sub(text, 0, from));
	struct str tail = text_trim(without_dash_for_cents(str_sub(text, to, text.n)));

	*out = (struct cell){0};
	if (str_has(head, "(") && str_has(tail, ")"))
		out->is_negative = strip(&head, "(") && strip(&tail, ")");
	else if (!strip(&head, "+"))
		out->is_negative = strip_minus(&head) || strip(&head, "▲") || strip(&head, "△") ||
				   strip_minus(&tail);
	out->head = head;
	out->tail = tail;
	return split_exponent(str_sub(text, from, to - from), out);
}

/* Excel's accounting format writes zero as "$ -" or "- €". Some programs add "??" to the dash. */
static bool split_zero(struct str text, struct cell *out)
{
	*out = (struct cell){.mantissa = STR("0")};
	if (str_has_any(text, "0123456789") || !str_part(&text, "-", &out->head) || !text.p)
		return false;
	out->head = text_trim(out->head);
	out->tail = text_trim(str_sub(text, str_starts(text, "??") ? 2 : 0, text.n));
	return true;
}

/* ---- digits ---- */

/* Whether the only separator is @mark, in a position where it could also group thousands. */
static bool may_group(const struct cell *cell, char mark)
{
	const struct str s = cell->mantissa;
	const size_t at = s.n - GROUP_DIGITS - 1;

	return mark && s.n > GROUP_DIGITS + 1 && at <= GROUP_DIGITS && s.p[at] == mark &&
	       s.p[0] != '0' && !cell->exponent && str_only(str_sub(s, 0, at), "0123456789") &&
	       str_only(str_sub(s, at + 1, s.n), "0123456789");
}

/* Without a format, the last point or comma is the decimal separator, unless it is repeated. */
static struct separators infer_separators(struct str s)
{
	const char *point = memrchr(s.p, '.', s.n), *comma = memrchr(s.p, ',', s.n);
	const char *last = !point || (comma && comma > point) ? comma : point;
	const bool is_repeated = last && memchr(s.p, *last, s.n) != last;

	return formats[last && (*last == ',') != is_repeated];
}

/* Copies the digits. Groups have three digits, or two before the last, as in "1,18,500". */
static bool read_digits(struct str s, struct separators separators, struct number *out)
{
	int n_group = 0, run = 0;
	int32_t c;
	size_t at = 0;

	while ((c = text_next(s, &at)) >= 0 && c != separators.point) {
		if (c >= '0' && c <= '9') {
			out->digit[out->n++] = (char)c;
			run++;
			continue;
		}
		if (!c || (c != separators.group && !text_is_among(c, GROUP_SPACES)) ||
		    run < (n_group ? 2 : 1) || run > GROUP_DIGITS || out->digit[0] == '0')
			return false;
		n_group++;
		run = 0;
	}
	const struct str decimals = str_sub(s, at, s.n);

	out->point = out->n;
	for (size_t i = 0; i < decimals.n; i++)
		out->digit[out->n++] = decimals.p[i];
	return (!n_group || run == GROUP_DIGITS) && str_only(decimals, "0123456789");
}

static void trim_zeros(struct number *number)
{
	int n_leading = 0;

	while (number->n && number->digit[number->n - 1] == '0')
		number->n--;
	while (n_leading < number->n && number->digit[n_leading] == '0')
		n_leading++;
	number->n -= n_leading;
	number->point -= n_leading;
	memmove(number->digit, number->digit + n_leading, (size_t)number->n);
}

/* Rounds half away from zero. */
static void round_to_digits(struct number *number, int n_kept)
{
	if (number->n <= n_kept)
		return;
	const bool rounds_up = n_kept >= 0 && number->digit[n_kept] >= '5';

	number->n = MAX(n_kept, 0);
	while (number->n && number->digit[number->n - 1] == (rounds_up ? '9' : '0'))
		number->n--;
	if (rounds_up && number->n == 0) { /* all nines */
		number->digit[number->n++] = '1';
		number->point++;
	} else if (rounds_up) {
		number->digit[number->n - 1]++;
	}
}

/* Rounds 59.970000000000006 to 59.97. */
static void round_float_noise(struct number *number)
{
	round_to_digits(number, MAX(number->point + KEPT_DECIMALS, DOUBLE_DIGITS));
}

static char digit_at(const struct number *number, int at)
{
	return at >= 0 && at < number->n ? number->digit[at] : '0';
}

/* A subtraction moves the noise into the reliable digits, as in 68.3920000000001 or 2.8E-14. Such
 * a number is within a billionth of one with four decimals. */
static void round_subtraction_noise(struct number *number)
{
	enum { BILLIONTH_DECIMALS = 9 };
	const int n_kept = number->point + KEPT_DECIMALS;
	const char first = digit_at(number, n_kept);

	for (int at = n_kept; at < number->point + BILLIONTH_DECIMALS; at++)
		if (digit_at(number, at) != first || (first != '0' && first != '9'))
			return;
	round_to_digits(number, n_kept);
}

static int decimals_of(const struct number *number)
{
	return number->n && number->n > number->point ? number->n - number->point : 0;
}

static bool reject_syntax(const struct parse *p)
{
	if (separators_named(p->spec->format))
		return REJECT_AS(p, "wrong_format", "is not a number in the format \"%.*s\"",
				 STR_ARG(p->spec->format));
	return REJECT_AS(p, "not_a_number", "is not a number; expected digits, such as 1234.56");
}

/* Without stated separators, a lone comma or point before three digits is ambiguous: a German
 * spreadsheet means 1249 by "1.249", and psql does not. The caller may know what one of the two
 * marks means there. */
static bool read_number(const struct parse *p, const struct cell *cell, struct separators known,
			struct number *out)
{
	const struct separators *stated =
		separators_named(p->context->is_json_number ? STR_OF("1234.56") : p->spec->format);

	*out = (struct number){.is_negative = cell->is_negative};
	if (!stated && (may_group(cell, known.point) || may_group(cell, known.group)))
		stated = &known;
	if (!stated && (may_group(cell, ',') || may_group(cell, '.')))
		return REJECT_AS(p, "ambiguous_number", AMBIGUOUS_NUMBER);
	if (!read_digits(cell->mantissa, stated ? *stated : infer_separators(cell->mantissa), out))
		return reject_syntax(p);
	out->point += cell->exponent;
	trim_zeros(out);
	round_float_noise(out);
	return true;
}

/* ---- bounds ---- */

/* A bound is written in one way, whatever the format of the cells. */
static bool read_exact(struct str text, struct number *out)
{
	const bool is_negative = str_starts(text, "-");
	const struct str digits = str_sub(text, is_negative, text.n);

	*out = (struct number){.is_negative = is_negative};
	if (text.n > CELL_BYTES_MAX || !is_digit_at(digits, 0) ||
	    !str_only(digits, "0123456789.") ||
	    !read_digits(digits, (struct separators){.point = '.'}, out))
		return false;
	trim_zeros(out);
	return true;
}

bool value_is_exact(struct str text)
{
	struct number number;

	return read_exact(text, &number);
}

bool validate_min(const struct value_spec *spec, struct err *err)
{
	return value_is_exact(spec->min) ||
	       ERR_SET(err, false, "expected a number without a unit or grouping, such as 0.01");
}

static int sign_of(const struct number *number)
{
	if (!number->n)
		return 0;
	return number->is_negative ? -1 : 1;
}

static bool is_less(const struct number *a, const struct number *b)
{
	if (sign_of(a) != sign_of(b))
		return sign_of(a) < sign_of(b);
	const int order = a->point != b->point ? a->point - b->point
					       : str_cmp((struct str){a->digit, (size_t)a->n},
							 (struct str){b->digit, (size_t)b->n});

	return sign_of(a) * order < 0;
}

bool value_is_less(struct str exact, struct str other)
{
	struct number a, b;

	return read_exact(exact, &a) && read_exact(other, &b) && is_less(&a, &b);
}

/* ---- the types ---- */

/* Writes the number like variable.exact, and returns that. */
static struct str put_exact(const struct number *number, char *text)
{
	const int point = number->n ? number->point : 0;
	size_t n = 0;

	if (number->is_negative && number->n)
		text[n++] = '-';
	for (int i = point > 0 ? 0 : point - 1; i < point || i < number->n; i++) {
		if (i == point)
			text[n++] = '.';
		text[n++] = digit_at(number, i);
	}
	return (struct str){text, n};
}

bool value_put_float(struct buf *out, struct str text, int shift, int decimals)
{
	enum { TYPED_DIGITS_MAX = 11, EXPONENT_MAX = 400 };
	char exact[CELL_BYTES_MAX + EXPONENT_MAX + sizeof("-0.")];
	struct number number = {0};
	struct cell cell;

	if (!split_cell(text, &cell) || has_unit(&cell) ||
	    !read_digits(cell.mantissa, (struct separators){.point = '.'}, &number))
		return false;
	number.is_negative = cell.is_negative;
	number.point += cell.exponent + shift;
	trim_zeros(&number);
	if (abs(number.point) > EXPONENT_MAX)
		return false;
	/* Like Excel, this shows 2.3449999999999998 as 2.35. LibreOffice 7.4 shows 2.34. */
	round_to_digits(&number, DOUBLE_DIGITS);
	if (decimals >= 0) /* A spreadsheet keeps the noise, and shows 2.34499999999993 as 2.34. */
		round_to_digits(&number, number.point + decimals);
	else if (number.n > TYPED_DIGITS_MAX)
		round_subtraction_noise(&number);
	buf_str(out, put_exact(&number, exact));
	return true;
}

/* Sets out->exact, if the number is within its limits. */
static bool write_exact(const struct parse *p, const struct number *number, int decimals_max)
{
	char text[WHOLE_DIGITS_MAX + DECIMALS_MAX + sizeof("-0.")];
	struct number min;

	if (p->spec->min.p && read_exact(p->spec->min, &min) && is_less(number, &min))
		return REJECT_AS(
			p, "below_min",
			"is below the profile's minimum of %.*s; correct it, or leave the row out",
			STR_ARG(p->spec->min));
	if (number->n && number->point > WHOLE_DIGITS_MAX)
		return REJECT(p, "is too large; the maximum is %d digits", WHOLE_DIGITS_MAX);
	if (decimals_of(number) > decimals_max)
		return REJECT(p, "has more than %d decimals; round it in the export", decimals_max);
	p->out->exact = arena_str(p->a, put_exact(number, text));
	return true;
}

/* A difference that should be zero has several digits, and is at least 1E-17. */
static bool is_zero_with_noise(const struct number *number)
{
	enum { DIGITS_MIN = 5, POINT_MIN = -16, POINT_MAX = -9 };

	return number->n >= DIGITS_MIN && number->point >= POINT_MIN && number->point <= POINT_MAX;
}

bool parse_number(const struct parse *p)
{
	struct number number;
	struct cell cell;

	if (!split_cell(p->text, &cell) || has_unit(&cell))
		return reject_syntax(p);
	if (!read_number(p, &cell, (struct separators){0}, &number))
		return false;
	if (decimals_of(&number) > DECIMALS_MAX && is_zero_with_noise(&number))
		number.n = 0;
	if (!write_exact(p, &number, DECIMALS_MAX))
		return false;
	p->out->value = locale_number(p->a, p->context->locale, p->out->exact);
	return true;
}

bool parse_percent(const struct parse *p)
{
	struct number number;
	struct cell cell;

	if (!split_cell(p->text, &cell) || cell.head.n + cell.tail.n > 1 ||
	    (has_unit(&cell) && !str_has(p->text, "%")))
		return reject_syntax(p);
	/* The formats "fraction" and "percent" leave no way to state the separators. */
	if (!read_number(p, &cell, (struct separators){.point = p->spec->format.p ? '.' : 0},
			 &number))
		return false;
	if (!has_unit(&cell) && str_is(p->spec->format, "fraction"))
		number.point += 2;
	else if (!has_unit(&cell) && !str_is(p->spec->format, "percent") && number.n &&
		 number.point <= 0)
		return REJECT(p, "is ambiguous, because it is below 1 and has no percent sign; set "
				 "the variable's format to fraction (0.2 is 20%%) or percent (0.2 "
				 "is 0.2%%)");
	if (!write_exact(p, &number, DECIMALS_MAX))
		return false;
	p->out->value = locale_percent(p->a, p->context->locale, p->out->exact);
	return true;
}

bool currency_of_cell(struct str cell, struct currency *out)
{
	struct str code = {0};

	str_part(&cell, " - ", &code); /* Salesforce writes "USD - U.S. Dollar" */
	return currency_find(text_trim(code), out);
}

static bool find_currency(const struct parse *p, struct currency *out)
{
	const struct value_spec *spec = p->spec;
	const struct str code = spec->currency.p ? spec->currency : p->context->currency;

	if (!code.n)
		return REJECT(p, "has no currency, because %.*s has no value",
			      STR_ARG(spec->currency_from));
	if (!currency_of_cell(code, out))
		return REJECT_AS(
			p, "unknown_currency",
			"has an unknown currency; %.*s must be an ISO 4217 code, such as EUR",
			STR_ARG(spec->currency_from));
	return true;
}

static bool is_unit_of(const struct parse *p, struct str unit, struct str currency)
{
	/* Usual signs that ICU lacks. */
	static const char *const signs[] = {"CHF Fr.", "CHF SFr.", "CNY RMB", "CNY 元", "EUR Euro",
					    "INR Rs",  "INR Rs.",  "KRW 원",  nullptr};
	struct currency named;

	if (!unit.n || str_among(arena_printf(p->a, "%.*s %.*s", STR_ARG(currency), STR_ARG(unit)),
				 signs) >= 0)
		return true;
	if (currency_find(unit, &named))
		return str_eq(named.code, currency);
	/* "C$", "AU$" and "USD $" begin like their code. */
	if (str_is(text_trim(str_sub(unit, str_common_head(unit, currency), unit.n)), "$") &&
	    locale_is_currency_sign(p->a, p->context->locale, currency, STR_OF("$")))
		return true;
	return locale_is_currency_sign(p->a, p->context->locale, currency, unit);
}

struct str currency_of_sign(const struct parse *p)
{
	/* A sign of several currencies stands for one that writes its amounts in the same way. */
	static const char *const signs[][2] = {
		{"$", "USD"},	{"US$", "USD"}, {"C$", "CAD"},	{"CA$", "CAD"}, {"A$", "AUD"},
		{"AU$", "AUD"}, {"NZ$", "NZD"}, {"HK$", "HKD"}, {"MX$", "MXN"}, {"R$", "BRL"},
		{"€", "EUR"},	{"£", "GBP"},	{"¥", "JPY"},	{"￥", "JPY"},	{"円", "JPY"},
		{"元", "CNY"},	{"₩", "KRW"},	{"₹", "INR"},	{"Rs", "INR"},	{"Rs.", "INR"},
		{"Fr.", "CHF"}, {"kr", "SEK"},	{"kr.", "DKK"}, {"zł", "PLN"},	{"Kč", "CZK"},
		{"₺", "TRY"},	{"₪", "ILS"},
	};
	struct currency named;
	struct cell cell;

	if (!split_cell(p->text, &cell) && !split_zero(p->text, &cell))
		return str_c(nullptr);
	if (currency_find(cell.head, &named) || currency_find(cell.tail, &named))
		return named.code;
	for (size_t i = 0; i < ARRAY_LEN(signs); i++)
		if (str_is(cell.head, signs[i][0]) || str_is(cell.tail, signs[i][0]))
			return str_c(signs[i][1]);
	return str_c(nullptr);
}

struct str value_currency_of(struct arena *a, struct str amount)
{
	return currency_of_sign(&(struct parse){.a = a, .text = amount});
}

bool value_is_currency(struct arena *a, struct str word)
{
	const struct parse amount = {.text = arena_printf(a, "1 %.*s", STR_ARG(word))};

	if (word.n == strlen("all") && str_only(word, "abcdefghijklmnopqrstuvwxyz"))
		return false; /* a word, although it may be spelled like a code */
	return currency_of_sign(&amount).p || text_is_currency_sign(text_ending_at(word, word.n));
}

int value_spec_decimals(const struct value_spec *spec)
{
	struct currency currency;

	return spec->currency.p && currency_find(spec->currency, &currency) ? currency.exponent : 2;
}

/* "4900.0" is an integer that went through a float, but "49.00" is written like a price. */
static bool is_plain_integer(const struct cell *cell, const struct number *number)
{
	return !has_unit(cell) && !decimals_of(number) &&
	       !str_ends(cell->mantissa, STR_OF(".00")) && !str_ends(cell->mantissa, STR_OF(",00"));
}

/* What a lone separator before three digits means. Few currencies have three decimals, but unit
 * prices do, and some systems pad every amount to three. So a mark that is the decimal separator
 * of the currency's country groups thousands only in the English "€1,200", and a point only if a
 * sign shows that the amount was formatted for people, as in "1.200 €". */
static struct separators known_separators(const struct parse *p, const struct cell *cell,
					  struct currency currency)
{
	if (currency.exponent >= GROUP_DIGITS)
		return (struct separators){.point = '.'};
	if (may_group(cell, ',') && (currency.exponent == 0 || cell->head.n ||
				     !locale_currency_has_comma(p->a, currency.code)))
		return (struct separators){.group = ','};
	if (may_group(cell, '.') && (has_unit(cell) || str_has(p->text, ",-")) &&
	    locale_currency_has_comma(p->a, currency.code))
		return (struct separators){.group = '.'};
	return (struct separators){0};
}

char value_decimal_mark(struct str amount)
{
	struct number number = {0};
	struct cell cell;

	if (!split_cell(text_trim(amount), &cell) || !str_has_any(cell.mantissa, ".,") ||
	    may_group(&cell, '.') || may_group(&cell, ','))
		return 0;
	const struct separators separators = infer_separators(cell.mantissa);

	return read_digits(cell.mantissa, separators, &number) ? separators.point : 0;
}

/* It passes over the milliseconds of a time, and over "1.234,50". */
static bool may_have_lone_mark(struct str text, struct str mark)
{
	for (int64_t found = 0; (found = str_find(text, mark, (size_t)found + 1)) > 0;) {
		const size_t point = (size_t)found;
		size_t from = point, to = point + 1;

		while (from && is_digit_at(text, from - 1))
			from--;
		while (is_digit_at(text, to))
			to++;
		const bool is_time =
			from > 1 && text.p[from - 1] == ':' && is_digit_at(text, from - 2);
		const bool goes_on = is_digit_at(text, to + 1) && strchr(".,", text.p[to]);

		if (from < point && to == point + 1 + GROUP_DIGITS && !is_time && !goes_on)
			return true;
	}
	return false;
}

bool value_may_have_lone_point(struct str text)
{
	return may_have_lone_mark(text, STR_OF("."));
}

bool value_may_have_lone_comma(struct str text)
{
	return may_have_lone_mark(text, STR_OF(","));
}

/* "1.789,- €" shows its decimal mark, and a currency without cents needs none. */
static enum value_doubt doubt_of(const struct parse *p, const struct cell *cell,
				 struct currency currency)
{
	if (p->spec->format.p || !currency.exponent || currency.exponent >= GROUP_DIGITS)
		return VALUE_CERTAIN;
	if (has_unit(cell) && may_group(cell, '.') && !str_has(p->text, ","))
		return VALUE_LONE_POINT;
	return may_group(cell, ',') ? VALUE_LONE_COMMA : VALUE_CERTAIN;
}

bool parse_money(const struct parse *p)
{
	struct currency currency;
	struct number number;
	struct cell cell;

	if (!find_currency(p, &currency))
		return false;
	if (!split_cell(p->text, &cell) && !split_zero(p->text, &cell))
		return reject_syntax(p);
	if (!is_unit_of(p, cell.head, currency.code) || !is_unit_of(p, cell.tail, currency.code))
		return REJECT_AS(p, "wrong_currency",
				 "has a sign or a word that is not its currency; correct the "
				 "currency, or export only the number");
	if (!read_number(p, &cell, known_separators(p, &cell, currency), &number))
		return false;
	round_subtraction_noise(&number);
	if (p->spec->is_minor_units && !is_plain_integer(&cell, &number))
		return REJECT_AS(p, "not_minor_units",
				 "is not a plain integer, as minor_units requires; export 4900 for "
				 "49.00, or remove minor_units");
	if (p->spec->is_minor_units)
		number.point -= currency.exponent;
	if (!write_exact(p, &number, MONEY_DECIMALS_MAX))
		return false;
	p->out->doubt = doubt_of(p, &cell, currency);
	p->out->currency = arena_str(p->a, currency.code);
	p->out->value = locale_money(p->a, p->context->locale, p->out->exact, currency.code,
				     currency.exponent);
	return true;
}
