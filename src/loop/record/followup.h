/*
 * loop/record/followup.h - the events that follow a job's outcome, once the job has left memory.
 *
 * They depend only on stored rows, so they can be built even if the job can no longer be loaded.
 */
#ifndef LOOP_RECORD_FOLLOWUP_H
#define LOOP_RECORD_FOLLOWUP_H

#include "loop/event.h"

struct followup {
	const struct job_row *job;
	const uint8_t *outcome_head;
	const char *kind, *topic; /* the topic excludes its prefix */
	int64_t at_ms;		  /* Unix time */

	const struct answer *output; /* to be sent, with its delivery_key; may be NULL */
	bool has_variables;
	/* Writes the members that only this kind has, from @source. */
	void (*put_members)(struct arena *, struct json_out *, const void *source);
	const void *source;
};

/* Builds the event in @a. If it is too large, it has neither the output nor the variables. */
struct outbox_row followup_row(struct arena *a, const struct followup *, struct str topic_prefix);

#endif
