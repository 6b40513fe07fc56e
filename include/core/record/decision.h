/*
 * core/record/decision.h - a reviewer's decision: parsing it, checking edited text, and building
 * events.
 *
 * The SQL function decide() accepts or rejects a decision. The JSON formats are defined in
 * config/schema: decision, reviewed and review-closed.
 */
#ifndef RECORD_DECISION_H
#define RECORD_DECISION_H

#include "core/job/fields.h"
#include "core/loop/tool.h"
#include "core/record/output.h"

#define DECISIONS_TOPIC "decisions" /* after the topic prefix */
#define REVIEWED_KIND "reviewed"
#define CLOSED_KIND "closed"

/* In a decision's `override`, it says that the reviewer has confirmed the figures of the edit that
 * need it (loop/figures.h). No check can have this name. */
#define CONFIRMED_FIGURES "confirmed:figures"

/* The values of review_end.reason; NULL at the end. */
enum { N_REVIEW_ENDS = 9 };
extern const char *const review_end_names[N_REVIEW_ENDS + 1];

/* Whether this verdict, or reason for the end of a review, is `approve` or `edit`. */
bool verdict_has_output(struct str verdict);

/* Parses a record from the decisions topic, and sets *json to the decision as a JSON object in @a
 * and *job_no to its member "job_no". Errors are as for job_read(). */
[[nodiscard]] enum dead_reason decision_read(struct arena *a, const struct record *,
					     struct str *json, struct str *job_no, struct err *err);

/* Rebuilds an answer from the columns `body` and `fields`. It borrows @body and is allocated in
 * @a. */
struct answer decision_stored_text(struct arena *a, struct str body, struct str fields);

/* How a review ends. Everything is borrowed. */
struct review_ending {
	const struct job_row *job;
	const uint8_t *outcome_head;
	struct str closed_reason; /* if the review ends undecided; otherwise absent */
	/* With @closed_reason: the decision that was pending then, or NULL. */
	const struct decision_row *decision;
	struct answer text;	     /* the edit, or else the draft that was shown */
	struct answer draft;	     /* that was shown, without its calculations */
	struct str draft_checks;     /* the column draft.checks, which has them */
	struct str draft_figures;    /* the column draft.figures, which has their proofs */
	const struct output *output; /* NULL unless an approval or an edit takes effect */
	int64_t at_ms;		     /* Unix time */
};

/* The arguments of refuse_decision() in SQL. */
struct decision_refusal {
	struct str reason, detail;
	struct str
		places; /* "body, line 3, column 12; ...", which decision_output() adds to detail */
	struct str findings; /* the column revocation.findings; it may quote the edit */
};

/* Returns the names in the column decision.override, in @a. */
struct texts decision_override_names(struct arena *a, struct str override);

/* Checks an @edit of @draft, and sets *figures to its figures_json() in @a. Returns false and sets
 * *refusal if it has a defect (job/output.h), fails a hard check that @override does not or may not
 * name, or has a figure that needs CONFIRMED_FIGURES. */
[[nodiscard]] bool decision_check_edit(struct arena *a, const struct profile *, const struct job *,
				       const struct answer *draft, const struct answer *edit,
				       struct str override, struct str *figures,
				       struct decision_refusal *refusal);

/* Renders the output of an approval or an edit in @a. Returns NULL and sets *refusal if the text
 * has a defect, or is an edit that decision_check_edit() refuses. Every way to decide a review ends
 * here. */
const struct output *decision_output(struct arena *a, const struct profile *, const struct job *,
				     const struct review_ending *,
				     struct decision_refusal *refusal);

/* Returns the refusal of an edit in @a, given the @result of each of the profile's tools. It has no
 * reason unless a tool has failed or has a serious finding. */
struct decision_refusal decision_refusal_of_tools(struct arena *a, const struct profile *,
						  const struct critique *result);

enum { REVIEW_EVENTS_MAX = 2 };

/* Builds `reviewed` if a decision took effect, and always `closed`, in @a. Returns the count. */
int decision_events(struct arena *a, const struct review_ending *, struct str topic_prefix,
		    struct outbox_row out[REVIEW_EVENTS_MAX]);

#endif
