/*
 * core/record/release.h - the events about an output that is released after a hold, or withdrawn.
 *
 * sql/routines/core/holds.sql decides when they are due. The JSON formats are defined in
 * config/schema: released and withdrawn.
 */
#ifndef RECORD_RELEASE_H
#define RECORD_RELEASE_H

#include "core/job/fields.h"
#include "core/record/row.h"

#define RELEASED_KIND "released"
#define WITHDRAWN_KIND "withdrawn"

/* What happened to a stored output. Everything is borrowed. */
struct output_change {
	const struct job_row *job;
	const uint8_t *outcome_head;
	const uint8_t *output_hash;
	bool is_withdrawal; /* else it is a release */
	struct answer text; /* of the output */
	enum output_format format;
	bool is_emailed;   /* its profile has `send` */
	struct str people; /* a JSON object with the event's members about who did it, and why */
	int64_t at_ms;	   /* Unix time */
};

/* Builds the event `released` or `withdrawn` in @a. */
struct outbox_row release_event(struct arena *a, const struct output_change *,
				struct str topic_prefix);

#endif
