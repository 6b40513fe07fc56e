/*
 * core/record/event.h - the events that are published about a job.
 *
 * Each event is an outbox row, stored in the same transaction as the step that causes it. The JSON
 * formats are defined in config/schema: outcome, review-opened and early.
 */
#ifndef RECORD_EVENT_H
#define RECORD_EVENT_H

#include "core/loop/loop.h"
#include "core/record/step_rows.h"

/* Kafka brokers reject records over 1 MB by default. An event that would exceed this size is
 * published without its content, and with "content_omitted": true. */
enum { EVENT_BYTES_MAX = 900000 };

/* The event published when any job ends. Topic names exclude the topic prefix. */
#define RESULTS_TOPIC "results"
#define RESULT_KIND "outcome"

#define REVIEW_TOPIC "review" /* reviews being opened and closed */

/* With `events: drafts`, early events precede the outcome: the first draft, then the edits that
 * produce draft N (config/schema/early.schema.json). The kinds sort in that order, and before the
 * kinds of the final events. NULL-terminated. */
extern const char *const early_kinds[LOOP_DRAFTS + 1];
bool event_is_early(struct str kind);

/* The topic of dead letters, and their kind in outbox and queue. */
#define DEAD_LETTER_TOPIC "jobs.dlq"
#define DEAD_LETTER_KIND "dead_letter"

/* Why a call to a model or a tool failed. */
struct call_error {
	struct str class; /* of the response; absent: there is no error */
	int call_no;
	enum role role;
	struct str model;    /* its id, or the name of a tool */
	int64_t http_status; /* or ROW_NULL */
	struct str message;  /* may be absent, and may quote the job */
};

/* The data for a job's final events. Everything is borrowed. */
struct ending {
	const struct history *history;
	const struct outcome_row *outcome;
	struct str arm;		     /* of the profile; absent: it has none */
	const struct output *output; /* NULL unless the job passed */
	int64_t previous_revision;   /* of its id; -1: none */
	bool is_erased;		     /* or about to be, so its events omit their content */

	struct call_error last_error; /* of the last call, unless that succeeded */
	/* What was open in the text of the previous round or revision, as JSON from
	 * issues_to_inherit() in sql/routines/core/earlier_texts.sql. May be absent. */
	struct str inherited_issues;
};

/* Writes a time in RFC 3339, in UTC. */
void event_put_time(struct json_out *, const char *key, int64_t unix_ms);
/* Writes the member `variables` from job.originals. */
void event_put_variables(struct json_out *, struct str originals);

/* The id of a dead letter's event: a UUIDv5 over cluster, topic, partition, offset and the value's
 * SHA-256. That of any other event is over source, id, revision, kind, 0, and the round unless it
 * is 0. Both use the canonical fields of base/core/digest.h. */
void event_dead_letter_id(const struct dead_letter_row *, uint8_t out[UUID_BYTES]);

/* Builds the *n final events of a job, in the job's arena. */
const struct outbox_row *event_rows(const struct ending *, struct str topic_prefix, int *n);

/* Prepends the step's early event, if any, to the events in *rows, using the history's arena. The
 * step must be the most recent one. */
void event_add_early(const struct history *, const struct loop_output *, struct str topic_prefix,
		     struct step_rows *rows);

#endif
