/*
 * io/db/verify/results.c - compares the audit trail with the results topic, in both directions.
 * This detects a job that was deleted entirely, or a hash chain that was recomputed.
 *
 * A row is committed before its event is published, and the event is published before outbox_sent
 * records it. An event from before the snapshot must therefore have its rows, and every outbox_sent
 * row must have its event on the topic after the snapshot began. The topic is read only once, so a
 * later snapshot may have rows for events that were published since. Those are not compared.
 *
 * If the database has lost commits, the events without rows also show which jobs were affected.
 */
#include "private.h"

#include "base/core/memory.h"
#include "core/record/decision.h"
#include "core/record/event.h"
#include "core/record/release.h"
#include "io/db/query.h"

/* The events of the results topic that carry a chain head. Early events have none. */
enum kind { EARLY = -1, OUTCOME, REVIEWED, RELEASED, WITHDRAWN, N_KINDS };
static const char *const kind_names[N_KINDS + 1] = {RESULT_KIND, REVIEWED_KIND, RELEASED_KIND,
						    WITHDRAWN_KIND};

struct result {
	int64_t job_no;
	struct str id;
	enum kind kind;
	const char *kind_name; /* static */
	int32_t partition;
	int64_t offset;
	uint8_t head[SHA_BYTES], value_sha[SHA_BYTES];
	bool is_unmatched;
	struct str summary; /* an item of `affected_jobs`; absent if no loss came after the job */
};

/* A partition that does not exist is empty. */
static struct partition_end end_of(const struct partition_end *end, int n, int64_t partition)
{
	return partition >= 0 && partition < n ? end[partition] : (struct partition_end){0};
}

/* Uses the event's fields, because the job may be missing from the database. */
static bool is_in_scope(const struct verify *v, const struct json *event, int64_t job_no)
{
	const struct verify_scope *s = v->scope;
	const struct json *job = json_get(event, "job");

	if (s->batch)
		return member_str(job, "batch").p && str_is(member_str(job, "batch"), s->batch);
	if (!s->job)
		return job_no >= v->range.low && job_no <= v->range.high;
	return str_is(member_str(event, "job_no"), s->job) ||
	       (str_is(member_str(job, "id"), s->job) &&
		(!s->source || str_is(member_str(job, "source"), s->source)));
}

static bool read_result(const struct json *event, struct result *e)
{
	const struct str kind = member_str(event, "kind");

	e->kind = str_among(kind, kind_names);
	if (!str_to_int(member_str(event, "job_no"), 0, INT64_MAX, &e->job_no))
		return false;
	if (e->kind == EARLY) {
		e->kind_name = str_is(kind, "draft") ? "draft" : "edits";
		return str_is(kind, e->kind_name);
	}
	e->kind_name = kind_names[e->kind];
	return hex_read(member_str(event, "chain_head"), e->head, SHA_BYTES);
}

static struct str summary_of(struct arena *a, const struct json *event)
{
	const struct json *job = json_get(event, "job");
	struct buf text = BUF(EVENT_BYTES_MAX);
	struct json_out o = {.buf = &text};

	json_open(&o, nullptr, '{');
	json_put_str(&o, "job_no", member_str(event, "job_no"));
	json_put_str(&o, "source", member_str(job, "source"));
	json_put_str(&o, "id", member_str(job, "id"));
	json_put_int(&o, "revision", member_int(job, "revision"));
	json_put_str(&o, "batch", member_str(job, "batch"));
	json_put_str(&o, "kind", member_str(event, "kind"));
	json_put_str(&o, "delivery_key", member_str(event, "delivery_key"));
	json_put_optional(&o, "sender", member_str(event, "sender"));
	json_close(&o, '}');
	return arena_take(a, &text);
}

static void take_record(void *owner, const struct record *m)
{
	struct verify *v = owner;
	struct results *r = &v->results;
	struct result e = {.partition = m->partition, .offset = m->offset};
	struct json *event = nullptr;
	struct err err;

	if (!m->value.p || json_read_stored(m->value, &event, &err) != JSON_OK ||
	    !read_result(event, &e)) {
		(void)err_set(
			&err, ST_INVALID,
			"the record in partition %d at offset %lld of %.*s is not a job event",
			(int)m->partition, (long long)m->offset, STR_ARG(m->topic));
		if (!v->range.numbers)
			verify_error(v, ROW_NULL, outbox_table.name, err.text);
	} else if (is_in_scope(v, event, e.job_no)) {
		e.id = arena_str(v->arena, member_str(json_get(event, "job"), "id"));
		sha256(m->value, e.value_sha);
		if (e.job_no < r->epoch.loss_job_no)
			e.summary = summary_of(v->arena, event);
		mem_grow(r->event, r->n, r->cap);
		r->event[r->n++] = e;
	}
	json_free(event);
}

static int by_job(const void *a, const void *b)
{
	const struct result *x = a, *y = b;

	if (x->job_no != y->job_no)
		return x->job_no > y->job_no ? 1 : -1;
	return (x->offset > y->offset) - (x->offset < y->offset);
}

enum status results_begin(struct verify *v, struct err *err)
{
	return cluster_ends(v->scope->cluster, &v->scope->results_topic, 1, v->arena,
			    &v->results.before, &v->results.n_before, err);
}

enum status results_read(struct verify *v, struct err *err)
{
	const struct verify_scope *s = v->scope;
	struct results *r = &v->results;
	enum status status = epoch_read(v->pg, v->arena, &r->epoch, err);

