/*
 * core/check/figure/mention.h - whether a text states a variable's value, in any usual way.
 *
 * This is the opposite question to that of grounding, and doubt goes the other way: a figure counts
 * if one of its interpretations is the value.
 */
#ifndef CHECK_FIGURE_MENTION_H
#define CHECK_FIGURE_MENTION_H

#include "core/check/job_spec.h"
#include "scan.h"

/* A text, which is scanned when a value is first looked for. */
struct mentions {
	struct scanner scanner;
	const struct interpretation *interpretation;
	size_t n_interpretation;

	/* For each kind of word, the distinct values that the text has; NULL until needed. */
	const int *word[N_WORD_KINDS];
	size_t n_word[N_WORD_KINDS];
};

struct mentions mentions_of(struct arena *, const struct vocabulary *, struct str text);

/* Whether the text has this value, in digits or in words: "three", "noon". */
bool mentions_have(struct mentions *, const struct interpretation *);

/* Whether it has a small number in words. */
bool mentions_have_numeral(struct mentions *, int number);

enum { MENTION_BYTES_MAX = 200 }; /* a longer string is a text rather than a value */

enum mention {
	MENTIONED,
	NOT_MENTIONED,
	PERHAPS_MENTIONED, /* its digits are there, in a form that the scanner cannot read */
	MENTIONED_CHANGED, /* see mention_is_changed(); mention_of() never returns it */
	ONLY_VERBATIM, /* no other way to write the value was found, so search for it as it is */
};

enum mention mention_of(struct mentions *, const struct variable *);

/* Whether the text has the variable's number with another sign, or with a currency sign that may be
 * right but that its reader would take for another currency. */
bool mention_is_changed(struct mentions *, const struct variable *);

/* Whether one of the words of a person's name is in the text, in any grammatical case. */
bool name_is_mentioned(const struct scanner *, struct str name);

#endif
