/*
 * cmd/rerun/forecast.h - counts what a rerun does to the texts, and estimates its cost.
 */
#ifndef CMD_RERUN_FORECAST_H
#define CMD_RERUN_FORECAST_H

#include "cmd/shared/command.h"
#include "config/job_line.h"
#include "loop/step.h"
#include "revision/revision.h"

struct forecast {
	struct usage usual[N_ROLES]; /* of a call in this batch; `in` is 0 if that is unknown */

	/* Each text is in one of these. */
	int64_t n_unchanged, n_filled, n_repaired, n_critiqued, n_rewritten;
	int64_t n_edits_kept;	   /* among the unchanged ones */
	int64_t n_edits_discarded; /* among those that are filled in or rewritten */
	int64_t n_to_review;	   /* held outputs that need a person's decision afterward */
	int64_t n_at_risk;	   /* approved outputs that need one if the critic objects */
	int64_t cost_micro_usd;
};

/* Starts a forecast from the calls that the batch has had. */
struct forecast forecast_begin(struct invocation *, const char *batch);

/* Takes the first step of a job with a kept text in @a, as a worker would. For any other job, the
 * result has neither a call nor a finish. */
struct loop_output forecast_first_step(struct arena *a, const struct job_line *);

/* Whether that step ends the job with a review. */
bool forecast_opens_review(const struct loop_output *first);

/* Adds the job that follows @before, given its first step. */
void forecast_add(struct forecast *, const struct current_text *before, const struct job_line *,
		  const struct loop_output *first, bool is_held);

/* Writes the counts as members of an open object, and prints such an object. */
void forecast_put(const struct forecast *, struct json_out *);
void forecast_print(const struct json *counts, struct terminal *);

#endif
