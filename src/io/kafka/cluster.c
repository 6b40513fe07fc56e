/*
 * io/kafka/cluster.c - sends blocking requests to a Kafka cluster and diagnoses connection
 * failures.
 */
#include "io/kafka/cluster.h"

#include "base/core/array.h"
#include "base/core/buf.h"
#include "base/core/memory.h"
#include "base/os/clock.h"
#include "client.h"
#include "login.h"

#include <poll.h>
#include <stdatomic.h>
#include <sys/param.h>

enum {
	REPLICAS = 3,
	ENDS_BYTES_MAX = 64 << 20,
	RETRY_MS = 100,
	GRACE_MS = 1000,	 /* after a request's timeout, for librdkafka to report it */
	DETAILS_BYTES_MAX = 300, /* of librdkafka's message, to leave space for the hint */
};
/* These are values of OpenSSL's X509_V_ERR_*, which librdkafka passes on. */
enum { CERT_EXPIRED = 10, CERT_OTHER_HOST = 62, CERT_OTHER_ADDRESS = 64 };

struct cluster {
	rd_kafka_t *rk;
	rd_kafka_queue_t *answers;
	int timeout_ms;
	char *id;	 /* allocated by librdkafka */
	atomic_int cert; /* why the certificate was rejected; 0 if it was not */
	struct err why;	 /* the last error that has a hint, or else the last error */
	bool has_hint;
};

/* ---- connection errors ---- */

static const char *hint_of(const struct cluster *c, const char *text)
{
	if (strstr(text, "certificate verify failed")) {
		if (c->cert == CERT_OTHER_HOST || c->cert == CERT_OTHER_ADDRESS)
			return "its certificate is for another host; name the broker as its "
			       "certificate does";
		if (c->cert == CERT_EXPIRED)
			return "its certificate has expired; the broker needs a new one";
		return "its certificate is not signed by a trusted CA; fix "
		       "kafka.options.ssl.ca.location";
	}
	return kafka_error_hint(text);
}

/* Runs inside rd_kafka_poll(). Strips librdkafka's "(after 3 ms in state ...)" suffix. */
static void on_error(rd_kafka_t *rk, int code, const char *text, void *owner)
{
	struct cluster *c = owner;
	const char *hint = hint_of(c, text), *after = strstr(text, " (after ");

	if (code == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN || (c->has_hint && !*hint))
		return;
	c->has_hint = *hint;
	(void)err_set(&c->why, ST_DOWN, "%.*s%s%s", (int)(after ? after - text : DETAILS_BYTES_MAX),
		      text, *hint ? "; " : "", hint);
}

/* Runs on librdkafka's threads. */
static int on_certificate(rd_kafka_t *rk, const char *broker, int32_t id, int *x509_error,
			  int depth, const char *bytes, size_t n, char *text, size_t n_text,
			  void *owner)
{
	struct cluster *c = owner;

	if (*x509_error)
		c->cert = *x509_error;
	return *x509_error == 0;
}

static enum status connection_error(struct cluster *c, rd_kafka_resp_err_t code, struct err *err)
{
	while (rd_kafka_poll(c->rk, 0) > 0)
		;
	return err_set(err, ST_DOWN, "kafka.brokers: %s",
		       *c->why.text ? c->why.text : rd_kafka_err2str(code));
}

static bool is_denied(rd_kafka_resp_err_t code)
{
	return code == RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED ||
	       code == RD_KAFKA_RESP_ERR_GROUP_AUTHORIZATION_FAILED ||
	       code == RD_KAFKA_RESP_ERR_CLUSTER_AUTHORIZATION_FAILED;
}

/* Sleeps briefly and returns true if the error is transient and the deadline has not passed. Such
 * errors occur when a topic or group is new, or a broker has just started. */
static bool should_retry(rd_kafka_resp_err_t code, int64_t until_mono_ms)
{
	switch (code) {
	case RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART:
	case RD_KAFKA_RESP_ERR_LEADER_NOT_AVAILABLE:
	case RD_KAFKA_RESP_ERR_NOT_LEADER_FOR_PARTITION:
	case RD_KAFKA_RESP_ERR_COORDINATOR_LOAD_IN_PROGRESS:
	case RD_KAFKA_RESP_ERR_COORDINATOR_NOT_AVAILABLE:
	case RD_KAFKA_RESP_ERR_NOT_COORDINATOR:
	case RD_KAFKA_RESP_ERR_OFFSET_NOT_AVAILABLE:
		return clock_mono_ms() < until_mono_ms && poll(nullptr, 0, RETRY_MS) == 0;
	default:
		return false;
	}
}

