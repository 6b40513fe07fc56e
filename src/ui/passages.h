/*
 * ui/passages.h - quotes the parts of a text that were changed or flagged, with a little context.
 */
#ifndef UI_PASSAGES_H
#define UI_PASSAGES_H

#include "core/check/text/similarity.h"
#include "core/job/profile.h"
#include "request.h"

/* Ends *run at the first edge of @span inside it, and returns whether @span covers what is left.
 * A page splits a text by passing each of its spans for each run, so the spans may overlap. */
static inline bool split_run(struct span *run, struct span span)
{
	const int64_t edge = span.at <= run->at ? span_end(span) : span.at;

	if (edge > run->at && edge < span_end(*run))
		run->n = edge - run->at;
	return span.at <= run->at && edge > run->at;
}

/* A typed text is given as its JSON, with marks in its flat text, and is quoted with its keys. */
enum text_form { TEXT_PLAIN, TEXT_MARKDOWN, TEXT_TYPED };

enum text_form passages_form_of(const struct profile *);

/* Each adds the member @key for passages.html: {runs, is_long, is_abridged}. A run is {kind, run},
 * and a flagged one also has the `mark` that it stands for. Markdown has `markdown` in place of
 * `runs`, and is abridged to whole blocks. */

/* Adds null if a text is absent, or if they are equal. */
void passages_put_changes(struct ui_request *, struct template_data *out, const char *key,
			  enum text_form, struct str before, struct str after);
/* The same for a narrow column. A block of Markdown can be higher than the screen, so this quotes
 * only the words around each change. */
void passages_put_brief_changes(struct ui_request *, struct template_data *out, const char *key,
				enum text_form, struct str before, struct str after);
/* @marks is an array of {at, length} in bytes, sorted by `at`. Without marks, an abridged text is
 * its beginning. */
void passages_put_marks(struct ui_request *, struct template_data *out, const char *key,
			enum text_form, struct str text, const struct json *marks,
			bool may_abridge);

/* An insertion, or the empty place of a deletion. */
struct placed_change {
	struct span span;
	struct str deleted;
};

struct placed_changes {
	struct placed_change *change; /* ascending, without overlaps */
	int n;
};

/* Places the @n runs of a diff with @before in the later text. The result is in @a. */
struct placed_changes passages_place_changes(struct arena *a, enum output_format, struct str before,
					     const struct diff *run, int n);

#endif
