/*
 * base/text/regex_pcre2.h - what the two files that call PCRE2 share.
 */
#ifndef BASE_REGEX_PCRE2_H
#define BASE_REGEX_PCRE2_H

#include "base/text/regex.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

enum { ERROR_BYTES_MAX = 200 };

/* Compiles a rewritten @pattern with the options of the @original. It may repeat a named group. */
enum status regex_compile_like(struct arena *a, const struct regex *original, struct str pattern,
			       struct regex *out, struct err *err);

#endif
