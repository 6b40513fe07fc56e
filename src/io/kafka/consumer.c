/*
 * io/kafka/consumer.c - reads the topics through two librdkafka clients: a group member and a
 * reader.
 *
 * A member must give up its partitions when a rebalance begins, and a rebalance waits until the
 * session of a killed member expires. So the member fetches nothing and only passes its assignment
 * to the reader, which keeps its partitions until the next assignment is known. The reader is in no
 * group and is never paused: when it is not polled, its queue fills up and it stops fetching.
 *
 * The happy path:
 *
 *  1. The member (member.c) receives its partitions and fetches their committed offsets.
 *  2. start_reading() gives the partitions and their start offsets to the reader.
 *  3. consumer_poll() delivers the records, those of earlier topics first.
 *  4. consumer_store() passes the owner's offsets to the member, which commits them.
 *
 * Failure modes:
 *
 *  - Two workers read one record during a rebalance. PostgreSQL deduplicates it.
 *  - Retention has deleted unread records. report_loss() logs how many.
 *  - A topic is recreated. The member notices, and step 2 is repeated.
 *  - A partition has no committed offset. The reader starts at its bookmark, and delivers nothing
 *    of it until recognize() knows whether to resume or to start over, however long that takes.
 */
#include "base/core/array.h"
#include "base/core/memory.h"
#include "base/os/clock.h"
#include "base/os/log.h"
#include "login.h"
#include "member.h"

#include <sys/param.h>

/* The `opaque` of a partition that is being read. */
struct place {
	int64_t intake_offset; /* as of the assignment */
	enum recognition recognition;
	struct bookmark bookmark;
	rd_kafka_message_t *last; /* a record that is not in the bookmark yet, or NULL */
};

struct consumer {
	struct consumer_events events;
	void *owner;
	struct member *member;
	rd_kafka_t *reader;
	struct wakeup wakeup; /* for the queues of both */
	struct kafka_log_throttle log_throttle;

	rd_kafka_topic_partition_list_t *topics;  /* in priority order */
	int n_foreign;				  /* as in consumer_config */
	rd_kafka_topic_partition_list_t *reading; /* the partitions, with their next offsets */
	rd_kafka_topic_partition_list_t *unread;  /* first unread offset of each partition */

	/* A queue for each topic but the last, so that a backlog elsewhere does not block it. */
	rd_kafka_queue_t **urgent;
	int n_urgent;
	rd_kafka_queue_t *records; /* the reader's own queue, for the last topic */
	bool ready;		   /* there may be something to poll */

	struct header *header; /* of the record that is being delivered */
	size_t n_header_max;
};

/* ---- assignment ---- */

static bool is_recognized(const struct place *place)
{
	return place->recognition == SAME_PARTITION || place->recognition == NEW_PARTITION;
}

/* The stored offset is that of a deleted topic, so the next one must replace it. */
static void start_over(struct place *place)
{
	place->recognition = NEW_PARTITION;
	place->intake_offset = 0;
	place->bookmark = BOOKMARK_NONE;
	place->bookmark.started_over_ms = clock_unix_ms();
}

/* Returns the offset to read next. librdkafka may remember where a deleted topic began, so the
 * beginning is offset 0 here. */
static int64_t offset_to_read(const struct place *place)
{
	if (place->recognition == READ_BOOKMARK)
		return bookmark_offset(&place->bookmark, place->intake_offset);
	return place->recognition == SAME_PARTITION ? place->intake_offset : 0;
}

/* Without an intake offset, the database is new or was restored from a backup. */
static int64_t start_offset(struct consumer *c, struct place *place,
			    const rd_kafka_topic_partition_t *committed)
{
	if (member_saw_deletion(c->member, committed))
		start_over(place);
	else if (place->intake_offset < 0)
		return RD_KAFKA_OFFSET_BEGINNING;
	else if (!committed->err && committed->offset >= 0)
		return MIN(place->intake_offset, committed->offset);
	else if (place->intake_offset > 0)
		place->recognition = READ_BOOKMARK;
	return offset_to_read(place);
}

static bool is_foreign(const struct consumer *c, const char *topic)
{
	for (int i = c->topics->cnt - c->n_foreign; i < c->topics->cnt; i++)
		if (!strcmp(topic, c->topics->elems[i].topic))
			return true;
	return false;
}

