/*
 * loop/refinement.h - fixes a draft. The refiner gives new words for spans, and the program puts
 * them in.
 *
 * A span is what a critic or a tool quotes, or a sentence in which a check fails. Spans that
 * overlap are one. If an issue has no span, the refiner rewrites the whole text. Then the spans
 * are the fields that an issue is about. No byte outside a span can change, with one exception: a
 * deleted span takes its list bullet and the white space on one side with it.
 *
 * A span stays open if its edit is missing, changes nothing, or loses an entity
 * (loop/protected.h). The other edits are held. If they break a hard check that the draft met, none
 * of them is held.
 */
#ifndef LOOP_REFINEMENT_H
#define LOOP_REFINEMENT_H

#include "loop/history.h"

enum { FLAGS_MAX = 128 }; /* of one refinement; the next iteration finds what is left */

/* Ties an issue to a part of one field. An issue may have several flags. */
struct flagged {
	struct span span;  /* what may change */
	struct span quote; /* the faulty words; n is 0 if the issue is about the whole */
	const struct issue *issue;
	int part; /* the index for draft_part() */
};

struct edit_span {
	struct span range;
	const struct flagged *flag;
	int n_flag;
	struct str edit; /* absent: the span is open; empty: it is deleted */
};

/* One refinement of one draft. It lives in the history's arena. */
struct refinement {
	const struct draft *draft;
	const struct issue *issue;
	int n_issue;
	bool whole;		/* the refiner returns the whole text, not edits */
	struct edit_span *span; /* in reading order; the refiner counts them from 1 */
	int n_span;
	const struct draft *result; /* the draft with the edits that are held; NULL: none is */
};

/* Finds the spans of the @n issues of a draft. @n is at least 1. Borrows the issues. */
struct refinement *refinement_plan(const struct history *, int draft_no, const struct issue *issue,
				   int n);

/* Takes what it can of the refiner's response into the refinement, and reports that in *out.
 * Returns why a span is still open; `kinds` is 0 if the refinement is complete. */
struct defects refinement_apply(const struct history *, struct refinement *, const struct call *,
				struct str response, struct refinement_result *out);

/* Explains refinement.rejected to a person. NULL: the word is unknown. */
const char *refinement_explain(struct str rejected);

#endif
