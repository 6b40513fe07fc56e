/*
 * revision/approval.h - an approval covers only what its approver saw.
 *
 * A later revision is compared with the one in which the approval was given, and not with the one
 * before it, so no series of small changes adds up to an unseen one. The approval stands only if
 * there is no gap. A new footer makes none, because its words are the user's own.
 */
#ifndef REVISION_APPROVAL_H
#define REVISION_APPROVAL_H

#include "job/kept.h"
#include "job/stakes.h"

/* A bound job with its profile version. Both are NULL if the job is gone or cannot be read. */
struct revision {
	const struct profile *profile;
	const struct job *job;
};

/* Something that an approval does not cover. */
struct approval_gap {
	enum approval_gap_kind {
		GAP_UNKNOWN,	   /* what the approver saw cannot be read */
		GAP_VISIBLE_VALUE, /* a value that the models see has changed */
		GAP_RECIPIENT,
		GAP_PRINTED_VALUE, /* a value for the output or its email has changed, or is gone */
		GAP_NEWLY_PRINTED, /* the output or its email has a value that it did not have */
		GAP_STAKES,	   /* a cause of high stakes is new */
	} kind;
	struct str variable;	   /* of the two kinds about printed values */
	struct stakes_cause cause; /* of GAP_STAKES, by the later profile */
};

struct approval_gaps {
	const struct approval_gap *gap;
	int n;
};

/* Compares @later with the @approved revision. @text is the draft that they have in common, with
 * the fields of the later profile. If a person's edit is in it (@is_edited), it may have private
 * values too. The result is in @a, and borrows from both. */
struct approval_gaps approval_find_gaps(struct arena *a, struct revision approved,
					struct revision later, const struct answer *text,
					bool is_edited);

/* Checks a row of the query verify_approvals, for verify_run(). Returns NULL if the approval covers
 * the job, or else the error in @a. That names a variable, but no value. */
const char *approval_verify(struct arena *a, struct str json);

#endif