static void set_start(struct consumer *c, rd_kafka_topic_partition_t *p,
		      const rd_kafka_topic_partition_t *committed)
{
	struct place *place = mem_new(struct place);

	*place = (struct place){.recognition = SAME_PARTITION, .bookmark = BOOKMARK_NONE};
	const int64_t intake_offset =
		c->events.assigned(c->owner, str_c(p->topic), p->partition, &place->bookmark);
	const int64_t read_until = MAX(intake_offset, committed->offset);

	place->intake_offset = intake_offset;
	p->opaque = place;
	p->offset = start_offset(c, place, committed);
	rd_kafka_topic_partition_list_add(c->unread, p->topic, p->partition)->offset =
		read_until < 0 && is_foreign(c, p->topic) ? INT64_MAX : MAX(0, read_until);
	log_info("partition_assigned", L_STR("topic", p->topic), L_INT("partition", p->partition),
		 L_INT("intake_offset", intake_offset), L_INT("committed", committed->offset),
		 L_INT("start", p->offset));
}

static void release_last(struct place *place)
{
	if (place->last)
		rd_kafka_message_destroy(place->last);
	place->last = nullptr;
}

static void forget_partitions(struct consumer *c)
{
	for (int i = 0; i < c->reading->cnt; i++) {
		release_last(c->reading->elems[i].opaque);
		free(c->reading->elems[i].opaque);
	}
	kafka_clear(c->reading);
	kafka_clear(c->unread);
}

static void stop_reading(struct consumer *c)
{
	for (int i = 0; i < c->reading->cnt; i++)
		c->events.revoked(c->owner, str_c(c->reading->elems[i].topic),
				  c->reading->elems[i].partition);
	forget_partitions(c);
	kafka_warn_code(&c->log_throttle, c->reader, rd_kafka_assign(c->reader, nullptr));
}

/*
 * rd_kafka_assign() only queues the stop of each partition, and the stop resets the partition's
 * queue forwarding. If it came after choose_queue(), the records would pile up in a queue that
 * nobody polls. librdkafka serves requests in order, so any synchronous one waits for the stops.
 */
static void wait_until_stopped(struct consumer *c)
{
	rd_kafka_topic_partition_list_t *none = nullptr;

	kafka_warn_code(&c->log_throttle, c->reader, rd_kafka_assignment(c->reader, &none));
	if (none)
		rd_kafka_topic_partition_list_destroy(none);
}

static void choose_queue(struct consumer *c, const rd_kafka_topic_partition_t *p)
{
	for (int i = 0; i < c->n_urgent; i++) {
		if (strcmp(p->topic, c->topics->elems[i].topic) != 0)
			continue;
		rd_kafka_queue_t *own =
			mem_must(rd_kafka_queue_get_partition(c->reader, p->topic, p->partition));
		rd_kafka_queue_forward(own, c->urgent[i]);
		rd_kafka_queue_destroy(own);
	}
}

/* Moves the reader to the partitions of @committed. */
static void start_reading(void *owner, const rd_kafka_topic_partition_list_t *committed)
{
	struct consumer *c = owner;

	stop_reading(c);
	wait_until_stopped(c);
	for (int i = 0; i < committed->cnt; i++) {
		const rd_kafka_topic_partition_t *p = &committed->elems[i];
		choose_queue(c, p);
		set_start(c, rd_kafka_topic_partition_list_add(c->reading, p->topic, p->partition),
			  p);
	}
	kafka_warn_code(&c->log_throttle, c->reader, rd_kafka_assign(c->reader, c->reading));
}

/* ---- records ---- */

/* Points c->header at the message's headers and returns their count. */
static int borrow_headers(struct consumer *c, const rd_kafka_message_t *m)
{
	rd_kafka_headers_t *all;

	if (rd_kafka_message_headers(m, &all) != RD_KAFKA_RESP_ERR_NO_ERROR)
		return 0;
	size_t n = rd_kafka_header_cnt(all);
	if (n > c->n_header_max) {
		c->header = mem_must(realloc(c->header, sizeof(*c->header) * n));
		c->n_header_max = n;
	}
	for (size_t i = 0; i < n; i++) {
		const char *key;
		const void *value;
		size_t n_value;
		rd_kafka_header_get_all(all, i, &key, &value, &n_value);
		c->header[i] = (struct header){str_c(key), {value, n_value}};
	}
	return (int)n;
}

static int64_t offset_after(const rd_kafka_message_t *m)
{
	return m->err ? m->offset : m->offset + 1;
}

/* Reports unread offsets before @m (a record or a partition EOF) that the broker has deleted.
 * Transactions and compaction also leave gaps, but those are above the log start offset. */
