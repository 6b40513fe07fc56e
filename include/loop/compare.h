/*
 * loop/compare.h - chooses between two candidates for the first draft.
 *
 * The generator is asked twice, each time with another approach of the profile. The first of these
 * rules that applies makes the choice:
 *
 *  1. If only one candidate could be had, it is taken.
 *  2. If both are equal apart from white space and Unicode form, the first is taken.
 *  3. If only one breaks a hard check, the other is taken.
 *  4. The critic compares them, once in each order, because models favour a position. A draft wins
 *     if it is preferred in both orders, or in one while the other order is a tie.
 *  5. The draft with fewer failed hard checks is taken, then with fewer failed checks, then the
 *     first.
 *
 * A second candidate and a comparison are asked for only if the caps leave enough for a critique
 * after them. After a comparison that fails, no other is asked for.
 */
#ifndef LOOP_COMPARE_H
#define LOOP_COMPARE_H

#include "loop/history.h"

/* Reads {"nonce", "reasons", "better": "first" | "second" | "tie"}; `reasons` may be absent.
 * False: the response is anything else, and out->invalid_reason says why. Strings live in @a. */
bool compare_read(struct arena *a, struct str response, const struct nonce *,
		  struct comparison *out);

/* True: *out is the choice. False, only if @may_compare: the critic must make one more comparison. */
bool compare_choose(const struct history *, bool may_compare, struct choice *out);

/* Explains choice.why to a person. NULL: the word is unknown. */
const char *compare_explain(struct str reason);

#endif
