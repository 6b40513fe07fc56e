/*
 * check/citations.h - which sources a text cites, as the check `citations` reads its brackets.
 */
#ifndef CHECK_CITATIONS_H
#define CHECK_CITATIONS_H

#include "base/core/arena.h"
#include "check/job_spec.h"

/* Returns a flag for each of the @n sources, in @a. Only their ids are read. */
const bool *citations_find(struct arena *a, struct str text, const struct source *, int n);

#endif
