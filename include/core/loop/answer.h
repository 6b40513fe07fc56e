/*
 * core/loop/answer.h - extracts the text from a generator's or refiner's response.
 *
 * The text is either a member of a JSON object or enclosed in delimiters (loop/format.h); the rest
 * of the response is discarded. Extra delimiters or fences around the text are stripped. Text that
 * still contains the call's nonce was copied from the prompt, and is rejected. So is a response
 * whose object or delimiters lack that nonce.
 *
 * Calculations are optional even when they were asked for, and malformed ones are skipped. The
 * `grounding` check decides whether the text needed them.
 */
#ifndef LOOP_ANSWER_H
#define LOOP_ANSWER_H

#include "core/job/fields.h"
#include "core/loop/rejection.h"

struct call;	/* loop/step.h */
struct history; /* loop/history.h */

/* How a refiner confirms that it dropped most of the text on request; see loop/refinement.h. */
#define ANSWER_SHORTENED "SHORTENED "

/* Parses a draft into the history's arena, without a closing or a greeting that the output would
 * have twice. Returns false and sets *why if a part is missing, blank or ambiguous. A typed draft
 * may break its schema, because a repair of the wrong value costs less than another draft.
 * If the code is CUT_STRING, *out is set all the same. */
bool answer_read(const struct history *, const struct call *, struct str response,
		 struct answer *out, struct rejection *why);

enum { REFERRAL_BYTES_MAX = 500 };

/* Returns the reason for which a generator asks for a person, as one line in the history's arena.
 * It is absent if there is none, or only a word such as "none". The draft need not be usable. */
struct str answer_read_referral(const struct history *, const struct call *, struct str response);

/* Parses the edits for spans 1 to @n into edit[0] to edit[n - 1], in the history's arena. A missing
 * or conflicting edit is left absent. Returns false and sets *why if the format is wrong. */
bool answer_read_edits(const struct history *, const struct call *, struct str response,
		       struct str *edit, int n, struct calculations *, struct rejection *why);

/* Returns the JSON object that has the `disputes` and `questions` of a response with edits, or
 * NULL. The caller frees it. */
struct json *answer_read_objections(const struct history *, const struct call *,
				    struct str response);

#endif
