/*
 * core/job/emphasis.h - finds Markdown's marks for emphasis, strikethrough and code.
 *
 * This is more lenient than a Markdown parser, because a snippet may have only one mark of a pair,
 * and models also use marks in plain text.
 */
#ifndef JOB_EMPHASIS_H
#define JOB_EMPHASIS_H

#include "base/core/arena.h"

struct emphasis {
	struct str plain; /* the text with a space for each mark, so all offsets are the same */
	const int32_t *to_partner; /* for each byte: how far away the other mark is, or 0 */
};

struct emphasis emphasis_find(struct arena *a, struct str text);

/* Widens @span until it has both marks of each pair or neither, and over a pair that encloses
 * nothing else. It can then be replaced or deleted without leaving a stray mark. */
struct span emphasis_balance(const struct emphasis *, struct span span);

#endif
