/*
 * core/check/occurrences.h - where a text has a figure, in whatever notation. This only leads a
 * reader to a passage, so it is more lenient than `grounding`.
 */
#ifndef CHECK_OCCURRENCES_H
#define CHECK_OCCURRENCES_H

#include "base/core/arena.h"

/* One way to read a figure. Those with the same key may be the same figure. */
struct occurrence {
	struct str key;
	struct span span;
	int kind; /* tells 5% from $5 */
	int year; /* of a date, or 0 */
};

struct occurrences {
	const struct occurrence *item; /* in reading order */
	int n;
};

/* Allocates in @a. In a text that @is_source, a date also stands for its month and its year. */
struct occurrences occurrences_find(struct arena *a, struct str locale, struct str text,
				    bool is_source);

#endif
