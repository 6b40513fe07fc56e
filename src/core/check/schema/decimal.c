/*
 * core/check/schema/decimal.c - reads the string of a value that may be a number or a string.
 *
 * That is how Pydantic exports a Decimal, so a program may parse such a string as a number.
 */
#include "validate.h"

#include "base/text/text.h"
#include "core/check/figure/scan.h"
#include "core/check/value.h"

#include <sys/param.h>

enum { AMOUNT_BYTES_MAX = 100 };

#define DIGITS "0123456789"

/* Removes the first bytes of *text that are among @bytes, at most @n_max, and returns them. */
static struct str take(struct str *text, const char *bytes, size_t n_max)
{
	size_t n = 0;

	while (n < MIN(text->n, n_max) && strchr(bytes, text->p[n]))
		n++;
	const struct str taken = str_sub(*text, 0, n);

	*text = str_sub(*text, n, text->n);
	return taken;
}

struct str decimal_text_number(struct arena *a, struct str text)
{
	struct str rest = text_trim(text);
	const bool is_negative = str_is(take(&rest, "+-", 1), "-");
	const struct str zeros = take(&rest, "0", SIZE_MAX), whole = take(&rest, DIGITS, SIZE_MAX);
	const struct str fraction = take(&rest, DIGITS, take(&rest, ".", 1).n ? SIZE_MAX : 0);
	const struct str exponent = rest;

	if (take(&rest, "eE", 1).n) {
		take(&rest, "+-", 1);
		if (!take(&rest, DIGITS, SIZE_MAX).n)
			return str_c(nullptr);
	}
	if (rest.n || zeros.n + whole.n + fraction.n == 0)
		return str_c(nullptr);
	return arena_printf(a, "%s%s%.*s%s%.*s%.*s", is_negative ? "-" : "", whole.n ? "" : "0",
			    STR_ARG(whole), fraction.n ? "." : "", STR_ARG(fraction),
			    STR_ARG(exponent));
}

bool decimal_text_is_formatted(struct arena *scratch, struct str text)
{
	if (text.n > AMOUNT_BYTES_MAX)
		return false;
	struct scanner s = {scratch, locale_vocabulary(STR_OF("en")), text_trim(text),
			    .is_foreign = true};
	struct scanned f = {0};

	s.plain = locale_plain(scratch, s.text, &s.origin);
	if (!str_has_any(s.plain, DIGITS) || str_has(s.plain, "pound")) /* which may be a weight */
		return false;
	scan_amount(&s, strcspn(s.plain.p, DIGITS), &f);

	const struct interpretation *r = &f.interpretation[0];
	const struct str rest = text_trim(str_sub(s.text, s.origin[f.end], s.text.n));

	/* Accountants write a negative amount as (5) or 5-. English lacks signs such as 円. */
	if (!str_only(plain_between(&s, 0, f.at), "+("))
		return false;
	if (!str_only(rest, ")-"))
		return !str_has_any(rest, " " DIGITS) && value_is_currency(scratch, rest);
	return r->kind == INTERPRETATION_MONEY || (r->kind == INTERPRETATION_NUMBER && !r->scale);
}
