/*
 * io/kafka/member.c - follows the rebalances of a consumer group, and commits offsets.
 *
 *	NOT_JOINED -> REBALANCING -> FETCHING_OFFSETS -> ASSIGNED
 *
 *  1. on_rebalance() receives the member's partitions and requests their committed offsets.
 *  2. serve_answer() passes the partitions and their offsets on to the owner.
 *  3. Once a second, the member requests the committed offsets again. If they are still there,
 *     serve_answer() commits the offsets that the owner has stored.
 *
 * Failure modes:
 *
 *  - Another rebalance begins. This can happen at any time, and leads back to REBALANCING.
 *  - The broker does not return the committed offsets. The member retries after a second.
 *  - A commit fails. That causes only duplicates, and the next commit supersedes it.
 *  - A topic is deleted and recreated. librdkafka goes on at its old offset if the new topic is
 *    long enough, and reports nothing. But the broker deletes a topic's committed offsets with it,
 *    so the member notices that one is gone, and passes the assignment on again. A commit would
 *    erase that sign, which is why step 3 asks first, and why a rebalance commits nothing.
 *  - The member is cut off from the broker for so long that the offsets may have expired. Their
 *    absence then proves nothing, and is left to the owner.
 */
#include "member.h"

#include "base/core/memory.h"
#include "base/os/clock.h"
#include "base/os/log.h"
#include "login.h"

#include <stdatomic.h>

enum { REQUEST_MS = 1000 };
enum { MAY_EXPIRE_MS = 3600000 };		  /* brokers keep offsets for a week by default */
enum { API_JOIN_GROUP = 11, API_HEARTBEAT = 12 }; /* keys of the Kafka protocol */

enum membership {
	NOT_JOINED,	  /* before member_join() */
	REBALANCING,	  /* waiting for an assignment */
	FETCHING_OFFSETS, /* has an assignment; waiting for its committed offsets */
	ASSIGNED,	  /* the owner has the assignment */
};

struct member {
	struct member_config config;
	rd_kafka_t *rk;
	enum membership membership;
	rd_kafka_topic_partition_list_t *granted; /* the group's assignment */
	rd_kafka_topic_partition_list_t *stored;  /* offsets for the next commit */
	rd_kafka_topic_partition_list_t *known;	  /* those that have a committed offset */
	rd_kafka_topic_partition_list_t *deleted; /* those that had one, until they have another */
	int64_t known_mono_ms;			  /* when the broker last listed them */
	struct timer *request_timer;
	int n_requests;		/* that fetch or commit offsets, and have no answer yet */
	atomic_int coordinator; /* its broker id, or UNKNOWN_BROKER */

	rd_kafka_queue_t *group_events;
	rd_kafka_queue_t *answers; /* results of committed-offset requests */
	rd_kafka_queue_t *closing; /* replaces group_events while the member leaves, else NULL */
	reactor_fn *left;	   /* NULL if not leaving, or already called */
	void *left_owner;
};

static void warn_error(struct member *m, rd_kafka_error_t *error)
{
	if (error)
		kafka_warn(m->config.log_throttle, m->rk, rd_kafka_error_code(error),
			   rd_kafka_error_string(error));
	rd_kafka_error_destroy(error);
}

static void warn_code(struct member *m, rd_kafka_resp_err_t code)
{
	kafka_warn_code(m->config.log_throttle, m->rk, code);
}

static void on_error(rd_kafka_t *rk, int code, const char *text, void *owner)
{
	struct member *m = owner;
	kafka_warn(m->config.log_throttle, rk, (rd_kafka_resp_err_t)code, text);
}

/* ---- the coordinator ---- */

/*
 * kafka_request_offsets() needs the group's coordinator to outlast any outage. librdkafka has no
 * function that returns it, so note where the group's requests go. From version 2.10 on, they have
 * no broker id, and the coordinator stays unknown. Runs on librdkafka's threads.
 */
static rd_kafka_resp_err_t note_coordinator(rd_kafka_t *rk, int fd, const char *broker,
					    int32_t broker_id, int16_t api, int16_t api_version,
					    int32_t correlation_id, size_t n_bytes, void *owner)
{
	struct member *m = owner;

	if ((api == API_JOIN_GROUP || api == API_HEARTBEAT) && broker_id >= 0)
		m->coordinator = broker_id;
	return RD_KAFKA_RESP_ERR_NO_ERROR;
}

