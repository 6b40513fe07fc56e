/*
 * batch/rerun/revise.h - lets a person change one pending text, without a model.
 *
 * The change is stored as the next revision of the job, under the same profile version, and a
 * worker then checks it once more. From the commit on, the earlier text cannot be released.
 *
 * Call both functions in one transaction. They block, and fail like pg_query().
 */
#ifndef BATCH_RERUN_REVISE_H
#define BATCH_RERUN_REVISE_H

#include "io/db/pg/pg.h"
#include "revision/revision.h"

/* A text that is held, or in a review that nobody has decided. */
struct pending_text {
	/* Its profile is NULL if the job has no such text, or cannot be read. */
	struct current_text current;
	bool is_held;
	struct job_row row; /* of its first round */
	struct str login;
};

/* Reads the text of job @job_no into @a. With @lock, nothing else can happen to the job or its
 * batch until the transaction ends. @profiles, which may be NULL, caches the profile versions. */
enum status pending_text_read(struct arena *a, struct pg *, struct profiles *profiles,
			      const char *job_no, bool lock, struct pending_text *out,
			      struct err *err);

/* Stores the result of revision_plan_change() for a locked text, in a lane of this topic @rank
 * (settings_topic_rank()), and sets *job_no to its number. Returns ST_INVALID if the job would be
 * too large. */
enum status pending_text_store(struct arena *a, struct pg *, const struct pending_text *,
			       struct kept *, int rank, int64_t *job_no, struct err *err);

#endif
