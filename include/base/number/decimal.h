/*
 * base/number/decimal.h - exact decimal numbers of any length, without rounding or overflow.
 */
#ifndef BASE_DECIMAL_H
#define BASE_DECIMAL_H

#include "base/core/buf.h"

/* The value is digits * 10^exponent. Zero has no digits, is not negative, and has exponent 0. */
struct decimal {
	bool negative;
	/* Borrowed from the text, without leading and trailing zeros. It may contain the decimal
	 * point, which does not count. */
	struct str digits;
	int64_t n_digit;
	int64_t exponent;
};

/* @number must be a valid JSON number (RFC 8259). Fails if its exponent has over nine digits. */
[[nodiscard]] bool decimal_read(struct str number, struct decimal *out);

static inline bool decimal_is_integer(const struct decimal *d)
{
	return d->exponent >= 0;
}

/* Writes the normal form, which is the same for equal numbers: 1, 1.0 and 10e-1 become "1e0". */
void decimal_put(const struct decimal *, struct buf *out);

/* Parses a decimal and multiplies it by @scale, a power of ten. Fails if the text has a sign or an
 * exponent, or if the result is too large or not an integer. */
[[nodiscard]] bool str_to_scaled(struct str, int64_t scale, int64_t *out);
/* Multiplies @d by @scale, a power of ten, and rounds down. Fails if @d is negative, or if the
 * result has more than 18 digits. */
[[nodiscard]] bool decimal_to_scaled(const struct decimal *d, int64_t scale, int64_t *out);

struct decimal_text {
	char text[32];
};

/* Formats @value / @scale exactly and without trailing zeros. @value must not be negative. */
struct decimal_text decimal_format(int64_t value, int64_t scale);

#define ONE_USD INT64_C(1000000) /* in micro-USD */

/* Parses an amount in US dollars, such as "120" or "0.50", with str_to_scaled(). */
[[nodiscard]] bool usd_read(struct str, int64_t *micro_usd);

struct usd_text {
	char text[32];
};

/* Formats an amount for display, rounded to cents or to two significant digits, whichever is more
 * precise: "$1,200.00", "$0.21", "$0.0042". For exact amounts, use json_put_usd(). */
struct usd_text usd_format(int64_t micro_usd);

/* Rounds an amount that is not negative up to whole cents, so that an upper bound stays one. */
int64_t usd_ceil_to_cent(int64_t micro_usd);

#endif
