/* batch/submit/budget.h - how far the batch's budget and the daily cap go. */
#ifndef BATCH_SUBMIT_BUDGET_H
#define BATCH_SUBMIT_BUDGET_H

#include "run.h"
#include "shares.h"

struct budget {
	const struct shares *jobs;
	int64_t budget_micro_usd; /* of the batch; ROW_NULL: it has none */
	bool sets_budget;	  /* budget_micro_usd is that of --budget */
	int64_t spent_micro_usd;
	int64_t worst_drafts_micro_usd; /* the sum of the worst cases of the jobs' first calls */
	int64_t reserve_micro_usd;	/* the worst case of the most expensive call */
	int64_t enough_micro_usd;	/* a budget that finishes the jobs, with room to spare */
	int64_t n_covered;		/* jobs that will probably finish within the budget */
	int64_t daily_cap_micro_usd;	/* ROW_NULL: there is none */
	int64_t spent_today_micro_usd;
};

/* Call this once the probable cost is known. Fails if the batch has spent more than --budget. */
struct budget budget_forecast(struct run *, const struct shares *);
void budget_describe(const struct budget *, struct buf *lines);
void budget_put(const struct budget *, struct json_out *);

#endif
