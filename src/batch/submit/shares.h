/* batch/submit/shares.h - the new jobs by profile version, and their estimated cost. */
#ifndef BATCH_SUBMIT_SHARES_H
#define BATCH_SUBMIT_SHARES_H

#include "io/config/estimate.h"

/* The planned jobs of one profile version. */
struct share {
	const struct profile *profile;
	int64_t n_jobs;
	int64_t n_offered, n_chosen; /* those that can use `batch_api`, and that do */
	struct size_group *groups;
	struct estimate_past past; /* of the profile */
	struct share *next;
};

struct shares {
	struct share *first;
	int64_t n_jobs;
	int64_t n_standard;	/* these get the standard text, and are in no share */
	int64_t most_micro_usd; /* the sum of the jobs' limits */
	int64_t probable_micro_usd;
	int64_t n_seen;	      /* the earlier jobs on which the estimate rests */
	int64_t draft_tokens; /* assumed for a profile without earlier jobs; otherwise 0 */
};

#endif
