/*
 * loop/stuck.h - detects a loop that is not making progress.
 */
#ifndef LOOP_STUCK_H
#define LOOP_STUCK_H

#include "loop/history.h"

/* Whether a refinement reproduced an earlier draft, ignoring whitespace and normalization. */
bool stuck_draft(const struct history *, const struct draft *refined);

/*
 * Whether @now repeats @before, meaning that the cosine similarity of their trigrams exceeds 0.9.
 * Compares the first 8 KiB of snippets and suggestions, ignoring case, whitespace and Unicode
 * normalization. A critique of one word or less never matches.
 */
bool critique_repeats(struct arena *a, const struct critique *before, const struct critique *now);

/* Like critique_repeats(), for the first 500 bytes of two issues. */
bool issue_repeats(struct arena *a, const struct issue *before, const struct issue *now);

/* Compares a critique with the earlier ones. Returns the first reason that applies, or STOP_NONE.
 *
 *	contradiction      it flags an edit, and suggests the words that the edit removed
 *	repeated_critique  it repeats an earlier critique, or flags the last edit again
 *	                   in the same category
 *	not_converging     the last two critiques follow refinements and have only new issues,
 *	                   all exactly at the threshold, and their number does not decrease
 *
 * A span is tracked through edits, but not through a rewrite. */
enum stop_reason stuck_critique(const struct history *, const struct critique *now);

#endif
