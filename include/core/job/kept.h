/*
 * core/job/kept.h - what a revision keeps of the one before it.
 *
 * A revision starts from the current text of its id, including any edits, and does the least work
 * that the change needs. The module `revision` decides how much that is, and this is its result.
 * The loop carries it out, on the path of a supplied draft (job/given.h).
 *
 * It is stored as the member `kept` of the job's payload, which no message may have, and which is
 * no part of the job's content. The column job.kept repeats the members that have no personal data,
 * so that they outlast an erasure. The view v_kept reads that column.
 */
#ifndef JOB_KEPT_H
#define JOB_KEPT_H

#include "core/job/fields.h"
#include "core/job/job.h"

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

/* A member that ends in _no is the number of a job, or 0 for none. A person's edit must name the
 * new revision before that has a number, so it uses this until revision_set_number() is called. */
enum { KEPT_THIS_JOB = -1 };

/* A person's approval of the text. It stands as long as the loop does not change the text. */
struct approval {
	int64_t job_no; /* the job in which it was given; 0 if there is no approval */
	struct str reviewer, login;
	struct texts override; /* the names of the failed checks that they have accepted */
	bool is_replacement;   /* they only replaced words, so it does not cover high stakes */
	struct texts reruns;   /* the numbers of those that have changed the fixed text since */
	/* This revision was compared with that job (revision/approval.h). Versions up to 0.4.0
	 * compared less, and do not set this. */
	bool is_compared;
};

struct kept {
	enum kept_cause cause;
	struct str actor, login; /* of the person, for their three causes */
	enum kept_plan plan;

	int64_t from_no;	 /* the job that the text comes from */
	int64_t verdict_no;	 /* the job that passed it, under rules that still hold */
	int64_t edit_no;	 /* the job in which a person last edited it */
	bool has_private_value;	 /* the edit has one, of this revision or an earlier one */
	bool is_edit_outdated;	 /* the row has changed since, and nobody has decided again */
	bool has_open_objection; /* on a passage of the text; see loop/objection.h */
	struct approval approval;

	/* Unless an approval stands, either of these means that a person must decide. */
	int64_t last_decision_no; /* the job in which a person last approved or edited it */
	struct str sent_to_review_by;
	/* The stop reason with which it then goes to review, as it also does under PLAN_review. */
	struct str review_reason;

	/* The rest may be personal data. */
	struct texts parts; /* the text, as in profile_parts(); none under PLAN_write */
	struct calculations calculations;
	struct texts derived_figures;	/* those that were not copied, as they are written */
	struct texts confirmed_figures; /* those that a person has vouched for */
	struct texts changed_checks;	/* the names of those that are new or differ */
	struct texts change_requests;	/* of reviewers, in earlier revisions */
	struct str review_note;		/* of the person who sent it to review */
	struct str referral;		/* why the generator asked for a person */
	struct str excerpts;		/* that the text was written from, as excerpts_json() */
};

/* The type of a `const struct kept *`, for the stored payload. */
extern const struct field_type as_kept;

/* Gives a bound job what it keeps. The job borrows @kept. Returns false and changes nothing if the
 * job would be too large to store. */
[[nodiscard]] bool kept_attach(struct arena *a, struct job *, const struct kept *);

/* Returns @message with the member `kept`, or as it is if @kept is NULL. The result is in @a. */
struct str kept_payload(struct arena *a, struct str message, const struct kept *);
/* Returns the column job.kept in @a; absent if @kept is NULL. */
struct str kept_column(struct arena *a, const struct kept *);

/* Whether the job's draft 0 is a kept text. In a later round, it is not. */
bool kept_has_text(const struct job *);

/* Returns that text with its calculations, in @a. */
struct answer kept_text(struct arena *a, const struct kept *, const struct profile *);

/* Whether no model may see the job's first draft, because a person has put a private value into it.
 * The draft of a later round may be such an edit too. */
bool kept_is_private(const struct job *, struct str draft);

#endif
