/*
 * core/loop/disputed.h - what has become of a disputed issue. The loop itself follows only passages
 * (loop/objection.h), but people are shown issues.
 */
#ifndef LOOP_DISPUTED_H
#define LOOP_DISPUTED_H

#include "core/loop/history.h"

/* Returns the critic's last issue on an objection's words: the one that is disputed, or one that it
 * raised with its ruling. Returns NULL if a question has none. */
const struct issue *objection_issue(const struct history *, const struct objection *);

/* Whether all the words of this critique's issue were disputed, and then cleared in any draft. An
 * issue whose snippet occurs twice is not cleared if the refiner has edited one occurrence. */
bool issue_is_cleared(const struct history *, const struct critique *, const struct issue *);

/* Whether the issue was made from a ruling, and has nothing else to say. */
bool issue_is_ruling(const struct history *, const struct issue *);

#endif
