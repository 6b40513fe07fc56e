/*
 * worker/message/publish.c - adds Kafka headers to events, and retries each event until it is
 * delivered.
 *
 * The happy path: publisher_add() hands the event to the producer. on_delivered() records the
 * delivery in the audit trail, which deletes the event's queue row.
 *
 * Failure modes:
 *
 *  - The producer rejects the event, or the delivery fails. The event is retried every second for
 *    as long as the worker runs, or until an erasure makes publisher_give_up() drop it.
 *  - A dead letter is too large for the broker. shrink_dead_letter() omits its value.
 *  - A retried event could be overtaken, so an event waits for the early events of its job.
 */
#include "publish.h"

#include "base/core/memory.h"
#include "base/json/json.h"
#include "base/os/clock.h"
#include "base/os/log.h"
#include "core/record/event.h"
#include "io/kafka/producer.h"

#include <search.h>
#include <sys/queue.h>

enum { RESEND_MS = 1000, WARN_INTERVAL_MS = 10000 };
enum { OWN_HEADERS_MAX = 12 }; /* that this file adds to one event */

/* An event that is not delivered yet. */
struct event {
	LIST_ENTRY(event) link;
	struct publisher *publisher;
	struct arena *arena;
	struct outbox_row row;
	struct str value; /* absent: it is sent as null */
	struct header *header;
	/* A dead letter's first n_received headers are copied from the original message. */
	int n_header, n_received;
	bool with_producer;	     /* waiting for its delivery report */
	bool is_blocked;	     /* until an early event of its job is delivered */
	SLIST_HEAD(, event) blocked; /* the events that wait for this one */
	SLIST_ENTRY(event) blocked_link;
	int64_t since_mono_ms;
	size_t bytes; /* ours and those of the producer's copy */
};

struct publisher {
	struct trail *trail;
	struct metrics *metrics;
	struct producer *producer;
	struct timer *resend_timer;
	bool is_resend_scheduled;
	int64_t quiet_until_mono_ms; /* see warn_not_delivered() */
	publish_may_fn *may;
	void *owner;
	LIST_HEAD(, event) all;
	void *by_key; /* the same events by job and kind, in a tsearch() tree */
	int n, n_early;
	size_t bytes;
};

/* ---- headers ---- */

static void add_header(struct event *e, const char *key, struct str value)
{
	e->header[e->n_header++] = (struct header){str_c(key), value};
}

static void add_number(struct event *e, const char *key, int64_t n)
{
	add_header(e, key, arena_int(e->arena, n));
}

/* CloudEvents 1.0 in binary mode. */
static void cloudevents_headers(struct event *e, struct str id)
{
	struct str kind = e->row.kind, type;

	(void)str_part(&kind, ".", &type); /* edits.1 has the type edits */
	e->header = arena_array(e->arena, struct header, OWN_HEADERS_MAX);
	add_header(e, "content-type", STR_OF("application/json"));
	add_header(e, "ce_specversion", STR_OF("1.0"));
	add_header(e, "ce_id", id);
	add_header(e, "ce_source", STR_OF("/draftmill"));
	add_header(e, "ce_type", arena_printf(e->arena, "draftmill.%.*s", STR_ARG(type)));
	if (e->row.traceparent.p)
		add_header(e, "traceparent", e->row.traceparent);
}

/* Turns "6869" into "hi". Anything but a hex string gives an absent result. */
static struct str unhex(struct arena *a, const struct json *text)
{
	uint8_t *bytes;
	struct str hex;

	if (json_kind(text) != JSON_STRING)
		return str_c(nullptr);
	hex = json_str(text);
	bytes = arena_alloc(a, hex.n / 2 + 1);
	if (!hex_read(hex, bytes, hex.n / 2))
		return str_c(nullptr);
	return (struct str){(const char *)bytes, hex.n / 2};
}

/* Restores the message's headers from the row's JSON: [[key, hex of the value or null], ...]. */
static void received_headers(struct event *e, struct str stored)
{
	struct json *doc = nullptr;
	struct err err;
	size_t n = 0;

	if (stored.p && json_read(stored, &doc, &err) == JSON_OK)
		n = json_size(doc);
	e->header = arena_array(e->arena, struct header, n + OWN_HEADERS_MAX);
	for (size_t i = 0; i < n; i++) {
		const struct json *pair = json_item(doc, i);

		e->header[e->n_header++] =
			(struct header){arena_str(e->arena, json_str(json_item(pair, 0))),
					unhex(e->arena, json_item(pair, 1))};
	}
	json_free(doc);
	e->n_received = e->n_header;
}

