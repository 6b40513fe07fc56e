/*
 * check/entity/amount.c - reads numbers in digits, words and kanji, with their sign and unit.
 *
 * take_amounts() reads a sign, a currency, a number, a unit and a rest, as in "-$1.5 million" or
 * "1 hour 30 minutes". Only the number must be there. Then it looks for the other end of a range:
 * in "3-5 days" both ends share the unit.
 *
 * It refuses digits that are a part of something else, such as 007, 1.2.3 or 4K60. The caller then
 * tries them as a code.
 */
#include "scan.h"

#include <math.h>

enum { GROUP_DIGITS = 3, DIGITS_MAX = 14, NUMERALS_MAX = 24 };
/* "From 20 to 18 euros" is a range. "Order 4711 and 18 euros" falls too far to be one. */
enum { RANGE_FALL_MAX = 4 };
static const double HALF = 0.5;

struct amount {
	struct number number;
	const struct word *unit; /* NULL: none */
	bool unit_leads, begins_range;
	enum entity_claim claim;
};

/* 1,234.5 or 1.234,5 or 1 234. A sign before exactly three digits separates thousands. */
static bool take_digits(const char **cursor, double *value)
{
	const char *p = *cursor + count_digits(*cursor);
	const char separator = *p;
	double digits = 0, divisor = 1;
	int n = 0;

	if (p - *cursor <= GROUP_DIGITS && **cursor != '0' && separator &&
	    strchr(",.' ", separator))
		while (*p == separator && count_digits(p + 1) == GROUP_DIGITS &&
		       p - *cursor < DIGITS_MAX)
			p += 1 + GROUP_DIGITS;
	if (separator == ' ' && stands_at(skip_space(p), "gb")) /* "Pixel 10 256GB" */
		p = *cursor + count_digits(*cursor);
	if (p == *cursor + strlen("1.125") && *skip_space(p) == '%') /* a rate has no thousands */
		p = *cursor + count_digits(*cursor);
	if ((*p == '.' || *p == ',') && is_digit(p[1]))
		for (p++; is_digit(*p); p++)
			divisor *= TEN;
	for (const char *q = *cursor; q < p; q++) {
		if (!is_digit(*q))
			continue;
		if (++n > DIGITS_MAX)
			return false;
		digits = digits * TEN + (*q - '0');
	}
	*value = digits / divisor;
	*cursor = p;
	return true;
}

/* A number in the making. In 2万3千4, `total` is 20000, `group` is 3000 and `last` is 4. */
struct sum {
	double total, group, last;
	double scale; /* of the latest numeral; 1 if that was no factor */
	bool has_last;
};

/* Returns false if the numeral begins another number, as the second one of "two three" does. */
static bool add_numeral(struct sum *sum, double value, enum notation notation, bool after_und)
{
	/* 十, 百, "hundred" and the like multiply what stands before them. */
	if (value >= (notation == IN_KANJI ? TEN : HUNDRED) && notation != IN_DIGITS) {
		const double count = sum->group + sum->last;
		if (value <= (notation == IN_KANJI ? THOUSAND : HUNDRED)) {
			sum->group += (sum->has_last ? sum->last : 1) * value;
		} else {
			sum->total += (count ? count : 1) * value;
			sum->group = 0;
		}
		*sum = (struct sum){.total = sum->total, .group = sum->group, .scale = value};
		return true;
	}
	const bool after_tens = sum->last > TEN && sum->last == TEN * floor(sum->last / TEN);
	if (!sum->has_last)
		sum->last = value;
	else if (notation == IN_KANJI && value != HALF) /* 二〇二七 */
		sum->last = sum->last * TEN + value;
	else if (notation == IN_WORDS && (after_und || (after_tens && value < TEN)))
		sum->last += value;
	else
		return false;
	sum->has_last = true;
	sum->scale = 1;
	return true;
}

/* Whether a number can end at @p. A unit may be joined to it: "vierzehntägig". */
static bool ends_number(const char *p)
{
	enum { SYMBOL_BYTES_MAX = 2 }; /* "tenth" and "einst" hold no unit */
	const char *end = p;

	return !is_alpha(p[-1]) || !letter_bytes(p) ||
	       (take_word(&end, WORD_unit) && end - p > SYMBOL_BYTES_MAX);
}