	if (status != ST_OK)
		return status;
	status =
		cluster_ends(s->cluster, &s->results_topic, 1, v->arena, &r->read, &r->n_read, err);
	if (status == ST_OK)
		status = cluster_read(s->cluster, r->read, r->n_read, take_record, v, err);
	if (status != ST_OK)
		err_at(err, "%s: ", s->results_topic);
	if (r->n)
		qsort(r->event, r->n, sizeof(*r->event), by_job);
	return status;
}

/* Retention may have deleted records meanwhile, and workers may have added some. */
enum status results_update_ends(struct verify *v, struct err *err)
{
	return cluster_ends(v->scope->cluster, &v->scope->results_topic, 1, v->arena,
			    &v->results.after, &v->results.n_after, err);
}

bool results_next_job(const struct results *r, int64_t *job_no)
{
	if (r->next == r->n)
		return false;
	*job_no = r->event[r->next].job_no;
	return true;
}

/* The head that an event of this kind must have, or NULL if the audit trail explains none. */
static const uint8_t *head_of(const struct audit_rows *rows, enum kind kind)
{
	if (kind == OUTCOME)
		return rows->n_outcome ? rows->outcome->head : nullptr;
	if (kind == REVIEWED && !(rows->n_review_end && rows->n_decision))
		return nullptr;
	if (kind == REVIEWED && !rows->n_output)
		return rows->decision[rows->n_decision - 1].hash;
	return rows->n_output ? rows->output->hash : nullptr;
}

/* Sets *is_same if one of the outbox rows of the event's kind has the event's bytes. */
static bool has_outbox_row(const struct audit_rows *rows, const struct result *e, bool *is_same)
{
	bool has_row = false;
	uint8_t sha[SHA_BYTES];

	*is_same = false;
	for (int i = 0; i < rows->n_outbox; i++) {
		if (!str_starts(rows->outbox[i].kind, e->kind_name)) /* as in "edits.2" */
			continue;
		has_row = true;
		sha256(rows->outbox[i].payload, sha);
		*is_same |= memcmp(sha, e->value_sha, SHA_BYTES) == 0;
	}
	return has_row;
}

/* The invariants check that the rows behind an outbox row exist, such as its withdrawal. */
static void compare_event(struct verify *v, const struct audit_rows *rows, const struct result *e)
{
	struct results *r = &v->results;
	static const struct table *const tables[N_KINDS] = {&outcome_table, &decision_table,
							    &output_table, &output_table};
	bool is_same;
	const bool has_row = has_outbox_row(rows, e, &is_same);

	if (!is_same && e->offset >= end_of(r->before, r->n_before, e->partition).end)
		return; /* it happened after the snapshot began */
	r->n_compared++;
	if (!rows->n_job) {
		v->id = e->id;
		verify_error(v, ROW_NULL, job_table.name,
			     "the job is missing, but its result is on the topic");
		return;
	}
	if (!has_row)
		verify_error(v, ROW_NULL, outbox_table.name,
			     arena_printf(v->arena,
					  "the event `%s` is on the topic, but has no row",
					  e->kind_name)
				     .p);
	else if (!is_same && !rows->n_erasure)
		verify_error(v, ROW_NULL, outbox_table.name,
			     "the event differs from the one on the topic");
	if (e->kind == EARLY)
		return;
	const uint8_t *head = head_of(rows, e->kind);

	if (!head || memcmp(head, e->head, SHA_BYTES) != 0)
		verify_error(v, ROW_NULL, tables[e->kind]->name,
			     "the chain does not end in the head that is on the topic");
}

void results_compare(struct verify *v, const struct audit_rows *rows)
{
	struct results *r = &v->results;
	bool is_on_topic[N_KINDS] = {false};

	for (; r->next < r->n && r->event[r->next].job_no == rows->job_no; r->next++) {
		struct result *e = &r->event[r->next];
		const int64_t n_errors = v->n_errors;

		if (rows->month_is_dropped)
			continue;
		compare_event(v, rows, e);
		if (e->kind != EARLY)
			is_on_topic[e->kind] = true;
		e->is_unmatched = v->n_errors > n_errors;
	}
	for (int i = 0; i < rows->n_sent; i++) {
		const struct sent_row *sent = &rows->sent[i];
		const int kind = str_among(sent->kind, kind_names);
		const struct partition_end now = end_of(r->after, r->n_after, sent->partition);
		const bool is_newer =
			sent->offset >= end_of(r->read, r->n_read, sent->partition).end &&
			sent->offset < now.end;

		if (kind < 0 || is_on_topic[kind] || is_newer)
			continue;
		if (sent->offset >= 0 && sent->offset < now.low)
			r->n_expired++;
		else
			verify_error(v, ROW_NULL, sent_table.name,
				     "the result is marked as sent, but it is not on the topic");
	}
}

/* Each job is listed once, with the last of its lost events. */
void results_put_affected(const struct results *r, struct json_out *o)
{
	const struct result *last = nullptr;

	if (!r->epoch.loss.p)
		return;
	json_put_str(o, "loss", r->epoch.loss);
	json_open(o, "affected_jobs", '[');
	for (size_t i = 0; i < r->n; i++) {
		const struct result *e = &r->event[i];

		if (!e->is_unmatched || !e->summary.p)
			continue;
		if (last && last->job_no != e->job_no)
			json_put_raw(o, nullptr, last->summary);
		last = e;
	}
	if (last)
		json_put_raw(o, nullptr, last->summary);
	json_close(o, ']');
}
