/*
 * check/citations.h - which sources a text cites, as the check `citations` reads its brackets.
 */
#ifndef CHECK_CITATIONS_H
#define CHECK_CITATIONS_H

#include "check/job_spec.h"

/* Returns those of the @n sources that @text cites. Only their ids are read. With @is_next_only,
 * it stops after the first bracket or row of brackets with an id, or at the end of the line. */
source_set citations_find(struct str text, const struct source *, int n, bool is_next_only);

#endif
