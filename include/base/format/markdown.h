/*
 * base/format/markdown.h - GitHub Flavored Markdown (https://github.github.com/gfm/), with
 * cmark-gfm.
 *
 * Tables and strikethrough are the only extensions. The text may be hostile, but is valid UTF-8.
 * All functions are thread-safe.
 */
#ifndef BASE_MARKDOWN_H
#define BASE_MARKDOWN_H

#include "base/core/arena.h"
#include "base/core/buf.h"

/* Returns an HTML fragment in @a. Raw HTML appears as text, an image as its description, and a link
 * with a scheme such as javascript: has no target. A text that could take long to parse becomes
 * one code block. A line break within a paragraph is displayed. */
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

/* Turns each "&lt;" of markdown_escape() back into "<", in @a. The result is only for comparing
 * words, where "lt" would count as one. It is not safe to publish. */
struct str markdown_restore_less_than(struct arena *a, struct str text);

enum markdown_piece_kind { MARKDOWN_START, MARKDOWN_END, MARKDOWN_TEXT };

struct markdown_link {
	struct str url, title; /* decoded */
	struct span span;      /* its destination in the source, or else the whole link */
	bool is_image, is_autolink;
};

/* The start or end of an element, or a run of text. */
struct markdown_piece {
	enum markdown_piece_kind kind;
	const char *tag;     /* of an element, as in HTML; "hr" and "br" also have an end */
	const char *align;   /* of a cell: "center", "right" or NULL */
	int first_number;    /* of an "ol" */
	int item_number;     /* of an "li", as it is displayed; -1 for a bullet */
	struct str language; /* of a "pre": the first word after its fence */
	const struct markdown_link *link; /* at the start of a "u" or a "small" */
	int depth;			  /* how many elements enclose it */
	struct str text;
	bool is_html; /* the text is raw HTML */
	/* Where it is in the source; the spans ascend. If text.n equals span.n, the bytes
	 * correspond one to one. An element has the empty span at its start. */
	struct span span;
};

struct markdown_pieces {
	const struct markdown_piece *piece; /* NULL: show the source as plain text instead */
	int n;
};

/*
 * Returns the rendered text in reading order, in @a. Raw HTML is text. A link or an image is a "u"
 * with its text, followed by a "small" with its destination, so that a reviewer can read that.
 * Returns no pieces if the text could take long to parse, or cannot be matched with its source.
 */
struct markdown_pieces markdown_walk(struct arena *a, struct str text);

/* Whether @text displays the same characters and links between @before and @after as it does
 * alone, and they keep the text, links and formatting that they have around a plain word. Returns
 * false if that could take long to find out. */
bool markdown_is_contained(struct str before, struct str text, struct str after);

#endif
