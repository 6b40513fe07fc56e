/*
 * core/check/link/phone.c - finds where a job has the number of a `tel:` or `sms:` link.
 *
 * A job rarely has the link itself. It has the number as people write it, as in "+49 (0)30 123456".
 */
#include "core/check/figure/interpretation.h"
#include "core/check/types.h"

#include <ctype.h>

enum { DIGITS_MAX = 24, GAP_BYTES_MAX = 2, WHOLE_NUMBER_DIGITS = 9 };

#define SEPARATORS " -./()"

/* Reads the row of digits at *at, and moves past it. Returns whether it is @wanted, or begins with
 * all of that number, as in "030 1234567 24 hours a day". */
static bool take_row(struct str text, size_t *at, struct str wanted)
{
	char digits[DIGITS_MAX] = "+";
	size_t n = *at > 0 && text.p[*at - 1] == '+';
	bool is_same = false;

	for (size_t gap = 0; *at < text.n && gap <= GAP_BYTES_MAX; ++*at) {
		if (digits[0] == '+' && str_starts(str_sub(text, *at, text.n), "(0)"))
			*at += strlen("(0");
		const int c = byte_at(text, *at);

		if (!isdigit(c) && !strchr(SEPARATORS, c))
			break;
		gap = isdigit(c) ? 0 : gap + 1;
		if (gap > 0 || n == DIGITS_MAX)
			continue;
		digits[n++] = (char)c;
		is_same = digits_are_same((struct str){digits, n}, wanted);
		if (is_same && n >= WHOLE_NUMBER_DIGITS && !isdigit(byte_at(text, *at + 1)))
			return true;
	}
	return is_same;
}

static bool has_number(struct str text, struct str wanted)
{
	for (size_t at = 0; at < text.n;)
		if (!isdigit(byte_at(text, at)))
			at++;
		else if (take_row(text, &at, wanted))
			return true;
	return false;
}

struct str check_phone_source(struct checked *checked, const struct job_spec *spec,
			      const struct link *link, enum trust trust)
{
	const struct evidence *evidence = check_evidence(checked, spec);

	if (!limit_allows_search(checked, evidence->search_bytes))
		return str_c(nullptr);
	for (const struct evidence_text *t = evidence->first; t; t = t->next) {
		const bool is_only_number = str_only(t->text, "+0123456789" SEPARATORS);

		if ((t->trust >= trust || is_only_number) && has_number(t->text, link->key))
			return t->source;
	}
	return str_c(nullptr);
}
