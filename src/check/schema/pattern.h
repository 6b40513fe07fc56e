/*
 * check/schema/pattern.h - compiles the patterns of JSON Schema: ECMA-262 with the flag u.
 *
 * A pattern means what ECMA-262 says, or it is refused. We refuse backreferences, named groups,
 * flags, long property names such as \p{Letter}, escaped surrogates (write \u{1F600}), lookbehinds
 * of variable length, a class that looks like POSIX's [:alpha:], and all syntax that ECMA-262 does
 * not have. In one point we are lenient: a backslash may stand before any ASCII punctuation.
 */
#ifndef CHECK_SCHEMA_PATTERN_H
#define CHECK_SCHEMA_PATTERN_H

#include "base/regex.h"

/* The result lives in @a, and out->pattern is @text. ST_INVALID: @err tells what is refused. */
enum status pattern_compile(struct arena *a, struct str text, struct regex *out,
			    struct err *err) MUST_CHECK;

#endif
