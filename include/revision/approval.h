/*
 * revision/approval.h - an approval covers only what its approver saw.
 *
 * A later revision is compared with the one in which the approval was given, and not with the one
 * before it, so no series of small changes adds up to an unseen one. The approval stands only if
 * there is no gap. The one exception is the fixed text around the body, such as a footer, which is
 * not compared. revision/plan.c lets only a rerun change that.
 */
#ifndef REVISION_APPROVAL_H
#define REVISION_APPROVAL_H

#include "core/job/kept.h"
#include "core/job/stakes.h"

/* A bound job with its profile version. Both are NULL if the job is gone or cannot be read. */
struct revision {
	const struct profile *profile;
	const struct job *job;
	struct answer text; /* its draft, with the fields of that profile version */
};

/* Something that an approval does not cover. */
struct approval_gap {
	enum approval_gap_kind {
		GAP_UNKNOWN,	   /* what the approver saw cannot be read */
		GAP_VISIBLE_VALUE, /* a value that the models see has changed */
		GAP_VARIABLE,	   /* any variable has changed, is new or is gone */
		GAP_RECIPIENT,	   /* the job is filed under another person */
		GAP_ADDRESS,	   /* an address in `send` has changed, is new or is gone */
		GAP_FIELD,	   /* the same for the output's format, or any field but its body */
		GAP_NEWLY_PRINTED, /* the output or its email has a value that it did not have */
		GAP_STAKES,	   /* a cause of high stakes is new */
	} kind;
	struct str name;	   /* of the variable, the key in `send` or the field */
	struct stakes_cause cause; /* of GAP_STAKES, by the later profile */
};

struct approval_gaps {
	const struct approval_gap *gap;
	int n;
};

/* Compares @later with the @approved revision. The result is in @a, and borrows from both. */
struct approval_gaps approval_find_gaps(struct arena *a, struct revision approved,
					struct revision later);

/* Checks a row of the query verify_approvals, for verify_run(). Returns NULL if the approval covers
 * the job, or else the error in @a. That names a variable, but no value. */
const char *approval_verify(struct arena *a, struct str json);

#endif
