/*
 * base/json/outline.h - lays out a JSON text for people, much like YAML, and leaves nothing out:
 *
 *	model: "small"
 *	messages:
 *	  - role: "user"
 *	    content:
 *	      | A long string is a block of text,
 *	      | with real line breaks.
 *	usage: {"in":9,"out":2}
 *
 * A string that contains a JSON object, as a model's answer does, is laid out too, and is marked
 * "(JSON)". An input that is not a JSON object or array becomes a single block, unchanged.
 */
#ifndef BASE_OUTLINE_H
#define BASE_OUTLINE_H

#include "base/core/arena.h"

/* Neither string is escaped for a terminal or for HTML. */
struct outline_line {
	int indent;	   /* in columns */
	struct str label;  /* has no line feed; absent if the block is the whole input */
	struct str block;  /* the text below the label; may be absent */
	bool is_in_string; /* it is below a "(JSON)" */
	struct outline_line *next;
};

/* Returns the first of at least one line. They are in @a, and may borrow @text. */
const struct outline_line *json_outline(struct arena *a, struct str text);

#endif