/* ---- opening ---- */

enum status cluster_open(const char *brokers, const struct kafka_option *option, int n_option,
			 int timeout_ms, struct cluster **out, struct err *err)
{
	/* The client joins no group, but it needs a group id. Without one it crashes when a group's
	 * coordinator has moved (librdkafka issue 5040). */
	const struct kafka_option own[] = {
		{"group.id", "draftmill"},
		{"enable.auto.commit", "false"},
		{"enable.partition.eof", "true"},
		{"auto.offset.reset", "earliest"},
	};
	rd_kafka_conf_t *conf;
	enum status status = kafka_conf(brokers, own, ARRAY_LEN(own), option, n_option, &conf, err);

	if (status != ST_OK)
		return status;
	struct cluster *c = mem_new(struct cluster);
	c->timeout_ms = timeout_ms;
	rd_kafka_conf_set_opaque(conf, c);
	rd_kafka_conf_set_error_cb(conf, on_error);
	/* This fails if librdkafka was built without TLS, and then it is not needed. */
	(void)rd_kafka_conf_set_ssl_cert_verify_cb(conf, on_certificate);
	c->rk = login_client_new(RD_KAFKA_CONSUMER, conf, err);
	if (!c->rk) {
		free(c);
		return ST_INVALID;
	}
	c->answers = rd_kafka_queue_new(c->rk);
	*out = c;
	return ST_OK;
}

void cluster_close(struct cluster *c)
{
	if (!c)
		return;
	if (c->id)
		rd_kafka_mem_free(c->rk, c->id);
	rd_kafka_queue_destroy(c->answers);
	login_client_free(c->rk);
	free(c);
}

enum status cluster_id(struct cluster *c, const char **id, struct err *err)
{
	if (!c->id)
		c->id = rd_kafka_clusterid(c->rk, c->timeout_ms);
	if (!c->id)
		return connection_error(c, RD_KAFKA_RESP_ERR__TIMED_OUT, err);
	*id = c->id;
	return ST_OK;
}

/* ---- topics ---- */

static enum status fetch_metadata(struct cluster *c, const char *name,
				  const struct rd_kafka_metadata **found, struct err *err)
{
	rd_kafka_topic_t *topic = rd_kafka_topic_new(c->rk, name, nullptr);
	rd_kafka_resp_err_t code = topic ? rd_kafka_metadata(c->rk, 0, topic, found, c->timeout_ms)
					 : rd_kafka_last_error();

	if (topic)
		rd_kafka_topic_destroy(topic);
	return code ? connection_error(c, code, err) : ST_OK;
}

static void find_least_in_sync(const struct rd_kafka_metadata_topic *t, struct topic *out)
{
	for (int i = 0; i < t->partition_cnt; i++) {
		const struct rd_kafka_metadata_partition *p = &t->partitions[i];

		if (p->isr_cnt >= p->replica_cnt)
			continue;
		if (out->least_in_sync.n_replicas && out->least_in_sync.n_in_sync <= p->isr_cnt)
			continue;
		out->least_in_sync.partition = p->id;
		out->least_in_sync.n_in_sync = p->isr_cnt;
		out->least_in_sync.n_replicas = p->replica_cnt;
	}
}

enum status cluster_topic(struct cluster *c, const char *name, struct topic *out, struct err *err)
{
	const struct rd_kafka_metadata *found;

	if (fetch_metadata(c, name, &found, err) != ST_OK)
		return ST_DOWN;
	*out = (struct topic){.state = TOPIC_MISSING};
	if (found->topic_cnt == 1) {
		const struct rd_kafka_metadata_topic *t = found->topics;
		if (is_denied(t->err)) {
			out->state = TOPIC_DENIED;
		} else if (t->partition_cnt > 0 &&
			   (!t->err || t->err == RD_KAFKA_RESP_ERR_LEADER_NOT_AVAILABLE)) {
			out->state = TOPIC_EXISTS;
			out->n_partitions = t->partition_cnt;
			out->n_replicas = t->partitions[0].replica_cnt;
			find_least_in_sync(t, out);
		}
	}
	rd_kafka_metadata_destroy(found);
	return ST_OK;
}