static void report_loss(struct consumer *c, struct str topic, const rd_kafka_message_t *m)
{
	rd_kafka_topic_partition_t *unread =
		rd_kafka_topic_partition_list_find(c->unread, topic.p, m->partition);
	int64_t log_start, log_end;

	if (!unread)
		return;
	const int64_t from = unread->offset;
	unread->offset = offset_after(m);
	if (m->offset <= from ||
	    rd_kafka_get_watermark_offsets(c->reader, topic.p, m->partition, &log_start, &log_end))
		return;
	const int64_t n = MIN(log_start, m->offset) - from;
	if (n <= 0)
		return;
	log_error("offsets_lost", L_STRN("topic", topic), L_INT("partition", m->partition),
		  L_INT("from", from), L_INT("count", n),
		  L_STR("hint", "the broker deleted unread jobs; raise the topic's retention, and "
				"resubmit the jobs (duplicates are skipped)"));
	c->events.lost(c->owner, topic, m->partition, n);
}

/* Returns @m without its headers. */
static struct record record_of(const rd_kafka_message_t *m)
{
	return (struct record){
		.topic = str_c(m->rkt ? rd_kafka_topic_name(m->rkt) : ""),
		.partition = m->partition,
		.offset = m->offset,
		.key = {m->key, m->key_len},
		.value = {m->payload, m->len},
		.timestamp_ms = rd_kafka_message_timestamp(m, nullptr),
	};
}

/* Does not wait. librdkafka drops at once whatever it has fetched from the old position. */
static void seek(struct consumer *c, rd_kafka_topic_partition_t *p, int64_t offset)
{
	rd_kafka_topic_partition_list_t *list = rd_kafka_topic_partition_list_new(1);

	p->offset = offset;
	rd_kafka_topic_partition_list_add(list, p->topic, p->partition)->offset = offset;
	if (rd_kafka_seek_partitions(c->reader, list, 0))
		BUG("kafka: cannot seek in %s", p->topic);
	rd_kafka_topic_partition_list_destroy(list);
}

static void recognize(struct consumer *c, rd_kafka_topic_partition_t *p, const struct record *found,
		      bool is_end)
{
	struct place *place = p->opaque;
	const struct bookmark *b = &place->bookmark;

	place->recognition =
		place->recognition == READ_BOOKMARK
			? bookmark_compare(b, place->intake_offset, found, is_end)
			: bookmark_compare_first(b, place->intake_offset, found, is_end);
	if (place->recognition == SAME_PARTITION)
		log_info("partition_resumed", L_STR("topic", p->topic),
			 L_INT("partition", p->partition), L_INT("start", place->intake_offset));
	if (place->recognition == NEW_PARTITION) {
		log_warn("topic_recreated", L_STR("topic", p->topic),
			 L_INT("partition", p->partition),
			 L_STR("hint", "it no longer has the records that were read, so it is read "
				       "from its beginning"));
		start_over(place);
	}
	seek(c, p, offset_to_read(place));
}

/* The group may have a valid offset for a recreated topic while the database has the old one. */
static void check_end(struct place *place, int64_t end)
{
	if (end < place->intake_offset) {
		place->intake_offset = 0;
		place->bookmark.started_over_ms = clock_unix_ms();
		if (place->bookmark.offset >= end)
			place->bookmark.offset = BOOKMARK_NULL;
	}
}

/* Returns true if the owner has received a record. */
static bool pass_on(struct consumer *c, rd_kafka_topic_partition_t *reading,
		    const rd_kafka_message_t *m)
{
	const bool is_end = m->err == RD_KAFKA_RESP_ERR__PARTITION_EOF;
	struct record record = record_of(m);

	if (!is_recognized(reading->opaque)) {
		recognize(c, reading, &record, is_end);
		return false;
	}
	reading->offset = offset_after(m);
	report_loss(c, record.topic, m);
	if (is_end) {
		check_end(reading->opaque, m->offset);
		c->events.at_end(c->owner, record.topic, m->partition, m->offset);
		return false;
	}
	record.n_header = borrow_headers(c, m);
	record.header = c->header;
	c->events.record(c->owner, &record);
	return true;
}

