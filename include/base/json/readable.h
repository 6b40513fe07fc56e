/*
 * base/json/readable.h - describes a tree of values, and its changes, to people:
 *
 *	title: Desk lamp
 *	bullets[0]: A value with several lines
 *	  continues with an indent.
 *	size.width: 12.50
 *	size.code: "12"
 *	tags: (none)
 *
 * All results are in @a. Keys and values are not escaped for a terminal or for HTML.
 */
#ifndef BASE_JSON_READABLE_H
#define BASE_JSON_READABLE_H

#include "base/json/tree.h"

/* Whether @node is a string that could be taken for another value, such as "null", "12" or "[]".
 * It is then shown in quotation marks, but its text is not escaped, so that spans still fit. */
bool json_needs_quotes(struct arena *a, const struct json_node *node);
/* Returns the text of @node, in quotation marks if it needs them. */
struct str json_readable_scalar(struct arena *a, const struct json_node *node);

/* Returns @node and its descendants as above, without a final line break. */
struct str json_readable(struct arena *a, const struct json_node *node);
/* The same for a whole tree. Turns each @mark in the flat text into a span of the result, which is
 * empty for a value without a text. */
struct str json_readable_marked(struct arena *a, const struct json_node *root, struct span *mark,
				int n_mark);

/* Returns @words in quotes, after the path of the value at byte @at of the flat text. A container's
 * part is no text, so it gives only the path, and a number, a boolean or null gets no quotes.
 * There is no path if @root is NULL or @at negative. */
struct str json_readable_quote(struct arena *a, const struct json_node *root, int64_t at,
			       struct str words);

/* One of the two is NULL for an item or a member that was added or removed. */
struct json_change {
	const struct json_node *before, *after;
	const struct json_node *parent; /* in the later tree; NULL for the root */
	int index;			/* the place there, among the parent's children */
};

/* Returns the *n smallest values in which two trees differ. The order of members does not count. */
const struct json_change *json_changes(struct arena *a, const struct json_node *before,
				       const struct json_node *after, int *n);

/* Returns one line, such as `category: "Lamps" → "Lighting"` or `bullets[3] added: "Dimmable"`. */
struct str json_readable_change(struct arena *a, const struct json_change *);

#endif
