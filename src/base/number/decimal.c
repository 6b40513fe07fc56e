/*
 * base/number/decimal.c - reads decimal numbers exactly, and writes them in a normal form.
 */
#include "base/number/decimal.h"

#include <inttypes.h>

enum { EXPONENT_DIGITS_MAX = 9 };
enum { CENT = ONE_USD / 100 };

/* @text is what follows the `e`. It may be empty. */
static bool read_exponent(struct str text, int64_t *out)
{
	size_t i = text.n && (text.p[0] == '-' || text.p[0] == '+');

	while (i < text.n && text.p[i] == '0')
		i++;
	if (text.n - i > EXPONENT_DIGITS_MAX)
		return false;
	for (*out = 0; i < text.n; i++)
		*out = *out * 10 + (text.p[i] - '0');
	if (text.n && text.p[0] == '-')
		*out = -*out;
	return true;
}

bool decimal_read(struct str number, struct decimal *out)
{
	size_t from = number.n && number.p[0] == '-', end = from, to;

	*out = (struct decimal){.digits = STR("")};
	while (end < number.n && number.p[end] != 'e' && number.p[end] != 'E')
		end++;
	if (!read_exponent(str_sub(number, end + 1, number.n), &out->exponent))
		return false;
	int64_t point = str_find(str_sub(number, 0, end), STR_OF("."), 0);
	if (point < 0)
		point = (int64_t)end;
	/* Narrow [from, to) to the significant digits. */
	for (to = end; to > from && (number.p[to - 1] == '0' || number.p[to - 1] == '.');)
		to--;
	while (from < to && (number.p[from] == '0' || number.p[from] == '.'))
		from++;
	if (from == to) {
		out->exponent = 0;
		return true;
	}
	int64_t last = (int64_t)to - 1;
	out->negative = number.p[0] == '-';
	out->digits = str_sub(number, from, to - from);
	out->n_digit = (int64_t)(to - from) - ((int64_t)from < point && point < last);
	out->exponent += last < point ? point - 1 - last : point - last;
	return true;
}

void decimal_put(const struct decimal *d, struct buf *out)
{
	size_t point = (size_t)str_find(d->digits, STR_OF("."), 0); /* SIZE_MAX if there is none */

	buf_puts(out, d->negative ? "-" : "");
	buf_str(out, str_sub(d->digits, 0, point));
	if (point < d->digits.n)
		buf_str(out, str_sub(d->digits, point + 1, d->digits.n));
	buf_printf(out, "%se%" PRId64, d->n_digit ? "" : "0", d->exponent);
}

bool str_to_scaled(struct str s, int64_t scale, int64_t *out)
{
	const char *dot = memchr(s.p, '.', s.n);
	size_t n_whole = dot ? (size_t)(dot - s.p) : s.n;
	int64_t value;

	if (!str_to_int(str_sub(s, 0, n_whole), 0, INT64_MAX / scale - 1, &value) ||
	    n_whole + 1 == s.n)
		return false;
	for (size_t i = n_whole + 1; i < s.n; i++) {
		if (s.p[i] < '0' || s.p[i] > '9' || (scale == 1 && s.p[i] != '0'))
			return false;
		if (scale == 1)
			continue;
		value = value * 10 + (s.p[i] - '0');
		scale /= 10;
	}
	*out = value * scale;
	return true;
}

bool decimal_to_scaled(const struct decimal *d, int64_t scale, int64_t *out)
{
	enum { DIGITS_MAX = 18 };
	int64_t n_whole = d->n_digit + d->exponent;

	for (; scale > 1; scale /= 10)
		n_whole++;
	if (d->negative || n_whole > DIGITS_MAX)
		return false;
	*out = 0;
	for (size_t at = 0; n_whole > 0; n_whole--, at++) {
		if (at < d->digits.n && d->digits.p[at] == '.')
			at++;
		*out = *out * 10 + (at < d->digits.n ? d->digits.p[at] - '0' : 0);
	}
	return true;
}

struct decimal_text decimal_format(int64_t value, int64_t scale)
{
	struct decimal_text number;
	struct buf out = BUF(sizeof(number.text));

	buf_decimal(&out, value, scale);
	memcpy(number.text, out.p, out.n + 1);
	buf_release(&out);
	return number;
}

bool usd_read(struct str text, int64_t *micro_usd)
{
	return str_to_scaled(text, ONE_USD, micro_usd);
}

struct usd_text usd_format(int64_t micro_usd)
{
	struct usd_text usd;
	struct buf out = BUF(sizeof(usd.text));
	const uint64_t exact = micro_usd < 0 ? -(uint64_t)micro_usd : (uint64_t)micro_usd;
	uint64_t step = CENT;

	while (step > 1 && exact < 10 * step)
		step /= 10;

	const uint64_t rounded = (exact + step / 2) / step * step;

	buf_puts(&out, micro_usd < 0 ? "-$" : "$");
	buf_number(&out, (int64_t)(rounded / ONE_USD));
	buf_printf(&out, ".%02d", (int)(rounded % ONE_USD / CENT));
	for (uint64_t rest = rounded % CENT; rest; rest = rest * 10 % CENT)
		buf_printf(&out, "%d", (int)(rest * 10 / CENT));
	memcpy(usd.text, out.p, out.n + 1);
	buf_release(&out);
	return usd;
}

int64_t usd_ceil_to_cent(int64_t micro_usd)
{
	return (micro_usd + CENT - 1) / CENT * CENT;
}
