/*
 * loop/prompt/figure_lists.h - the lists of figures in the critic's prompt.
 *
 * Both quote the draft, so the caller must fence them. Each item is on one line.
 */
#ifndef LOOP_PROMPT_FIGURE_LISTS_H
#define LOOP_PROMPT_FIGURE_LISTS_H

#include "loop/step.h"

/* Lists each derived figure once, with its number and the words around its first occurrences. */
void list_derived_figures(const struct draft *, struct buf *out);

/* Lists the figures and values that the rewrite which produced this draft has dropped. */
void list_lost_figures(const struct draft *, struct buf *out);

#endif
