/*
 * base/locale/locale_icu.h - short UTF-16 strings, and error handling, for the files that format
 * with ICU.
 */
#ifndef BASE_LOCALE_ICU_H
#define BASE_LOCALE_ICU_H

#include "base/core/arena.h"

#include <unicode/ustring.h>

enum { UTF16_MAX = 256 };

struct utf16 {
	UChar unit[UTF16_MAX];
	int32_t n;
};

/* For calls whose arguments are known to be valid. */
static inline void icu_must(UErrorCode status)
{
	if (U_FAILURE(status))
		BUG("ICU failed: %s", u_errorName(status));
}

/* Returns false if @text is too long, or not UTF-8. */
static inline bool utf16_of(struct str text, struct utf16 *out)
{
	UErrorCode status = U_ZERO_ERROR;

	if (text.n > 3 * UTF16_MAX)
		return false;
	u_strFromUTF8(out->unit, UTF16_MAX, &out->n, text.p, (int32_t)text.n, &status);
	return U_SUCCESS(status);
}

/* Returns "" if @text is NULL, or if its length @n is that of a result that did not fit. */
static inline struct str uchars_to_str(struct arena *a, const UChar *text, int32_t n)
{
	UErrorCode status = U_ZERO_ERROR;
	char bytes[3 * UTF16_MAX];
	int32_t n_byte = 0;

	if (text && n > 0 && n <= UTF16_MAX)
		u_strToUTF8(bytes, sizeof(bytes), &n_byte, text, n, &status);
	icu_must(status);
	return arena_str(a, (struct str){bytes, (size_t)n_byte});
}

static inline struct str utf16_to_str(struct arena *a, const struct utf16 *text)
{
	return uchars_to_str(a, text->unit, text->n);
}

#endif
