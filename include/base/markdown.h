/*
 * base/markdown.h - GitHub Flavored Markdown (https://github.github.com/gfm/), with cmark-gfm.
 *
 * Tables and strikethrough are the only extensions. The text may be hostile, and must be valid UTF-8.
 * All functions are thread-safe.
 */
#ifndef BASE_MARKDOWN_H
#define BASE_MARKDOWN_H

#include "base/arena.h"

/* Returns an HTML fragment in @a. Raw HTML appears as text, an image as its description, and a link
 * with a scheme such as javascript: has no target. */
struct str markdown_to_html(struct arena *a, struct str text);

#endif
