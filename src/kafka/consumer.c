/*
 * kafka/consumer.c - reads the topics through two librdkafka clients: a group member and a reader.
 *
 * A member must give up its partitions when a rebalance begins, and a rebalance waits until the
 * session of a killed member expires. So the member fetches nothing and only passes its assignment
 * to the reader, which keeps its partitions until the next assignment is known. The reader is in no
 * group and is never paused: when it is not polled, its queue fills up and it stops fetching.
 *
 * The happy path:
 *
 *  1. on_rebalance() receives the member's partitions and requests their committed offsets.
 *  2. start_reading() gives the partitions and their start offsets to the reader.
 *  3. consumer_poll() delivers the records, those of earlier topics first.
 *  4. commit() sends the offsets that the owner has stored.
 *
 * Failure modes:
 *
 *  - Two workers read one record during a rebalance. PostgreSQL deduplicates it.
 *  - A commit fails. Records may be redelivered, and are skipped as duplicates.
 *  - The broker does not return the committed offsets. The member retries after a second.
 *  - Retention has deleted unread records. report_loss() logs how many.
 */
#include "base/memory.h"
#include "base/os/log.h"
#include "client.h"
#include "login.h"

#include <sys/param.h>

enum { RETRY_MS = 1000, COMMIT_MS = 1000 };

enum membership {
	NOT_JOINED,	  /* before the first poll */
	REBALANCING,	  /* waiting for an assignment */
	FETCHING_OFFSETS, /* has an assignment; waiting for its committed offsets */
	ASSIGNED,	  /* the reader is consuming the assignment */
};

struct consumer {
	rd_kafka_t *member, *reader;
	rd_kafka_queue_t *group_events, *records;
	/* One for each topic but the last, so that a backlog elsewhere does not block it. */
	rd_kafka_queue_t **urgent;
	int n_urgent, n_foreign;
	rd_kafka_queue_t *answers; /* results of committed-offset requests */
	rd_kafka_queue_t *closing; /* replaces group_events while the member leaves, else NULL */
	rd_kafka_topic_partition_list_t *topics;
	rd_kafka_topic_partition_list_t *granted; /* the group's assignment */
	rd_kafka_topic_partition_list_t *reading; /* with their start offsets */
	rd_kafka_topic_partition_list_t *stored;  /* offsets for the next commit */
	rd_kafka_topic_partition_list_t *unread;  /* first unread offset of each partition */
	struct timer *retry_timer, *commit;
	char *group;
	enum membership membership;
	struct wakeup wakeup;
	struct consumer_events events;
	void *owner;
	bool ready;	       /* there may be something to poll */
	struct header *header; /* of the record that is being delivered */
	size_t n_header_max;
	struct kafka_log_throttle log_throttle;
	reactor_fn *closed; /* NULL if not closing, or already called */
	void *closed_owner;
};

/* ---- assignment ---- */

static bool is_cooperative(rd_kafka_t *rk)
{
	const char *protocol = rd_kafka_rebalance_protocol(rk);
	return protocol && !strcmp(protocol, "COOPERATIVE");
}

static void warn_error(struct consumer *c, rd_kafka_error_t *error)
{
	if (error)
		kafka_warn(&c->log_throttle, c->member, rd_kafka_error_code(error),
			   rd_kafka_error_string(error));
	rd_kafka_error_destroy(error);
}

static void warn_code(struct consumer *c, rd_kafka_resp_err_t code)
{
	if (code)
		kafka_warn(&c->log_throttle, c->member, code, rd_kafka_err2str(code));
}

/*
 * Without an intake offset the database has no record of the partition; it may have been restored
 * from a backup. Without a committed offset the topic may have been recreated, and the intake
 * offset could be past its end. Reading from the beginning is safe in both cases, because intake
 * skips duplicates.
 */
