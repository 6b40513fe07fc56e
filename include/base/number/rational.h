/*
 * base/number/rational.h - exact arithmetic, with GMP.
 *
 * A result is allocated in the arena @a. It is undefined after a division by zero, if it has more
 * than 200 digits, or if an argument is undefined, so a caller tests only its last result.
 */
#ifndef BASE_RATIONAL_H
#define BASE_RATIONAL_H

#include "base/core/arena.h"

struct rational {
	const char *text; /* "-7/2" or "12", in lowest terms; NULL if it is undefined */
};

/* @decimal has an optional minus sign, digits, and perhaps a period and more digits. */
struct rational rational_of_decimal(struct arena *a, struct str decimal);
struct rational rational_of_int(struct arena *a, int64_t);
struct rational rational_power_of_ten(struct arena *a, int exponent); /* from 0 */

/* @op is '+', '-', '*' or '/'. */
struct rational rational_apply(struct arena *a, struct rational left, int op,
			       struct rational right);

struct rational rational_magnitude(struct rational);
bool rational_is_negative(struct rational);

/* Whether @decimal is less than 10^@exponent away, as it is after rounding up or down. */
bool rational_is_next_to(struct rational, struct str decimal, int exponent);

/* Whether @decimal is at most half of 10^@exponent away. A tie can be rounded either way. */
bool rational_rounds_to(struct rational, struct str decimal, int exponent);

/* Rounds half away from zero to @n_places decimals, and leaves out trailing zeros. Returns an
 * absent string if the number is undefined. */
struct str rational_to_decimal(struct arena *a, struct rational, int n_places);

/* Returns false unless the number is an integer from @min to @max. */
[[nodiscard]] bool rational_to_int(struct rational, int64_t min, int64_t max, int64_t *out);

#endif
