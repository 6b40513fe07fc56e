/*
 * revision/revision.h - decides what a new revision keeps of the current text of its id.
 *
 * A rerun, a corrected row and a person's change each make a new revision. All of them read the
 * current text, and get a struct kept (job/kept.h) that the new job stores and the loop carries
 * out. The table in revision/plan.c has the rules.
 */
#ifndef REVISION_REVISION_H
#define REVISION_REVISION_H

#include "core/record/decision.h"
#include "io/config/profiles.h"
#include "revision/approval.h"

/* The text that a revision has ended with, and what people and the loop have said about it. */
struct current_text {
	const struct profile *profile; /* NULL if this version of draftmill cannot read the job */
	struct job job;		       /* its first round */
	struct answer text;	       /* absent if it has none */
	bool is_standard;	       /* no model has had a part in the text */
	bool is_cut;		       /* it seems to break off, and nobody has approved it */
	struct str issues;	       /* only at intake: issues_to_inherit() in SQL */
	bool is_retry;		       /* only at intake: see is_retry() in SQL */
	bool predates_withdrawal;      /* of an earlier output: see with_withdrawal() in SQL */
	/* All that a next revision could keep. Its `review_reason` is the reason why the text is in
	 * review, if it is. Its cause and its plan are not set. */
	struct kept standing;

	struct revision approved; /* in which its approval was given, if it has one */
	/* If the text is edited: the earlier revisions that had other values. */
	const struct revision *earlier;
	int n_earlier;
};

/* Reads a result of current_texts() in sql/routines/batches/kept_texts.sql into @a. If that leaves
 * out the profile version, @profiles must have it. Otherwise @profiles may be NULL. */
struct current_text current_text_read(struct arena *a, struct profiles *profiles, struct str json);

/* Makes a bound job the next revision after @before, for a rerun or a corrected row. It sets
 * job->kept, which is in @a and borrows from @before, unless that text is of another mailing.
 * @rerun_no is 0 for a row or a forecast. */
void revision_plan(struct arena *a, const struct current_text *before, enum kept_cause,
		   int64_t rerun_no, const struct profile *, struct job *);

/* Gives a bound job the text of @before, only to run its checks. Returns false if the job's profile
 * would make another output of that text. */
bool revision_keep_unchanged(struct arena *a, const struct current_text *before,
			     const struct profile *, struct job *);

/*
 * What a person does to a text that is held or in review:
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

/* Returns what the next revision after @before would keep if the person with the database @login
 * made this change, in @a. It goes to review if its plan is PLAN_review. before->job must have
 * before->standing as what it keeps, so that the checks know which figures were confirmed.
 * Returns NULL and sets *refusal if the change is not allowed; see decision_check_edit(). */
struct kept *revision_plan_change(struct arena *a, const struct current_text *before, bool is_held,
				  const struct text_change *, struct str login,
				  struct decision_refusal *refusal);

/* Replaces KEPT_THIS_JOB in that result with the number of the new revision. */
void revision_set_number(struct kept *, int64_t job_no);

#endif
