/*
 * core/check/text/excerpt.h - prepares the changes to a text for a person to read.
 */
#ifndef CHECK_TEXT_EXCERPT_H
#define CHECK_TEXT_EXCERPT_H

#include "core/check/text/similarity.h"

/* Returns the start of @text, up to a line break or the last whole word that fits. */
struct str excerpt_start(struct str text, size_t bytes_max);
/* Returns the end of @text, from a line break or the first whole word that fits. */
struct str excerpt_end(struct str text, size_t bytes_max);

/* Like diff_words(), but changes with only spaces, commas or periods between them become one
 * deletion and one insertion, because a rewritten sentence or number is unreadable in pieces. */
const struct diff *diff_phrases(struct arena *a, struct str before, struct str after, int *n);

#endif
