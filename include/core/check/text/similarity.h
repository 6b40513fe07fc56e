/*
 * core/check/text/similarity.h - text similarity and word-level diffs.
 */
#ifndef CHECK_TEXT_SIMILARITY_H
#define CHECK_TEXT_SIMILARITY_H

#include "base/core/arena.h"

/* Returns the cosine similarity of the texts' 3-gram counts, in thousandths, rounded down. A 3-gram
 * is three consecutive code points. Returns 0 if either text is shorter than that. */
int64_t similarity_permille(struct str x, struct str y);

enum diff_kind {
	DIFF_KEPT,    /* in both texts */
	DIFF_DELETED, /* only in the old one */
	DIFF_INSERTED /* only in the new one */
};

struct diff {
	enum diff_kind kind;
	struct str text; /* borrowed from the texts */
};

/*
 * Computes a word-level diff for display. Returns *n runs in reading order, allocated in @a. The
 * kept and cut runs make up @before; the kept and put runs make up @after. Adjacent runs differ in
 * kind. The work is bounded, so a very large change produces a coarser diff.
 */
const struct diff *diff_words(struct arena *a, struct str before, struct str after, int *n);

#endif
