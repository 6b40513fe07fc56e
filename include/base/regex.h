/*
 * base/regex.h - regular expressions (PCRE2, UTF, Unicode properties) over texts and patterns that nobody has vouched for.
 *
 * Limits on match, depth, heap and on the work: PCRE2's match limit starts anew at each place of the text and does not see long
 * runs, so /[^x]*+[xy]/ takes time by the square of the text's length. In the units of check/check.h a call costs 400, a step through
 * the pattern 64, a byte passed 1.
 */
#ifndef BASE_REGEX_H
#define BASE_REGEX_H

#include "base/arena.h"
#include "base/buf.h"
#include "base/err.h"

enum { REGEX_PATTERN_BYTES_MAX = 4096 };

struct regex {
	struct str pattern;
	int n_group;	  /* capturing ones in the pattern */
	const void *code; /* PCRE2's, in the arena too */
};

enum regex_result { REGEX_NOT_FOUND, REGEX_FOUND, REGEX_UNDECIDED };

/* ST_INVALID: *err tells what is wrong with the pattern, and at which byte. */
enum status regex_compile(struct arena *a, struct str pattern, struct regex *out,
			  struct err *err) MUST_CHECK;

/* The first match at or after byte @from of @text, which is valid UTF-8. *work grows by what it took; REGEX_UNDECIDED: it would pass
 * @work_max, or another limit was met; *why says which. @match, unless NULL: all of it, and the first group; at -1: that took no part. */
enum regex_result regex_find(const struct regex *, struct str text, size_t from, int64_t *work,
			     int64_t work_max, struct span match[2], struct err *why) MUST_CHECK;

/* PCRE2's name and version. */
void regex_library(struct buf *out);

#endif
