/*
 * loop/record/release.c - builds the events `released` and `withdrawn`.
 */
#include "loop/release.h"

#include "followup.h"

/* A withdrawal names its key differently, because senders send whatever has a `delivery_key`. */
static void put_members(struct arena *a, struct json_out *o, const void *source)
{
	const struct output_change *change = source;
	const struct job_row *job = change->job;
	struct json *people;
	struct err unused;

	if (change->is_withdrawal)
		event_put_key(o, "withdrawn_key", job->source, job->id, job->revision);
	if (json_read(change->people, &people, &unused) == JSON_OK) {
		json_put_members(o, people, (const char *const[]){NULL});
		json_free(people);
	}
	json_put_str(o, "chain_head", arena_hex(a, change->output_hash, SHA_BYTES));
}

struct outbox_row release_event(struct arena *a, const struct output_change *change,
				struct str topic_prefix)
{
	const struct followup event = {.job = change->job,
				       .outcome_head = change->outcome_head,
				       .kind = change->is_withdrawal ? WITHDRAWN_KIND
								     : RELEASED_KIND,
				       .topic = RESULTS_TOPIC,
				       .at_ms = change->at_ms,
				       .output = change->is_withdrawal ? NULL : &change->text,
				       .has_variables = true,
				       .put_members = put_members,
				       .source = change};

	return followup_row(a, &event, topic_prefix);
}
