/*
 * core/check/text/language.h - detects the language of a text, like langdetect 1.0.9.
 *
 * The method is naive Bayes over strings of 1 to 3 characters (Nakatani Shuyo, "Language Detection
 * Library", 2010). NOTICE names the source of the frequencies in language.data.
 *
 * langdetect samples the strings at random, so it can answer differently from run to run. We use a
 * fixed sequence, and sample until one language leads clearly. That gives the answer that
 * langdetect gives most often.
 */
#ifndef CHECK_TEXT_LANGUAGE_H
#define CHECK_TEXT_LANGUAGE_H

#include "base/core/arena.h"
#include "base/core/str.h"

enum { LANGUAGE_CHARACTERS_MAX = 10000 }; /* the rest of a text is ignored */

/* Returns the code of language @i, or NULL past the end: ISO 639-1, "zh-cn" or "zh-tw". */
const char *language_at(size_t i);

/* Returns the code of the text's language, or NULL if it has no known letters. */
const char *language_of(struct arena *scratch, struct str text);

#endif
