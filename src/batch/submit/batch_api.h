/* batch/submit/batch_api.h - what --batch-api saves, and how long it takes. */
#ifndef BATCH_SUBMIT_BATCH_API_H
#define BATCH_SUBMIT_BATCH_API_H

#include "budget.h"

/* The jobs that use `batch_api`, or if none does, those that could. */
struct batch_api {
	const struct budget *budget; /* set by batch_api_check_rounds() */
	bool is_chosen;
	int64_t n_jobs;
	int64_t n_urgent; /* they ask for it, but must run live because of not_after */
	int64_t micro_usd, live_micro_usd;	/* probable, of all new jobs */
	int64_t n_reserving, reserve_micro_usd; /* the first drafts in provider batches */
	int64_t n_refinements;			/* that the first drafts will probably need */
	struct batch_demand *demands;		/* one for each batch */
	const struct batch_demand *slowest;	/* NULL: no batch has a budget */
};

/* Sets `batch_api` in the line's job and message, unless the line has that member. */
void batch_api_apply(struct arena *, struct job_line *);
void batch_api_add(struct run *, struct batch_api *, struct share *, const struct job_line *);
/* Call this for each share, after all jobs were added. */
void batch_api_add_share(struct batch_api *, const struct share *);
/* Forecasts the rounds of each batch that has a budget, and raises budget->enough_micro_usd to suit
 * them. Fails if one needs too many, unless this is a dry run. */
void batch_api_check_rounds(struct run *, struct batch_api *, struct budget *budget);
void batch_api_describe(const struct batch_api *, struct buf *lines);
void batch_api_put(const struct batch_api *, struct json_out *);

#endif
