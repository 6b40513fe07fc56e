/*
 * ui/ranking.h - scores the paragraphs or sentences of a text by the words that they share with a
 * claim. A high score does not mean that they support it.
 */
#ifndef UI_RANKING_H
#define UI_RANKING_H

#include "base/core/arena.h"

enum ranking_unit { RANK_PARAGRAPHS, RANK_SENTENCES };

/* Indexes @text, in @a. */
struct ranking *ranking_new(struct arena *a, struct str text, enum ranking_unit);

/* Scores every unit anew. @focus is the part of @claim that counts twice, and may be empty. Returns
 * the number of steps that this took. */
int64_t ranking_score(struct ranking *, struct str claim, struct str focus);

/* Returns the first unit with the highest score, or an empty span if none shares a word. */
struct span ranking_best(const struct ranking *);

/* Returns the score of the unit that has byte @at, or 0. */
double ranking_at(const struct ranking *, int64_t at);

#endif
