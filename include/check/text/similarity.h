/*
 * check/text/similarity.h - measures how alike two texts are, and finds where they differ.
 */
#ifndef CHECK_TEXT_SIMILARITY_H
#define CHECK_TEXT_SIMILARITY_H

#include "base/arena.h"

/* Returns the cosine of the two texts' counts of 3-grams, in permille and rounded down. A 3-gram is
 * three code points in a row. If either text is shorter than that, it returns 0. */
int64_t similarity_permille(struct str x, struct str y);

enum diff_kind {
	DIFF_KEPT, /* in both texts */
	DIFF_CUT,  /* only in the old one */
	DIFF_PUT   /* only in the new one */
};

struct diff {
	enum diff_kind kind;
	struct str text; /* borrowed from the texts */
};

/*
 * Compares two texts word by word, to show the changes to a person. Returns *n runs in reading
 * order, in @a. The kept and cut runs make up @before; the kept and put runs make up @after.
 * Neighbours differ in kind. The work is bounded, so a very large change gives a coarser result.
 */
const struct diff *diff_words(struct arena *a, struct str before, struct str after, int *n);

#endif