bool take_number(const char **cursor, struct number *out)
{
	const char *const from = *cursor, *p = from;
	enum notation first = IN_DIGITS, previous = IN_DIGITS;
	struct sum sum = {.scale = 1};

	for (int i = 0; i < NUMERALS_MAX; i++) {
		enum notation notation = IN_DIGITS;
		bool after_und = false;
		double value;
		if (is_digit(*p)) {
			if ((i > 0 && previous != IN_KANJI) || !take_digits(&p, &value))
				break;
		} else {
			if (previous == IN_WORDS) {
				after_und = take(&p, "und");
				take(&p, sum.has_last || *p == '-' ? "-" : " and");
			}
			const struct word *numeral = take_word(&p, WORD_numeral);
			if (!numeral)
				break;
			value = numeral->value;
			notation = is_ascii(p[-1]) ? IN_WORDS : IN_KANJI;
			if (i == 0 && notation == IN_KANJI && value > THOUSAND) /* 万一 */
				break;
			if (i > 0 && first == IN_DIGITS && value < HUNDRED)
				break; /* "20 one-day passes" */
		}
		if (!add_numeral(&sum, value, notation, after_und))
			break;
		if (take(&p, " and a half") || take(&p, "einhalb") || take(&p, "½"))
			sum.last += HALF;
		if (i == 0)
			first = notation;
		previous = notation;
		if (ends_number(p)) {
			*out = (struct number){sum.total + sum.group + sum.last, sum.scale, first};
			*cursor = p;
		}
	}
	return *cursor > from;
}

bool take_ordinal(const char **cursor, int *value)
{
	const char *p = *cursor;
	const struct word *tens = take_word(&p, WORD_numeral);

	if (!tens || tens->value <= TEN || tens->value >= HUNDRED || !take(&p, "-")) {
		tens = NULL;
		p = *cursor;
	}
	const struct word *ordinal = take_word(&p, WORD_ordinal);
	if (!ordinal)
		return false;
	*value = (int)(ordinal->value + (tens ? tens->value : 0));
	*cursor = p;
	return true;
}

static const struct word *take_unit(const char **cursor)
{
	const char *p = *cursor;

	if (!take(&p, ",-") && !take(&p, ".-") && (*p == '-' || *p == '+'))
		p++;
	if (*p == '\n' && is_alpha(p[1]) && is_alpha(p[2])) /* a wrapped line */
		p++;
	while (take_word(&p, WORD_qualifier))
		continue;
	const struct word *unit = take_word(&p, WORD_unit);
	if (!unit) {
		unit = take_word(&p, WORD_currency);
		if (is_digit(*p)) /* in "2 $5 vouchers" it belongs to the next number */
			return NULL;
	}
	if (**cursor == ' ' && is_alpha(p[-1])) {
		if (is_digit(*p)) /* "200 M8 bolts" */
			return NULL;
		if (p[-2] == ' ' && *p == '-' && is_alpha(p[1])) /* "2 T-shirts" */
			return NULL;
	}
	if (unit && unit->value == MINUTE_S && stands_at(p, "の1")) /* 3分の1 */
		return NULL;
	if (unit)
		*cursor = p;
	return unit;
}

/* A hyphen is no sign where it joins two words or stands alone. */
static bool take_minus(const char **cursor)
{
	const char *p = *cursor;

	if (*p == '-' && (is_alnum(p[-1]) || p[-1] == '-' || p[-1] == '%' || p[1] == ' '))
		return false;
	if (!take_word(&p, WORD_minus))
		return false;
	*cursor = skip_space(p);
	return true;
}

/* The letter of "5k" and "$5m". Without a currency, "5m" is a length. */
static void take_scale_letter(const char **cursor, struct amount *a)
{
	const char *p = *cursor;
	double scale = 0;

	if (*p == 'k')
		scale = THOUSAND;
	else if (*p == 'm' && a->unit)
		scale = MILLION;
	else if (*p == 'b' && a->unit)
		scale = THOUSAND * MILLION;
	if (!scale || is_alnum(p[1]))
		return;
	a->number.value *= scale;
	a->number.scale = scale;
	*cursor = p + 1;
}

