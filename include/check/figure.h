/*
 * check/figure.h - the figures of a text, and where each of them comes from.
 *
 * A figure is a number, amount, date, time, link, email address, code or phone number. It is copied
 * if the job has the same value, and otherwise derived. The program has no opinion on whether a
 * derived figure is right: the critic must account for it.
 */
#ifndef CHECK_FIGURE_H
#define CHECK_FIGURE_H

#include "base/arena.h"
#include "check/job_spec.h"

enum { DERIVED_FIGURES_MAX = 200 }; /* distinct values in one text; with more, grounding fails */

/* What a derived figure does to the check `grounding`. */
enum derived_policy {
	DERIVED_FAILS,	   /* no critic will account for it */
	DERIVED_TO_CRITIC, /* it passes, unless the check says `derived: never` */
	DERIVED_RECORDED,  /* it always passes, because a reviewer wrote the text */
};

struct figure {
	struct span span; /* bytes of the checked text */
	struct str value; /* a normal form, which is the same for equal figures */
	/* Where it was copied from: "variables.NAME", "sources.ID", "task", "constraints", "issues"
	 * or "profile". Absent if it is derived. */
	struct str source;
};

struct figures {
	const struct figure *figure; /* in reading order */
	int n;
};

/* Returns up to 100 figures and variable values that @before has and @after lacks, each once and as
 * @before writes it. The *n strings are allocated in @a or point into @before. */
const struct str *figures_lost(struct arena *a, const struct job_spec *, struct str before,
			       struct str after, int *n);

#endif
