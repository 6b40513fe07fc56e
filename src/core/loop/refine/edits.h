/*
 * core/loop/refine/edits.h - the steps between reading the refiner's response and checking the
 * result.
 */
#ifndef LOOP_REFINE_EDITS_H
#define LOOP_REFINE_EDITS_H

#include "core/loop/refinement.h"

/* Returns the non-empty @edit for @span without the words that it copies from around the span, in
 * the form that fits between them. The result borrows from @edit, or is allocated in @a. */
struct str edit_fit(struct arena *a, const struct draft *, const struct edit_span *span,
		    struct str edit);

/* Builds the draft with edit[i] in span i, in @a. An absent edit leaves its span as it is. The
 * draft has not been checked. */
struct draft edits_splice(struct arena *a, const struct refinement *, const struct str *edit);

/* The same for a typed draft. The one edit of a rewrite is the JSON. */
struct draft edits_rebuild(struct arena *a, const struct refinement *, const struct str *edit);

/* Returns what the @edit of a span for which edit_span_is_value() holds puts there: the value's
 * JSON, the new items or members without brackets, or an empty string if it removes the value. The
 * result is absent if the edit changes nothing. */
struct str value_edit_json(struct arena *a, const struct refinement *, const struct edit_span *,
			   struct str edit);

/* The same for an edit that leaves nothing of a value. One that the schema requires stays. */
struct str value_emptied(const struct refinement *, const struct json_node *);

/* Whether any span of the issue has an edit. */
bool edits_address(const struct refinement *, const struct str *edit, const struct issue *);

/* Sets the objections of *out to those that count in the JSON object @response, which may be NULL.
 * A span with new text in edit[] is not disputed, and a disputed one loses an empty edit. Sets
 * lacks_quote[i] if span i has a dispute that quotes nothing from the job's data. */
void objections_read(const struct history *, const struct refinement *, const struct json *response,
		     struct str *edit, bool *lacks_quote, struct refinement_result *out);

/* Counts the @n objections of one response, and closes the disputed spans. */
void refinement_take_objections(struct refinement *, const struct objection *, int n);

#endif
