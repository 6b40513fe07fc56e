/*
 * check/link_char.h - reads characters the way a browser reads an address, for link.c.
 */
#ifndef CHECK_LINK_CHAR_H
#define CHECK_LINK_CHAR_H

#include "base/str.h"

#include <ctype.h>

/* A label of a host never mixes the two kinds of letters. That is how a link ends in languages that
 * put no space after it, while a Cyrillic look-alike stays inside. */
enum char_class {
	CHAR_BREAK,    /* whitespace, ASCII and sentence punctuation, or the end of the text */
	CHAR_SYMBOL,   /* emoji and anything else that is in no other class */
	CHAR_ALPHABET, /* digits, and Latin, Greek, Cyrillic and Armenian letters */
	CHAR_SCRIPT,   /* letters of all other scripts */
	CHAR_INVISIBLE,
};

struct link_char {
	int32_t c; /* in ASCII if it is a variant of an ASCII character; 0 at the end of the text */
	enum char_class class;
	bool is_variant;
	size_t end; /* the offset of the next character */
};

struct link_char link_char_beyond_ascii(struct str text, size_t at);

/* Returns the first visible character at or after byte @at. */
static inline struct link_char link_char_at(struct str text, size_t at)
{
	if (at >= text.n)
		return (struct link_char){.end = text.n};

	const unsigned char c = (unsigned char)text.p[at];

	if (c >= 0x80)
		return link_char_beyond_ascii(text, at);
	return (struct link_char){c, isalnum(c) ? CHAR_ALPHABET : CHAR_BREAK, .end = at + 1};
}

#endif
