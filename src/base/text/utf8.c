/*
 * base/text/utf8.c - finds how much of a string is ASCII, and how much is valid UTF-8.
 */
#include "utf8.h"

#include "base/core/vector.h"

size_t utf8_ascii_prefix(struct str s)
{
	size_t n = 0;

	for (; s.n - n >= VECTOR_BYTES; n += VECTOR_BYTES) {
		const size_t first = vector_first(vector_at(s.p + n) < 0);

		if (first < VECTOR_BYTES)
			return n + first;
	}
	while (n < s.n && (unsigned char)s.p[n] < 0x80)
		n++;
	return n;
}

size_t utf8_valid_prefix(struct str s)
{
	size_t at = 0;

	while (at < s.n) {
		const struct str rest = {s.p + at, s.n - at};
		int32_t c;
		const size_t n = (unsigned char)*rest.p < 0x80 ? utf8_ascii_prefix(rest)
							       : utf8_decode(rest, &c);

		if (n == 0)
			break;
		at += n;
	}
	return at;
}