static void dead_letter_headers(struct event *e, const struct dead_letter_row *l, struct str id)
{
	received_headers(e, l->headers);
	add_header(e, "event_id", id);
	add_header(e, "reason", arena_str(e->arena, l->reason));
	add_header(e, "detail", arena_str(e->arena, l->detail));
	add_header(e, "cluster", arena_str(e->arena, l->cluster));
	add_header(e, "topic", arena_str(e->arena, l->topic));
	add_number(e, "partition", l->partition);
	add_number(e, "offset", l->offset);
	add_header(e, "value_sha256", arena_hex(e->arena, l->value_sha, SHA_BYTES));
	if (l->first_sha.n == SHA_BYTES)
		add_header(e, "first_sha256", arena_hex(e->arena, l->first_sha.p, SHA_BYTES));
	if (l->first_job_no != ROW_NULL)
		add_number(e, "first_job_no", l->first_job_no);
}

/* ---- sending ---- */

static int by_key(const void *a, const void *b)
{
	const struct outbox_row *x = &((const struct event *)a)->row;
	const struct outbox_row *y = &((const struct event *)b)->row;

	if (x->job_no != y->job_no)
		return x->job_no < y->job_no ? -1 : 1;
	return str_cmp(x->kind, y->kind);
}

static void event_free(struct event *e)
{
	LIST_REMOVE(e, link);
	tdelete(e, &e->publisher->by_key, by_key);
	e->publisher->n--;
	e->publisher->n_early -= event_is_early(e->row.kind);
	e->publisher->bytes -= e->bytes;
	arena_free(e->arena);
}

/* All events share one timer, so restarting it would postpone those that are already waiting. */
static void send_later(struct publisher *p)
{
	if (!p->is_resend_scheduled)
		timer_start(p->resend_timer, RESEND_MS, 0);
	p->is_resend_scheduled = true;
}

/* Shrinks a dead letter that is over the broker's limit. The first call omits its value, and the
 * second its key and its received headers. The table keeps all bytes. Returns false if nothing more
 * can be omitted. */
static bool shrink_dead_letter(struct event *e)
{
	if (!str_is(e->row.kind, DEAD_LETTER_KIND))
		return false;
	if (e->value.p) {
		add_header(e, "value_omitted", STR_OF("true"));
		e->value = str_c(nullptr);
		return true;
	}
	if (!e->row.key.p && !e->n_received)
		return false;
	e->row.key = str_c(nullptr);
	e->header += e->n_received;
	e->n_header -= e->n_received;
	e->n_received = 0;
	return true;
}

static void send_event(struct event *e)
{
	struct publisher *p = e->publisher;
	struct err err = {0};
	enum status s;

	if (!p->may(p->owner)) {
		send_later(p);
		return;
	}
	do
		s = producer_send(p->producer, e->row.topic, e->row.key, e->value, e->header,
				  e->n_header, e, &err);
	while (s == ST_INVALID && shrink_dead_letter(e));
	e->with_producer = s == ST_OK;
	if (s == ST_OK)
		return;
	if (s == ST_INVALID)
		log_error("event_rejected", L_INT("job_no", e->row.job_no),
			  L_STRN("kind", e->row.kind), L_STR("reason", err.text));
	send_later(p);
}

static void send_waiting(void *owner)
{
	struct publisher *p = owner;
	struct event *e;

	p->is_resend_scheduled = false;
	LIST_FOREACH(e, &p->all, link)
		if (!e->with_producer && !e->is_blocked)
			send_event(e);
}

/* The producer preserves order only as long as no delivery fails, so an event waits for the latest
 * early event that must precede it. */
static void send_in_order(struct event *e)
{
	struct publisher *p = e->publisher;

	for (int i = LOOP_DRAFTS - 1; p->n_early && i >= 0; i--) {
		const struct event key = {
			.row = {.job_no = e->row.job_no, .kind = str_c(early_kinds[i])}};
		struct event **earlier = tfind(&key, &p->by_key, by_key);

		if (earlier && by_key(*earlier, e) < 0) {
			e->is_blocked = true;
			SLIST_INSERT_HEAD(&(*earlier)->blocked, e, blocked_link);
			return;
		}
	}
	send_event(e);
}

static void send_blocked(struct event *delivered)
{
	struct event *e;

	SLIST_FOREACH(e, &delivered->blocked, blocked_link) {
		e->is_blocked = false;
		send_event(e);
	}
}

