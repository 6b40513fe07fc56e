/*
 * core/record/event/event.c - turns an event of any kind into a sealed outbox row.
 *
 * Every event begins with the same members, which identify it and its job. The other files of this
 * directory write the rest: final.c and review.c when a job ends, early.c before that, and
 * followup.c afterward.
 */
#include "private.h"

#include "base/time/timestamp.h"

enum { TIME_BYTES_MAX = 64 };

/* The namespace of our event ids (UUIDv5, RFC 9562). It is random and must never change. */
static const uint8_t id_namespace[UUID_BYTES] = {0x5b, 0x0c, 0x1e, 0x7a, 0x93, 0xd4, 0x4c, 0x8f,
						 0xa6, 0x21, 0xf0, 0x3b, 0x6d, 0x58, 0xe9, 0x47};

const struct draft *ending_draft(const struct ending *ending)
{
	const int64_t no = ending->outcome->draft_no;

	return no == ROW_NULL ? nullptr : &ending->history->draft[no];
}

/* ---- members ---- */

void event_put_optional_int(struct json_out *o, const char *key, int64_t n)
{
	if (n >= 0)
		json_put_int(o, key, n);
}

void event_put_draft(struct json_out *o, const char *text_key, const char *fields_key,
		     const struct draft *draft)
{
	const struct answer text = answer_of_draft(draft);

	answer_put(o, text_key, fields_key, &text);
}

struct span event_put_field(struct json_out *o, const struct draft *draft, struct span span)
{
	const struct value_place place = fields_place(draft_root(draft), span);

	json_put_optional(o, "field", place.field);
	return place.span;
}

void event_put_format(struct json_out *o, enum output_format format)
{
	if (format != OUTPUT_TEXT)
		json_put_str(o, "format", str_c(output_format_names[format]));
}

void event_put_variables(struct json_out *o, struct str originals)
{
	json_put_raw(o, "variables", originals.p ? originals : STR_OF("{}"));
}

void event_put_time(struct json_out *o, const char *key, int64_t unix_ms)
{
	struct buf text = BUF(TIME_BYTES_MAX);

	timestamp_write(&text, unix_ms);
	json_put_str(o, key, buf_view(&text));
	buf_release(&text);
}

void event_put_uuid(struct json_out *o, const char *key, const uint8_t uuid[UUID_BYTES])
{
	char text[UUID_TEXT + 1];

	uuid_text(uuid, text);
	json_put_str(o, key, str_c(text));
}

void event_put_key(struct json_out *o, const char *key, struct str source, struct str id,
		   int64_t revision)
{
	uint8_t uuid[UUID_BYTES];

	job_key(&(struct job){.source = source, .id = id, .revision = revision}, uuid);
	event_put_uuid(o, key, uuid);
}

void event_put_delivery(struct json_out *o, bool is_emailed, struct str source, struct str id,
			int64_t revision)
{
	if (is_emailed)
		json_put_str(o, "sender", STR_OF("draftmill"));
	else
		event_put_key(o, "delivery_key", source, id, revision);
}

static void put_job(struct json_out *o, const struct job_row *job)
{
	json_open(o, "job", '{');
	json_put_str(o, "source", job->source);
	json_put_optional(o, "id", job->id);
	json_put_int(o, "revision", job->revision);
	if (job->round)
		json_put_int(o, "round", job->round);
	json_put_optional(o, "batch", job->batch);
	json_put_optional(o, "tenant", job->tenant);
	json_put_optional(o, "data_subject", job->data_subject);
	if (job->tags.p)
		json_put_raw(o, "tags", job->tags);
	if (job->attributes.p)
		json_put_raw(o, "attributes", job->attributes);
	json_close(o, '}');
}

/* ---- ids ---- */

/* The UUID's name is a digest, which keeps the boundaries between fields unambiguous. */
static void id_of(struct digest *d, uint8_t out[UUID_BYTES])
{
	uint8_t sha[SHA_BYTES];

	digest_end(d, sha);
	uuid5(id_namespace, (struct str){(const char *)sha, SHA_BYTES}, out);
}

/* The id is deterministic, so it survives a database restore. */
static void event_id(const struct job_row *job, const char *kind, uint8_t out[UUID_BYTES])
{
	struct digest *d = digest_begin("draftmill/event/1");

	digest_bytes(d, job->source);
	digest_bytes(d, job->id);
	/* If the id was erased, the job number keeps the event ids distinct. */
	digest_int(d, job->id.p ? job->revision : job->job_no);
	digest_bytes(d, str_c(kind));
	digest_int(d, 0); /* unused, but without it every id would change */
	if (job->round)
		digest_int(d, job->round);
	id_of(d, out);
}

void event_dead_letter_id(const struct dead_letter_row *row, uint8_t out[UUID_BYTES])
{
	struct digest *d = digest_begin("draftmill/dead_letter/1");

	digest_bytes(d, row->cluster);
	digest_bytes(d, row->topic);
	digest_int(d, row->partition);
	digest_int(d, row->offset);
	digest_bytes(d, (struct str){(const char *)row->value_sha, SHA_BYTES});
	id_of(d, out);
}

/* ---- rows ---- */

struct job_row event_job_row(const struct history *history, int64_t job_no, bool is_erased)
{
	const struct job *job = history->job;
	struct job_row row = {.job_no = job_no,
			      .source = job->source,
			      .id = job->id,
			      .revision = job->revision,
			      .round = job->round,
			      .batch = job->batch,
			      .tenant = job->tenant,
			      .traceparent = job->traceparent};

	memcpy(row.salt, job->salt, SALT_BYTES);
	if (!is_erased) {
		row.data_subject = job->data_subject;
		row.tags = job_tags_json(history->arena, job);
		row.attributes = job->attributes;
	}
	return row;
}

static void write_payload(struct arena *a, const struct event *event, const struct outbox_row *row,
			  bool with_content, struct buf *out)
{
	struct json_out o = {.buf = out};

	buf_clear(out);
	json_open(&o, nullptr, '{');
	event_put_uuid(&o, "event_id", row->event_id);
	/* The number in "edits.2" only keeps the outbox rows of a job distinct. */
	json_put_str(&o, "kind", str_sub(row->kind, 0, strcspn(event->kind, ".")));
	put_job(&o, event->job);
	json_put_str(&o, "job_no", arena_int(a, row->job_no));
	event->put_members(a, &o, event->source, with_content);
	if (!with_content)
		json_put_bool(&o, "content_omitted", true);
	json_close(&o, '}');
}

struct outbox_row event_row(struct arena *a, const struct event *event, struct str topic_prefix)
{
	const struct job_row *job = event->job;
	struct buf payload = BUF(EVENT_BYTES_MAX);
	struct outbox_row row = {
		.job_no = job->job_no,
		.kind = str_c(event->kind),
		.topic = arena_printf(a, "%.*s%s", STR_ARG(topic_prefix), event->topic),
		.key = job->id,
		.traceparent = job->traceparent};

	event_id(job, event->kind, row.event_id);
	write_payload(a, event, &row, !event->omits_content, &payload);
	if (payload.full && event->smaller) {
		struct event smaller = *event;

		smaller.source = event->smaller;
		write_payload(a, &smaller, &row, !event->omits_content, &payload);
	}
	if (payload.full)
		write_payload(a, event, &row, false, &payload);
	if (payload.full)
		BUG("an event exceeds %d bytes even without content", EVENT_BYTES_MAX);
	row.payload = arena_take(a, &payload);
	row_seal(&outbox_table, &row, job->salt, row.seal);
	row_digest(&outbox_table, &row, event->previous, row.hash);
	return row;
}
