/*
 * loop/fix.h - fixes a draft. The refiner gives new words for places, and the program puts them in.
 *
 * A place is what a critic or a tool quotes, or a sentence in which a check fails. Places that
 * overlap are one. If an issue has no place, the refiner rewrites the whole text. Then the places
 * are the fields that an issue is about. No byte outside a place can change, with one exception: a
 * deleted place takes its list bullet and the white space on one side with it.
 *
 * A place stays open if its edit is missing, changes nothing, or loses an entity
 * (loop/protected.h). The other edits are held. If they break a hard check that the draft met, none
 * of them is held.
 */
#ifndef LOOP_FIX_H
#define LOOP_FIX_H

#include "loop/history.h"

enum { FLAGS_MAX = 128 }; /* of one fix; the next iteration finds what is left */

/* Ties an issue to a part of one field. An issue may have several flags. */
struct flagged {
	struct span span;  /* what may change */
	struct span quote; /* the faulty words; n is 0 if the issue is about the whole */
	const struct issue *issue;
	int part; /* the index for draft_part() */
};

struct place {
	struct span span;
	const struct flagged *flag;
	int n_flag;
	struct str edit; /* absent: the place is open; empty: it is deleted */
};

/* One fix of one draft. It lives in the history's arena. */
struct fix {
	const struct draft *draft;
	const struct issue *issue;
	int n_issue;
	bool whole;	     /* the refiner returns the whole text, not edits */
	struct place *place; /* in reading order; the refiner counts them from 1 */
	int n_place;
	const struct draft *result; /* the draft with the edits that are held; NULL: none is */
};

/* Finds the places of the @n issues of a draft. @n is at least 1. Borrows the issues. */
struct fix *fix_plan(const struct history *, int draft_no, const struct issue *issue, int n);

/* Takes what it can of the refiner's response into the fix, and reports that in *out. Returns why a
 * place is still open; `kinds` is 0 if the fix is complete. */
struct defects fix_take(const struct history *, struct fix *, const struct call *,
			struct str response, struct refinement *out);

/* Explains refinement.rejected to a person. NULL: the word is unknown. */
const char *fix_explain(struct str rejected);

#endif