/* In an outage, all waiting events fail alike, so only one is logged now and then. */
static void warn_not_delivered(const struct event *e, enum status s, const char *reason)
{
	if (s == ST_DOWN) {
		if (clock_mono_ms() < e->publisher->quiet_until_mono_ms)
			return;
		e->publisher->quiet_until_mono_ms = clock_mono_ms() + WARN_INTERVAL_MS;
	}
	log_warn("event_not_delivered", L_STRN("topic", e->row.topic),
		 L_INT("job_no", e->row.job_no), L_STRN("kind", e->row.kind),
		 L_STR("reason", reason), L_STR("hint", kafka_error_hint(reason)));
}

static void on_delivered(void *owner, void *cookie, enum status s, const char *reason,
			 int32_t partition, int64_t offset)
{
	struct publisher *p = owner;
	struct event *e = cookie;

	e->with_producer = false;
	if (s == ST_OK) {
		struct sent_row sent = {.job_no = e->row.job_no,
					.kind = e->row.kind,
					.partition = partition,
					.offset = offset,
					.at_ms = clock_unix_ms()};
		row_digest(&sent_table, &sent, nullptr, sent.hash);
		trail_sent(p->trail, &sent);
		metrics_observe(p->metrics, stage_seconds, clock_mono_ms() - e->since_mono_ms,
				STAGE_publish);
		send_blocked(e);
		event_free(e);
		return;
	}
	if (s == ST_INVALID)
		(void)shrink_dead_letter(e);
	warn_not_delivered(e, s, reason);
	send_later(p);
}

void publisher_add(struct publisher *p, const struct outbox_row *row,
		   const struct dead_letter_row *dead_letter)
{
	struct arena *a = arena_new();
	struct event *e = arena_alloc(a, sizeof(*e));
	char id[UUID_TEXT + 1];

	*e = (struct event){
		.publisher = p, .arena = a, .row = *row, .since_mono_ms = clock_mono_ms()};
	e->row.kind = arena_str(a, row->kind);
	e->row.topic = arena_str(a, row->topic);
	e->row.key = arena_str(a, row->key);
	e->row.traceparent = arena_str(a, row->traceparent);
	e->value = arena_str(a, dead_letter ? dead_letter->value : row->payload);
	uuid_text(row->event_id, id);
	if (dead_letter)
		dead_letter_headers(e, dead_letter, arena_str(a, str_c(id)));
	else
		cloudevents_headers(e, arena_str(a, str_c(id)));
	LIST_INSERT_HEAD(&p->all, e, link);
	mem_must(tsearch(e, &p->by_key, by_key));
	p->n++;
	p->n_early += event_is_early(row->kind);
	e->bytes = 2 * arena_bytes(a);
	p->bytes += e->bytes;
	send_in_order(e);
}

void publisher_give_up(struct publisher *p, int64_t job_no, publish_dropped_fn *dropped)
{
	struct event *e, *next;

	/* All or none, because the events of a job may be waiting for each other. */
	LIST_FOREACH(e, &p->all, link)
		if (e->row.job_no == job_no && e->with_producer)
			return;
	for (e = LIST_FIRST(&p->all); e; e = next) {
		next = LIST_NEXT(e, link);
		if (e->row.job_no == job_no) {
			dropped(p->owner, job_no, e->row.kind);
			event_free(e);
		}
	}
}

/* ---- the publisher ---- */

enum status publisher_open(struct reactor *reactor, const struct settings *s, struct trail *trail,
			   struct metrics *metrics, publish_may_fn *may, void *owner,
			   struct publisher **out, struct err *err)
{
	struct publisher *p = *out = mem_new(struct publisher);

	p->trail = trail;
	p->metrics = metrics;
	p->resend_timer = timer_new(reactor, send_waiting, p);
	p->may = may;
	p->owner = owner;
	return producer_open(reactor, s->kafka_brokers, s->kafka_option, s->n_kafka_option,
			     on_delivered, p, &p->producer, err);
}

void publisher_free(struct publisher *p)
{
	if (!p)
		return;
	producer_free(p->producer);
	while (!LIST_EMPTY(&p->all))
		event_free(LIST_FIRST(&p->all));
	timer_close(p->resend_timer);
	free(p);
}

int publisher_count(const struct publisher *p)
{
	return p->n;
}

int64_t publisher_oldest_ms(const struct publisher *p)
{
	const struct event *e, *oldest = nullptr;

	LIST_FOREACH(e, &p->all, link) /* newest first */
		oldest = e;
	return oldest ? clock_mono_ms() - oldest->since_mono_ms : 0;
}

size_t publisher_bytes(const struct publisher *p)
{
	return p->bytes;
}

bool publisher_has(const struct publisher *p, int64_t job_no, struct str kind)
{
	return tfind(&(struct event){.row = {.job_no = job_no, .kind = kind}}, &p->by_key, by_key);
}
