/*
 * worker/message/dead_letter.c - builds the rows of a dead letter, and keeps them until they are
 * committed.
 */
#include "dead_letter.h"

#include "base/core/memory.h"
#include "base/os/clock.h"
#include "base/os/log.h"
#include "base/text/text.h"

#include <sys/queue.h>

struct dead_letters {
	struct dead_letters_config config;
	LIST_HEAD(, letter) storing;
};

struct letter {
	LIST_ENTRY(letter) link;
	struct dead_letters *all;
	struct arena *arena;
	const struct record *message;
	struct dead_letter rows;
};

static void letter_free(struct letter *letter)
{
	LIST_REMOVE(letter, link);
	arena_free(letter->arena);
}

/* Returns the headers as a JSON array of [key, hex of the value or null], so any bytes survive. */
static struct str headers_json(struct arena *a, const struct record *m)
{
	struct buf text = BUF(2 * MESSAGE_BYTES_MAX), hex = BUF(2 * MESSAGE_BYTES_MAX);
	struct json_out o = {.buf = &text};
	struct str json;

	json_open(&o, nullptr, '[');
	for (int i = 0; i < m->n_header; i++) {
		const struct header *h = &m->header[i];

		json_open(&o, nullptr, '[');
		json_put_str(&o, nullptr, h->key);
		buf_clear(&hex);
		buf_hex(&hex, h->value.p, h->value.n);
		json_put_str(&o, nullptr, h->value.p ? buf_view(&hex) : str_c(nullptr));
		json_close(&o, ']');
	}
	json_close(&o, ']');
	json = text.full ? str_c(nullptr) : arena_str(a, buf_view(&text));
	buf_release(&text);
	buf_release(&hex);
	return m->n_header ? json : str_c(nullptr);
}

static void fill_row(struct letter *letter, const struct bad_message *bad, int64_t number)
{
	const struct dead_letters_config *c = &letter->all->config;
	const struct record *m = letter->message;
	struct arena *a = letter->arena;
	struct dead_letter_row *row = &letter->rows.row;

	*row = (struct dead_letter_row){.dead_letter_no = number,
					.cluster = str_c(c->cluster),
					.topic = m->topic,
					.partition = m->partition,
					.offset = m->offset,
					.reason = arena_str(a, bad->reason),
					.detail = arena_str(a, text_to_utf8(a, bad->detail)),
					.key = m->key,
					.value = m->value,
					.headers = headers_json(a, m),
					.revision = ROW_NULL,
					.first_job_no = ROW_NULL,
					.worker_id = trail_worker_id(c->trail),
					.at_ms = clock_unix_ms()};
	if (bad->job) {
		row->source = arena_str(a, bad->job->source);
		row->id = arena_str(a, bad->job->id);
		row->data_subject = arena_str(a, bad->job->data_subject);
	}
	if (bad->job && bad->first) {
		row->revision = bad->job->revision;
		row->first_job_no = bad->first->first_job_no;
		row->first_sha =
			arena_str(a, (struct str){(const char *)bad->first->first_sha, SHA_BYTES});
	}
	sha256(row->value, row->value_sha);
	arc4random_buf(row->salt, SALT_BYTES);
	row_seal(&dead_letter_table, row, row->salt, row->seal);
	row_digest(&dead_letter_table, row, nullptr, row->hash);
}

static void fill_event(struct letter *letter)
{
	const struct dead_letter_row *row = &letter->rows.row;
	struct outbox_row *event = &letter->rows.event;

	*event = (struct outbox_row){
		.job_no = row->dead_letter_no,
		.kind = STR_OF(DEAD_LETTER_KIND),
		.topic = arena_printf(letter->arena, "%s" DEAD_LETTER_TOPIC,
				      letter->all->config.settings->kafka_topic_prefix),
		.key = row->key};
	event_dead_letter_id(row, event->event_id);
	row_seal(&outbox_table, event, row->salt, event->seal);
	row_digest(&outbox_table, event, row->hash, event->hash);
}

static void add_letter(struct dead_letters *all, const struct bad_message *bad, int64_t number);

/* Replaces a letter whose content an erasure covers with one that has only its position. */
static void add_without_content(const struct letter *refused)
{
	static const char detail[] = "it may be about a person who was erased after it was sent";
	const struct record *m = refused->message;
	const struct record position = {.topic = m->topic,
					.partition = m->partition,
					.offset = m->offset,
					.mapping = m->mapping};
	const struct bad_message bad = {&position, .reason = STR("erased"),
					.detail = str_c(detail)};

	add_letter(refused->all, &bad, refused->rows.row.dead_letter_no);
}

static void on_stored(void *owner, enum stored how, const struct stored_detail *why)
{
	struct letter *letter = owner;
	const struct dead_letters_config *c = &letter->all->config;

	if (how == STORED)
		c->stored(c->owner, &letter->rows.event, &letter->rows.row);
	if (how == STORED_REFUSED)
		add_without_content(letter);
	else if (how == STORED_REJECTED)
		log_error("dead_letter_rejected", L_STR("sqlstate", why->sqlstate),
			  L_STR("message", why->text));
	else
		c->settled(c->owner, letter->message, SETTLED_DEAD);
	letter_free(letter);
}

static void add_letter(struct dead_letters *all, const struct bad_message *bad, int64_t number)
{
	struct arena *a = arena_new();
	struct letter *letter = arena_alloc(a, sizeof(*letter));
	struct record m = *bad->message;

	if (bad->job)
		m.value = bad->job->payload;
	*letter = (struct letter){.all = all, .arena = a, .message = record_copy(a, &m)};
	LIST_INSERT_HEAD(&all->storing, letter, link);
	fill_row(letter, bad, number);
	fill_event(letter);
	letter->rows.sent_ms = m.timestamp_ms;
	letter->rows.may_be_anyones = bad->may_be_anyones;
	log_warn("dead_letter", L_STRN("reason", bad->reason), L_STRN("topic", m.topic),
		 L_INT("partition", m.partition), L_INT("offset", m.offset));
	trail_dead_letter(all->config.trail, &letter->rows, on_stored, letter);
}

void dead_letters_add(struct dead_letters *all, const struct bad_message *bad)
{
	add_letter(all, bad, all->config.number(all->config.owner));
}

struct dead_letters *dead_letters_new(const struct dead_letters_config *config)
{
	struct dead_letters *all = mem_new(struct dead_letters);

	all->config = *config;
	return all;
}

void dead_letters_free(struct dead_letters *all)
{
	while (all && !LIST_EMPTY(&all->storing))
		letter_free(LIST_FIRST(&all->storing));
	free(all);
}
