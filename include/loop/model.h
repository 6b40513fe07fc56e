/*
 * loop/model.h - tells whether two ids name the same model.
 */
#ifndef LOOP_MODEL_H
#define LOOP_MODEL_H

#include "loop/profile.h"

/*
 * Whether @id, as a reply gives it, names this model or a dated version of it.
 * "gpt-5.4-2026-03-05" is "gpt-5.4", but "gpt-5.4-mini" is not. Prefixes such as "models/" and
 * "openai/" are ignored. False if either id is absent.
 */
bool model_is(const struct model *, struct str id);

/* Whether two rows ask the same model, whatever their names, providers and letter case. */
bool model_same(const struct model *, const struct model *);

#endif
