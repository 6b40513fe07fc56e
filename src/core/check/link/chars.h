/*
 * core/check/link/chars.h - reads characters and words the way a browser reads an address.
 */
#ifndef CHECK_LINK_CHARS_H
#define CHECK_LINK_CHARS_H

#include "base/text/text.h"
#include "core/check/link.h"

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

static inline struct link_char peek(const struct link_finder *f, size_t at)
{
	return link_char_at(f->text, at);
}

static inline bool is_among(struct link_char ch, const char *ascii)
{
	return ch.c > 0 && ch.c < 0x80 && strchr(ascii, ch.c);
}

static inline bool is_letter(struct link_char ch)
{
	return ch.class == CHAR_ALPHABET || ch.class == CHAR_SCRIPT;
}

static inline bool is_ideographic_period(struct link_char ch)
{
	return ch.c == U'。' || ch.c == U'｡';
}

static inline struct str folded(struct link_finder *f, size_t from, size_t to)
{
	return text_fold(f->arena, str_sub(f->text, from, to - from));
}

/* Returns the end of the letters of one class at @at, which the characters of @joiners may join. */
static inline size_t word_end(const struct link_finder *f, size_t at, const char *joiners)
{
	struct link_char ch = peek(f, at);
	const enum char_class class = ch.class;

	if (!is_letter(ch))
		return at;
	for (; ch.class == class || is_among(ch, joiners); ch = peek(f, ch.end)) {
		if (ch.class == class)
			at = ch.end;
	}
	return at;
}

/* Returns the offset after @lowercase if the text has it at @at, in either case. */
static inline size_t skip(const struct link_finder *f, size_t at, const char *lowercase)
{
	size_t end = at;

	for (; *lowercase; lowercase++) {
		const struct link_char ch = peek(f, end);

		if (ch.c >= 0x80 || tolower(ch.c) != *lowercase)
			return at;
		end = ch.end;
	}
	return end;
}

#endif
