/*
 * base/locale_words_load.h - what locale_words.c and locale_words_load.c share.
 */
#ifndef BASE_LOCALE_WORDS_LOAD_H
#define BASE_LOCALE_WORDS_LOAD_H

#include "base/locale_words.h"

/* Adds a word with @word's form, value and names. A spelling that is already known keeps its value,
 * unless that is a set of bits or names, which is then extended. */
void vocabulary_add(struct arena *, struct vocabulary *, enum word_kind, struct str spelling,
		    struct word word);

/* Fills in an empty vocabulary from ICU's data for a locale ID such as "pt_BR". */
void vocabulary_load(struct arena *, struct vocabulary *, const char *id);

#endif