/* Takes over @m. Returns false if it is an error or the end of a partition, or is not passed on. */
static bool deliver(struct consumer *c, rd_kafka_message_t *m)
{
	rd_kafka_topic_partition_t *reading = rd_kafka_topic_partition_list_find(
		c->reading, m->rkt ? rd_kafka_topic_name(m->rkt) : "", m->partition);

	if (m->err && m->err != RD_KAFKA_RESP_ERR__PARTITION_EOF) {
		kafka_warn(&c->log_throttle, c->reader, m->err, rd_kafka_message_errstr(m));
	} else if (reading && pass_on(c, reading, m)) {
		struct place *place = reading->opaque;

		release_last(place);
		place->last = m;
		return true;
	}
	rd_kafka_message_destroy(m);
	return false;
}

bool consumer_poll_first(struct consumer *c, int n_topic)
{
	bool has_delivered = false;
	rd_kafka_message_t *m;

	for (int i = 0; i < n_topic && c->ready && !member_is_leaving(c->member); i++) {
		while (!has_delivered && (m = rd_kafka_consume_queue(c->urgent[i], 0)))
			has_delivered = deliver(c, m);
	}
	return has_delivered;
}

int consumer_poll(struct consumer *c, int n_want)
{
	int n_delivered = 0;

	if (member_is_leaving(c->member))
		return 0;
	member_join(c->member, c->topics);
	while (n_delivered < n_want && consumer_poll_first(c, c->n_urgent))
		n_delivered++;
	while (c->ready && n_delivered < n_want) {
		rd_kafka_message_t *m = rd_kafka_consumer_poll(c->reader, 0);
		if (m)
			n_delivered += deliver(c, m);
		else
			c->ready = false;
	}
	return n_delivered;
}

bool consumer_ready(const struct consumer *c)
{
	return c->ready;
}

/* ---- offsets ---- */

static const rd_kafka_topic_partition_t *find_reading(const struct consumer *c, struct str topic,
						      int32_t partition)
{
	char name[TOPIC_NAME_BYTES];

	return kafka_topic(topic, name)
		       ? rd_kafka_topic_partition_list_find(c->reading, name, partition)
		       : nullptr;
}

void consumer_store(struct consumer *c, struct str topic, int32_t partition, int64_t next_offset)
{
	const rd_kafka_topic_partition_t *p = find_reading(c, topic, partition);

	/* A higher offset is from before the assignment, and so perhaps from a deleted topic. */
	if (member_is_assigned(c->member) && p && is_recognized(p->opaque) &&
	    next_offset <= p->offset)
		member_store(c->member, p->topic, partition, next_offset);
}

struct bookmark consumer_bookmark(struct consumer *c, struct str topic, int32_t partition)
{
	const rd_kafka_topic_partition_t *p = find_reading(c, topic, partition);

	if (!p)
		return BOOKMARK_NONE;
	struct place *place = p->opaque;

	if (place->last) {
		const struct record record = record_of(place->last);

		bookmark_set(&place->bookmark, &record);
		release_last(place);
	}
	return place->bookmark;
}

bool consumer_has_failed(const struct consumer *c, struct err *err)
{
	return member_has_failed(c->member, err);
}

bool consumer_is_assigned(const struct consumer *c)
{
	return member_is_assigned(c->member);
}

/* A partition that was never fetched has no known end, so its lag counts as 0. Until its first
 * record is delivered, its position is its start offset, which may be "the beginning". */
static int64_t lag_of(struct consumer *c, const rd_kafka_topic_partition_t *p, int64_t position)
{
	int64_t low, end;

	if (rd_kafka_get_watermark_offsets(c->reader, p->topic, p->partition, &low, &end) ||
	    end < 0)
		return 0;
	if (position < 0)
		position = p->offset >= 0 ? p->offset : low;
	return end > position ? end - position : 0;
}

int64_t consumer_lag(struct consumer *c, const char *topic)
{
	const rd_kafka_topic_partition_list_t *list = c->reading;
	rd_kafka_topic_partition_list_t *position = rd_kafka_topic_partition_list_copy(list);
	int64_t n_behind = 0;

	rd_kafka_position(c->reader, position);
	for (int i = 0; i < list->cnt; i++) {
		if (strcmp(list->elems[i].topic, topic) == 0)
			n_behind += lag_of(c, &list->elems[i], position->elems[i].offset);
	}
	rd_kafka_topic_partition_list_destroy(position);
	return n_behind;
}

/* ---- opening and closing ---- */

static void on_error(rd_kafka_t *rk, int code, const char *text, void *owner)
{
	struct consumer *c = owner;
	kafka_warn(&c->log_throttle, rk, (rd_kafka_resp_err_t)code, text);
}

