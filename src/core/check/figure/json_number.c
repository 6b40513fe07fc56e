/*
 * core/check/figure/json_number.c - reads a number of a typed draft, and looks for it in the job.
 *
 * It is written as in JSON, whatever the job's locale. It has no unit, so it may be an amount or a
 * percentage, but never a date or a time.
 */
#include "known.h"

#include "base/core/array.h"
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

bool scan_json_number(const struct scanner *s, size_t at, struct scanned *f)
{
	const struct json_number *number =
		s->numbers.n == 0 ? NULL
				  : bsearch(&s->origin[at], s->numbers.item, (size_t)s->numbers.n,
					    sizeof(*number), number_order);

	if (!number)
		return false;
	const struct str written = span_text(s->text, number->span);
	const struct str read = value_read_number(
		s->arena, NULL, written, &(struct value_context){.is_json_number = true}, NULL);
	const struct str value = read.p ? read : written;
	const struct str precise = str_has_any(written, "eE") ? value : written;
	const struct str key = number->key.n ? text_snake_case(s->arena, number->key) : STR_OF("");
	const bool has_unit =
		name_has_word(key, MONEY_WORDS " " PERCENT_WORDS " cents total fee discount");
	const int64_t point = str_find(precise, STR_OF("."), 0);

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

/* ---- other forms in the job ---- */

/* Whether @value is a part of 1920x1080 or 4/5, or is 00731 without its zeros. A token with two
 * slashes is a date. */
static bool token_has(struct str token, struct str value)
{
	const char *slash = memchr(token.p, '/', token.n);

	if (slash != memrchr(token.p, '/', token.n))
		return false;
	if (token.p[0] == '0' && token.n >= LONG_DIGITS && str_ends(token, value))
		return str_only(str_sub(token, 0, token.n - value.n), "0");
	for (struct str rest = token, part; str_part(&rest, slash ? "/" : "x", &part);)
		if (part.n + 1 < token.n && str_eq(part, value))
			return true;
	return false;
}

static bool text_has_part(struct str text, struct str value)
{
	for (size_t at = 0, end = 0; at < text.n; at = ++end) {
		while (end < text.n && str_only(str_sub(text, end, 1), "0123456789.x/"))
			end++;

		struct str token = str_sub(text, at, end - at);

		token.n -= str_ends(token, STR_OF("."));
		if (token.n > value.n && token_has(token, value))
			return true;
	}
	return false;
}

/* Whether @text has the decimal @value as a fraction, as in "1 1/2" or "1½". */
static bool text_has_fraction(struct arena *a, struct str text, struct str value)
{
	static const char *const forms[][3] = {{".5", "1/2", "½"},  {".25", "1/4", "¼"},
					       {".75", "3/4", "¾"}, {".33", "1/3", "⅓"},
					       {".67", "2/3", "⅔"}, {".125", "1/8", "⅛"}};
	const struct str whole = str_sub(value, 0, strcspn(arena_str(a, value).p, "."));

	for (size_t i = 0; i < ARRAY_LEN(forms); i++) {
		if (!str_is(str_sub(value, whole.n, value.n), forms[i][0]))
			continue;
		const char *before = str_is(whole, "0") ? "" : arena_str(a, whole).p;
		const char *space = *before ? " " : "";

		return str_has(text, arena_printf(a, "%s%s%s", before, space, forms[i][1]).p) ||
		       str_has(text, arena_printf(a, "%s%s%s", before, space, forms[i][2]).p) ||
		       str_has(text, arena_printf(a, "%s%s", before, forms[i][2]).p);
	}
	return false;
}

static bool may_have_number(struct arena *a, struct checked *checked, struct evidence *e,
			    const struct interpretation *r)
{
	const struct interpretation opposite = {
		.value = arena_printf(a, "-%.*s", STR_ARG(r->value))};
	struct known_figure known;

	if (str_starts(r->value, "-") || known_figure(e, r, 0, &known))
		return false;
	if (known_figure(e, &opposite, 0, &known)) /* "-20%" is a discount of 20 */
		return known.interpretation->kind == INTERPRETATION_PERCENT;
	if (known_with_mantissa(e, r->value, 0) || known_has_in_words(a, e, r))
		return true;
	if (!limit_allows_search(checked, e->search_bytes))
		return false;
	for (const struct evidence_text *t = e->first; t; t = t->next)
		if (text_has_part(t->text, r->value) || text_has_fraction(a, t->text, r->value))
			return true;
	return false;
}

bool json_may_be_given(struct arena *a, struct checked *checked, const struct scanner *s,
		       const struct scanned *f)
{
	const struct interpretation *r = &f->interpretation[0];
	struct evidence *e = checked->evidence;
	struct known_figure known;

	if (r->is_json)
		return may_have_number(a, checked, e, r);
	if (!checked->schema || r->kind > INTERPRETATION_TIME || !known_figure(e, r, 0, &known))
		return false;
	/* A format demands a year, an order of day and month, and an offset. */
	if (r->kind == INTERPRETATION_DATE)
		return peek(s, f->at + strlen("2027")) == '-' && known_may_have(e, r->date);
	return r->has_offset && !known.interpretation->has_offset;
}
