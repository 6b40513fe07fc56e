/*
 * batch/rerun/forecast.h - counts what a rerun does to each text, and estimates its cost.
 */
#ifndef BATCH_RERUN_FORECAST_H
#define BATCH_RERUN_FORECAST_H

#include "core/loop/step.h"
#include "io/config/estimate.h"
#include "io/config/job_line.h"
#include "revision/revision.h"

/* What a rerun counts, by the names that the database and `rerun --json` use. */
/* clang-format off */
#define RERUN_COUNTS(X) \
	/* The jobs that are replaced. */ \
	X(held) X(reviews) X(waiting) X(released) \
	/* The others: just decided, rejected by the profile, or begun earlier. */ \
	X(overtaken) X(invalid) X(started) \
	/* Released outputs that stay: they pass, or have a newer row or job. */ \
	X(passed) X(outdated) \
	/* Each text of a replaced job is in one of these. */ \
	X(unchanged) X(standard_text) X(repaired) X(critiqued) X(rewritten) \
	X(edits_kept)           /* among the unchanged ones */ \
	X(edits_discarded)      /* among those that are filled in or rewritten */ \
	X(to_review)            /* outputs that need a person's decision afterward */ \
	X(to_review_if_changed) /* approved outputs that need one if the critic objects */ \
	X(approved_changed)     /* outputs that keep their approval with other fixed text */ \
	X(cost_micro_usd)       /* of the calls that the texts will probably need */ \
	X(reserve_micro_usd)    /* the largest worst case of such a call, and not a sum */
/* clang-format on */
#define X(name) COUNT_##name,
enum rerun_count { RERUN_COUNTS(X) N_RERUN_COUNTS };
#undef X
extern const char *const rerun_count_names[];

struct forecast {
	struct estimate_past past; /* of this batch */
	int64_t *count;		   /* by enum rerun_count */
};

/* Starts from a result of usual_calls() in SQL, which may be absent. It adds to @count. */
struct forecast forecast_begin(struct str usual_calls, int64_t count[N_RERUN_COUNTS]);

/* Takes the first step of a job with a kept text in @a, as a worker would. For any other job, the
 * result has neither a call nor a finish. */
struct loop_output forecast_first_step(struct arena *a, const struct job_line *);

/* Whether that step ends the job with a review. */
bool forecast_opens_review(const struct loop_output *first);

/* Whether the released text @before passes the checks of the job's profile, and would give the same
 * output. Its critic is not asked. */
bool forecast_passes(struct arena *a, const struct current_text *before, const struct job_line *);

/* Adds the job that follows @before, given its first step. @has_output: it is held or released. */
void forecast_add(struct forecast *, const struct current_text *before, const struct job_line *,
		  const struct loop_output *first, bool has_output);

#endif
