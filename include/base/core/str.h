/*
 * base/core/str.h - a string as a pointer and a length, and a span of bytes within a string.
 *
 * A str never owns its bytes, and is not NUL-terminated unless a function documents that it is.
 * {NULL, 0} is the absent string. It differs from the empty string, whose pointer is not NULL.
 */
#ifndef BASE_STR_H
#define BASE_STR_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct str {
	const char *p;
	size_t n; /* bytes */
};

/* The bytes [at, at + n) of a text. */
struct span {
	int64_t at, n;
};

/* Both build a str from a string literal. STR is an initializer, and STR_OF an expression. */
#define STR(literal) {(literal), sizeof(literal) - 1}
#define STR_OF(literal) ((struct str)STR(literal))
/* Use it as printf("%.*s", STR_ARG(s)). */
#define STR_ARG(s) (int)(s).n, (s).p ? (s).p : ""

/* Wraps a C string. NULL gives the absent string. */
static inline struct str str_c(const char *c)
{
	return (struct str){c, c ? strlen(c) : 0};
}

static inline bool str_eq(struct str a, struct str b)
{
	return a.n == b.n && (a.n == 0 || (*a.p == *b.p && memcmp(a.p, b.p, a.n) == 0));
}

static inline bool str_is(struct str a, const char *c)
{
	return str_eq(a, str_c(c));
}

static inline bool str_starts(struct str s, const char *prefix)
{
	size_t n = strlen(prefix);
	return s.n >= n && memcmp(s.p, prefix, n) == 0;
}

/* Returns the index of the first @needle at or after @from, or -1. An empty needle yields -1. */
int64_t str_find(struct str s, struct str needle, size_t from);

static inline bool str_ends(struct str s, struct str end)
{
	return s.n >= end.n && str_eq((struct str){s.p + s.n - end.n, end.n}, end);
}

static inline bool str_has(struct str s, const char *part)
{
	return str_find(s, str_c(part), 0) >= 0;
}

/* Splits the next part off *rest: "a,b" yields "a", then "b". After the last part, *rest is absent
 * and the next call returns false. */
bool str_part(struct str *rest, const char *separator, struct str *part);

/* Removes spaces, \t, \r and \n from both ends. */
struct str str_trim(struct str s);

/* Returns the bytes [at, at + n), clamped to the length of @s. */
static inline struct str str_sub(struct str s, size_t at, size_t n)
{
	if (!s.p)
		return s;
	if (at > s.n)
		at = s.n;
	if (n > s.n - at)
		n = s.n - at;
	return (struct str){s.p + at, n};
}

static inline int64_t span_end(struct span s)
{
	return s.at + s.n;
}

static inline struct span span_between(int64_t from, int64_t to)
{
	return (struct span){from, to - from};
}

/* Returns the intersection. Its n is 0 if the spans do not overlap. */
static inline struct span span_overlap(struct span a, struct span b)
{
	const int64_t from = a.at > b.at ? a.at : b.at;
	const int64_t to = span_end(a) < span_end(b) ? span_end(a) : span_end(b);

	return span_between(from, to > from ? to : from);
}

static inline struct str span_text(struct str text, struct span s)
{
	return str_sub(text, (size_t)s.at, (size_t)s.n);
}

/* @part must point into @text. */
static inline struct span span_of(struct str text, struct str part)
{
	return (struct span){part.p - text.p, (int64_t)part.n};
}

/* Truncates @s to at most @max bytes without splitting a UTF-8 sequence. */
struct str str_cut(struct str s, size_t max);

/* These return the byte length of the common prefix or suffix, in whole UTF-8 characters. */
size_t str_common_head(struct str a, struct str b);
size_t str_common_tail(struct str a, struct str b);

/* Returns whether all bytes of @s are in @set. True for the empty string. */
bool str_only(struct str s, const char *set);
/* Returns whether any byte of @s is in @set. */
bool str_has_any(struct str s, const char *set);
/* Returns how often @byte occurs in @s. */
size_t str_count(struct str s, char byte);

/* Returns the index of @s in the NULL-terminated array @names, or -1. */
int str_among(struct str s, const char *const *names);

/* Returns the first of the @n rows of @array whose key is @s, or NULL. A row is a struct str, or a
 * struct whose first member is one. */
#define str_row(s, array, n)                                                                       \
	((typeof(&*(array)))str_row_of((s), (array), (size_t)(n), sizeof(*(array))))
void *str_row_of(struct str s, const void *array, size_t n, size_t row_bytes);

/* Compares bytes, as strcmp() does. */
int str_cmp(struct str a, struct str b);
/* The same for qsort() and bsearch(), on rows as defined for str_row(). */
int str_order(const void *a, const void *b);

/* FNV-1a with 32 bits, for hash tables. It is easy to find strings with the same hash. */
uint32_t str_hash(struct str);

/* Parses all of @s as a decimal integer in [min, max]. Rejects '+', spaces and leading zeros. */
bool str_to_int(struct str s, int64_t min, int64_t max, int64_t *out);

/* Writes 2 * @n lower-case hexadecimal digits and a NUL. */
void hex_text(const uint8_t *p, size_t n, char *out);
/* Reads exactly 2 * @n hexadecimal digits of either case. */
bool hex_read(struct str hex, uint8_t *out, size_t n);

#endif