/* librdkafka accepts interceptors only while it creates the client. */
static rd_kafka_resp_err_t watch_requests(rd_kafka_t *rk, const rd_kafka_conf_t *conf, void *owner,
					  char *why, size_t n_why)
{
	return rd_kafka_interceptor_add_on_request_sent(rk, "coordinator", note_coordinator, owner);
}

/* ---- committed offsets ---- */

void member_commit(struct member *m)
{
	const int async = 1;

	if (!m->stored->cnt)
		return;
	const rd_kafka_resp_err_t code = rd_kafka_commit(m->rk, m->stored, async);

	warn_code(m, code);
	m->n_requests += !code;
	kafka_clear(m->stored);
}

/* If the topic is gone already, the next answer shows that, like any deleted offset. */
static void on_commit(rd_kafka_t *rk, rd_kafka_resp_err_t code,
		      rd_kafka_topic_partition_list_t *list, void *owner)
{
	struct member *m = owner;

	m->n_requests--;
	warn_code(m, code);
	for (int i = 0; list && i < list->cnt; i++) {
		const rd_kafka_topic_partition_t *p = &list->elems[i];

		if ((p->err == RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART || (!code && !p->err)) &&
		    !rd_kafka_topic_partition_list_find(m->known, p->topic, p->partition))
			rd_kafka_topic_partition_list_add(m->known, p->topic, p->partition);
	}
}

static void pass_on(struct member *m, const rd_kafka_topic_partition_list_t *committed)
{
	kafka_clear(m->stored);
	m->config.assigned(m->config.owner, committed);
	m->membership = ASSIGNED;
}

/* Uses the admin API, because rd_kafka_committed() would block the event loop. */
static void request_committed(struct member *m)
{
	if ((m->membership != FETCHING_OFFSETS && m->membership != ASSIGNED) || !m->granted->cnt)
		return;
	m->n_requests++;
	kafka_request_offsets(m->rk, m->config.group, m->coordinator, m->granted, m->answers);
}

/* A request that overtook a commit would find its offset missing. */
static void request_unless_waiting(void *owner)
{
	struct member *m = owner;

	if (!m->n_requests)
		request_committed(m);
}

/* A partition's first commit is hurried, because until then a recreated topic goes unnoticed. */
void member_store(struct member *m, const char *topic, int32_t partition, int64_t next_offset)
{
	rd_kafka_topic_partition_list_del(m->stored, topic, partition);
	rd_kafka_topic_partition_list_add(m->stored, topic, partition)->offset = next_offset;
	if (!rd_kafka_topic_partition_list_find(m->known, topic, partition))
		request_unless_waiting(m);
}

