/*
 * core/loop/stuck.h - detects a loop that is not making progress.
 */
#ifndef LOOP_STUCK_H
#define LOOP_STUCK_H

#include "core/loop/history.h"

/* Whether a refinement reproduced an earlier draft, ignoring whitespace and normalization. */
bool stuck_draft(const struct history *, const struct draft *refined);

/*
 * Whether @now repeats @before, meaning that the cosine similarity of their trigrams exceeds 0.9.
 * Compares the first 8 KiB of snippets and suggestions, ignoring case, whitespace and Unicode
 * normalization. A critique of one word or less never matches.
 */
bool critique_repeats(struct arena *a, const struct critique *before, const struct critique *now);

/* Whether a critique repeats an earlier one, or flags the last edit again in the same category.
 * Issues on the passages of objections do not count. */
bool stuck_critique(const struct history *, const struct critique *latest);

#endif
