/*
 * base/markdown.h - GitHub Flavored Markdown (https://github.github.com/gfm/), with cmark-gfm.
 *
 * Tables and strikethrough are the only extensions. The text may be hostile, but is valid UTF-8.
 * All functions are thread-safe.
 */
#ifndef BASE_MARKDOWN_H
#define BASE_MARKDOWN_H

#include "base/arena.h"
#include "base/buf.h"

/* Returns an HTML fragment in @a. Raw HTML appears as text, an image as its description, and a link
 * with a scheme such as javascript: has no target. */
struct str markdown_to_html(struct arena *a, struct str text);

/* Returns a parser with our extensions, which the caller frees. Hostile text can be slow. */
struct cmark_parser *markdown_parser_new(void);

/* The place of a value in fixed Markdown text, such as a template. */
struct markdown_place {
	struct str before, after; /* the fixed text on its line */
	bool in_code_block;
};

/* Appends @value so that it is displayed as it is, and adds no markup. If @is_link, it is a URL or
 * an email address, and becomes an autolink where it stands alone. It grows sixfold at most. */
void markdown_escape(struct buf *out, struct str value, bool is_link, struct markdown_place);

#endif
