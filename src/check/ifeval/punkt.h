/*
 * check/ifeval/punkt.h - finds English sentences and words in capitals as NLTK 3.9 does, because
 * IFEval's reference uses NLTK. All other code uses check/text/sentence.h.
 *
 * The method is Punkt (Kiss and Strunk 2006, "Unsupervised multilingual sentence boundary
 * detection"). A sentence can end at '?' and '!', and at a '.' that is not part of an abbreviation,
 * an initial or an ellipsis. White space or punctuation must follow. Closing quotes and brackets
 * belong to the sentence before them.
 *
 * A line break is only white space. So a heading without a stop joins the next sentence, the "1."
 * of a list is a sentence of its own, and a Japanese text is a single sentence.
 *
 * Punkt also knows the usual case of 20,000 words. We leave that table out, which moves a boundary
 * in about one text of a hundred. All functions take linear time.
 */
#ifndef CHECK_IFEVAL_PUNKT_H
#define CHECK_IFEVAL_PUNKT_H

#include "base/str.h"

struct piece {
	size_t from, to;
};

/* An iterator over the sentences of a text. It looks one piece ahead, because the closing quotes at
 * the start of a piece belong to the sentence before. */
struct punkt {
	struct str text;
	size_t at;	    /* the next byte to look at */
	size_t chunk;	    /* the start of the run without white space that holds `at` */
	struct piece ahead; /* the piece that has not been given yet */
	size_t next_from;   /* the start of the piece after that */
	bool is_last;	    /* `ahead` is the last piece */
	bool is_done;	    /* the last piece has been given */
};

struct punkt punkt_begin(struct str text);
/* Gives the next sentence, which points into the text. Returns false if there is none. */
bool punkt_next(struct punkt *, struct str *out);

/* Counts the tokens of word_tokenize() that have an upper-case letter and no lower-case one, such
 * as "U.S." and "COVID-19". "DON'T" is two tokens: "DO" and "N'T". */
int64_t punkt_capitals(struct str sentence);

#endif
