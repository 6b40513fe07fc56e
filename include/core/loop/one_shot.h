/*
 * core/loop/one_shot.h - what one-shot mode would have made of a job's responses.
 *
 * This is the control that `report` compares the loop with. Both modes make the same calls until
 * there is a first draft, so the control needs no calls of its own.
 */
#ifndef LOOP_ONE_SHOT_H
#define LOOP_ONE_SHOT_H

#include "core/loop/history.h"

/* Marks the step after which one-shot mode would call no model. @draft is the draft that it would
 * judge, or NULL if it would have none. Only a job's first call of this function has an effect. */
void one_shot_end(struct history *, const struct draft *draft);

/* Whether one-shot mode would have released the job's output without a review. */
bool one_shot_passes(const struct history *);

#endif
