/*
 * loop/record/followup.c - writes the members that `reviewed`, `closed`, `released` and `withdrawn`
 * share, and seals the event in an outbox row.
 */
#include "followup.h"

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

/* Returns absent if the payload is too large. */
static struct str payload_of(struct arena *a, const struct followup *event,
			     const struct outbox_row *row, bool with_content)
{
	const struct job_row *job = event->job;
	struct buf body = BUF(EVENT_BYTES_MAX);
	struct json_out o = {.buf = &body};

	json_open(&o, NULL, '{');
	event_put_uuid(&o, "event_id", row->event_id);
	json_put_str(&o, "kind", row->kind);
	event_put_job(&o, job);
	json_put_str(&o, "job_no", arena_printf(a, "%lld", (long long)row->job_no));
	event->put_members(a, &o, event->source);
	if (with_content && event->output) {
		event_put_key(&o, "delivery_key", job->source, job->id, job->revision);
		answer_put(&o, "text", "fields", event->output);
	}
	if (with_content && event->has_variables)
		put_variables(a, &o, job);
	if (!with_content)
		json_put_bool(&o, "content_omitted", true);
	event_put_time(&o, "at", event->at_ms);
	json_close(&o, '}');
	if (!body.full)
		return arena_take(a, &body);
	buf_release(&body);
	return str_c(NULL);
}

struct outbox_row followup_row(struct arena *a, const struct followup *event,
			       struct str topic_prefix)
{
	const struct job_row *job = event->job;
	/* If the id was erased, the job number keeps the event ids distinct. */
	const struct job identity = {.source = job->source,
				     .id = job->id,
				     .revision = job->id.p ? job->revision : job->job_no,
				     .round = (int)job->round};
	struct outbox_row row = {
		.job_no = job->job_no,
		.kind = str_c(event->kind),
		.topic = arena_printf(a, "%.*s%s", STR_ARG(topic_prefix), event->topic),
		.key = job->id,
		.traceparent = job->traceparent};

	event_id(&identity, event->kind, 0, row.event_id);
	row.payload = payload_of(a, event, &row, true);
	if (!row.payload.p)
		row.payload = payload_of(a, event, &row, false);
	row_seal(&outbox_table, &row, job->salt, row.seal);
	row_digest(&outbox_table, &row, event->outcome_head, row.hash);
	return row;
}