/* Waits for the result of the last admin request. The caller destroys *answer (may be NULL). */
static rd_kafka_resp_err_t await_code(struct cluster *c, rd_kafka_event_t **answer)
{
	*answer = rd_kafka_queue_poll(c->answers, c->timeout_ms + GRACE_MS);
	if (*answer)
		return rd_kafka_event_error(*answer);
	/* A late result must not be mistaken for that of the next request. */
	rd_kafka_queue_destroy(c->answers);
	c->answers = rd_kafka_queue_new(c->rk);
	return RD_KAFKA_RESP_ERR__TIMED_OUT;
}

static enum status status_of(struct cluster *c, rd_kafka_resp_err_t code, struct err *err)
{
	if (!code)
		return ST_OK;
	if (is_denied(code) || code == RD_KAFKA_RESP_ERR__UNSUPPORTED_FEATURE)
		return err_set(err, ST_INVALID, "%s", rd_kafka_err2str(code));
	return connection_error(c, code, err);
}

static rd_kafka_AdminOptions_t *admin_options(struct cluster *c, rd_kafka_admin_op_t op)
{
	rd_kafka_AdminOptions_t *options = rd_kafka_AdminOptions_new(c->rk, op);
	char why[KAFKA_ERROR_BYTES];

	if (rd_kafka_AdminOptions_set_request_timeout(options, c->timeout_ms, why, sizeof(why)))
		BUG("kafka: %s", why);
	return options;
}

/* Whether the brokers answer at their advertised addresses. Metadata would not show that, because
 * it can come from the address in kafka.brokers. */
static bool brokers_answer(struct cluster *c, const char *group)
{
	const struct rd_kafka_group_list *list = nullptr;
	const rd_kafka_resp_err_t code = rd_kafka_list_groups(c->rk, group, &list, c->timeout_ms);

	if (list)
		rd_kafka_group_list_destroy(list);
	/* librdkafka's own errors are negative. It learns what a broker supports by asking it. */
	return code >= 0 || code == RD_KAFKA_RESP_ERR__UNSUPPORTED_FEATURE;
}

/* librdkafka keeps looking for a group's coordinator, so a missing one is usually a timeout. */
static bool lacks_coordinator(struct cluster *c, const char *group, rd_kafka_resp_err_t code)
{
	return (code == RD_KAFKA_RESP_ERR__TIMED_OUT ||
		code == RD_KAFKA_RESP_ERR_COORDINATOR_NOT_AVAILABLE) &&
	       brokers_answer(c, group);
}

/* Fetches the group's offsets for @partitions (NULL means all). The caller destroys *answer. */
static enum status fetch_group_offsets(struct cluster *c, const char *group,
				       const rd_kafka_topic_partition_list_t *partitions,
				       rd_kafka_event_t **answer, struct err *err)
{
	const int64_t until_mono_ms = clock_mono_ms() + c->timeout_ms;
	rd_kafka_resp_err_t code;

	*answer = nullptr;
	do {
		rd_kafka_event_destroy(*answer);
		kafka_request_offsets(c->rk, group, UNKNOWN_BROKER, partitions, c->answers);
		code = await_code(c, answer);
	} while (should_retry(code, until_mono_ms));
	if (lacks_coordinator(c, group, code))
		return err_set(err, ST_DOWN,
			       "kafka: the coordinator of group %s is unavailable; check that the "
			       "brokers' offsets.topic.replication.factor (3 by default) does not "
			       "exceed the number of brokers",
			       group);
	return status_of(c, code, err);
}

static enum status create(struct cluster *c, rd_kafka_NewTopic_t *topic, struct err *err)
{
	rd_kafka_AdminOptions_t *options = admin_options(c, RD_KAFKA_ADMIN_OP_CREATETOPICS);
	rd_kafka_event_t *answer;
	size_t n;

	rd_kafka_CreateTopics(c->rk, &topic, 1, options, c->answers);
	enum status status = status_of(c, await_code(c, &answer), err);
	if (status == ST_OK) {
		const rd_kafka_topic_result_t **result = rd_kafka_CreateTopics_result_topics(
			rd_kafka_event_CreateTopics_result(answer), &n);

		if (rd_kafka_topic_result_error(result[0]))
			status = err_set(err, ST_INVALID, "%s",
					 rd_kafka_topic_result_error_string(result[0]));
	}
	rd_kafka_event_destroy(answer);
	rd_kafka_AdminOptions_destroy(options);
	return status;
}

/* The request names a topic because otherwise librdkafka would request all topics that it knows
 * about, and would ask the broker to create them. */
