/*
 * loop/decision.h - a reviewer's decision: parsing it, checking edited text, and building events.
 *
 * The SQL function decide() accepts or rejects a decision. The JSON formats are defined in
 * config/schema: decision, reviewed and review-closed.
 */
#ifndef LOOP_DECISION_H
#define LOOP_DECISION_H

#include "loop/answer.h"
#include "loop/job.h"

#define DECISIONS_TOPIC "decisions" /* after the topic prefix */
#define REVIEWED_KIND "reviewed"
#define CLOSED_KIND "closed"

/* The values of review_end.reason; NULL at the end. */
enum { N_REVIEW_ENDS = 9 };
extern const char *const review_end_names[N_REVIEW_ENDS + 1];

/* Parses a record from the decisions topic, and sets *json to the decision as a JSON object in @a
 * and *job_no to its member "job_no". Errors are as for job_read(). */
enum dead_reason decision_read(struct arena *a, const struct record *, struct str *json,
			       struct str *job_no, struct err *err) MUST_CHECK;

/* Rebuilds an answer from the columns `body` and `fields`. It borrows @body and is allocated in
 * @a. */
struct answer decision_stored_text(struct arena *a, struct str body, struct str fields);

/* Returns a comma-separated list, in @a, of the hard checks that an edit fails and does not
 * override. If the list is empty, the edit can be released. */
struct str decision_failed_checks(struct arena *a, const struct profile *, const struct job *,
				  const struct decision_row *edit);

/* How a review ends. Everything is borrowed. */
struct review_ending {
	const struct job_row *job;
	const uint8_t *outcome_head;
	struct str closed_reason; /* if the review ends undecided; otherwise absent */
	/* With @closed_reason: the decision that was pending then, or NULL. */
	const struct decision_row *decision;
	struct answer text; /* the edit, or else the draft that was shown */
	int64_t at_ms;	    /* Unix time */
};

enum { REVIEW_EVENTS_MAX = 2 };

/* Builds `reviewed` if a decision took effect, and always `closed`, in @a. Returns the count. */
int decision_events(struct arena *a, const struct review_ending *, struct str topic_prefix,
		    struct outbox_row out[REVIEW_EVENTS_MAX]);

#endif
