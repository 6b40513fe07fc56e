/*
 * base/text/utf8.c - finds how much of a string is ASCII, and how much is valid UTF-8.
 */
#include "utf8.h"

size_t utf8_ascii_prefix(struct str s)
{
	static const uint64_t top_bits = 0x8080808080808080;
	uint64_t word;
	size_t n = 0;

	for (; s.n - n >= sizeof(word); n += sizeof(word)) {
		memcpy(&word, s.p + n, sizeof(word));
		if (word & top_bits)
			break;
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
