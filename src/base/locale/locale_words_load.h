/*
 * base/locale/locale_words_load.h - what the files that fill in a vocabulary share.
 */
#ifndef BASE_LOCALE_WORDS_LOAD_H
#define BASE_LOCALE_WORDS_LOAD_H

#include "base/locale/locale_words.h"
#include "locale_icu.h"

#define IGNORE_ERROR (&(UErrorCode){U_ZERO_ERROR})

struct loader {
	struct arena *arena, *scratch;
	struct vocabulary *vocabulary;
	const char *id;
	UChar text[UTF16_MAX]; /* the latest result from ICU */
};

/* ---- locale_words.c ---- */

/* Adds a word with @word's form, value and names. A spelling that is already known keeps its value,
 * unless that is a set of bits or names, which is then extended. */
void vocabulary_add(struct arena *, struct vocabulary *, enum word_kind, struct str spelling,
		    struct word word);

/* ---- locale_words_load.c ---- */

/* Fills in an empty vocabulary from ICU's data for a locale ID such as "pt_BR". */
void vocabulary_load(struct arena *, struct vocabulary *, const char *id);

/* Converts what ICU has written to l->text. @n is the length that it returned. */
struct str loader_result(struct loader *, int32_t n);

/* Adds a word, and its stem if the language inflects. */
void loader_add(struct loader *, enum word_kind kind, struct str spelling, struct word word);

/* Splits a sample such as "US$ 12 Mio." at its digits, and returns their value. */
int sample_split(struct str sample, struct str *before, struct str *after);

/* ---- locale_words_numerals.c ---- */

/* Adds the numbers in words, and the parts that larger ones are made of. */
void loader_add_numerals(struct loader *);

/* ---- locale_words_time.c ---- */

/* Sets the order of a date's fields, and adds the words between them. */
void loader_add_patterns(struct loader *);

/* Adds the months, weekdays and day periods. */
void loader_add_calendar(struct loader *);

/* Readers know the months of their language's other regions too: "Jänner", "تشرين الثاني". */
void loader_add_regional_months(struct loader *);

/* Adds the current era of each calendar that the region uses and that has Gregorian months. */
void loader_add_eras(struct loader *);

/* ---- locale_words_periods.c ---- */

/* Adds "tomorrow", "next month" and the like. */
void loader_add_relative_dates(struct loader *);

/* Adds the words for periods that ICU lacks, in all languages at once. */
void loader_add_shared_periods(struct loader *);

#endif