static enum status count_replicas(struct cluster *c, const char *name, int *n, struct err *err)
{
	const struct rd_kafka_metadata *found;

	if (fetch_metadata(c, name, &found, err) != ST_OK)
		return ST_DOWN;
	*n = MIN(found->broker_cnt, REPLICAS);
	rd_kafka_metadata_destroy(found);
	return ST_OK;
}

/* A broker may report a new topic as missing for a moment after it has created it. */
static void await_topic(struct cluster *c, const char *name)
{
	const int64_t until_mono_ms = clock_mono_ms() + c->timeout_ms;
	struct topic found;
	struct err ignored;

	while (cluster_topic(c, name, &found, &ignored) == ST_OK && found.state == TOPIC_MISSING &&
	       should_retry(RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART, until_mono_ms))
		;
}

enum status cluster_create(struct cluster *c, const char *name, struct topic *topic,
			   struct err *err)
{
	char why[KAFKA_ERROR_BYTES], retention[24], size[24];

	if (!topic->n_replicas && count_replicas(c, name, &topic->n_replicas, err) != ST_OK)
		return ST_DOWN;
	rd_kafka_NewTopic_t *new = rd_kafka_NewTopic_new(name, topic->n_partitions,
							 topic->n_replicas, why, sizeof(why));
	if (!new)
		return err_set(err, ST_INVALID, "%s", why);
	snprintf(retention, sizeof(retention), "%lld", (long long)topic->retention_ms);
	rd_kafka_NewTopic_set_config(new, "retention.ms", retention);
	snprintf(size, sizeof(size), "%d", topic->message_bytes_max);
	if (topic->message_bytes_max)
		rd_kafka_NewTopic_set_config(new, "max.message.bytes", size);
	enum status status = create(c, new, err);
	rd_kafka_NewTopic_destroy(new);
	/* Some hosted brokers allow less. Their default serves all but the largest jobs. */
	if (status == ST_INVALID && topic->message_bytes_max &&
	    strstr(err->text, "max.message.bytes")) {
		topic->message_bytes_max = 0;
		return cluster_create(c, name, topic, err);
	}
	if (status == ST_OK) {
		await_topic(c, name);
		topic->state = TOPIC_EXISTS;
	}
	return status;
}

static void set_unless_set(rd_kafka_ConfigResource_t *topic, const char *name, const char *value)
{
	size_t n;
	const rd_kafka_ConfigEntry_t **entry = rd_kafka_ConfigResource_configs(topic, &n);

	for (size_t i = 0; i < n; i++)
		if (!strcmp(rd_kafka_ConfigEntry_name(entry[i]), name))
			return;
	rd_kafka_ConfigResource_set_config(topic, name, value);
}

/* Adds the settings that the topic has on the broker, because AlterConfigs resets all that it is
 * not given. The incremental request needs librdkafka 2.2. */
static rd_kafka_resp_err_t keep_settings(struct cluster *c, rd_kafka_ConfigResource_t *topic)
{
	rd_kafka_AdminOptions_t *options = admin_options(c, RD_KAFKA_ADMIN_OP_DESCRIBECONFIGS);
	rd_kafka_ConfigResource_t *all = rd_kafka_ConfigResource_new(
		RD_KAFKA_RESOURCE_TOPIC, rd_kafka_ConfigResource_name(topic));
	rd_kafka_event_t *answer;
	size_t n;

	rd_kafka_DescribeConfigs(c->rk, &all, 1, options, c->answers);
	rd_kafka_resp_err_t code = await_code(c, &answer);

	if (!code) {
		const rd_kafka_ConfigResource_t *found = rd_kafka_DescribeConfigs_result_resources(
			rd_kafka_event_DescribeConfigs_result(answer), &n)[0];
		const rd_kafka_ConfigEntry_t **entry = rd_kafka_ConfigResource_configs(found, &n);

		code = rd_kafka_ConfigResource_error(found);
		for (size_t i = 0; i < n; i++)
			if (rd_kafka_ConfigEntry_source(entry[i]) ==
			    RD_KAFKA_CONFIG_SOURCE_DYNAMIC_TOPIC_CONFIG)
				set_unless_set(topic, rd_kafka_ConfigEntry_name(entry[i]),
					       rd_kafka_ConfigEntry_value(entry[i]));
	}
	rd_kafka_event_destroy(answer);
	rd_kafka_AdminOptions_destroy(options);
	rd_kafka_ConfigResource_destroy(all);
	return code;
}

