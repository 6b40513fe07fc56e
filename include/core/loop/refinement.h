/*
 * core/loop/refinement.h - refines a draft by splicing the refiner's edits into the flagged spans.
 *
 * A span is a passage quoted by the critic or a tool, or a sentence that fails a check or has an
 * unsupported figure. Overlapping spans are merged. If any issue has no span, the refiner rewrites
 * the whole text, and the spans are the affected fields. Bytes outside the spans never change,
 * except that deleting a span also removes its list bullet and the whitespace on one side.
 *
 * Each match of an ambiguous snippet (job/anchor.h) is an optional span, shared by all issues with
 * that snippet. So is each use of an unsupported figure that has several. The refiner edits those
 * that the issues mean, and must edit at least one.
 *
 * A span stays open if its edit is missing or changes nothing, unless it is optional and another
 * such span was edited. The other edits are accepted, unless together they fail a hard check that
 * the draft passed and no repair is to follow.
 *
 * Instead of editing a span, the refiner may dispute it (loop/objection.h), with a reason and at
 * least one exact quote from the job's data. All issues of the span must be the critic's own, about
 * a fact or a source. The refiner may also question passages outside the spans.
 *
 * In a typed draft, only prose has spans of words. Any other value is one span, and an empty edit
 * of a whole value removes it. The last byte of a container's part is the span for its new items or
 * members. An issue about a container offers that span and the values below it, all optional.
 *
 * A rewrite that drops most of a document is rejected. Only a model can tell whether an issue asks
 * for that, so the repeated call tells the refiner to return the whole text, or else to confirm
 * with ANSWER_SHORTENED that it was asked to shorten it.
 */
#ifndef LOOP_REFINEMENT_H
#define LOOP_REFINEMENT_H

#include "core/loop/parsed_response.h"

enum { FLAGS_MAX = 128 }; /* per refinement; the rest waits for the next iteration */

/* Links an issue to a range within one field. An issue may have several flags. */
struct flagged {
	struct span span;	   /* what may change */
	struct span quote;	   /* the offending words; n is 0 for a whole-text issue */
	const struct issue *issue; /* of those that share an ambiguous snippet, the first */
	int part;		   /* the index for draft_part() */
	bool is_offered;	   /* the issue is about a container, so this flag is optional */
};

struct edit_span {
	struct span range;
	const struct flagged *flag;
	int n_flag;
	struct str edit; /* absent: the span is unchanged; empty: it is deleted */
	bool is_open;	 /* the next call asks for its edit */
	bool is_disputed;
};

/* One refinement or repair (loop/refine/repair.h) of a draft. It lives in the history's arena. */
struct refinement {
	const struct draft *draft;
	const struct schema *schema;	      /* of a typed draft, or NULL */
	const struct value_schema *described; /* for each of its values */
	enum origin origin;		      /* of the result */
	struct defects defects;		      /* of the latest discarded repair of the draft */
	bool may_break_checks; /* accept edits even if they fail a hard check that passed before */
	const struct issue *issue;
	int n_issue;
	bool whole;		/* the refiner returns the whole text, not edits */
	struct edit_span *span; /* in reading order; the refiner counts them from 1 */
	int n_span;
	int n_disputes, n_questions; /* accepted so far */
	const struct draft *result;  /* the draft with the accepted edits, or NULL if none */
};

/* Finds the spans of the @n issues of a draft. @n is at least 1. Borrows the issues. */
struct refinement *refinement_plan(const struct history *, int draft_no, const struct issue *issue,
				   int n);

/* Whether the plan would rewrite a text that a person has edited. A model may change passages of
 * such a text, but rewrites it only at a reviewer's request, in a later round. */
bool refinement_loses_edit(const struct history *, const struct refinement *);

/* Whether the span has this issue, or another one about the same figure. */
bool edit_span_has_issue(const struct edit_span *, const struct issue *);

/* Whether the edits of other spans may settle all issues of this one. */
bool edit_span_is_optional(const struct refinement *, const struct edit_span *);

/* Returns the value of a typed draft that has this span. It is NULL for any rewrite. */
const struct json_node *edit_span_node(const struct refinement *, const struct edit_span *);

/* Whether the span is a whole value or what a container lacks, and whether it is the latter. */
bool edit_span_is_value(const struct refinement *, const struct edit_span *);
bool edit_span_adds(const struct refinement *, const struct edit_span *);

/* Whether the issue quotes some of the bytes at @place, in its span or in any of its matches. */
bool issue_quotes(const struct issue *, struct span place);

/* Whether both issues have the same ambiguous snippet, and so the same optional spans. */
bool refinement_shares_spans(const struct issue *, const struct issue *);

/* Whether the refiner's next response may dispute this span, dispute any, or question a passage. */
bool edit_span_is_disputable(const struct refinement *, const struct edit_span *);
bool refinement_may_dispute(const struct refinement *);
bool refinement_may_question(const struct history *, const struct refinement *);

/* Whether the refiner has disputed every span of every issue. */
bool refinement_disputes_all(const struct refinement *);

/* Applies the acceptable edits in the refiner's response, and summarizes the result in *out.
 * Returns the defects that left spans open; `kinds` is 0 if the refinement is complete. */
struct defects refinement_apply(const struct history *, struct refinement *, const struct call *,
				struct str response, struct refinement_result *out);

/* Returns the *n edits that have been accepted, in @a. A rewrite has none. */
const struct edit *refinement_edits(struct arena *a, const struct refinement *, int *n);

/* In a replay, does to the refinement what the stored step did. If that step added a draft, it
 * becomes the result. */
void refinement_restore(const struct history *, struct refinement *,
			const struct parsed_response *stored);

/* Returns the result of a hard check that @before passes and @after fails, or NULL. */
const struct check_result *refinement_broken_check(const struct draft *before,
						   const struct draft *after);

/* Whether any issue is in someone's own words, so that it could be a request to shorten. */
bool refinement_has_request(const struct refinement *);

/* Whether a repair, which must not be a fresh draft, adds content and so needs the sources. */
bool refinement_needs_data(const struct refinement *);

#endif
