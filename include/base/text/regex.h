/*
 * base/text/regex.h - regular expressions over untrusted text, with PCRE2.
 *
 * PCRE2's own limits do not bound the time of a search. Its match limit restarts at each position
 * and does not count long runs, so /[^x]*+[xy]/ takes quadratic time. We therefore also count work:
 * 400 for a call, 64 for a step through the pattern, and 4 for each byte that the search moves
 * over or compares. A unit is under a nanosecond. That does not bound the cost of every step or of
 * compiling, so a pattern must come from a trusted source, never from a job.
 *
 * Most patterns that backtrack, such as /[a-z ]+\d/, still take only linear time; see regex_memo.c.
 */
#ifndef BASE_REGEX_H
#define BASE_REGEX_H

#include "base/core/arena.h"
#include "base/core/buf.h"
#include "base/core/err.h"

enum { REGEX_PATTERN_BYTES_MAX = 4096 };

struct regex {
	struct str pattern;
	const void *code; /* PCRE2's compiled pattern */
};

enum regex_result { REGEX_NOT_FOUND, REGEX_FOUND, REGEX_UNDECIDED };

/* Compiles a pattern in PCRE2's dialect, where \d, \w and \b are Unicode-aware. The result is
 * allocated in @a. ST_INVALID: @err describes the syntax error and its byte offset. */
enum status regex_compile(struct arena *a, struct str pattern, struct regex *out, struct err *err);

/* The same in the dialect of JavaScript, where \d, \w and \b know only ASCII, and $ does not match
 * before a final line break. */
enum status regex_compile_ecma(struct arena *a, struct str pattern, struct regex *out,
			       struct err *err);

/* Returns the work that the searches in a text of @n_bytes may take. */
int64_t regex_work_for(size_t n_bytes);

/*
 * Finds the first match at or after byte @from of @text, which must be valid UTF-8. Subtracts the
 * cost from *work_left. REGEX_UNDECIDED: that was not enough, or PCRE2 hit a limit; see @why.
 * REGEX_FOUND: *match is the span of the match.
 */
[[nodiscard]] enum regex_result regex_find(const struct regex *, struct str text, size_t from,
					   int64_t *work_left, struct span *match, struct err *why);

/*
 * Compiles a hard-coded pattern into @a; a syntax error is a bug. The pattern is anchored at the
 * offset passed to regex_match(), and \d, \w and \b match only ASCII. Work is not counted, which
 * makes matching faster, so the caller must bound how far the pattern can read.
 */
const struct regex *regex_builtin(struct arena *a, const char *pattern);
/* Tries a built-in pattern at byte @at of @text, which must be valid UTF-8. Returns the length of
 * the match, which may be 0, or -1 if it does not match. A lookbehind sees the text before @at. */
int64_t regex_match(const struct regex *, struct str text, size_t at);

/* Writes PCRE2's name and version, for `draftmill --version`. */
void regex_library(struct buf *out);

#endif