/* What one @part is of the @whole that it completes. 0: it begins another amount. */
static double share_of(const struct word *part, const struct word *whole)
{
	if (part->kind == ENTITY_money) {
		const bool are_cents = whole->kind == ENTITY_money &&
				       str_is(str_c(part->unit), "cent") &&
				       !str_is(str_c(whole->unit), "cent");

		return are_cents ? 1.0 / HUNDRED : 0;
	}
	if (whole->value == HOUR_S && str_is(str_c(part->unit), "m") && part->value == 1)
		return (double)MINUTE_S / HOUR_S; /* the m of "3h 15m" is no metre */
	if (part->value == MINUTE_S && whole->kind == ENTITY_percent) /* 2割5分 */
		return whole->value == TEN ? 1.0 / TEN : 0;
	if (whole->kind == ENTITY_duration && str_is(str_c(part->unit), whole->unit) &&
	    ((whole->value == HOUR_S && part->value == MINUTE_S) ||
	     (whole->value == YEAR_MONTHS && part->value == 1)))
		return part->value / whole->value;
	return 0;
}

/* The rest of 1時間半, "1 hour 30 minutes", 1年6か月 and "12 dollars and 50 cents". */
static void take_rest(const char **cursor, struct amount *a)
{
	const char *p = *cursor;
	struct number rest;

	if (a->unit->kind == ENTITY_duration &&
	    (take(cursor, "半") || take(cursor, " and a half"))) {
		a->number.value += HALF;
		return;
	}
	if (!take(&p, " and"))
		take(&p, " und");
	p = skip_space(p);
	if (!take_number(&p, &rest))
		return;
	const struct word *unit = take_unit(&p);
	if (unit && share_of(unit, a->unit) > 0) {
		a->number.value += rest.value * share_of(unit, a->unit);
		*cursor = p;
	}
}

/* Whether a size goes on behind its "x": 50x70cm, 6x330ml. */
static bool size_goes_on(const char *p)
{
	double side;

	if (p[-1] != 'x' || !is_digit(*p) || !take_digits(&p, &side))
		return false;
	return take_word(&p, WORD_unit) && (p[-1] == 'x' || !is_digit(*p));
}

static enum entity_claim claim_of(const struct amount *a, struct str written)
{
	if (a->number.notation == IN_DIGITS)
		return CLAIM_firm;
	if (str_is(written, "十分")) /* also "enough" */
		return CLAIM_none;
	if (a->number.value > 1)
		return a->unit && a->unit->kind != ENTITY_number ? CLAIM_firm : CLAIM_loose;
	/* "One" is also an article, a pronoun, and a part of words such as 一度 and 一人. */
	if (!a->unit || a->unit->kind == ENTITY_number || str_is(written, "一度"))
		return CLAIM_none;
	if (a->number.notation == IN_KANJI && written.n == strlen("一日"))
		return CLAIM_loose;
	if (str_starts(written, "ein") && a->unit->kind == ENTITY_duration) /* "einen Tag" */
		return CLAIM_loose;
	return CLAIM_firm;
}

static bool take_amount(const char **cursor, struct amount *a)
{
	const char *p = *cursor;
	bool negative = take_minus(&p);

	a->unit = take_word(&p, WORD_currency);
	a->unit_leads = a->unit;
	if (a->unit_leads) {
		p = skip_space(p);
		negative |= take_minus(&p);
	}
	const bool is_padded = p[0] == '0' && is_digit(p[1]);
	if ((a->unit_leads && !is_digit(*p)) || !take_number(&p, &a->number))
		return false;
	take_scale_letter(&p, a);

	const char *behind = p;
	const struct word *unit = take_unit(&behind);
	if (unit && (!a->unit || unit->kind == ENTITY_money)) { /* "$5 CAD" */
		a->unit = unit;
		p = behind;
		take_rest(&p, a);
	} else if (is_alpha(*p)) {
		take_word(&p, WORD_ordinal_ending);
	}
	if (!a->unit && (is_padded || a->number.notation == IN_KANJI)) /* 007, 三鷹 */
		return false;
	if (is_alnum(p[-1]) && is_alnum(*p) && !size_goes_on(p))
		return false;
	a->claim = claim_of(a, (struct str){*cursor, (size_t)(p - *cursor)});
	if (negative)
		a->number.value = -a->number.value;
	*cursor = p;
	return true;
}

