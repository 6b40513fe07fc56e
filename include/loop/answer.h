/*
 * loop/answer.h - extracts the text from a generator's or refiner's response.
 *
 * The text is either a member of a JSON object or enclosed in delimiters (loop/format.h); the rest
 * of the response is discarded. Extra delimiters or fences around the text are stripped. Text that
 * still contains the call's nonce was copied from the prompt, and is rejected. So is a response
 * whose object or delimiters lack that nonce.
 *
 * A draft with several fields is stored as one string, with a blank line between fields, so that
 * the checks, the critic and the refiner all use the same byte offsets.
 */
#ifndef LOOP_ANSWER_H
#define LOOP_ANSWER_H

#include "job/profile.h"

struct call;	/* loop/step.h */
struct history; /* loop/history.h */

/* The byte range of a named field within a draft. */
struct field {
	struct str name;
	int64_t at, n;
};

struct answer {
	struct str text;
	const struct field *field; /* the profile's fields; it may have none */
	int n_field;
	int64_t confidence_permille; /* -1: the response has no number from 0 to 1 */
	bool is_shortened;	     /* the response has ANSWER_SHORTENED and the nonce */
};

/* How a refiner confirms that it dropped most of the text on request; see loop/refinement.h. */
#define ANSWER_SHORTENED "SHORTENED "

struct str field_text(const struct field *, struct str whole);
/* Returns the field @name, or the whole text if there are no fields. */
struct str answer_part(const struct answer *, struct str name);
/* Returns the span of the field "subject"; n is 0 if there is no such field. */
struct span subject_of(const struct field *, int n_field);

/* Joins one string per entry of format_parts() into a draft, allocated in @a. */
void answer_join(struct arena *a, const struct profile *, const struct str *text,
		 struct answer *out);

/* Returns the column `fields` of a draft or an output, in @a; absent if there are no fields. */
struct str answer_spans_json(struct arena *a, const struct field *, int n_field);

/* Writes the text as the member @text_key and, if it has fields, these as @fields_key. */
void answer_put(struct json_out *, const char *text_key, const char *fields_key,
		const struct answer *);

/* Parses a draft into the history's arena. Returns false if a part is missing, blank or
 * ambiguous. */
bool answer_read(const struct history *, const struct call *, struct str response,
		 struct answer *out);

/* Parses the edits for spans 1 to @n into edit[0] to edit[n - 1], in the history's arena. A missing
 * or conflicting edit is left absent. Returns false if the response has the wrong format. */
bool answer_read_edits(const struct history *, const struct call *, struct str response,
		       struct str *edit, int n);

#endif
