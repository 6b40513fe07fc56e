/*
 * tools/try/input.h - the jobs that a trial reads, and what else the input has.
 */
#ifndef TOOLS_TRY_INPUT_H
#define TOOLS_TRY_INPUT_H

#include "dry_run.h"
#include "io/config/fit.h"
#include "job.h"
#include "tools/try/try.h"

/* What the options name. */
struct trial_source {
	struct str profile_name;       /* the default for jobs; may be absent */
	const struct profile *profile; /* of that name, or NULL */
	const struct mapping *mapping; /* NULL: the input has jobs, not events */
	struct str arm_error;	       /* present if no valid profile has the arm of --arm */
};

struct trial_input {
	struct trial_job *job; /* the valid ones; a dry run only counts them */
	int64_t n_job, n_invalid, n_skipped;
	int64_t n_filtered;	   /* rows */
	int64_t n_untried;	   /* the rest of the file; 0 if that is unknown */
	struct kinds kinds;	   /* with a standard text, it includes the rest of the file */
	struct size_group *groups; /* of its jobs that need a model, and have not ended */
	struct dry_run dry_run;
	struct fit fit; /* only of a dry run */
};

/* Takes the first jobs and counts the others, or passes them all to the dry run. It reports each
 * invalid row. */
struct trial_input try_read_input(struct context *, const struct try_options *,
				  const struct trial_source *);

#endif
