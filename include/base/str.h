/*
 * base/str.h - borrowed bytes with a length. Not NUL-terminated unless its maker says so; never owned by the str.
 * {NULL, 0} is the absent string; an empty one has a non-NULL p.
 */
#ifndef BASE_STR_H
#define BASE_STR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

struct str {
	const char *p;
	size_t n; /* bytes */
};

/* A place in a text: bytes [at, at + n). */
struct span {
	int64_t at, n;
};

/* A str of a string literal; usable in static initialisers. */
#define STR(literal)                                                                               \
	{                                                                                          \
		(literal), sizeof(literal) - 1                                                     \
	}
#define STR_OF(literal) ((struct str)STR(literal))
/* printf: "%.*s", STR_ARG(s) */
#define STR_ARG(s) (int)(s).n, (s).p ? (s).p : ""

/* A str of a C string; NULL gives the absent string. */
static inline struct str str_c(const char *c)
{
	return (struct str){c, c ? strlen(c) : 0};
}

static inline bool str_eq(struct str a, struct str b)
{
	return a.n == b.n && (a.n == 0 || memcmp(a.p, b.p, a.n) == 0);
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

/* Offset of the first @needle in @s at or after @from, or -1. An empty needle is found nowhere. */
int64_t str_find(struct str s, struct str needle, size_t from);

static inline bool str_ends(struct str s, struct str end)
{
	return s.n >= end.n && str_eq((struct str){s.p + s.n - end.n, end.n}, end);
}

static inline bool str_has(struct str s, const char *part)
{
	return str_find(s, str_c(part), 0) >= 0;
}

/* Takes what is before the first @mark, and the mark, off *rest: "a,b" gives "a", then "b". False: *rest is absent, as the last part
 * leaves it. */
bool str_part(struct str *rest, const char *mark, struct str *part);

/* Without ASCII white space (space, \t, \r, \n) at both ends. */
struct str str_trim(struct str s);

/* bytes [at, at + n) of @s, clipped to it */
struct str str_sub(struct str s, size_t at, size_t n);

static inline int64_t span_end(struct span s)
{
	return s.at + s.n;
}

static inline struct span span_between(int64_t from, int64_t to)
{
	return (struct span){from, to - from};
}

/* The bytes that both have; n is 0 if there are none. */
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

/* Where @part lies in @text, into which it points. */
static inline struct span span_of(struct str text, struct str part)
{
	return (struct span){part.p - text.p, (int64_t)part.n};
}

/* The first @max bytes of @s at most, not ending inside a UTF-8 sequence. */
struct str str_cut(struct str s, size_t max);

/* Bytes that both begin, or end, with; whole characters of UTF-8. */
size_t str_common_head(struct str a, struct str b);
size_t str_common_tail(struct str a, struct str b);

/* Whether each byte of @s is one of @set; of an empty @s it is. */
bool str_only(struct str s, const char *set);

/* The place of @s among @names, NULL at their end; -1: it is none of them. */
int str_among(struct str s, const char *const *names);

/* The first of the @n rows of @array that begins with the string @s, NULL: none. A row is a string, or a struct that begins with one. */
#define str_row(s, array, n)                                                                       \
	((__typeof__(&*(array)))str_row_of((s), (array), (size_t)(n), sizeof(*(array))))
void *str_row_of(struct str s, const void *array, size_t n, size_t row_bytes);

/* Byte order; for qsort and for canonical key order. */
int str_cmp(struct str a, struct str b);
/* The same for what qsort() and bsearch() point to: strings, or structs that begin with one. */
int str_order(const void *a, const void *b);

/* Whole of @s is a decimal integer in [min, max], no sign but '-', no spaces, no leading zero. */
bool str_to_int(struct str s, int64_t min, int64_t max, int64_t *out);

/* 2 * n lower-case digits and a NUL into @out. */
void hex_text(const uint8_t *p, size_t n, char *out);
bool hex_read(struct str hex, uint8_t *out, size_t n); /* exactly 2 * n digits, in any case */

#endif
