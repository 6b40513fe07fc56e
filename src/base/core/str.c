/*
 * base/core/str.c - searches, slices and compares strings, and parses integers and hex digits.
 */
#include "base/core/str.h"

#include "base/core/vector.h"

#include <stdckdint.h>
#include <sys/param.h>

enum { FALSE_MATCHES_MAX = 32 };

/* Returns the first position in [at, end) that has the first and the last byte of @needle, or @end.
 * The method is from W. Mula, "SIMD-friendly algorithms for substring searching" (2016). */
static const char *find_both_ends(const char *at, const char *end, struct str needle)
{
	const size_t last = needle.n - 1;
	const signed char head = (signed char)needle.p[0], tail = (signed char)needle.p[last];

	for (; end - at >= VECTOR_BYTES; at += VECTOR_BYTES) {
		const size_t first =
			vector_first((vector_at(at) == head) & (vector_at(at + last) == tail));

		if (first < VECTOR_BYTES)
			return at + first;
	}
	while (at < end && (*at != needle.p[0] || at[last] != needle.p[last]))
		at++;
	return at;
}

int64_t str_find(struct str s, struct str needle, size_t from)
{
	if (needle.n == 0 || from >= s.n || needle.n > s.n - from)
		return -1;
	const char *at = s.p + from, *const end = s.p + s.n - needle.n + 1;

	for (int i = 0; i < FALSE_MATCHES_MAX; i++, at++) {
		at = find_both_ends(at, end, needle);
		if (at == end)
			return -1;
		if (memcmp(at, needle.p, needle.n) == 0)
			return at - s.p;
	}
	/* memmem() takes longer to start, but never takes quadratic time. */
	at = memmem(at, (size_t)(s.p + s.n - at), needle.p, needle.n);
	return at ? at - s.p : -1;
}

bool str_part(struct str *rest, const char *separator, struct str *part)
{
	const int64_t end = str_find(*rest, str_c(separator), 0);

	*part = end < 0 ? *rest : str_sub(*rest, 0, (size_t)end);
	*rest = end < 0 ? str_c(nullptr) : str_sub(*rest, (size_t)end + strlen(separator), rest->n);
	return part->p;
}

static bool is_space(char c)
{
	return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

struct str str_trim(struct str s)
{
	while (s.n && is_space(s.p[0])) {
		s.p++;
		s.n--;
	}
	while (s.n && is_space(s.p[s.n - 1]))
		s.n--;
	return s;
}

/* Returns whether byte @at is a UTF-8 continuation byte. */
static bool is_inside(struct str s, size_t at)
{
	return at < s.n && (s.p[at] & 0xC0) == 0x80;
}

struct str str_cut(struct str s, size_t max)
{
	while (max > 0 && is_inside(s, max))
		max--;
	return str_sub(s, 0, max);
}

size_t str_common_head(struct str a, struct str b)
{
	size_t n = 0;

	while (n < a.n && n < b.n && a.p[n] == b.p[n])
		n++;
	while (is_inside(a, n) || is_inside(b, n))
		n--;
	return n;
}

size_t str_common_tail(struct str a, struct str b)
{
	size_t n = 0;

	while (n < a.n && n < b.n && a.p[a.n - 1 - n] == b.p[b.n - 1 - n])
		n++;
	while (n > 0 && is_inside(a, a.n - n))
		n--;
	return n;
}

bool str_only(struct str s, const char *set)
{
	for (size_t i = 0; i < s.n; i++) {
		if (!memchr(set, s.p[i], strlen(set)))
			return false;
	}
	return true;
}

bool str_has_any(struct str s, const char *set)
{
	for (size_t i = 0; i < s.n; i++) {
		if (memchr(set, s.p[i], strlen(set)))
			return true;
	}
	return false;
}

size_t str_count(struct str s, char byte)
{
	size_t n = 0;

	for (size_t i = 0; i < s.n; i++)
		n += s.p[i] == byte;
	return n;
}

int str_among(struct str s, const char *const *names)
{
	for (int i = 0; names[i]; i++) {
		if ((s.n == 0 || s.p[0] == names[i][0]) && str_is(s, names[i]))
			return i;
	}
	return -1;
}

void *str_row_of(struct str s, const void *array, size_t n, size_t row_bytes)
{
	for (const char *row = array; n > 0; n--, row += row_bytes)
		if (str_eq(s, *(const struct str *)(const void *)row))
			return (void *)row;
	return nullptr;
}

int str_cmp(struct str a, struct str b)
{
	size_t n = MIN(a.n, b.n);
	int order = n ? (unsigned char)*a.p - (unsigned char)*b.p : 0;

	if (n && !order)
		order = memcmp(a.p, b.p, n);
	return order ? order : (a.n > b.n) - (a.n < b.n);
}

int str_order(const void *a, const void *b)
{
	return str_cmp(*(const struct str *)a, *(const struct str *)b);
}

uint32_t str_hash(struct str s)
{
	uint32_t hash = 2166136261U;

	for (size_t i = 0; i < s.n; i++)
		hash = (hash ^ (unsigned char)s.p[i]) * 16777619U;
	return hash;
}

bool str_to_int(struct str s, int64_t min, int64_t max, int64_t *out)
{
	bool negative = s.n && s.p[0] == '-';
	size_t first = negative ? 1 : 0;
	int64_t value = 0;

	if (first == s.n || (s.p[first] == '0' && s.n > 1))
		return false;
	/* Sum as a negative number, because INT64_MIN has no positive counterpart. */
	for (size_t i = first; i < s.n; i++) {
		if (s.p[i] < '0' || s.p[i] > '9')
			return false;
		if (ckd_mul(&value, value, 10) || ckd_sub(&value, value, s.p[i] - '0'))
			return false;
	}
	if (!negative && ckd_sub(&value, 0, value))
		return false;
	if (value < min || value > max)
		return false;
	*out = value;
	return true;
}

void hex_text(const uint8_t *p, size_t n, char *out)
{
	static const char digit[] = "0123456789abcdef";

	for (size_t i = 0; i < n; i++) {
		*out++ = digit[p[i] >> 4];
		*out++ = digit[p[i] & 15];
	}
	*out = '\0';
}

static int hex_value(char c)
{
	if (c >= '0' && c <= '9')
		return c - '0';
	if (c >= 'a' && c <= 'f')
		return c - 'a' + 10;
	return c >= 'A' && c <= 'F' ? c - 'A' + 10 : -1;
}

bool hex_read(struct str hex, uint8_t *out, size_t n)
{
	if (hex.n / 2 != n || hex.n % 2 != 0)
		return false;
	for (size_t i = 0; i < hex.n; i++) {
		if (hex_value(hex.p[i]) < 0)
			return false;
	}
	for (size_t i = 0; i < n; i++)
		out[i] = (uint8_t)(hex_value(hex.p[2 * i]) << 4 | hex_value(hex.p[2 * i + 1]));
	return true;
}
