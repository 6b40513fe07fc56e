/*
 * core/loop/objection.h - the refiner's objections to a critique, and the critic's rulings on them.
 *
 * A critic flags passages that are right, and misses others that are wrong. So the refiner may
 * dispute a flagged span instead of editing it, and may question a passage outside its spans
 * (loop/refinement.h). Either is an objection, which is about one occurrence of some words.
 *
 * The critic's next call rules on each passage. It is shown neither the earlier issue, which it
 * would tend to repeat, nor the refiner's argument, which would sway it: "approve the plan" is an
 * exact quote from "did not approve the plan".
 *
 * An objection is open in every draft that has its passage, until a ruling clears it. A draft with
 * an open objection cannot pass. A wrong passage can be fixed without losing its words, as by
 * adding a condition or "not". Only a model can tell, so such an edit needs a new ruling.
 *
 * Everything here is allocated in the history's arena.
 */
#ifndef LOOP_OBJECTION_H
#define LOOP_OBJECTION_H

#include "core/check/catalog.h"
#include "core/job/anchor.h"

struct critique; /* loop/critique.h */
struct draft;	 /* loop/step.h */
struct history;	 /* loop/history.h */

enum {
	QUESTIONS_MAX = 5,	   /* in one refinement, each with all of its occurrences */
	DISPUTE_QUOTES_MAX = 5,	   /* in one dispute */
	ARGUMENT_BYTES_MAX = 1000, /* a longer reason or quote is truncated */
};

enum objection_kind { OBJECTION_dispute, OBJECTION_question };
extern const char *const objection_kind_names[]; /* NULL at the end */

struct objection {
	int64_t no; /* counts from 1 within the job */
	enum objection_kind kind;
	int64_t draft_no;		 /* the draft that the refiner read */
	struct span span;		 /* bytes of that draft */
	struct str text;		 /* those bytes */
	struct str reason;		 /* never blank */
	struct texts quotes;		 /* from the job's data; a question has none */
	const struct critique *critique; /* the one that is disputed; NULL for a question */
	struct place *place;		 /* in each draft; private, and set by objections_add() */
};

/* The place of an objection's words in a draft, which need not be the one that the refiner read. */
struct passage {
	const struct objection *objection;
	struct span span;
};

struct passage_list {
	const struct passage *item; /* in reading order */
	int n;
};

enum ruling_kind {
	RULING_cleared,
	RULING_wrong,	   /* the passage must change */
	RULING_outweighed, /* by a serious issue on it in the response that would clear it */
};
extern const char *const ruling_kind_names[]; /* NULL at the end */

/* Of an issue that is made from a ruling. The critic has chosen no category or severity for it. */
#define RULING_CATEGORY "ruling"

struct ruling {
	struct passage passage;
	enum ruling_kind kind;
	struct str reason; /* never blank */
};

/* Adds copies of @n objections, which continue the numbers of the earlier ones. */
void objections_add(struct history *, const struct objection *, int n);

/* Finds the passages of all objections in a draft that has just been added. */
void objections_follow(struct history *, const struct draft *);

/* Returns the place in any draft of an objection of the history. Its length is 0 if that draft does
 * not have the words. */
struct span objection_place(const struct objection *, int draft_no);

/* Returns what became of an objection: the latest ruling that found its passage wrong, even if that
 * was amended and then cleared, or else the latest ruling. Returns NULL if there is none. */
const struct ruling *objection_ruling(const struct history *, const struct objection *);

/* Whether the issue's category is `fact` or `source`. */
bool issue_is_factual(const struct issue *);

/* Whether an issue of this critique is one that the objection disputes, or one that comes with an
 * adverse ruling on it. */
bool objection_has_issue(const struct history *, const struct objection *, const struct critique *,
			 const struct issue *);

/* Whether an issue of this draft quotes the passage of a dispute or of an open question. */
bool objections_concern(const struct history *, int draft_no, const struct issue *);

/* Each returns passages of a draft: those that are not cleared, and then the two parts of these. */
struct passage_list passages_open(const struct history *, int draft_no);
struct passage_list passages_ruled_wrong(const struct history *, int draft_no);
struct passage_list passages_to_rule_on(const struct history *, int draft_no);

/* Makes sure that the @n issues demand a change of a passage that was ruled wrong for @reason. If
 * none does with at least the severity @threshold, appends one. Returns the new number. */
int passage_raise_issue(const struct passage *, const struct draft *, struct str reason,
			int64_t threshold, struct issue *issue, int n);

/* Returns how often the passage's words occur in its draft, and sets *no to its rank, from 1. */
int passage_occurrences(const struct passage *, const struct draft *, int *no);

#endif
