/*
 * core/check/figure/json_number.c - reads a number of a typed draft.
 *
 * It is written as in JSON, whatever the job's locale. It has no unit, so it may be an amount or a
 * percentage, but never a date or a time.
 */
#include "known.h"

#include "base/number/rational.h"
#include "base/text/text.h"
#include "core/check/types.h"
#include "core/check/value.h"

#include <stdlib.h>

enum { CENTS_PER_UNIT = 100, LONG_DIGITS = 4 };

static int number_order(const void *offset, const void *number)
{
	const int64_t at = *(const uint32_t *)offset;
	const struct span span = ((const struct json_number *)number)->span;

	return (at >= span_end(span)) - (at < span.at);
}

static struct interpretation scaled(struct arena *a, enum interpretation_kind kind,
				    struct str value, int op)
{
	const struct rational result = rational_apply(a, rational_of_decimal(a, value), op,
						      rational_of_int(a, CENTS_PER_UNIT));

	return (struct interpretation){kind, .value = rational_to_decimal(a, result, PLACES_MAX)};
}

struct str cents_of(struct arena *a, struct str amount)
{
	return scaled(a, INTERPRETATION_NUMBER, amount, '*').value;
}

bool name_has_word(struct str name, const char *words)
{
	for (struct str word; str_part(&name, "_", &word);)
		for (struct str rest = str_c(words), one; str_part(&rest, " ", &one);)
			if (str_eq(word, one))
				return true;
	return false;
}

bool scan_json_number(const struct scanner *s, size_t at, struct scanned *f)
{
	const struct json_number *number =
		s->numbers.n == 0 ? nullptr
				  : bsearch(&s->origin[at], s->numbers.item, (size_t)s->numbers.n,
					    sizeof(*number), number_order);

	if (!number)
		return false;
	const struct str written = span_text(s->text, number->span);
	const struct str read =
		value_read_number(s->arena, nullptr, written,
				  &(struct value_context){.is_json_number = true}, nullptr);
	const struct str value = read.p ? read : written;
	const struct str precise = str_has_any(written, "eE") ? value : written;
	const struct str key = number->key.n ? text_snake_case(s->arena, number->key) : STR_OF("");
	const bool has_unit =
		name_has_word(key, MONEY_WORDS " " PERCENT_WORDS " cents total fee discount");
	const int64_t point = str_find(precise, STR_OF("."), 0);

	f->number = number;
	f->span = f->with_weekday = number->span;
	f->at = at - (size_t)(s->origin[at] - number->span.at);
	f->end = f->at + written.n;
	scanned_add(f, (struct interpretation){
			       INTERPRETATION_NUMBER, .is_json = true, .has_unit = has_unit,
			       .value = value,
			       .exponent = point < 0 ? 0 : (int)(point + 1 - (int64_t)precise.n)});
	if (!read.p) /* it is too large or too fine for any amount */
		return true;
	if (name_has_word(key, "cents")) {
		struct interpretation bare = scaled(s->arena, INTERPRETATION_NUMBER, value, '/');

		bare.is_json = true;
		if (!interpretation_is_small(&bare)) /* such as an untyped variable's 24.50 */
			scanned_add(f, bare);
		scanned_add(f, scaled(s->arena, INTERPRETATION_MONEY, value, '/'));
		return true;
	}
	scanned_add(f, (struct interpretation){INTERPRETATION_MONEY, .value = value});
	scanned_add(f, (struct interpretation){INTERPRETATION_PERCENT, .value = value});
	if (str_starts(interpretation_magnitude(f->interpretation), "0."))
		scanned_add(f, scaled(s->arena, INTERPRETATION_PERCENT, value, '*'));
	if (value.n >= LONG_DIGITS && str_only(value, "0123456789"))
		scanned_add(f, (struct interpretation){INTERPRETATION_DIGITS, .value = value});
	return true;
}
