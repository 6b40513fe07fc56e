/*
 * core/check/figure/interpretation.c - compares interpretations, and converts typed variables to
 * them.
 */
#include "interpretation.h"

#include "base/number/rational.h"
#include "base/time/duration.h"
#include "base/time/zone.h"

enum { COUNTRY_DIGITS_MAX = 3 };

bool interpretation_is_small(const struct interpretation *r)
{
	return r->kind == INTERPRETATION_NUMBER &&
	       r->value.n <= 2 + (size_t)str_starts(r->value, "-");
}

struct str interpretation_mantissa(struct arena *a, const struct interpretation *r)
{
	if (r->scale <= 0)
		return interpretation_magnitude(r);
	const struct rational size = rational_of_decimal(a, interpretation_magnitude(r));

	return rational_to_decimal(
		a, rational_apply(a, size, '/', rational_power_of_ten(a, r->scale)), PLACES_MAX);
}

struct str interpretation_magnitude(const struct interpretation *r)
{
	return str_sub(r->value, str_starts(r->value, "-"), r->value.n);
}

int day_weekday(struct day d)
{
	int64_t wall_s;

	if (!civil_to_wall((struct civil_time){d.year, d.month, .day = d.day}, &wall_s))
		return 0;
	return 1 << civil_weekday(wall_s / DAY_S);
}

bool currencies_overlap(struct str a, struct str b)
{
	const struct str fewer = a.n < b.n ? a : b, more = a.n < b.n ? b : a;

	for (size_t at = 0; at < fewer.n; at += strlen("EUR "))
		if (str_find(more, str_sub(fewer, at, strlen("EUR")), 0) >= 0)
			return true;
	return false;
}

bool interpretation_has_currency(const struct interpretation *r, struct str currencies)
{
	return !r->currencies.n ||
	       currencies_overlap(r->assumed_currencies.p ? r->assumed_currencies : r->currencies,
				  currencies);
}

static struct str without_plus(struct str digits, bool *is_international)
{
	const size_t n = str_starts(digits, "+") ? 1 : str_starts(digits, "00") ? 2 : 0;

	*is_international = n > 0;
	return str_sub(digits, n, digits.n);
}

bool digits_are_same(struct str a, struct str b)
{
	static const char *const trunk_prefixes[] = {"", "0", "1", "8", nullptr};
	bool a_is_long, b_is_long;

	if (a.n < PHONE_TAIL || b.n < PHONE_TAIL)
		return str_eq(a, b);
	a = without_plus(a, &a_is_long);
	b = without_plus(b, &b_is_long);
	if (str_eq(a, b) || a_is_long == b_is_long)
		return str_eq(a, b);

	const size_t n = str_common_tail(a, b);
	const struct str national = a_is_long ? b : a;

	return n >= PHONE_TAIL && (a_is_long ? a : b).n - n <= COUNTRY_DIGITS_MAX &&
	       str_among(str_sub(national, 0, national.n - n), trunk_prefixes) >= 0;
}

static int number_at(struct str exact, size_t at, size_t n)
{
	int value = 0;

	for (size_t i = at; i < at + n && i < exact.n; i++)
		value = 10 * value + exact.p[i] - '0';
	return value;
}

int variable_interpretations(const struct variable *v, struct interpretation out[2])
{
	const struct str exact = v->exact;

	if (!exact.p)
		return 0;
	if (v->type != VARIABLE_DATE && v->type != VARIABLE_DATETIME) {
		out[0] = (struct interpretation){INTERPRETATION_NUMBER, .value = exact,
						 .currencies = v->currency};
		if (v->type != VARIABLE_NUMBER)
			out[0].kind = v->type == VARIABLE_MONEY ? INTERPRETATION_MONEY
								: INTERPRETATION_PERCENT;
		return 1;
	}
	/* 2027-01-17T01:00:00-05:00 */
	out[0] = (struct interpretation){
		INTERPRETATION_DATE,
		.date = {number_at(exact, 0, 4), number_at(exact, 5, 2), number_at(exact, 8, 2)}};
	if (v->type == VARIABLE_DATE)
		return 1;

	const int offset = 60 * number_at(exact, 20, 2) + number_at(exact, 23, 2);

	out[1] = (struct interpretation){
		INTERPRETATION_TIME,
		.minute = 60 * number_at(exact, 11, 2) + number_at(exact, 14, 2),
		.has_offset = true,
		.offset_minutes = str_has(str_sub(exact, 19, 1), "-") ? -offset : offset};
	return 2;
}