static int64_t start_offset(int64_t intake_offset, const rd_kafka_topic_partition_t *committed)
{
	if (intake_offset < 0 || committed->err || committed->offset < 0)
		return RD_KAFKA_OFFSET_BEGINNING;
	return MIN(intake_offset, committed->offset);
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
	int64_t intake_offset = c->events.assigned(c->owner, str_c(p->topic), p->partition);
	const int64_t read_until = MAX(intake_offset, committed->offset);

	p->offset = start_offset(intake_offset, committed);
	rd_kafka_topic_partition_list_add(c->unread, p->topic, p->partition)->offset =
		read_until < 0 && is_foreign(c, p->topic) ? INT64_MAX : MAX(0, read_until);
	log_info("partition_assigned", L_STR("topic", p->topic), L_INT("partition", p->partition),
		 L_INT("intake_offset", intake_offset), L_INT("committed", committed->offset),
		 L_INT("start", p->offset));
}

static void clear(rd_kafka_topic_partition_list_t *list)
{
	while (list->cnt)
		rd_kafka_topic_partition_list_del_by_idx(list, list->cnt - 1);
}

static void stop_reading(struct consumer *c)
{
	for (int i = 0; i < c->reading->cnt; i++)
		c->events.revoked(c->owner, str_c(c->reading->elems[i].topic),
				  c->reading->elems[i].partition);
	clear(c->reading);
	clear(c->unread);
	warn_code(c, rd_kafka_assign(c->reader, NULL));
}

/*
 * rd_kafka_assign() only queues the stop of each partition, and the stop resets the partition's
 * queue forwarding. If it came after choose_queue(), the records would pile up in a queue that
 * nobody polls. librdkafka serves requests in order, so any synchronous one waits for the stops.
 */
