/*
 * core/loop/refine/repair.h - repairs a draft that fails a hard check, before anything else reads
 * it.
 *
 * A repair is a refinement (loop/refinement.h) whose issues are the failed hard checks. It has its
 * own short prompt, and its result is kept only if it is closer to passing, or is no worse apart
 * from a date that cannot be proved. After a discarded repair, the next one is a fresh draft, as
 * long as nothing in the draft has to be preserved. If it changed only formulas, the writer is told
 * why they were refused instead.
 */
#ifndef LOOP_REFINE_REPAIR_H
#define LOOP_REFINE_REPAIR_H

#include "core/loop/refinement.h"

/* Estimates how many characters must change before all hard checks pass; 0 if they do. */
int64_t repair_distance(const struct draft *);

/* Plans the next repair of a draft that fails a hard check, in the history's arena. Its origin is
 * ORIGIN_regenerated if the generator is to write a fresh draft. */
struct refinement *repair_plan(const struct history *, const struct draft *);

/* Whether one more repair might help, if the limits allowed it: the latest draft comes from a
 * repair and still fails a hard check. The history must have a draft. */
bool repair_is_promising(const struct history *);

/* Returns the call that carries out the plan, without its number, nonce and limits. */
struct call repair_call(const struct refinement *);

/* Like refinement_apply(). Returns the defects for which the repair is discarded, or none if its
 * result is kept. */
struct defects repair_apply(const struct history *, struct refinement *, const struct call *,
			    struct str response, struct refinement_result *out);

#endif
