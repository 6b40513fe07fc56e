/*
 * loop/anchor.h - finds the span in a draft that an issue's snippet quotes.
 *
 * Models do not always quote exactly. The span of a snippet is
 *
 *  1. the first exact match, preferring one of whole words;
 *  2. otherwise, for a snippet of at most 4,000 bytes, the first loose match. A loose match ignores
 *     whitespace and Unicode normalization, treats all quotation marks, apostrophes and dashes as
 *     equal, and allows quotation marks around the snippet that are not in the draft.
 *
 * An issue with a blank snippet applies to the whole text. An issue whose snippet is not found is
 * unanchored: it keeps the draft from passing, but is not sent to the refiner.
 */
#ifndef LOOP_ANCHOR_H
#define LOOP_ANCHOR_H

#include "loop/critique.h"

/* Sets `at` and `n` of each issue; `at` is -1 for a whole-text or unanchored issue. */
void anchor_issues(struct str draft, struct issue *issue, int n);

bool issue_is_unanchored(const struct issue *);

/* Widens a span to whole sentences, by at most 500 bytes on each side, and trims whitespace. A
 * check flags a single word, but the refiner may have to rewrite the sentence around it. */
struct span anchor_sentence(struct str text, struct span span);

/* Counts the unanchored issues whose severity is at least @severity. */
int anchor_missing(const struct critique *, int64_t severity);

#endif
