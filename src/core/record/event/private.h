/*
 * core/record/event/private.h - what the files that write events share.
 */
#ifndef RECORD_EVENT_PRIVATE_H
#define RECORD_EVENT_PRIVATE_H

#include "core/record/event.h"

/* An event that is about to be written. Everything is borrowed. */
struct event {
	const struct job_row *job; /* only its number, identity, labels, traceparent and salt */
	const char *kind;
	const char *topic;	 /* without the topic prefix */
	const uint8_t *previous; /* the hash that the row follows; NULL: it is not chained */
	bool omits_content;	 /* even if it would fit */

	/* Writes the members after event_id, kind, job and job_no, from @source. */
	void (*put_members)(struct arena *, struct json_out *, const void *source,
			    bool with_content);
	const void *source;
	const void *smaller; /* tried as the source before all content is omitted; may be NULL */
};

/* Writes and seals the event in @a. It omits its content if it would exceed EVENT_BYTES_MAX. */
struct outbox_row event_row(struct arena *a, const struct event *, struct str topic_prefix);

/* Returns the columns that struct event needs, for a job in memory. They are borrowed or in the
 * history's arena. If @is_erased, the personal ones are left out. */
struct job_row event_job_row(const struct history *, int64_t job_no, bool is_erased);

/* Omits the member if @n is ROW_NULL or -1. */
void event_put_optional_int(struct json_out *, const char *key, int64_t n);

/* If the draft is typed, writes the path of the value at @span, and returns the span within it. */
struct span event_put_field(struct json_out *, const struct draft *, struct span span);

/* Omits the member for plain text, as 0.1.0 did. */
void event_put_format(struct json_out *, enum output_format);

void event_put_uuid(struct json_out *, const char *key, const uint8_t uuid[UUID_BYTES]);

void event_put_draft(struct json_out *, const char *text_key, const char *fields_key,
		     const struct draft *);

/* Writes the delivery key of a job, on which senders deduplicate. It is the job_key() of round 0.
 * delivery_key() in sql/routines/base/jobs.sql computes the same key for exports. */
void event_put_key(struct json_out *, const char *key, struct str source, struct str id,
		   int64_t revision);

/* Writes the member that tells consumers who sends a released output: its `delivery_key`, or else
 * `sender` if it @is_emailed by draftmill. */
void event_put_delivery(struct json_out *, bool is_emailed, struct str source, struct str id,
			int64_t revision);

/* Returns the outcome's draft, or NULL if it has none. */
const struct draft *ending_draft(const struct ending *);

/* What the draft under review inherits from an earlier round or revision. */
struct inherited {
	const struct history *history;
	const struct draft *draft;
	struct json *json; /* the caller frees it; NULL: the draft inherits nothing */
	int n_tool_result, n_objection;
};

struct inherited inherited_read(const struct ending *);

/* Each of these adds items to an open array. @reader is ROLE_CRITIC or ROLE_TOOL. */
void inherited_put_critiques(struct json_out *, const struct inherited *, enum role reader);
void inherited_put_objections(struct json_out *, const struct inherited *);

/* The source of the event `opened`. */
struct opened {
	const struct ending *ending;
	bool omits_source_text;
};

/* Writes the members of `opened` that `outcome` lacks: what a reviewer needs to decide. */
void event_put_review(struct json_out *, const struct opened *, bool with_content);

#endif
