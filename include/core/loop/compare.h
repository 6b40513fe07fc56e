/*
 * core/loop/compare.h - chooses between two candidates for the first draft.
 *
 * The generator is called twice, with a different approach from the profile each time. The first
 * rule that applies decides:
 *
 *  1. If only one candidate was generated, it wins.
 *  2. If both are equal apart from whitespace and Unicode normalization, the first wins.
 *  3. If either fails a hard check, the one that is closer to passing wins, or else the first.
 *  4. The critic compares them, once in each order, because LLMs have position bias. A draft wins
 *     if it is preferred in both orders, or in one while the other order is a tie.
 *  5. The draft with fewer failed soft checks wins, or else the first.
 *
 * The second candidate and the comparisons are skipped unless the job's limits leave enough for a
 * critique afterward. If the first comparison fails, the second is skipped.
 */
#ifndef LOOP_COMPARE_H
#define LOOP_COMPARE_H

#include "core/loop/history.h"

/* Parses {"nonce", "reasons", "better": "first" | "second" | "tie"}; `reasons` is optional. For any
 * other response, returns false and sets out->invalid_reason. Strings are allocated in @a. */
bool compare_read(struct arena *a, struct str response, const struct nonce *,
		  struct comparison *out);

/* Returns true and sets *out, or false if @may_compare is set and another comparison is needed. */
bool compare_choose(const struct history *, bool may_compare, struct choice *out);

/* Returns a description of choice.reason for users, or NULL if @reason is unknown. */
const char *compare_explain(struct str reason);

#endif
