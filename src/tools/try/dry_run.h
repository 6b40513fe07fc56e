/*
 * tools/try/dry_run.h - takes each job only as far as its first prompt.
 */
#ifndef TOOLS_TRY_DRY_RUN_H
#define TOOLS_TRY_DRY_RUN_H

#include "base/core/memo.h"
#include "batch/control/kinds.h"

struct dry_run {
	int64_t n_first;      /* this many jobs are printed */
	bool shows_each_kind; /* and also the first of each kind that those lack */

	struct memo *memo; /* of system messages */
	struct terminal first_prompt;
	int64_t n_printed;
	int64_t n_stopped; /* they would end before their first call */
};

/* Checks the job's first step, and prints its values if it is one of the first. @kinds has already
 * counted the job. Allocates in @a. */
void try_dry_run(struct dry_run *, struct arena *a, const struct kinds *kinds, struct str title,
		 struct job_line *);

#endif
