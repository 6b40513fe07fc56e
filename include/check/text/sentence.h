/*
 * check/text/sentence.h - sentence boundaries, as used by both checks and edits.
 *
 * A sentence ends
 *	- after a line break,
 *	- after . ! or ? before a space, a line break or the end of the text,
 *	- after ! or ? next to a Chinese or Japanese character, since those scripts have no spaces,
 *	- after 。 ｡ ！ ？ or ．, except for the decimal point in ３．５.
 *
 * Abbreviations get no special treatment, so "Dr." ends a sentence.
 */
#ifndef CHECK_TEXT_SENTENCE_H
#define CHECK_TEXT_SENTENCE_H

#include "base/str.h"

/* Whether the code point is a period, an exclamation mark or a question mark. */
bool sentence_is_stop(int32_t c);

/* Whether a sentence ends just before byte @at. Runs in constant time. */
bool sentence_ends_at(struct str text, size_t at);

#endif