enum status cluster_set_retention(struct cluster *c, const char *name, int64_t retention_ms,
				  int64_t segment_ms, int message_bytes_max, struct err *err)
{
	rd_kafka_ConfigResource_t *topic =
		rd_kafka_ConfigResource_new(RD_KAFKA_RESOURCE_TOPIC, name);
	rd_kafka_AdminOptions_t *options = admin_options(c, RD_KAFKA_ADMIN_OP_ALTERCONFIGS);
	char retention[24], segment[24], size[24];
	rd_kafka_event_t *answer = nullptr;
	size_t n;

	snprintf(retention, sizeof(retention), "%lld", (long long)retention_ms);
	snprintf(segment, sizeof(segment), "%lld", (long long)segment_ms);
	rd_kafka_ConfigResource_set_config(topic, "cleanup.policy", "delete");
	rd_kafka_ConfigResource_set_config(topic, "retention.ms", retention);
	rd_kafka_ConfigResource_set_config(topic, "segment.ms", segment);
	rd_kafka_resp_err_t code = keep_settings(c, topic);

	snprintf(size, sizeof(size), "%d", message_bytes_max);
	if (message_bytes_max)
		set_unless_set(topic, "max.message.bytes", size);
	if (!code) {
		rd_kafka_AlterConfigs(c->rk, &topic, 1, options, c->answers);
		code = await_code(c, &answer);
	}
	if (!code)
		code = rd_kafka_ConfigResource_error(rd_kafka_AlterConfigs_result_resources(
			rd_kafka_event_AlterConfigs_result(answer), &n)[0]);
	rd_kafka_event_destroy(answer);
	rd_kafka_AdminOptions_destroy(options);
	rd_kafka_ConfigResource_destroy(topic);
	return status_of(c, code, err);
}

/* ---- offsets ---- */

static enum status topic_ends(struct cluster *c, const char *name, struct buf *ends,
			      struct arena *a, struct err *err)
{
	struct partition_end end = {.topic = arena_str(a, str_c(name))};
	struct topic topic;

	if (cluster_topic(c, name, &topic, err) != ST_OK)
		return ST_DOWN;
	if (topic.state != TOPIC_EXISTS)
		return err_set(err, ST_DOWN,
			       "kafka: topic %s does not exist, or this user may not access it",
			       name);
	for (; end.partition < topic.n_partitions; end.partition++) {
		const int64_t until_mono_ms = clock_mono_ms() + c->timeout_ms;
		rd_kafka_resp_err_t code;
		do
			code = rd_kafka_query_watermark_offsets(c->rk, name, end.partition,
								&end.low, &end.end, c->timeout_ms);
		while (should_retry(code, until_mono_ms));
		if (code)
			return err_set(err, ST_DOWN, "kafka: end of %s/%d: %s", name,
				       (int)end.partition, rd_kafka_err2str(code));
		buf_put(ends, &end, sizeof(end));
	}
	return ST_OK;
}

/* An unknown committed offset is treated as no committed offset. */
static void set_committed(const rd_kafka_topic_partition_list_t *committed,
			  struct partition_end *end, int n)
{
	for (int i = 0; i < n; i++) {
		const rd_kafka_topic_partition_t *p = rd_kafka_topic_partition_list_find(
			committed, end[i].topic.p, end[i].partition);
		end[i].committed = p && !p->err && p->offset >= 0 ? p->offset : -1;
	}
}

enum status cluster_committed(struct cluster *c, const char *group, struct partition_end *end,
			      int n, struct err *err)
{
	rd_kafka_topic_partition_list_t *list = rd_kafka_topic_partition_list_new(n);
	rd_kafka_event_t *answer;

	for (int i = 0; i < n; i++)
		rd_kafka_topic_partition_list_add(list, end[i].topic.p, end[i].partition);
	enum status status = fetch_group_offsets(c, group, n ? list : nullptr, &answer, err);
	if (status == ST_OK)
		set_committed(kafka_committed_offsets(answer), end, n);
	rd_kafka_event_destroy(answer);
	rd_kafka_topic_partition_list_destroy(list);
	return status;
}

enum status cluster_ends(struct cluster *c, const char *const *name, int n_name, struct arena *a,
			 struct partition_end **end, int *n, struct err *err)
{
	struct buf ends = BUF(ENDS_BYTES_MAX);
	enum status status = ST_OK;

