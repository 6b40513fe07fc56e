/*
 * ui/sources.h - finds the passages of a job's data that citations, figures and quotes lead to.
 * The task, the variables and the constraints are shown like sources.
 *
 * A passage has a number from 1, which links use as "#passage-N". 0 stands for none.
 */
#ifndef UI_SOURCES_H
#define UI_SOURCES_H

#include "core/check/citations.h"
#include "job_view.h"

/* The citations are those of the view's text. Allocates in the request. */
struct sources *sources_new(struct ui_request *, const struct job_view *, const struct citations *);

/* Returns the paragraph of the job's @source that best matches the @claim, a span of the text. */
int sources_find_claim(struct sources *, int source, struct span claim);
/* Never leads to a page that is not cited. Returns 0 if the request has used up its steps. */
int sources_find_citation(struct sources *, const struct citation *);

/* Returns a @span of a source's text, which is highlighted if it @has_words. @note may be NULL. */
int sources_show_span(struct sources *, int source, struct span span, bool has_words,
		      const char *note);
/* Returns a passage that shows only the @note. @source is -1 if the note is about none. */
int sources_show_note(struct sources *, int source, const char *note);
/* Returns a note if the source does not have the @page, and otherwise NULL. */
const char *sources_page_fault(struct ui_request *, const struct source *, int64_t page);

/* Returns the figure in the text that it was copied from. One that is neither copied nor computed
 * leads to the source that is cited for it, which may have "$1,931" as "1931.00" or in words. */
int sources_find_figure(struct sources *, const struct draft_figure *);

/* Finds the `quotes` of all objections within @findings, which links use as "#quote-TEXT". */
void sources_find_quotes(struct sources *, const struct json *findings);

/* Adds the data of source_panels.html: each text in which a passage was found. Returns the
 * number of passages. */
int sources_put(struct sources *, struct template_data *out);

#endif
