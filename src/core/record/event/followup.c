/*
 * core/record/event/followup.c - the events that follow a job's outcome: `reviewed` and `closed`
 * when its review ends, and `released` and `withdrawn` when the state of its output changes.
 *
 * They depend only on stored rows, so they can be built even if the job can no longer be loaded.
 */
#include "private.h"

#include "core/record/decision.h"
#include "core/record/release.h"

static void put_variables(struct arena *a, struct json_out *o, const struct job_row *job)
{
	const struct record record = {.value = job->payload};
	struct buf originals = BUF(SIZE_MAX / 2);
	struct message message;
	struct err unused;

	if (message_read(a, &record, &message, &unused) == DEAD_NONE &&
	    json_kind(json_get(message.body, "variables")) == JSON_OBJECT)
		json_print(json_get(message.body, "variables"), &originals);
	event_put_variables(o, (struct str){originals.p, originals.n});
	buf_release(&originals);
	json_free(message.doc);
}

/* Writes the job's variables, and the output that is to be sent unless @output is NULL. */
static void put_content(struct arena *a, struct json_out *o, const struct job_row *job,
			const struct answer *output, bool is_emailed)
{
	if (output) {
		event_put_delivery(o, is_emailed, job->source, job->id, job->revision);
		json_open(o, "profile", '{');
		json_put_str(o, "name", job->profile);
		json_close(o, '}');
		answer_put(o, "text", "fields", output);
	}
	put_variables(a, o, job);
}

/* ---- the end of a review ---- */

static void put_decision(struct json_out *o, const struct review_ending *ending)
{
	if (!ending->closed_reason.p) {
		event_put_uuid(o, "decision_id", ending->decision->decision_id);
		json_put_str(o, "reviewer", ending->decision->reviewer);
	} else if (ending->decision) {
		event_put_uuid(o, "refused_decision_id", ending->decision->decision_id);
	}
}

static void put_reviewed(struct arena *a, struct json_out *o, const void *source, bool with_content)
{
	const struct review_ending *ending = source;
	const struct decision_row *decision = ending->decision;

	put_decision(o, ending);
	json_put_str(o, "verdict", decision->verdict);
	json_put_str(o, "login", decision->login);
	json_put_optional(o, "note", decision->note);
	if (decision->override.p)
		json_put_raw(o, "override", decision->override);
	if (ending->job->held)
		json_put_bool(o, "held", true);
	event_put_time(o, "decided_at", decision->at_ms);
	json_put_str(o, "chain_head",
		     arena_hex(a, ending->output ? ending->output->row.hash : decision->hash,
			       SHA_BYTES));
	if (ending->output)
		event_put_format(o, ending->output->format);
	if (with_content)
		put_content(a, o, ending->job,
			    ending->output && !ending->job->held ? &ending->output->text : nullptr,
			    ending->output && ending->output->is_emailed);
	event_put_time(o, "at", ending->at_ms);
}

static void put_closed(struct arena *a, struct json_out *o, const void *source, bool with_content)
{
	const struct review_ending *ending = source;

	put_decision(o, ending);
	json_put_str(o, "reason",
		     ending->closed_reason.p ? ending->closed_reason : ending->decision->verdict);
	event_put_time(o, "at", ending->at_ms);
}

int decision_events(struct arena *a, const struct review_ending *ending, struct str topic_prefix,
		    struct outbox_row out[REVIEW_EVENTS_MAX])
{
	const struct event reviewed = {.job = ending->job,
				       .kind = REVIEWED_KIND,
				       .topic = RESULTS_TOPIC,
				       .previous = ending->outcome_head,
				       .put_members = put_reviewed,
				       .source = ending};
	const struct event closed = {.job = ending->job,
				     .kind = CLOSED_KIND,
				     .topic = REVIEW_TOPIC,
				     .previous = ending->outcome_head,
				     .put_members = put_closed,
				     .source = ending};
	int n = 0;

	if (!ending->closed_reason.p)
		out[n++] = event_row(a, &reviewed, topic_prefix);
	out[n++] = event_row(a, &closed, topic_prefix);
	return n;
}

/* ---- a release or a withdrawal ---- */

/* A withdrawal names its key differently, because senders send whatever has a `delivery_key`. */
static void put_change(struct arena *a, struct json_out *o, const void *source, bool with_content)
{
	const struct output_change *change = source;
	const struct job_row *job = change->job;
	struct json *people;
	struct err unused;

	if (change->is_withdrawal)
		event_put_key(o, "withdrawn_key", job->source, job->id, job->revision);
	else
		event_put_format(o, change->format);
	if (json_read(change->people, &people, &unused) == JSON_OK) {
		json_put_members(o, people, (const char *const[]){nullptr});
		json_free(people);
	}
	json_put_str(o, "chain_head", arena_hex(a, change->output_hash, SHA_BYTES));
	if (with_content)
		put_content(a, o, job, change->is_withdrawal ? nullptr : &change->text,
			    change->is_emailed);
	event_put_time(o, "at", change->at_ms);
}

struct outbox_row release_event(struct arena *a, const struct output_change *change,
				struct str topic_prefix)
{
	const struct event event = {.job = change->job,
				    .kind = change->is_withdrawal ? WITHDRAWN_KIND : RELEASED_KIND,
				    .topic = RESULTS_TOPIC,
				    .previous = change->outcome_head,
				    .put_members = put_change,
				    .source = change};

	return event_row(a, &event, topic_prefix);
}