/* An amount without a cardinal number: "third", "monthly", "a week". */
static bool take_implied(const char **cursor, struct amount *a)
{
	const char *p = *cursor;
	int ordinal;

	if (take_ordinal(cursor, &ordinal)) {
		*a = (struct amount){.number.value = ordinal, .claim = CLAIM_none};
		return true;
	}
	const struct word *share = take_word(cursor, WORD_share);
	if (share) {
		*a = (struct amount){.number.value = 1, .unit = share, .claim = CLAIM_firm};
		if (share->kind == ENTITY_number)
			*a = (struct amount){.number.value = share->value, .claim = CLAIM_none};
		return true;
	}
	*a = (struct amount){.number.value = 1, .claim = CLAIM_loose};
	a->unit = take_word(&p, WORD_period);
	if (!a->unit && take_word(&p, WORD_article) && !take(&p, " second"))
		a->unit = take_unit(&p);
	if (!a->unit || a->unit->kind != ENTITY_duration)
		return false;
	take_rest(&p, a);
	*cursor = p;
	return true;
}

/* Rounds to DIGITS_MAX digits, so that 4.1 * 1e6 equals 4100000. */
static double rounded(double value)
{
	static const double least_with_all_digits = 1e13;
	double scale = 1;

	if (value == floor(value))
		return value == 0 ? 0 : value; /* never -0 */
	while (fabs(value) * scale < least_with_all_digits)
		scale *= TEN;
	return round(value * scale) / scale;
}

static void emit_amount(struct scan *s, const struct amount *a, const char *from, const char *to)
{
	struct entity e = {
		.kind = ENTITY_number, .claim = a->claim, .begins_range = a->begins_range};

	e.value = e.figure = rounded(a->number.value);
	if (a->unit) {
		e.kind = a->unit->kind;
		e.unit = a->unit->unit;
		e.value = rounded(a->number.value * a->unit->value);
	}
	scan_emit(s, &e, from, to);
}

/* Takes the second end of a range whose ends share a unit or a factor, and completes both. */
static bool take_range_end(const char **cursor, struct amount *first, struct amount *second)
{
	const char *p = *cursor;

	if ((first->unit && !first->unit_leads) || !take_word(&p, WORD_range))
		return false;
	const bool is_joined = p == *cursor + 1;
	const int fall_max = p[-1] == '-' ? 1 : RANGE_FALL_MAX;
	p = skip_space(p);
	if (!take_amount(&p, second) || first->number.value > fall_max * second->number.value)
		return false;
	const double scale = second->number.scale;
	const bool shares_scale =
		scale >= THOUSAND && first->number.value * scale < second->number.value;
	if (!first->unit && second->unit && !second->unit_leads)
		first->unit = second->unit;
	else if (first->unit && !second->unit && is_joined)
		second->unit = first->unit;
	else if (!shares_scale || first->unit_leads != second->unit_leads)
		return false;
	if (shares_scale)
		first->number.value *= scale;
	first->claim = second->claim;
	first->begins_range = true;
	*cursor = p;
	return true;
}

/* Whether a code goes on behind a plain number: 1.2.3, 55-201-887, 1234-AB. */
static bool code_goes_on(const struct scan *s, const char *p)
{
	if (*p != '-')
		return *p == '.' && is_digit(p[1]);
	if (is_alpha(p[1]))
		return !letter_bytes(p + 2) || scan_is_capital(s, p + 2);
	const int n = count_digits(++p);
	return n > 0 && p[n] == '-' && is_digit(p[n + 1]);
}

bool take_amounts(struct scan *s, const char **cursor)
{
	const char *p = *cursor;
	struct amount first, second = {.unit = NULL};
	bool is_range = false;

	if (!take_implied(&p, &first)) {
		if (!take_amount(&p, &first))
			return false;
		if (!first.unit && is_digit(p[-1]) && code_goes_on(s, p))
			return false;
		is_range = take_range_end(&p, &first, &second);
	}
	emit_amount(s, &first, *cursor, p);
	if (is_range)
		emit_amount(s, &second, *cursor, p);
	*cursor = p;
	return true;
}
