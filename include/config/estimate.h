/*
 * config/estimate.h - what jobs will probably cost when no earlier jobs can tell.
 *
 * The prompts and the prices are real. The length of a response and the share of drafts that are
 * fixed are assumed, and reasoning and caching are left out. `try --dry-run`, `submit` and `rerun`
 * all use these assumptions.
 */
#ifndef CONFIG_ESTIMATE_H
#define CONFIG_ESTIMATE_H

#include "config/job_line.h"
#include "job/response.h"

enum { ESTIMATE_FIXED_ONE_IN = 4 }; /* drafts that get one repair or refinement */

/* In micro-USD, at the list price. */
struct estimate_cost {
	int64_t probable[N_ROLES];
	int64_t worst_draft; /* what a budget reserves for the first call */
};

/* Set it to zero first. */
struct estimate {
	int64_t n_jobs;
	struct estimate_cost sum, last; /* of all jobs, and of the one that was measured last */
	int64_t draft_tokens;		/* the longest that is assumed */
};

/* Renders the job's prompts, and sets the tokens of one call for each of the N_ROLES. */
void estimate_usage(const struct job_line *, struct usage *of_role);

/* Adds a job that does not get the standard text. Rendering is slow, so after the first hundred
 * jobs, each one that is measured stands for a hundred. */
void estimate_add(struct estimate *, const struct job_line *);

/* For printf(), with draft_tokens and ESTIMATE_FIXED_ONE_IN. */
#define ESTIMATE_BASIS                                                                             \
	"from the prompts, assuming drafts of %lld tokens, a fix for 1 in %d, and no reasoning"

#endif
