/*
 * core/check/figure/long_number.c - finds a phone or account number in a name.
 */
#include "core/check/long_number.h"
#include "scan.h"

#include "base/text/text.h"

#include <sys/param.h>

enum { LOCAL_PHONE_DIGITS = 7, COMPANY_DIGITS_MAX = 8 };

static int count_digits(const struct scanner *s, const struct scanned *f)
{
	int n = 0;

	for (size_t at = f->at; at < f->end; at++)
		n += digit_at(s, at);
	return n;
}

static bool may_be_long_number(const struct scanned *f)
{
	for (const struct interpretation *r = f->interpretation;
	     r < f->interpretation + f->n_interpretation; r++)
		if (r->kind == INTERPRETATION_CODE || r->kind == INTERPRETATION_DIGITS)
			return true;
	return false;
}

/* The vocabulary is always the English one, so that a value is valid in every language or none. */
static int long_number_digits(struct str text)
{
	struct arena *scratch = arena_new();
	struct scanner s = scanner_of(scratch, locale_vocabulary(STR_OF("en")), text);
	int longest = 0;

	for (struct scanned f; scan_next(&s, &f);)
		if (may_be_long_number(&f) && count_digits(&s, &f) > longest)
			longest = count_digits(&s, &f);
	arena_free(scratch);
	return longest;
}

/* Up to eight digits may begin a name, as in "9123-4567 Québec inc.", or be a date. More than that
 * without a word between them are a number to a reader, however they are separated. */
static bool has_long_number(struct arena *a, struct str name)
{
	const struct str text = text_fold(a, name);
	size_t first_word = text.n;
	int n_digit = 0, n_in_row = 0, n_letter = 0;

	for (size_t at = 0, end = 0; at < text.n; at = end) {
		const int32_t c = text_next(text, &end);

		if (text_is_digit(c)) {
			n_digit += first_word < at;
			n_letter = 0;
			if (++n_in_row > COMPANY_DIGITS_MAX)
				return true;
		} else if (text_is_word(c) && c != '_') {
			first_word = MIN(first_word, at);
			if (++n_letter > 1)
				n_in_row = 0;
		}
	}
	return n_digit >= LOCAL_PHONE_DIGITS &&
	       long_number_digits(str_sub(text, first_word, text.n)) >= LOCAL_PHONE_DIGITS;
}

bool long_number_in_name(struct str name)
{
	struct arena *scratch = arena_new();
	const bool result = has_long_number(scratch, name);

	arena_free(scratch);
	return result;
}
