/*
 * ui/long_sources.h - shows sources that were read in parts, or that are too long for a page.
 */
#ifndef UI_LONG_SOURCES_H
#define UI_LONG_SOURCES_H

#include "job_view.h"

/* Whether pages show only parts of the job's sources, and link to pages/source.c for the rest. */
bool sources_are_long(const struct job_spec *);

/* Numbers the pages of a source while it is shown from front to back. Set only `source`. */
struct page_marks {
	const struct source *source;
	int64_t counted, n_before, shown;
	enum { PAGES_UNKNOWN, PAGES_NONE, PAGES_SOME } pages;
};

/* Returns the page of byte @at, or 0 if it has returned that before, or the source has no pages. */
int64_t page_mark_at(struct page_marks *, int64_t at);

/* Returns an offset at or shortly before @at where @text can be cut, if possible between words. */
int64_t long_sources_cut(struct str text, int64_t at);

/* Like split_run(), for the excerpts of a source that begins at @offset in the run's text. */
bool long_sources_split_run(struct span *run, const struct source *, int64_t offset);

/* Adds `pieces`, the data of source_pieces.html, for a @span of the source. */
void long_sources_put_pieces(struct template_data *out, struct page_marks *, struct span span);

/* Adds the data of long_sources.html and kept_excerpts.html. */
void long_sources_put(struct ui_request *, const struct job_view *);

#endif
