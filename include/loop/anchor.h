/*
 * loop/anchor.h - finds the span in a draft that an issue's snippet quotes.
 *
 * Models do not always quote exactly. The span of a snippet is
 *
 *  1. the first exact match, preferring one of whole words;
 *  2. else, for a snippet of at most 4,000 bytes, the first loose match. That ignores white space
 *     and Unicode form, and takes all quotation marks, apostrophes and dashes for the same. The
 *     snippet may have a pair of quotation marks around it that the draft lacks.
 *
 * An issue with a blank snippet is about the whole text. An issue whose snippet has no span is
 * unanchored. It blocks a pass, but the refiner is not told of it.
 */
#ifndef LOOP_ANCHOR_H
#define LOOP_ANCHOR_H

#include "loop/critique.h"

/* Sets `at` and `n` of each issue. `at` is -1 if it is about the whole text, or unanchored. */
void anchor_issues(struct str draft, struct issue *issue, int n);

bool issue_is_unanchored(const struct issue *);

/* Widens a span to whole sentences, by at most 500 bytes on each side, without the white space at
 * their ends. A check finds a word, but its refinement may need the sentence. */
struct span anchor_sentence(struct str text, struct span span);

/* How many issues of @severity or more are unanchored. */
int anchor_missing(const struct critique *, int64_t severity);

#endif
