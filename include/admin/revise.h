/*
 * admin/revise.h - lets a person change one pending text, without a model.
 *
 * The change is stored as the next revision of the job, under the same profile version, and a
 * worker then checks it once more. From the commit on, the earlier text cannot be released.
 *
 * Call both functions in one transaction. They block, and fail like pg_query().
 */
#ifndef ADMIN_REVISE_H
#define ADMIN_REVISE_H

#include "config/revision.h"
#include "db/pg/pg.h"
#include "record/decision.h"

/* A text that is held, or in a review that nobody has decided. */
struct pending_text {
	const struct profile *profile; /* NULL if the job has no such text, or cannot be read */
	struct job job;		       /* for checks: it knows the figures that were confirmed */
	struct answer text;	       /* with its calculations, and without its templates */
	bool is_held;

	struct job_row row; /* of its first round */
	struct kept standing;
	struct str login;
};

/* Reads the text of job @job_no into @a. With @lock, nothing else can happen to the job or its
 * batch until the transaction ends. @profiles, which may be NULL, caches the profile versions. */
enum status pending_text_read(struct arena *a, struct pg *, struct profiles *profiles,
			      const char *job_no, bool lock, struct pending_text *out,
			      struct err *err) MUST_CHECK;

/*
 * What a person does to a pending text:
 *
 *	KEPT_BY_edit     Edits and approves a held text, under the rules of a review.
 *	KEPT_BY_replace  Edits a text without reading it. That may not make any check fail. The text
 *	                 stays held, unless it is in review or has high stakes.
 *	KEPT_BY_review   Sends it to review, after which every revision needs a person's decision.
 */
struct text_change {
	enum kept_cause cause;
	struct str actor;
	struct answer text;  /* of an edit or a replacement, from answer_join() */
	struct str override; /* of an edit: a JSON array as in a decision, or absent */
	struct str note;     /* for a review; may be absent */
};

/* Returns what the next revision would keep, in @a. It goes to review if its plan is PLAN_review.
 * Returns NULL and sets *refusal if the change is not allowed; see decision_check_edit(). */
struct kept *pending_text_change(struct arena *a, const struct pending_text *,
				 const struct text_change *, struct decision_refusal *refusal);

/* Stores that revision of a locked text, in a lane of this topic @rank (settings_topic_rank()), and
 * sets *job_no to its number. Returns ST_INVALID if the job would be too large. */
enum status pending_text_store(struct arena *a, struct pg *, const struct pending_text *,
			       struct kept *, int rank, int64_t *job_no,
			       struct err *err) MUST_CHECK;

#endif
