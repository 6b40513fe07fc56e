/*
 * core/check/schema/value.c - types, equality and exact arithmetic of JSON values.
 */
#include "validate.h"

#include <stdlib.h>

static bool is_number(const struct json_node *value)
{
	return value->kind == JSON_INT || value->kind == JSON_DOUBLE;
}

/* A number beyond the limits may be read as zero. */
static struct decimal decimal_of(struct str number)
{
	struct decimal d;

	return decimal_read(number, &d) ? d : (struct decimal){0};
}

/* The limits apply to what is written, because PostgreSQL cannot store even 0e-99999. */
static bool is_within_limits(struct str number)
{
	const char *e = strpbrk(number.p, "eE");
	const long exponent = e ? strtol(e + 1, nullptr, 10) : 0;

	return number.n <= SCHEMA_DIGITS_MAX && exponent <= SCHEMA_DIGITS_MAX &&
	       exponent >= -SCHEMA_DIGITS_MAX;
}

unsigned value_types(const struct json_node *value)
{
	static const unsigned types[] = {
		[JSON_NULL] = SCHEMA_NULL,     [JSON_BOOL] = SCHEMA_BOOLEAN,
		[JSON_STRING] = SCHEMA_STRING, [JSON_INT] = SCHEMA_INTEGER | SCHEMA_NUMBER,
		[JSON_ARRAY] = SCHEMA_ARRAY,   [JSON_OBJECT] = SCHEMA_OBJECT};

	if (value->kind != JSON_DOUBLE)
		return types[value->kind];
	if (!is_within_limits(value->text))
		return 0;

	const struct decimal d = decimal_of(value->text);

	return decimal_is_integer(&d) ? types[JSON_INT] : SCHEMA_NUMBER;
}

/* Consumes a digit. Zeros follow the last one. */
static int next_digit(struct str *digits)
{
	if (str_starts(*digits, "."))
		*digits = str_sub(*digits, 1, digits->n);

	const int digit = digits->n ? digits->p[0] - '0' : 0;

	*digits = str_sub(*digits, 1, digits->n);
	return digit;
}

static int sign_of(struct decimal d)
{
	return d.negative ? -1 : d.n_digit > 0;
}

int value_compare_numbers(struct str a, struct str b)
{
	struct decimal x = decimal_of(a), y = decimal_of(b);
	int64_t difference = (x.n_digit + x.exponent) - (y.n_digit + y.exponent);

	if (sign_of(x) != sign_of(y))
		return sign_of(x) - sign_of(y);
	while (difference == 0 && (x.digits.n || y.digits.n))
		difference = next_digit(&x.digits) - next_digit(&y.digits);
	return sign_of(x) * ((difference > 0) - (difference < 0));
}

bool value_is_multiple(struct str number, struct str divisor)
{
	struct decimal x = decimal_of(number), d = decimal_of(divisor);
	uint64_t modulus = 0, rest = 0;

	if (x.exponent < d.exponent) /* it has a digit where no multiple has one */
		return x.n_digit == 0;
	while (d.digits.n)
		modulus = modulus * 10 + (uint64_t)next_digit(&d.digits);
	for (int64_t i = 0; modulus && i < x.n_digit + x.exponent - d.exponent; i++)
		rest = (rest * 10 + (uint64_t)next_digit(&x.digits)) % modulus;
	return rest == 0;
}

bool value_equals(const struct json_node *a, const struct json_node *b)
{
	const struct json_node *next = b + 1;

	if (is_number(a) && is_number(b))
		return value_compare_numbers(a->text, b->text) == 0;
	if (a->kind != b->kind || a->n_child != b->n_child || !str_eq(a->text, b->text))
		return false;
	JSON_FOR_CHILDREN(child, a) {
		const struct json_node *other =
			str_eq(child->key, next->key) ? next : json_node_get(b, child->key);

		if (!other || !value_equals(child, other))
			return false;
		next += next->size;
	}
	return true;
}

static uint64_t mix(uint64_t hash, uint64_t more)
{
	hash = (hash + more + 1) * UINT64_C(0x9E3779B97F4A7C15);
	return hash ^ hash >> 29;
}

uint64_t value_hash(const struct json_node *value)
{
	if (is_number(value)) {
		struct decimal d = decimal_of(value->text);
		uint64_t hash = mix(mix(0, (uint64_t)d.exponent), d.negative);

		while (d.digits.n)
			hash = mix(hash, (uint64_t)next_digit(&d.digits));
		return hash;
	}

	uint64_t sum = mix(value->kind, str_hash(value->text));

	JSON_FOR_CHILDREN(child, value)
		sum += mix(mix(0, child->key.p ? str_hash(child->key) : (uint64_t)child->index),
			   value_hash(child));
	return sum;
}
