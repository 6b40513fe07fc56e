/*
 * mailing/rerun/private.h - what the files of this module share.
 */
#ifndef RERUN_PRIVATE_H
#define RERUN_PRIVATE_H

#include "core/loop/step.h"
#include "io/config/estimate.h"
#include "io/config/job_line.h"
#include "mailing/rerun/rerun.h"
#include "revision/revision.h"

struct forecast {
	struct estimate_past past; /* of this batch */
	int64_t *count;		   /* by enum rerun_count */
};

struct chunk {
	const struct rerun_client *client;
	struct profiles *profiles; /* what its profiles' names mean to this rerun */
	const char *request;	   /* its row of the table `rerun`, as JSON */
	bool names_batch, names_source;
	struct str batch; /* for the new jobs of a source */
	bool is_on_hold, is_released;
	enum kept_cause cause;
	struct forecast forecast;

	/* These are not set for a forecast. */
	int64_t rerun_no;
	int64_t next_no;	   /* for a new job */
	struct json_out revisions; /* an open array for rerun_put_revision() */
	struct json_out deferred;  /* an open array of job numbers */
};

/* ---- chunk.c ---- */

/* Counts and plans the jobs @numbers, an SQL array. Unless this is a forecast, they are locked. */
enum status chunk_plan(struct chunk *, const char *numbers, struct err *err) MUST_CHECK;

/* ---- forecast.c ---- */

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