static void wait_until_stopped(struct consumer *c)
{
	rd_kafka_topic_partition_list_t *none = NULL;

	warn_code(c, rd_kafka_assignment(c->reader, &none));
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
static void start_reading(struct consumer *c, const rd_kafka_topic_partition_list_t *committed)
{
	stop_reading(c);
	wait_until_stopped(c);
	for (int i = 0; i < committed->cnt; i++) {
		const rd_kafka_topic_partition_t *p = &committed->elems[i];
		choose_queue(c, p);
		set_start(c, rd_kafka_topic_partition_list_add(c->reading, p->topic, p->partition),
			  p);
	}
	warn_code(c, rd_kafka_assign(c->reader, c->reading));
	c->membership = ASSIGNED;
}

/* Uses the admin API, because rd_kafka_committed() would block the event loop. */
static void request_committed(void *owner)
{
	struct consumer *c = owner;

	if (c->membership != FETCHING_OFFSETS)
		return;
	rd_kafka_ListConsumerGroupOffsets_t *of =
		rd_kafka_ListConsumerGroupOffsets_new(c->group, c->granted);
	rd_kafka_ListConsumerGroupOffsets(c->member, &of, 1, NULL, c->answers);
	rd_kafka_ListConsumerGroupOffsets_destroy(of);
}

/* Returns the partitions in @answer, or NULL if the request failed. */
static const rd_kafka_topic_partition_list_t *committed_of(struct consumer *c,
							   rd_kafka_event_t *answer)
{
	rd_kafka_resp_err_t code = rd_kafka_event_error(answer);

	if (code) {
		kafka_warn(&c->log_throttle, c->member, code, rd_kafka_event_error_string(answer));
		return NULL;
	}
	return kafka_committed_offsets(answer);
}

static bool has_same_partitions(const rd_kafka_topic_partition_list_t *a,
				const rd_kafka_topic_partition_list_t *b)
{
	for (int i = 0; i < a->cnt; i++)
		if (!rd_kafka_topic_partition_list_find(b, a->elems[i].topic,
							a->elems[i].partition))
			return false;
	return a->cnt == b->cnt;
}

/* The result may be for an earlier assignment. */
static void serve_answer(struct consumer *c, rd_kafka_event_t *answer)
{
	const rd_kafka_topic_partition_list_t *committed = committed_of(c, answer);

	if (c->membership != FETCHING_OFFSETS)
		return;
	if (committed && has_same_partitions(c->granted, committed))
		start_reading(c, committed);
	else
		timer_start(c->retry_timer, RETRY_MS, 0);
}

static void serve_answers(struct consumer *c)
{
	rd_kafka_event_t *answer;

	while ((answer = rd_kafka_queue_poll(c->answers, 0))) {
		serve_answer(c, answer);
		rd_kafka_event_destroy(answer);
	}
}

/* A failed commit causes only duplicates, and the next commit supersedes it. */
static void commit(void *owner)
{
	struct consumer *c = owner;
	const int async = 1;

	if (c->stored->cnt)
		warn_code(c, rd_kafka_commit(c->member, c->stored, async));
	clear(c->stored);
}

/* librdkafka requires one of these calls to finish a rebalance. The member gets no partitions. */
static void confirm_rebalance(struct consumer *c, bool grants)
{
	rd_kafka_topic_partition_list_t *none = rd_kafka_topic_partition_list_new(0);

	if (!is_cooperative(c->member))
		warn_code(c, rd_kafka_assign(c->member, grants ? none : NULL));
	else if (grants)
		warn_error(c, rd_kafka_incremental_assign(c->member, none));
	else
		warn_error(c, rd_kafka_incremental_unassign(c->member, none));
	rd_kafka_topic_partition_list_destroy(none);
}

static void on_rebalance(rd_kafka_t *rk, rd_kafka_resp_err_t code,
			 rd_kafka_topic_partition_list_t *list, void *owner)
{
	struct consumer *c = owner;
	const bool grants = code == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS;

	if (rd_kafka_assignment_lost(rk))
		clear(c->stored);
	commit(c);
	if (!is_cooperative(rk))
		clear(c->granted);
	for (int i = 0; i < list->cnt; i++) {
		const rd_kafka_topic_partition_t *p = &list->elems[i];
		rd_kafka_topic_partition_list_del(c->granted, p->topic, p->partition);
		if (grants)
			rd_kafka_topic_partition_list_add(c->granted, p->topic, p->partition);
	}
	confirm_rebalance(c, grants);
	c->membership = grants && !c->closing ? FETCHING_OFFSETS : REBALANCING;
	if (c->membership == FETCHING_OFFSETS &&
	    c->granted->cnt == 0) /* more members than partitions */
		start_reading(c, c->granted);
	else
		request_committed(c);
}

/* ---- opening ---- */

static void on_error(rd_kafka_t *rk, int code, const char *text, void *owner)
{
	struct consumer *c = owner;
	kafka_warn(&c->log_throttle, rk, (rd_kafka_resp_err_t)code, text);
}

/* Returns NULL if an option is invalid. */
static rd_kafka_t *open_client(struct consumer *c, const struct consumer_config *config,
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
	rd_kafka_conf_t *conf = kafka_conf(config->brokers, own, sizeof(own) / sizeof(*own),
					   config->option, config->n_option, err);

	if (!conf)
		return NULL;
	rd_kafka_conf_set_opaque(conf, c);
	rd_kafka_conf_set_rebalance_cb(conf, on_rebalance);
	rd_kafka_conf_set_error_cb(conf, on_error);
	return login_client_new(RD_KAFKA_CONSUMER, conf, err);
}

static void on_wakeup(void *owner);

static enum status set_topics(struct consumer *c, const struct consumer_config *config,
			      struct err *err)
{
	c->topics = rd_kafka_topic_partition_list_new(config->n_topic);
	for (int i = 0; i < config->n_topic; i++) {
		if (rd_kafka_topic_partition_list_find(c->topics, config->topic[i],
						       RD_KAFKA_PARTITION_UA))
			return err_set(err, ST_INVALID, "kafka: topic %s is listed twice",
				       config->topic[i]);
		rd_kafka_topic_partition_list_add(c->topics, config->topic[i],
						  RD_KAFKA_PARTITION_UA);
	}
	return ST_OK;
}

enum status consumer_open(struct reactor *r, const struct consumer_config *config,
			  const struct consumer_events *events, void *owner, struct consumer **out,
			  struct err *err)
{
	struct consumer *c = mem_new(struct consumer);

	c->member = open_client(c, config, err);
	c->reader = c->member ? open_client(c, config, err) : NULL;
	if (!c->reader) {
		login_client_free(c->member);
		free(c);
		return ST_INVALID;
	}
	c->events = *events;
	c->owner = owner;
	c->group = mem_must(strdup(config->group));
	c->granted = rd_kafka_topic_partition_list_new(0);
	c->reading = rd_kafka_topic_partition_list_new(0);
	c->unread = rd_kafka_topic_partition_list_new(0);
	c->stored = rd_kafka_topic_partition_list_new(0);
	rd_kafka_poll_set_consumer(c->member);
	c->group_events = rd_kafka_queue_get_consumer(c->member);
	c->answers = rd_kafka_queue_new(c->member);
	c->records = rd_kafka_queue_get_consumer(c->reader);
	wakeup_open(&c->wakeup, r, on_wakeup, c);
	wakeup_attach(&c->wakeup, c->group_events);
	wakeup_attach(&c->wakeup, c->answers);
	wakeup_attach(&c->wakeup, c->records);
	c->urgent = mem_must(calloc((size_t)config->n_topic, sizeof(*c->urgent)));
	c->n_urgent = config->n_topic - 1;
	c->n_foreign = config->n_foreign;
	for (int i = 0; i < c->n_urgent; i++) {
		c->urgent[i] = rd_kafka_queue_new(c->reader);
		wakeup_attach(&c->wakeup, c->urgent[i]);
	}
	c->retry_timer = timer_new(r, request_committed, c);
	c->commit = timer_new(r, commit, c);
	timer_start(c->commit, COMMIT_MS, COMMIT_MS);
	enum status status = set_topics(c, config, err);
	if (status != ST_OK) {
		consumer_free(c);
		return status;
	}
	*out = c;
	return ST_OK;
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
	unread->offset = m->err ? m->offset : m->offset + 1;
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

/* Returns true if the message is a record, and false for an error or the end of a partition. */
static bool deliver(struct consumer *c, const rd_kafka_message_t *m)
{
	struct str topic = str_c(m->rkt ? rd_kafka_topic_name(m->rkt) : "");

	if (!m->err || m->err == RD_KAFKA_RESP_ERR__PARTITION_EOF)
		report_loss(c, topic, m);
	if (m->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
		c->events.at_end(c->owner, topic, m->partition, m->offset);
		return false;
	}
	if (m->err) {
		kafka_warn(&c->log_throttle, c->reader, m->err, rd_kafka_message_errstr(m));
		return false;
	}
	struct record record = {
		.topic = topic,
		.partition = m->partition,
		.offset = m->offset,
		.key = {m->key, m->key_len},
		.value = {m->payload, m->len},
		.n_header = borrow_headers(c, m),
		.timestamp_ms = rd_kafka_message_timestamp(m, NULL),
	};
	record.header = c->header;
	c->events.record(c->owner, &record);
	return true;
}

bool consumer_poll_first(struct consumer *c, int n_topic)
{
	bool has_delivered = false;
	rd_kafka_message_t *m;

	for (int i = 0; i < n_topic && c->ready && !c->closing; i++) {
		while (!has_delivered && (m = rd_kafka_consume_queue(c->urgent[i], 0))) {
			has_delivered = deliver(c, m);
			rd_kafka_message_destroy(m);
		}
	}
	return has_delivered;
}

int consumer_poll(struct consumer *c, int n_want)
{
	int n_delivered = 0;

	if (c->closing)
		return 0;
	if (c->membership == NOT_JOINED) {
		c->membership = REBALANCING;
		warn_code(c, rd_kafka_subscribe(c->member, c->topics));
	}
	while (n_delivered < n_want && consumer_poll_first(c, c->n_urgent))
		n_delivered++;
	while (c->ready && n_delivered < n_want) {
		rd_kafka_message_t *m = rd_kafka_consumer_poll(c->reader, 0);
		if (m) {
			n_delivered += deliver(c, m);
			rd_kafka_message_destroy(m);
		} else {
			c->ready = false;
		}
	}
	return n_delivered;
}

bool consumer_ready(const struct consumer *c)
{
	return c->ready;
}

void consumer_store(struct consumer *c, struct str topic, int32_t partition, int64_t next_offset)
{
	char name[TOPIC_NAME_BYTES];

	if (c->membership != ASSIGNED || !kafka_topic(topic, name) ||
	    !rd_kafka_topic_partition_list_find(c->reading, name, partition))
		return;
	rd_kafka_topic_partition_list_del(c->stored, name, partition);
	rd_kafka_topic_partition_list_add(c->stored, name, partition)->offset = next_offset;
}

bool consumer_is_assigned(const struct consumer *c)
{
	return c->membership == ASSIGNED;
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

int consumer_lag(struct consumer *c, const char *topic, int64_t *n_behind)
{
	const rd_kafka_topic_partition_list_t *list = c->reading;
	rd_kafka_topic_partition_list_t *position = rd_kafka_topic_partition_list_copy(list);
	int n = 0;

	*n_behind = 0;
	rd_kafka_position(c->reader, position);
	for (int i = 0; i < list->cnt; i++) {
		if (strcmp(list->elems[i].topic, topic) != 0)
			continue;
		*n_behind += lag_of(c, &list->elems[i], position->elems[i].offset);
		n++;
	}
	rd_kafka_topic_partition_list_destroy(position);
	return n;
}

/* ---- closing ---- */

/* A consumer with a fatal error has already left its group. */
static bool is_closed(struct consumer *c)
{
	char why[KAFKA_ERROR_BYTES];
	return rd_kafka_consumer_closed(c->member) ||
	       rd_kafka_fatal_error(c->member, why, sizeof(why));
}

static void serve_close(struct consumer *c)
{
	reactor_fn *closed = c->closed;
	rd_kafka_message_t *m;

	while ((m = rd_kafka_consume_queue(c->closing, 0)))
		rd_kafka_message_destroy(m);
	if (!closed || !is_closed(c))
		return;
	c->closed = NULL;
	closed(c->closed_owner); /* it may free the consumer */
}

/* Polling runs on_rebalance() and keeps the member in its group. It returns only errors. */
static void serve_group(struct consumer *c)
{
	rd_kafka_message_t *m;

	while ((m = rd_kafka_consumer_poll(c->member, 0))) {
		kafka_warn(&c->log_throttle, c->member, m->err, rd_kafka_message_errstr(m));
		rd_kafka_message_destroy(m);
	}
}

static void on_wakeup(void *owner)
{
	struct consumer *c = owner;

	c->ready = true;
	serve_answers(c);
	rd_kafka_poll(c->reader, 0); /* runs its error callback */
	if (c->closing)
		serve_close(c);
	else
		serve_group(c);
}

void consumer_close(struct consumer *c, reactor_fn *done, void *owner)
{
	c->closed = done;
	c->closed_owner = owner;
	commit(c);
	stop_reading(c);
	c->membership = REBALANCING;
	c->closing = rd_kafka_queue_new(c->member);
	wakeup_attach(&c->wakeup, c->closing);
	/* Closing does not wait for a rebalance that is already queued. Before 2.10, librdkafka may
	 * then drop the requests of on_rebalance() unanswered, which blocks the event loop. */
	serve_group(c);
	warn_error(c, rd_kafka_consumer_close_queue(c->member, c->closing));
}

static void close_queue(rd_kafka_queue_t *queue)
{
	if (!queue)
		return;
	wakeup_detach(queue);
	rd_kafka_queue_destroy(queue);
}

void consumer_free(struct consumer *c)
{
	if (!c)
		return;
	close_queue(c->group_events);
	close_queue(c->records);
	for (int i = 0; i < c->n_urgent; i++)
		close_queue(c->urgent[i]);
	free(c->urgent);
	close_queue(c->answers);
	close_queue(c->closing);
	timer_close(c->retry_timer);
	timer_close(c->commit);
	rd_kafka_topic_partition_list_destroy(c->topics);
	rd_kafka_topic_partition_list_destroy(c->granted);
	rd_kafka_topic_partition_list_destroy(c->reading);
	rd_kafka_topic_partition_list_destroy(c->unread);
	rd_kafka_topic_partition_list_destroy(c->stored);
	login_client_free(c->reader);
	login_client_free(c->member);
	wakeup_close(&c->wakeup);
	free(c->header);
	free(c->group);
	free(c);
}
