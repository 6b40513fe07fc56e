/*
 * check/figure/uncopied.c - tells which figures of a text the job lacks.
 */
#include "known.h"

#include "check/figure.h"
#include "check/link.h"

struct figures figures_uncopied(struct arena *a, struct evidence *evidence, struct str text)
{
	struct scanner scanner = scanner_of(a, known_vocabulary(evidence), text);
	struct link_finder finder = {.arena = a, .text = text};
	struct buf all = BUF(INT32_MAX); /* the size of the text is the real limit */

	for (struct link link; link_next(&finder, &link);)
		scanner_hide(&scanner, link.span);
	for (struct scanned f; scan_next(&scanner, &f);) {
		const enum interpretation_kind kind = f.interpretation[0].kind;

		if ((kind == INTERPRETATION_MONEY || kind == INTERPRETATION_PERCENT ||
		     kind == INTERPRETATION_DATE) &&
		    !known_source(a, evidence, &f, 0).p)
			buf_put(&all,
				&(struct figure){f.span, .value = scanned_value(&scanner, &f)},
				sizeof(struct figure));
	}

	const int n = (int)(all.n / sizeof(struct figure));

	return (struct figures){(const void *)arena_take(a, &all).p, n};
}

bool figure_is_copied(struct arena *a, struct evidence *evidence, struct str figure)
{
	struct scanner scanner = scanner_of(a, known_vocabulary(evidence), figure);
	struct scanned f;

	return scan_next(&scanner, &f) && known_source(a, evidence, &f, 0).p;
}