static void on_wakeup(void *owner)
{
	struct consumer *c = owner;

	c->ready = true;
	rd_kafka_poll(c->reader, 0); /* runs its error callback */
	member_serve(c->member);     /* it may free the consumer */
}

static enum status new_conf(const struct consumer_config *config, rd_kafka_conf_t **out,
			    struct err *err)
{
	const struct kafka_option own[] = {
		{"group.id", config->group},
		{"enable.auto.commit", "false"},
		{"enable.auto.offset.store", "false"},
		{"auto.offset.reset", "earliest"},
		{"enable.partition.eof", "true"},
		/* Matches the default lease timeout, so a crashed worker's partitions and jobs are
		 * released at about the same time. A librdkafka thread sends the heartbeats, so a
		 * slow event loop does not expire the session. */
		{"session.timeout.ms", "10000"},
		{"partition.assignment.strategy", "range"},
		{"queued.max.messages.kbytes", "16384"},
		{"topic.metadata.refresh.interval.ms", "10000"},
	};

	return kafka_conf(config->brokers, own, ARRAY_LEN(own), config->option, config->n_option,
			  out, err);
}

static enum status open_member(struct consumer *c, struct reactor *r,
			       const struct consumer_config *config, struct err *err)
{
	const struct member_config member = {.group = config->group,
					     .wakeup = &c->wakeup,
					     .log_throttle = &c->log_throttle,
					     .assigned = start_reading,
					     .owner = c};
	rd_kafka_conf_t *conf;
	const enum status status = new_conf(config, &conf, err);

	if (status != ST_OK)
		return status;
	c->member = member_new(r, &member, conf, err);
	return c->member ? ST_OK : ST_INVALID;
}

static enum status open_reader(struct consumer *c, const struct consumer_config *config,
			       struct err *err)
{
	rd_kafka_conf_t *conf;
	const enum status status = new_conf(config, &conf, err);

	if (status != ST_OK)
		return status;
	rd_kafka_conf_set_opaque(conf, c);
	rd_kafka_conf_set_error_cb(conf, on_error);
	c->reader = login_client_new(RD_KAFKA_CONSUMER, conf, err);
	if (!c->reader)
		return ST_INVALID;
	c->records = rd_kafka_queue_get_consumer(c->reader);
	wakeup_attach(&c->wakeup, c->records);
	c->urgent = mem_must(calloc((size_t)c->topics->cnt, sizeof(*c->urgent)));
	c->n_urgent = c->topics->cnt - 1;
	for (int i = 0; i < c->n_urgent; i++) {
		c->urgent[i] = rd_kafka_queue_new(c->reader);
		wakeup_attach(&c->wakeup, c->urgent[i]);
	}
	return ST_OK;
}

enum status consumer_open(struct reactor *r, const struct consumer_config *config,
			  const struct consumer_events *events, void *owner, struct consumer **out,
			  struct err *err)
{
	struct consumer *c = mem_new(struct consumer);

	c->events = *events;
	c->owner = owner;
	c->n_foreign = config->n_foreign;
	c->reading = rd_kafka_topic_partition_list_new(0);
	c->unread = rd_kafka_topic_partition_list_new(0);
	wakeup_open(&c->wakeup, r, on_wakeup, c);
	c->topics = rd_kafka_topic_partition_list_new(config->n_topic);
	for (int i = 0; i < config->n_topic; i++)
		rd_kafka_topic_partition_list_add(c->topics, config->topic[i],
						  RD_KAFKA_PARTITION_UA);

	enum status status = open_member(c, r, config, err);

	if (status == ST_OK)
		status = open_reader(c, config, err);
	if (status != ST_OK) {
		consumer_free(c);
		return status;
	}
	*out = c;
	return ST_OK;
}

void consumer_close(struct consumer *c, reactor_fn *done, void *owner)
{
	member_commit(c->member);
	stop_reading(c);
	member_leave(c->member, done, owner);
}

void consumer_free(struct consumer *c)
{
	if (!c)
		return;
	wakeup_destroy_queue(c->records);
	for (int i = 0; i < c->n_urgent; i++)
		wakeup_destroy_queue(c->urgent[i]);
	free(c->urgent);
	forget_partitions(c);
	rd_kafka_topic_partition_list_destroy(c->topics);
	rd_kafka_topic_partition_list_destroy(c->reading);
	rd_kafka_topic_partition_list_destroy(c->unread);
	login_client_free(c->reader);
	member_free(c->member);
	wakeup_close(&c->wakeup);
	free(c->header);
	free(c);
}
