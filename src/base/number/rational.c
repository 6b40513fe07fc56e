/*
 * base/number/rational.c - keeps GMP's numbers as text between operations, so that callers free
 * nothing.
 */
#include "base/number/rational.h"

#include <gmp.h>
#include <stdlib.h>

enum { DIGITS_MAX = 200 };

static const struct rational undefined = {nullptr};

static struct rational store(struct arena *a, const mpq_t q)
{
	const size_t n = mpz_sizeinbase(mpq_numref(q), 10) + mpz_sizeinbase(mpq_denref(q), 10);

	if (n > DIGITS_MAX)
		return undefined;
	return (struct rational){mpq_get_str(arena_alloc(a, n + sizeof("-/")), 10, q)};
}

static bool load(mpq_t q, struct rational r)
{
	return r.text && mpq_set_str(q, r.text, 10) == 0;
}

static bool load_decimal(mpq_t q, struct str decimal)
{
	const int64_t period = str_find(decimal, STR_OF("."), 0);
	char digits[DIGITS_MAX + 1] = "";

	if (decimal.n > DIGITS_MAX)
		return false;
	for (size_t i = 0, n = 0; i < decimal.n; i++)
		if ((int64_t)i != period)
			digits[n++] = decimal.p[i];
	if (mpz_set_str(mpq_numref(q), digits, 10) != 0)
		return false;
	mpz_ui_pow_ui(mpq_denref(q), 10, period < 0 ? 0 : decimal.n - 1 - (size_t)period);
	mpq_canonicalize(q);
	return true;
}

struct rational rational_of_decimal(struct arena *a, struct str decimal)
{
	mpq_t q;

	mpq_init(q);
	const struct rational r = load_decimal(q, decimal) ? store(a, q) : undefined;

	mpq_clear(q);
	return r;
}

struct rational rational_of_int(struct arena *a, int64_t n)
{
	return (struct rational){arena_int(a, n).p};
}

struct rational rational_power_of_ten(struct arena *a, int exponent)
{
	if (exponent < 0 || exponent >= DIGITS_MAX)
		return undefined;
	return exponent ? (struct rational){arena_printf(a, "1%0*d", exponent, 0).p}
			: rational_of_int(a, 1);
}

struct rational rational_apply(struct arena *a, struct rational left, int op, struct rational right)
{
	struct rational result = undefined;
	mpq_t x, y;

	mpq_inits(x, y, nullptr);
	if (load(x, left) && load(y, right) && (op != '/' || mpq_sgn(y) != 0)) {
		if (op == '+')
			mpq_add(x, x, y);
		else if (op == '-')
			mpq_sub(x, x, y);
		else if (op == '*')
			mpq_mul(x, x, y);
		else
			mpq_div(x, x, y);
		result = store(a, x);
	}
	mpq_clears(x, y, nullptr);
	return result;
}

bool rational_is_negative(struct rational r)
{
	return r.text && *r.text == '-';
}

struct rational rational_magnitude(struct rational r)
{
	return rational_is_negative(r) ? (struct rational){r.text + 1} : r;
}

/* Compares the distance to @decimal with 10^@exponent, or half of that, as strcmp() would. An
 * undefined distance is greater. */
static int compare_distance(struct rational r, struct str decimal, int exponent, bool is_half)
{
	mpq_t distance, rounded, unit;
	int order = 1;

	mpq_inits(distance, rounded, unit, nullptr);
	if (abs(exponent) <= DIGITS_MAX && load(distance, r) && load_decimal(rounded, decimal)) {
		mpq_sub(distance, distance, rounded);
		mpq_abs(distance, distance);
		mpz_ui_pow_ui(mpq_numref(unit), 10, (unsigned)abs(exponent));
		if (exponent < 0)
			mpq_inv(unit, unit);
		mpq_div_2exp(unit, unit, is_half);
		order = mpq_cmp(distance, unit);
	}
	mpq_clears(distance, rounded, unit, nullptr);
	return order;
}

bool rational_is_next_to(struct rational r, struct str decimal, int exponent)
{
	return compare_distance(r, decimal, exponent, false) < 0;
}

bool rational_rounds_to(struct rational r, struct str decimal, int exponent)
{
	return compare_distance(r, decimal, exponent, true) <= 0;
}

struct str rational_to_decimal(struct arena *a, struct rational r, int n_places)
{
	char text[2 * DIGITS_MAX];
	mpz_t unit, whole, fraction;
	mpq_t q;
	int n = -1;

	mpq_init(q);
	mpz_inits(unit, whole, fraction, nullptr);
	if (load(q, r)) {
		/* (2 |numerator| unit + denominator) / (2 denominator), rounded down */
		mpz_ui_pow_ui(unit, 10, (unsigned)n_places);
		mpz_mul(whole, mpq_numref(q), unit);
		mpz_abs(whole, whole);
		mpz_mul_2exp(whole, whole, 1);
		mpz_add(whole, whole, mpq_denref(q));
		mpz_fdiv_q(whole, whole, mpq_denref(q));
		mpz_fdiv_q_2exp(whole, whole, 1);

		const char *sign = mpq_sgn(q) < 0 && mpz_sgn(whole) != 0 ? "-" : "";

		mpz_fdiv_qr(whole, fraction, whole, unit);
		n = gmp_snprintf(text, sizeof(text), "%s%Zd.%0*Zd", sign, whole, n_places,
				 fraction);
	}
	mpz_clears(unit, whole, fraction, nullptr);
	mpq_clear(q);
	if (n < 0 || (size_t)n >= sizeof(text))
		return str_c(nullptr);
	while (text[n - 1] == '0')
		n--;
	return arena_str(a, (struct str){text, (size_t)n - (text[n - 1] == '.')});
}

bool rational_to_int(struct rational r, int64_t min, int64_t max, int64_t *out)
{
	return r.text && str_to_int(str_c(r.text), min, max, out);
}
