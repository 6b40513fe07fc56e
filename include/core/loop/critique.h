/*
 * core/loop/critique.h - parses a critic's response. A malformed response is invalid, never a pass.
 *
 * The response must contain exactly one JSON object (loop/unwrap.h). Types and ranges are strict,
 * members may come in any order, and an unknown member at any level is an error.
 *
 *	nonce     the nonce of this call, which a verdict copied from the input cannot contain
 *	figures   exactly one object for each derived figure that is asked about (loop/figures.h),
 *	          with figure (its number), derivation (not blank) and supported (a boolean)
 *	rulings   exactly one object for each passage that is listed (loop/objection.h), with
 *	          passage (its number), reason (not blank) and can_stand (a boolean)
 *	ratings   "ok" or "issue" for each category of the profile
 *	issues    objects with category, snippet, suggestion and severity (1 to 5). The most
 *	          severe are kept: as many as were asked for, or up to 20 serious ones. With
 *	          `critique: plain_issues` an issue may be a string, which applies to the whole
 *	          text and has severity_threshold as its severity
 *	reasons   an optional string
 *	score     0 to score_max
 *	verdict   "pass" or "fail"
 *
 * Case is ignored in a verdict, a rating, NO_DEFECTS and an issue's category, which gets the
 * profile's spelling.
 *
 * An issue that quotes an unsupported figure gets severity 5 and the derivation, and the other uses
 * of that figure count as right. If none does, or the figure has a formula and so means the same
 * everywhere, each use without an issue becomes one of severity 5, after those that are kept.
 * So does a passage that cannot stand. A call for rulings only does not ask for ratings and issues,
 * but they count if the response has them.
 *
 * A pass is invalid if the response holds anything else, apart from leading reasoning and a code
 * fence, or if its reasons say "FAIL" or "verdict: fail". A fail is invalid if the text after it
 * names a verdict.
 *
 * With cite_sources, an issue may cite one of the job's sources. An issue that cites an unknown
 * source still counts, but the citation is shown only to reviewers, not to the refiner.
 *
 * With `critique: text` there is no JSON and no score. A pass is exactly NO_DEFECTS, a space and
 * the nonce. Any other response with that word is invalid, and one without it is a single issue
 * about the whole text.
 */
#ifndef LOOP_CRITIQUE_H
#define LOOP_CRITIQUE_H

#include "core/job/anchor.h"
#include "core/job/job.h"
#include "core/loop/figures.h"
#include "core/loop/format.h"
#include "core/loop/objection.h"
#include "core/loop/unwrap.h"

struct draft;

/* A critic's verdict on a draft, or a tool's findings in it. */
struct critique {
	bool valid;
	struct str invalid_reason; /* absent if valid */
	bool breaks_schema;	   /* see loop/rejection.h */
	struct str tool;	   /* the tool's name; absent for the critic */
	int draft_no;
	bool pass;
	int64_t score;	    /* scaled to 0..100; -1 if invalid, plain text or from a tool */
	struct str reasons; /* may be absent */
	enum shape shape;   /* of the response, if valid */
	const struct issue *issue;
	int n_issue;
	const struct account *account; /* of each derived figure of the draft, if valid */
	int n_account, n_unsupported;
	const struct ruling *ruling; /* on each of the draft's `passages`, if valid */
	int n_ruling, n_cleared;
	bool is_rulings_only; /* as in the draft */
	bool is_list_full;    /* it has as many issues as were asked for, so there may be more */
	int n_cut;	      /* issues that were dropped because there were too many */
	int n_unlisted;	      /* categories rated "issue" that have no issue in the list */
};

/* Parses the critique of a draft into @a. Always fills *out; check out->valid. */
void critique_read(struct arena *a, const struct profile *, const struct job *,
		   const struct nonce *, struct str response, const struct draft *,
		   struct critique *out);

/* Sets the accounts of a valid, stored critique of @draft from accounts_json(), in @a. Returns
 * false unless there is one for each derived figure. */
[[nodiscard]] bool accounts_restore(struct arena *a, const struct draft *draft, struct str json,
				    struct critique *);

/* Sets figure_no, which is not stored, in @issue: the critique's own issues. */
void accounts_mark_issues(const struct draft *, const struct critique *, struct issue *issue);

/* Whether accounts, rulings, ratings, verdict and score let the draft pass. */
bool critique_passes(const struct profile *, const struct critique *);

/* Converts a failed check to an issue. A hard check's severity is raised to at least @threshold.
 * The category is allocated in @a. The snippet is the sentence of @draft that fails the check. */
struct issue issue_of_check(struct arena *a, const struct check_result *, struct str draft,
			    int64_t threshold);

/* Counts the unanchored issues whose severity is at least @severity. */
int critique_unanchored(const struct critique *, int64_t severity);

#endif
