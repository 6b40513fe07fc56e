/*
 * loop/decision.h - a person's decision: its message, the checks of its text, and its events.
 *
 * The rule that accepts or refuses a decision is the SQL function decide(). The shapes are in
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

/* Reads a record of the decisions topic, and puts its decision into @a as a JSON object.
 * *job_no is its member "job_no". It fails as job_read() does. */
enum dead_reason decision_read(struct arena *a, const struct record *, struct str *json,
			       struct str *job_no, struct err *err) MUST_CHECK;

/* A stored text with its parts. @fields is the column of that name. The result borrows @body and
 * lives in @a. */
struct answer decision_stored_text(struct arena *a, struct str body, struct str fields);

/* The names of the hard checks that an edit fails and that its `override` does not name, with commas,
 * in @a. Empty: the edit may be sent. */
struct str decision_failed_checks(struct arena *a, const struct profile *, const struct job *,
				  const struct decision_row *edit);

/* How a review ends. Everything is borrowed. */
struct review_ending {
	const struct job_row *job;
	const uint8_t *outcome_head;
	struct str closed_reason; /* of a review that ends undecided; absent: the decision holds */
	/* With @closed_reason: the decision that was pending then, or NULL. */
	const struct decision_row *decision;
	struct answer text; /* the edit, or else the draft that was shown */
	int64_t at_ms;	    /* Unix time */
};

enum { REVIEW_EVENTS_MAX = 2 };

/* Makes the event `reviewed` if a decision holds, and always `closed`, in @a. Returns how many. */
int decision_events(struct arena *a, const struct review_ending *, struct str topic_prefix,
		    struct outbox_row out[REVIEW_EVENTS_MAX]);

#endif
