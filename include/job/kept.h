/*
 * job/kept.h - what a revision keeps of the one before it.
 *
 * A revision starts from the current text of its id, including any edits, and does the least work
 * that the change needs. config/revision.h decides how much that is. The text then takes the path
 * of a supplied draft (job/given.h).
 *
 * It is stored as the member `kept` of the job's payload, which no message may have, and which is
 * no part of the job's content. The column job.kept repeats the members that have no personal data,
 * so that they outlast an erasure. v_kept in sql/routines/kept_texts.sql reads that column.
 */
#ifndef JOB_KEPT_H
#define JOB_KEPT_H

#include "job/fields.h"
#include "job/job.h"

#define KEPT_MEMBER "kept"

/* Why the revision was made. A person makes the last three from one text, without a model. */
enum kept_cause {
	KEPT_BY_rerun,
	KEPT_BY_row,
	KEPT_BY_from_scratch,
	KEPT_BY_edit,
	KEPT_BY_replace,
	KEPT_BY_review,
};

/* What happens to the text. The checks run in any case. */
enum kept_plan {
	PLAN_write,    /* it is written again */
	PLAN_review,   /* it goes to review as it is */
	PLAN_critique, /* it goes through the loop */
	PLAN_check,    /* it goes through the loop only if a check fails */
};

/* A member that ends in _no is the decimal number of a job, or absent. */
struct kept {
	enum kept_cause cause;
	struct str actor, login; /* of the person, for their three causes */
	enum kept_plan plan;

	struct str from_no;    /* had the text */
	struct str verdict_no; /* passed it, under rules that still hold */
	struct str edit_no;    /* in which a person last edited it */
	bool has_private;      /* they have typed a private value into it, perhaps an earlier one */
	bool is_outdated;      /* its values have changed since, and nobody has decided again */

	/* An approval that stands, as long as the loop does not change the text. */
	struct str approval_no, approved_by, approved_login;
	struct texts override;
	bool is_unread; /* it is that of a replacement, so it does not cover high stakes */

	/* Unless an approval stands, either of these means that a person must decide. */
	struct str seen_no; /* in which a person last approved or edited it */
	struct str sent_by; /* who sent it to review */
	/* The stop reason with which it then goes to review, as it also does under PLAN_review. */
	struct str review_reason;

	/* The rest may be personal data. */
	struct texts parts; /* the text, as in profile_parts(); none under PLAN_write */
	struct calculations calculations;
	struct texts derived;	     /* its figures that were not copied, as they are written */
	struct texts confirmed;	     /* those that a person has vouched for */
	struct texts changed_checks; /* the names of those that are new or differ */
	struct texts requests;	     /* the changes that reviewers requested in earlier revisions */
	struct str note;	     /* of sent_by */
	struct str referral;	     /* why the generator asked for a person, until one approves */
};

/* The type of a `const struct kept *`, for the stored payload. */
extern const struct field_type as_kept;

/* Gives a bound job what it keeps. The job borrows @kept. Returns false and changes nothing if the
 * job would be too large to store. */
bool kept_attach(struct arena *a, struct job *, const struct kept *) MUST_CHECK;

/* Returns @message with the member `kept`, or as it is if @kept is NULL. The result is in @a. */
struct str kept_payload(struct arena *a, struct str message, const struct kept *);
/* Returns the column job.kept in @a; absent if @kept is NULL. */
struct str kept_column(struct arena *a, const struct kept *);

/* Whether the job's draft 0 is a kept text. In a later round, it is not. */
bool kept_has_text(const struct job *);

/* Returns that text with its calculations, in @a. */
struct answer kept_text(struct arena *a, const struct kept *, const struct profile *);

/* Whether no model may see the job's first draft, because it has a person's edit with a private
 * value. */
bool kept_is_private(const struct job *, struct str draft);

/* Whether the failure of this check on the kept text needs no repair, because the check has not
 * changed since a person overrode it or, if it is soft, since a person saw the text. */
bool kept_excuses(const struct kept *, const struct check_result *);

#endif
