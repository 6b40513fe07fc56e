/*
 * loop/stuck.h - tells when the loop gets nowhere.
 */
#ifndef LOOP_STUCK_H
#define LOOP_STUCK_H

#include "loop/history.h"

/* Whether a refinement brought back an earlier draft, apart from white space and Unicode form. */
bool stuck_draft(const struct history *, const struct draft *refined);

/* Compares a critique with those of the drafts before. Returns the first that holds, or STOP_NONE.
 *
 *	contradiction      it flags an edit, and suggests the words that the edit took out
 *	repeated_critique  it says what the last one said, or flags the last edit again
 *	                   in the same category
 *	oscillation        it says what an earlier one said
 *	not_converging     it and the last one each follow a refinement and have only new issues,
 *	                   all exactly at the threshold, and their number does not fall
 *
 * A span is followed through edits, but not through a rewrite. */
enum stop_reason stuck_critique(const struct history *, const struct critique *now);

#endif
