/*
 * Reads a decision from its topic, checks the text of an edit, and makes the events that end a
 * case. The events need only stored rows, so a case can end even if its job is unreadable.
 */
#include "loop/decision.h"

#include "base/os/clock.h"
#include "loop/event.h"
#include "loop/red_checks.h"

const char *const case_end_names[N_CASE_ENDS + 1] = {"approve",	  "edit",    "reject",
						     "back",	  "expired", "superseded",
						     "cancelled", "erased",  "again"};

enum dead_reason decision_read(struct arena *a, const struct record *record,
			       const struct schema *schema, struct str *json, struct str *job_no,
			       struct err *err)
{
	struct buf text = BUF(SIZE_MAX / 2);
	struct message m;
	enum dead_reason reason = message_read(a, record, &m, err);

	if (reason != DEAD_NONE)
		return reason;
	reason = dead_of_schema_fault[schema_check(schema, m.body, NULL, err)];
	json_print(m.body, &text);
	*json = arena_take(a, &text);
	if (json_get_str(m.body, "job_no", job_no))
		*job_no = arena_str(a, *job_no);
	json_free(m.doc);
	return reason;
}

/* ---- its text ---- */

/* NULL if the column is NULL or no JSON. */
static struct json *column_json(struct str column)
{
	struct json *doc;
	struct err err;

	return column.p && json_read(column, &doc, &err) == JSON_FINE ? doc : NULL;
}

struct answer stored_text(struct arena *a, struct str body, struct str fields)
{
	struct json *doc = column_json(fields);
	struct field *field = arena_array(a, struct field, json_size(doc));
	const struct json *place;
	struct str name;
	int n = 0;

	for (; body.p && doc && json_member(doc, (size_t)n, &name, &place); n++)
		field[n] = (struct field){.name = arena_str(a, name),
					  .at = json_int(json_item(place, 0)),
					  .n = json_int(json_item(place, 1))};
	json_free(doc);
	return (struct answer){
		.text = body, .field = field, .n_field = n, .confidence_permille = -1};
}

static bool is_named(const struct json *names, struct str name)
{
	for (size_t i = 0; i < json_size(names); i++)
		if (str_eq(json_str(json_item(names, i)), name))
			return true;
	return false;
}

struct str decision_red_checks(struct arena *a, const struct profile *profile,
			       const struct job *job, const struct decision_row *edit)
{
	const struct answer text = stored_text(a, edit->body, edit->fields);
	const struct red_checks all = red_checks_of(a, profile, job, &text);
	struct json *anyway = column_json(edit->anyway);
	struct str names = STR("");

	for (const struct red_check *red = all.red; red < all.red + all.n; red++)
		if (red->hard && !is_named(anyway, red->check->name))
			names = arena_printf(a, "%s%s%.*s", names.p, names.n ? ", " : "",
					     STR_ARG(red->check->name));
	json_free(anyway);
	return names;
}

/* ---- events ---- */

static void put_uuid(struct json_out *o, const char *key, const uint8_t uuid[UUID_BYTES])
{
	char text[UUID_TEXT + 1];

	uuid_text(uuid, text);
	json_put_str(o, key, str_c(text));
}

static void put_stored_job(struct json_out *o, const struct job_row *job)
{
	json_open(o, "job", '{');
	json_put_str(o, "source", job->source);
	event_put_some(o, "id", job->id);
	json_put_int(o, "revision", job->revision);
	if (job->round)
		json_put_int(o, "round", job->round);
	event_put_some(o, "batch", job->batch);
	event_put_some(o, "tenant", job->tenant);
	event_put_some(o, "subject", job->subject);
	if (job->tags.p)
		json_put_raw(o, "tags", job->tags);
	if (job->attributes.p)
		json_put_raw(o, "attributes", job->attributes);
	json_close(o, '}');
}

static void put_text(struct json_out *o, const struct answer *text)
{
	json_put_str(o, "text", text->text);
	if (!text->n_field)
		return;
	json_open(o, "fields", '{');
	for (int i = 0; i < text->n_field; i++)
		json_put_pair(o, text->field[i].name, field_text(&text->field[i], text->text));
	json_close(o, '}');
}

static void put_reviewed(struct arena *a, struct json_out *o, const struct case_ending *e,
			 bool with_texts)
{
	const struct decision_row *d = e->decision;

	json_put_str(o, "verdict", d->verdict);
	json_put_str(o, "login", d->login);
	event_put_some(o, "note", d->note);
	if (d->anyway.p)
		json_put_raw(o, "anyway", d->anyway);
	if (!with_texts)
		json_put_bool(o, "texts_omitted", true);
	else if (str_is(d->verdict, "approve") || str_is(d->verdict, "edit"))
		put_text(o, &e->text);
	event_put_time(o, "decided_at", d->at_ms);
	json_put_str(o, "chain_head", arena_hex(a, d->hash, SHA_BYTES));
}

/* Absent: it is too large. */
static struct str payload_of(struct arena *a, const struct case_ending *e,
			     const struct outbox_row *row, bool with_texts)
{
	struct buf body = BUF(EVENT_BYTES_MAX);
	struct json_out o = {.buf = &body};

	json_open(&o, NULL, '{');
	put_uuid(&o, "event_id", row->event_id);
	json_put_str(&o, "kind", row->kind);
	put_stored_job(&o, e->job);
	json_put_str(&o, "job_no", arena_printf(a, "%lld", (long long)row->job_no));
	if (!e->closed_why.p) {
		put_uuid(&o, "decision_id", e->decision->decision_id);
		json_put_str(&o, "reviewer", e->decision->reviewer);
	} else if (e->decision) {
		put_uuid(&o, "refused_decision_id", e->decision->decision_id);
	}
	if (str_is(row->kind, REVIEWED_KIND))
		put_reviewed(a, &o, e, with_texts);
	else
		json_put_str(&o, "why", e->closed_why.p ? e->closed_why : e->decision->verdict);
	event_put_time(&o, "at", e->at_ms);
	json_close(&o, '}');
	if (!body.full)
		return arena_take(a, &body);
	buf_release(&body);
	return str_c(NULL);
}

static struct outbox_row row_of(struct arena *a, const struct case_ending *e, const char *kind,
				struct str topic_prefix, const char *topic)
{
	const struct job_row *job = e->job;
	/* Where the id was erased, the job's number tells the events apart. */
	const struct job identity = {.source = job->source,
				     .id = job->id,
				     .revision = job->id.p ? job->revision : job->job_no,
				     .round = (int)job->round};
	struct outbox_row row = {.job_no = job->job_no,
				 .kind = str_c(kind),
				 .topic = arena_printf(a, "%.*s%s", STR_ARG(topic_prefix), topic),
				 .key = job->id,
				 .traceparent = job->traceparent};

	event_id(&identity, kind, 0, row.event_id);
	row.payload = payload_of(a, e, &row, true);
	if (!row.payload.p)
		row.payload = payload_of(a, e, &row, false);
	row_seal(&outbox_table, &row, job->salt, row.seal);
	row_digest(&outbox_table, &row, e->outcome_head, row.hash);
	return row;
}

int case_events(struct arena *a, const struct case_ending *e, struct str topic_prefix,
		struct outbox_row out[CASE_EVENTS_MAX])
{
	int n = 0;

	if (!e->closed_why.p)
		out[n++] = row_of(a, e, REVIEWED_KIND, topic_prefix, RESULTS_TOPIC);
	out[n++] = row_of(a, e, CLOSED_KIND, topic_prefix, REVIEW_TOPIC);
	return n;
}
