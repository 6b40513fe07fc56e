/*
 * core/check/view.h - what a reader gets from a draft that has Markdown, and where it is in the
 * source.
 *
 * A view has the parsed text: escapes and entities are decoded, inline markup is gone, and lists
 * have the numbers that are displayed. Headings, lists, tables and code blocks keep their usual
 * signs. Link targets follow the text, so that a link cannot split a word.
 */
#ifndef CHECK_VIEW_H
#define CHECK_VIEW_H

#include "core/check/figure.h"

enum view_kind {
	VIEW_ALL,     /* the text, and the targets and titles of links and images */
	VIEW_VISIBLE, /* without titles and the targets of images, which a reader may never see */
	VIEW_CODE,    /* VIEW_ALL, with backticks around code spans and the languages of blocks */
	VIEW_MARKUP,  /* the visible text and link targets within the source's markup */
	VIEW_SOURCE,
	N_VIEW_KINDS
};

/* The parts of a text that are Markdown documents, in order. The rest is plain text. */
struct markdown_parts {
	const struct span *span;
	int n;
};

struct view {
	struct str text, source;
	const struct span *target; /* the link targets in `text`; none in the last two kinds */
	int n_target;
	const struct view_run *run; /* private */
	size_t n_run;
};

/* Returns a view in @a. A part that markdown_walk() refuses stays as it is, and job/output.h
 * keeps such a draft from being released. */
struct view view_of(struct arena *a, struct str source, struct markdown_parts, enum view_kind);

/* Returns the bytes of the source that a span of the view's text comes from. */
struct span view_source_span(const struct view *, struct span);

/* Returns where the view's text has these numbers of its source, in @a. */
struct json_numbers view_numbers(struct arena *a, const struct view *, struct json_numbers);

/* Whether all of a span of the view's text, which is not empty, is in code spans or blocks. */
bool view_is_code(const struct view *, struct span);

/* Whether byte @at of the view's text is in a fenced block that names a programming language. */
bool view_is_program(const struct view *, int64_t at);

/* Returns the figures of the view's text with the spans and the order of the source, in @a. */
struct figures view_source_figures(struct arena *a, const struct view *, struct figures);

#endif
