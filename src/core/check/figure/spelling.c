/*
 * core/check/figure/spelling.c - searches a job for a code or a number that may be spaced
 * differently there, such as "AB 12-34" for AB1234. The scanner may not have read it as one figure.
 */
#include "known.h"

#include <ctype.h>

enum { NEEDLE_BYTES_MAX = 64 };
enum { OCCURRENCES_MAX = 1000 }; /* with more, one of them is assumed to be whole */

struct known_spellings {
	struct str joined; /* the letters and digits of all texts */
	bool *is_boundary; /* for each offset in that: whether something was left out there */
};

static const struct known_spellings *spellings_of(struct evidence *e)
{
	if (e->spellings)
		return e->spellings;

	struct arena *scratch = arena_new();
	size_t size = 1, n = 0;

	for (const struct evidence_text *text = e->first; text; text = text->next)
		size += text->seen.n;

	char *joined = arena_alloc(e->arena, size);
	bool *is_boundary = arena_array(e->arena, bool, size);

	is_boundary[0] = true;
	for (const struct evidence_text *text = e->first; text; text = text->next) {
		const struct str plain = locale_plain(scratch, text->seen, nullptr);

		for (size_t i = 0; i < plain.n; i++) {
			if (isalnum((unsigned char)plain.p[i]))
				joined[n++] = plain.p[i];
			else
				is_boundary[n] = true;
		}
		is_boundary[n] = true;
	}
	arena_free(scratch);
	e->spellings = arena_array(e->arena, struct known_spellings, 1);
	*e->spellings = (struct known_spellings){{joined, n}, is_boundary};
	return e->spellings;
}

bool known_has_spelling(struct evidence *e, struct str value, bool are_whole)
{
	const struct known_spellings *all = spellings_of(e);
	char wanted[NEEDLE_BYTES_MAX];
	struct str needle = {wanted, 0};
	int n_found = 0;

	for (size_t i = 0; i < value.n && needle.n < sizeof(wanted); i++)
		if (isalnum((unsigned char)value.p[i]))
			wanted[needle.n++] = value.p[i];
	for (int64_t at = 0; (at = str_find(all->joined, needle, (size_t)at)) >= 0; at++) {
		if (!are_whole || ++n_found > OCCURRENCES_MAX ||
		    (all->is_boundary[at] && all->is_boundary[(size_t)at + needle.n]))
			return true;
	}
	return false;
}
