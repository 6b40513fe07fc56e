/*
 * loop/answer.h - takes the text out of a generator's or refiner's response.
 *
 * A text is a member of the response's JSON object, or it stands between two delimiters
 * (loop/format.h). Nothing else in the response is text. If a model repeats delimiters or fences
 * around its text, they are removed. A text that holds the call's nonce after that is a copy of the
 * prompt, and is refused.
 *
 * A draft of several fields is one text, with a blank line between the fields. So a byte offset
 * means the same to checks, critic and refiner.
 */
#ifndef LOOP_ANSWER_H
#define LOOP_ANSWER_H

#include "loop/profile.h"

struct call;	/* loop/step.h */
struct history; /* loop/history.h */

/* Where a named part of a draft lies, in bytes. */
struct field {
	struct str name;
	int64_t at, n;
};

struct answer {
	struct str text;
	const struct field *field; /* the profile's fields; it may have none */
	int n_field;
	int64_t confidence_permille; /* -1: the response has no number from 0 to 1 */
};

struct str field_text(const struct field *, struct str whole);
/* Where the field "subject" lies; n is 0 if there is none. */
struct span subject_of(const struct field *, int n_field);

/* Joins one text for each of format_parts() to a draft, in @a. */
void answer_join(struct arena *a, const struct profile *, const struct str *text,
		 struct answer *out);

/* Reads a whole draft into the history's arena. False: a part is missing, blank or ambiguous. */
bool answer_read(const struct history *, const struct call *, struct str response,
		 struct answer *out);

/* Reads edits for the spans 1 to @n into edit[0] to edit[n - 1], in the history's arena. An edit
 * is absent if the response gives none, or two that differ. False: the response has another
 * format. */
bool answer_read_edits(const struct history *, const struct call *, struct str response,
		       struct str *edit, int n);

#endif
