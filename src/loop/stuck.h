/*
 * loop/stuck.h - detects a loop that is not making progress.
 */
#ifndef LOOP_STUCK_H
#define LOOP_STUCK_H

#include "loop/history.h"

/* Whether a refinement reproduced an earlier draft, ignoring whitespace and normalization. */
bool stuck_draft(const struct history *, const struct draft *refined);

/* Compares a critique with the earlier ones. Returns the first reason that applies, or STOP_NONE.
 *
 *	contradiction      it flags an edit, and suggests the words that the edit removed
 *	repeated_critique  it repeats the previous critique, or flags the last edit again
 *	                   in the same category
 *	oscillation        it repeats a critique before that
 *	not_converging     the last two critiques follow refinements and have only new issues,
 *	                   all exactly at the threshold, and their number does not decrease
 *
 * A span is tracked through edits, but not through a rewrite. */
enum stop_reason stuck_critique(const struct history *, const struct critique *now);

#endif