	for (int i = 0; i < n_name && status == ST_OK; i++)
		status = topic_ends(c, name[i], &ends, a, err);
	if (status == ST_OK) {
		*n = (int)(ends.n / sizeof(**end));
		*end = memcpy(arena_array(a, struct partition_end, *n), buf_view(&ends).p, ends.n);
	}
	buf_release(&ends);
	return status;
}

/* ---- records ---- */

/* Lists the partitions that have records, each at its first offset, with its end as `opaque`. */
static rd_kafka_topic_partition_list_t *nonempty_partitions(const struct partition_end *end, int n)
{
	rd_kafka_topic_partition_list_t *list = rd_kafka_topic_partition_list_new(n);

	for (int i = 0; i < n; i++) {
		if (end[i].low == end[i].end)
			continue;
		rd_kafka_topic_partition_t *p =
			rd_kafka_topic_partition_list_add(list, end[i].topic.p, end[i].partition);
		p->offset = end[i].low;
		p->opaque = (void *)&end[i];
	}
	return list;
}

/* Returns the partition of @m if it is in @unread, and otherwise NULL. @m may be NULL. */
static const struct partition_end *partition_of(const rd_kafka_topic_partition_list_t *unread,
						const rd_kafka_message_t *m)
{
	/* A message without a topic concerns the group, so the reader ignores it. */
	if (!m || !m->rkt)
		return nullptr;

	const rd_kafka_topic_partition_t *p = rd_kafka_topic_partition_list_find(
		unread, rd_kafka_topic_name(m->rkt), m->partition);

	return p ? p->opaque : nullptr;
}

enum status cluster_read(struct cluster *c, const struct partition_end *end, int n,
			 void (*take)(void *owner, const struct record *), void *owner,
			 struct err *err)
{
	rd_kafka_topic_partition_list_t *unread = nonempty_partitions(end, n);
	int64_t deadline_mono_ms = clock_mono_ms() + c->timeout_ms;
	rd_kafka_resp_err_t code = rd_kafka_assign(c->rk, unread);

	while (!code && unread->cnt) {
		rd_kafka_message_t *m = rd_kafka_consumer_poll(c->rk, RETRY_MS);
		const struct partition_end *of = partition_of(unread, m);

		if (!of)
			code = clock_mono_ms() > deadline_mono_ms ? RD_KAFKA_RESP_ERR__TIMED_OUT
								  : 0;
		else if (!m->err && m->offset < of->end)
			take(owner, &(struct record){.topic = of->topic,
						     .partition = m->partition,
						     .offset = m->offset,
						     .key = {m->key, m->key_len},
						     .value = {m->payload, m->len}});
		else if (!m->err || m->err == RD_KAFKA_RESP_ERR__PARTITION_EOF)
			rd_kafka_topic_partition_list_del(unread, of->topic.p, of->partition);
		else
			code = m->err;
		if (of)
			deadline_mono_ms = clock_mono_ms() + c->timeout_ms;
		if (m)
			rd_kafka_message_destroy(m);
	}
	rd_kafka_assign(c->rk, nullptr);
	rd_kafka_topic_partition_list_destroy(unread);
	return status_of(c, code, err);
}

enum status cluster_delete(struct cluster *c, const struct partition_end *end, int n,
			   struct err *err)
{
	rd_kafka_topic_partition_list_t *list = rd_kafka_topic_partition_list_new(n);
	rd_kafka_AdminOptions_t *options = admin_options(c, RD_KAFKA_ADMIN_OP_DELETERECORDS);
	rd_kafka_event_t *answer;

	for (int i = 0; i < n; i++)
		rd_kafka_topic_partition_list_add(list, end[i].topic.p, end[i].partition)->offset =
			end[i].end;
	rd_kafka_DeleteRecords_t *records = rd_kafka_DeleteRecords_new(list);

	rd_kafka_DeleteRecords(c->rk, &records, 1, options, c->answers);
	rd_kafka_resp_err_t code = await_code(c, &answer);

	if (!code) {
		const rd_kafka_topic_partition_list_t *result =
			rd_kafka_DeleteRecords_result_offsets(
				rd_kafka_event_DeleteRecords_result(answer));

		for (int i = 0; i < result->cnt && !code; i++)
			code = result->elems[i].err;
	}
	rd_kafka_event_destroy(answer);
	rd_kafka_DeleteRecords_destroy(records);
	rd_kafka_AdminOptions_destroy(options);
	rd_kafka_topic_partition_list_destroy(list);
	return status_of(c, code, err);
}
