/*
 * core/check/figure/occurrences.c - lists a text's figures under keys that ignore their notation.
 */
#include "core/check/occurrences.h"

#include "known.h"

enum { OCCURRENCES_MAX = 200000 };

static struct str key_of(struct arena *a, const struct interpretation *r)
{
	if (r->kind == INTERPRETATION_DATE)
		return arena_printf(a, "date %d %d", r->date.month, r->date.day);
	if (r->kind == INTERPRETATION_TIME)
		return arena_printf(a, "time %d", r->minute);
	if (r->kind == INTERPRETATION_DIGITS && r->value.n > PHONE_TAIL)
		return str_sub(r->value, r->value.n - PHONE_TAIL, PHONE_TAIL);
	return r->value;
}

static void put(struct arena *a, struct buf *all, struct span span, struct interpretation r)
{
	const struct occurrence one = {key_of(a, &r), span, (int)r.kind, r.date.year};

	buf_put(all, &one, sizeof(one));
}

struct occurrences occurrences_find(struct arena *a, struct str locale, struct str text,
				    bool is_source)
{
	struct scanner scanner = scanner_of(a, locale_vocabulary(locale),
					    is_source ? cells_separated(a, text) : text);
	struct buf all = BUF(OCCURRENCES_MAX * sizeof(struct occurrence));

	scanner.is_foreign = is_source;
	for (struct scanned f; !all.full && scan_next(&scanner, &f);) {
		for (int i = 0; i < f.n_interpretation; i++) {
			struct interpretation r = f.interpretation[i];

			if (r.is_guess)
				continue;
			put(a, &all, f.span, r);
			if (!is_source || r.kind != INTERPRETATION_DATE)
				continue;
			const struct str year = arena_printf(a, "%d", r.date.year);

			r.date.day = 0;
			put(a, &all, f.span, r);
			if (r.date.year)
				put(a, &all, f.span, (struct interpretation){.value = year});
		}
	}

	const int n = (int)(all.n / sizeof(struct occurrence));

	return (struct occurrences){(const void *)arena_take(a, &all).p, n};
}
