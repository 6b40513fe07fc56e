/*
 * base/text/suggest.h - finds the closest match for a misspelled word, for "did you mean ...?".
 *
 *	struct suggest s = {.wanted = STR_OF("brokrs")};
 *	suggest_offer(&s, STR_OF("brokers"));
 *	suggest_offer(&s, STR_OF("group"));
 *	if (s.best.p) ...
 */
#ifndef BASE_SUGGEST_H
#define BASE_SUGGEST_H

#include "base/core/str.h"

struct suggest {
	struct str wanted;
	struct str best; /* borrowed from a candidate; absent if none was close enough */
	size_t distance; /* the edit distance between wanted and best */
};

/* Keeps @word if it is the closest so far, and close enough: one edit away, or at most one for
 * every three bytes of the wanted word. Words of over 100 bytes are ignored. */
void suggest_offer(struct suggest *, struct str word);

#endif
