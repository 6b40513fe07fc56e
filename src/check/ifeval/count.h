/*
 * check/ifeval/count.h - counts things in a text exactly as IFEval's reference evaluator does
 * (Zhou et al. 2023, arXiv 2311.07911), odd cases included. Each count takes linear time.
 */
#ifndef CHECK_IFEVAL_COUNT_H
#define CHECK_IFEVAL_COUNT_H

#include "base/arena.h"
#include "base/text.h"

/* The caller sets the first four members, and `at` to -1. */
struct count {
	struct arena *scratch;
	struct str text;
	struct str word;   /* for the counts that need one */
	int64_t max;	   /* the most hits that are allowed */
	int64_t n;	   /* the hits so far */
	int64_t at, len;   /* the bytes of the first hit beyond max */
	const char *fault; /* why the text cannot be counted, or NULL */
};

/* Runs of letters, numbers and '_'. So "don't" and "3.5" are two words each. */
void count_words(struct count *);
/* Sentences and words in capitals, as punkt.h defines them. */
void count_sentences(struct count *);
void count_capitals(struct count *);
/* `word` in any case, also inside longer words. */
void count_word(struct count *);
/* The ASCII letter `word`, in any case. */
void count_letter(struct count *);
/* Parts between "***". An empty part is a fault, except at the start and the end. */
void count_paragraphs(struct count *);
/* Spans from '[' to the next ']' of the same line. */
void count_placeholders(struct count *);
/* Lines that begin with '-' or with a single '*'. */
void count_bullets(struct count *);
/* *x* and **x**, within one line and not blank. */
void count_highlights(struct count *);
/* `word`, at most one white space, and a digit. */
void count_sections(struct count *);

/* Maps the bytes [at, at + n) of @folded, which is text_ignore_case(@text), back to @text. */
void count_locate(struct str text, struct str folded, size_t at, size_t n, int64_t *out_at,
		  int64_t *out_n);

#endif