/* Returns the partitions in @answer, or NULL if the request failed. */
static const rd_kafka_topic_partition_list_t *committed_of(struct member *m,
							   rd_kafka_event_t *answer)
{
	rd_kafka_resp_err_t code = rd_kafka_event_error(answer);

	if (code) {
		kafka_warn(m->config.log_throttle, m->rk, code,
			   rd_kafka_event_error_string(answer));
		return nullptr;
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

bool member_saw_deletion(const struct member *m, const rd_kafka_topic_partition_t *p)
{
	return rd_kafka_topic_partition_list_find(m->deleted, p->topic, p->partition) != nullptr;
}

/* Updates m->known and m->deleted, and returns whether a committed offset has just gone. */
static bool find_deleted(struct member *m, const rd_kafka_topic_partition_list_t *committed)
{
	bool has_any = false;

	if (clock_mono_ms() - m->known_mono_ms > MAY_EXPIRE_MS) {
		kafka_clear(m->known);
		kafka_clear(m->deleted);
	}
	m->known_mono_ms = clock_mono_ms();
	for (int i = 0; i < committed->cnt; i++) {
		const rd_kafka_topic_partition_t *p = &committed->elems[i];

		if (p->err)
			continue;
		const bool is_known =
			rd_kafka_topic_partition_list_del(m->known, p->topic, p->partition);

		if (p->offset >= 0) {
			rd_kafka_topic_partition_list_add(m->known, p->topic, p->partition);
			rd_kafka_topic_partition_list_del(m->deleted, p->topic, p->partition);
		} else if (is_known) {
			if (!member_saw_deletion(m, p))
				rd_kafka_topic_partition_list_add(m->deleted, p->topic,
								  p->partition);
			log_warn("topic_deleted", L_STR("topic", p->topic),
				 L_INT("partition", p->partition),
				 L_STR("hint",
				       "a new topic of this name is read from its beginning; "
				       "resubmit any jobs that were unread in the old one "
				       "(duplicates are skipped)"));
			has_any = true;
		}
	}
	return has_any;
}

/* The result may be for an earlier assignment. */
static void serve_answer(struct member *m, rd_kafka_event_t *answer)
{
	const rd_kafka_topic_partition_list_t *committed = committed_of(m, answer);

	m->n_requests--;
	if (!committed || m->membership == REBALANCING ||
	    !has_same_partitions(m->granted, committed))
		return;
	if (find_deleted(m, committed) || m->membership == FETCHING_OFFSETS) {
		pass_on(m, committed);
		return;
	}
	member_commit(m);
}

/* ---- rebalancing ---- */

static bool is_cooperative(rd_kafka_t *rk)
{
	const char *protocol = rd_kafka_rebalance_protocol(rk);
	return protocol && !strcmp(protocol, "COOPERATIVE");
}

/* librdkafka requires one of these calls to finish a rebalance. The member gets no partitions. */
static void confirm_rebalance(struct member *m, bool grants)
{
	rd_kafka_topic_partition_list_t *none = rd_kafka_topic_partition_list_new(0);

	if (!is_cooperative(m->rk))
		warn_code(m, rd_kafka_assign(m->rk, grants ? none : nullptr));
	else if (grants)
		warn_error(m, rd_kafka_incremental_assign(m->rk, none));
	else
		warn_error(m, rd_kafka_incremental_unassign(m->rk, none));
	rd_kafka_topic_partition_list_destroy(none);
}

static void on_rebalance(rd_kafka_t *rk, rd_kafka_resp_err_t code,
			 rd_kafka_topic_partition_list_t *list, void *owner)
{
	struct member *m = owner;
	const bool grants = code == RD_KAFKA_RESP_ERR__ASSIGN_PARTITIONS;

	kafka_clear(m->stored);
	if (!is_cooperative(rk))
		kafka_clear(m->granted);
	for (int i = 0; i < list->cnt; i++) {
		const rd_kafka_topic_partition_t *p = &list->elems[i];
		rd_kafka_topic_partition_list_del(m->granted, p->topic, p->partition);
		if (grants)
			rd_kafka_topic_partition_list_add(m->granted, p->topic, p->partition);
	}
	confirm_rebalance(m, grants);
	m->membership = grants && !m->closing ? FETCHING_OFFSETS : REBALANCING;
	if (m->membership == FETCHING_OFFSETS &&
	    m->granted->cnt == 0) /* more members than partitions */
		pass_on(m, m->granted);
	else
		request_committed(m);
}

void member_join(struct member *m, const rd_kafka_topic_partition_list_t *topics)
{
	if (m->membership != NOT_JOINED)
		return;
	m->membership = REBALANCING;
	warn_code(m, rd_kafka_subscribe(m->rk, topics));
}

bool member_is_assigned(const struct member *m)
{
	return m->membership == ASSIGNED;
}

/* Polling runs on_rebalance() and keeps the member in its group. It returns only errors. */
static void serve_group(struct member *m)
{
	rd_kafka_message_t *message;

	while ((message = rd_kafka_consumer_poll(m->rk, 0))) {
		kafka_warn(m->config.log_throttle, m->rk, message->err,
			   rd_kafka_message_errstr(message));
		rd_kafka_message_destroy(message);
	}
}

bool member_has_failed(const struct member *m, struct err *err)
{
	char why[KAFKA_ERROR_BYTES];
	const rd_kafka_resp_err_t code = rd_kafka_fatal_error(m->rk, why, sizeof(why));

	if (code)
		(void)err_set(err, ST_DOWN, "%s%s", why,
			      code == RD_KAFKA_RESP_ERR_FENCED_INSTANCE_ID
				      ? "; give each worker its own kafka.options.group.instance.id"
				      : "");
	return code != RD_KAFKA_RESP_ERR_NO_ERROR;
}

/* ---- leaving ---- */

/* A consumer with a fatal error has already left its group. */
static bool is_closed(struct member *m)
{
	struct err unused;
	return rd_kafka_consumer_closed(m->rk) || member_has_failed(m, &unused);
}

static void serve_close(struct member *m)
{
	reactor_fn *left = m->left;
	rd_kafka_message_t *message;

	while ((message = rd_kafka_consume_queue(m->closing, 0)))
		rd_kafka_message_destroy(message);
	if (!left || !is_closed(m))
		return;
	m->left = nullptr;
	left(m->left_owner); /* it may free the member */
}

void member_leave(struct member *m, reactor_fn *done, void *owner)
{
	m->left = done;
	m->left_owner = owner;
	m->membership = REBALANCING;
	m->closing = rd_kafka_queue_new(m->rk);
	wakeup_attach(m->config.wakeup, m->closing);
	/* Closing does not wait for a rebalance that is already queued. Before 2.10, librdkafka may
	 * then drop the requests of on_rebalance() unanswered, which blocks the event loop. */
	serve_group(m);
	warn_error(m, rd_kafka_consumer_close_queue(m->rk, m->closing));
}

bool member_is_leaving(const struct member *m)
{
	return m->closing != nullptr;
}

/* ---- the member ---- */

void member_serve(struct member *m)
{
	rd_kafka_event_t *answer;

	while ((answer = rd_kafka_queue_poll(m->answers, 0))) {
		serve_answer(m, answer);
		rd_kafka_event_destroy(answer);
	}
	if (m->closing)
		serve_close(m);
	else
		serve_group(m);
}

struct member *member_new(struct reactor *r, const struct member_config *config,
			  rd_kafka_conf_t *conf, struct err *err)
{
	struct member *m = mem_new(struct member);

	m->config = *config;
	m->coordinator = UNKNOWN_BROKER;
	rd_kafka_conf_interceptor_add_on_new(conf, "coordinator", watch_requests, m);
	rd_kafka_conf_set_opaque(conf, m);
	rd_kafka_conf_set_rebalance_cb(conf, on_rebalance);
	rd_kafka_conf_set_offset_commit_cb(conf, on_commit);
	rd_kafka_conf_set_error_cb(conf, on_error);
	m->rk = login_client_new(RD_KAFKA_CONSUMER, conf, err);
	if (!m->rk) {
		free(m);
		return nullptr;
	}
	m->config.group = mem_must(strdup(config->group));
	m->granted = rd_kafka_topic_partition_list_new(0);
	m->stored = rd_kafka_topic_partition_list_new(0);
	m->known = rd_kafka_topic_partition_list_new(0);
	m->deleted = rd_kafka_topic_partition_list_new(0);
	rd_kafka_poll_set_consumer(m->rk);
	m->group_events = rd_kafka_queue_get_consumer(m->rk);
	m->answers = rd_kafka_queue_new(m->rk);
	wakeup_attach(config->wakeup, m->group_events);
	wakeup_attach(config->wakeup, m->answers);
	m->request_timer = timer_new(r, request_unless_waiting, m);
	timer_start(m->request_timer, REQUEST_MS, REQUEST_MS);
	return m;
}

void member_free(struct member *m)
{
	if (!m)
		return;
	wakeup_destroy_queue(m->group_events);
	wakeup_destroy_queue(m->answers);
	wakeup_destroy_queue(m->closing);
	timer_close(m->request_timer);
	rd_kafka_topic_partition_list_destroy(m->granted);
	rd_kafka_topic_partition_list_destroy(m->stored);
	login_client_free(m->rk);
	rd_kafka_topic_partition_list_destroy(m->known);
	rd_kafka_topic_partition_list_destroy(m->deleted);
	free((char *)m->config.group);
	free(m);
}
