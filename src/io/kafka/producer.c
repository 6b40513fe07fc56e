/*
 * io/kafka/producer.c - wraps a librdkafka producer, and replaces it after a fatal error.
 */
#include "io/kafka/producer.h"

#include "base/core/array.h"
#include "base/core/memory.h"
#include "base/os/log.h"
#include "client.h"
#include "login.h"

#include <pthread.h>

struct producer {
	rd_kafka_conf_t *conf; /* each client gets a copy */
	rd_kafka_t *rk;
	rd_kafka_queue_t *queue; /* delivery reports */
	struct wakeup wakeup;
	producer_done *done; /* NULL: reports are dropped */
	void *owner;
	int n_queued;
	bool failed;	     /* the client is replaced once all its reports are in */
	pthread_t destroyer; /* destroys the previous client */
	bool has_destroyer;
	struct kafka_log_throttle log_throttle;
};

static enum status report_status(rd_kafka_resp_err_t code)
{
	switch (code) {
	case RD_KAFKA_RESP_ERR_NO_ERROR:
		return ST_OK;
	case RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE:
	case RD_KAFKA_RESP_ERR_INVALID_RECORD:
		return ST_INVALID;
	default:
		return ST_DOWN;
	}
}

static void on_report(rd_kafka_t *rk, const rd_kafka_message_t *m, void *owner)
{
	struct producer *p = owner;
	enum status status = report_status(m->err);
	const char *why = rd_kafka_err2str(m->err);

	p->n_queued--;
	kafka_warn_code(&p->log_throttle, rk, m->err);
	/* When a write succeeds, librdkafka assumes that the earlier ones did too, and reports them
	 * without an offset. But a broker that was becoming the leader may have refused them. */
	if (status == ST_OK && m->offset < 0) {
		status = ST_DOWN;
		why = "the broker did not confirm the record with an offset";
	}
	if (p->done)
		p->done(p->owner, m->_private, status, why, m->partition, m->offset);
}

static void on_error(rd_kafka_t *rk, int code, const char *text, void *owner)
{
	struct producer *p = owner;
	kafka_warn(&p->log_throttle, rk, (rd_kafka_resp_err_t)code, text);
}

static enum status open_client(struct producer *p, struct err *err)
{
	p->rk = login_client_new(RD_KAFKA_PRODUCER, rd_kafka_conf_dup(p->conf), err);
	if (!p->rk)
		return ST_INVALID;
	p->queue = rd_kafka_queue_get_main(p->rk);
	wakeup_attach(&p->wakeup, p->queue);
	return ST_OK;
}

static void *destroy(void *rk)
{
	login_client_free(rk);
	return nullptr;
}

static void join_destroyer(struct producer *p)
{
	if (p->has_destroyer)
		pthread_join(p->destroyer, nullptr);
	p->has_destroyer = false;
}

/* The client is destroyed on another thread, because rd_kafka_destroy() joins librdkafka's threads,
 * which may be blocked on DNS. */
static void close_client(struct producer *p)
{
	if (!p->rk)
		return;
	wakeup_destroy_queue(p->queue);
	join_destroyer(p);
	if (pthread_create(&p->destroyer, nullptr, destroy, p->rk))
		BUG("cannot create a thread: %m");
	p->has_destroyer = true;
}

/* After a fatal error librdkafka sends nothing more. Purging makes it report all queued and
 * in-flight records as failed. */
static void renew_if_fatal(struct producer *p)
{
	char why[KAFKA_ERROR_BYTES];
	struct err err;

	if (!p->failed && rd_kafka_fatal_error(p->rk, why, sizeof(why))) {
		log_error("producer_renewed", L_STR("reason", why), L_INT("n_failed", p->n_queued));
		rd_kafka_purge(p->rk, RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT |
					      RD_KAFKA_PURGE_F_NON_BLOCKING);
		p->failed = true;
	}
	if (!p->failed || p->n_queued)
		return;
	close_client(p);
	if (open_client(p, &err) != ST_OK)
		BUG("cannot restart the producer: %s", err.text);
	p->failed = false;
}

static void serve(void *owner)
{
	struct producer *p = owner;

	while (rd_kafka_poll(p->rk, 0) > 0)
		;
	renew_if_fatal(p);
}

enum status producer_open(struct reactor *r, const char *brokers, const struct kafka_option *option,
			  int n_option, producer_done *done, void *owner, struct producer **out,
			  struct err *err)
{
	const struct kafka_option own[] = {
		{"acks", "all"},
		{"enable.idempotence", "true"},
		{"linger.ms", "5"},
		/* After this long, an unknown topic is treated as missing rather than new. */
		{"topic.metadata.propagation.max.ms", "10000"},
		/* Set high, so that the broker's limit applies. */
		{"message.max.bytes", "10485760"},
	};
	rd_kafka_conf_t *conf;
	enum status status = kafka_conf(brokers, own, ARRAY_LEN(own), option, n_option, &conf, err);

	if (status != ST_OK)
		return status;
	struct producer *p = mem_new(struct producer);
	p->conf = conf;
	p->done = done;
	p->owner = owner;
	rd_kafka_conf_set_opaque(conf, p);
	rd_kafka_conf_set_dr_msg_cb(conf, on_report);
	rd_kafka_conf_set_error_cb(conf, on_error);
	wakeup_open(&p->wakeup, r, serve, p);
	status = open_client(p, err);
	if (status != ST_OK) {
		producer_free(p);
		return status;
	}
	*out = p;
	return ST_OK;
}

static rd_kafka_headers_t *copy_headers(const struct header *header, int n_header)
{
	rd_kafka_headers_t *all = rd_kafka_headers_new((size_t)n_header);

	for (int i = 0; i < n_header; i++)
		rd_kafka_header_add(all, header[i].key.p, (ssize_t)header[i].key.n,
				    header[i].value.p, (ssize_t)header[i].value.n);
	return all;
}

enum status producer_send(struct producer *p, struct str topic, struct str key, struct str value,
			  const struct header *header, int n_header, void *cookie, struct err *err)
{
	char name[TOPIC_NAME_BYTES];

	if (!kafka_topic(topic, name))
		return err_set(err, ST_INVALID, "kafka: a topic name of %zu bytes is too long",
			       topic.n);
	/* This looks up a new topic at once. Given only a name, librdkafka waits for a timer. */
	rd_kafka_topic_t *handle = rd_kafka_topic_new(p->rk, name, nullptr);

	if (!handle)
		return err_set(err, ST_AGAIN, "kafka: %s: %s", name,
			       rd_kafka_err2str(rd_kafka_last_error()));
	rd_kafka_headers_t *all = copy_headers(header, n_header);
	rd_kafka_resp_err_t code =
		rd_kafka_producev(p->rk, RD_KAFKA_V_RKT(handle), RD_KAFKA_V_KEY(key.p, key.n),
				  RD_KAFKA_V_VALUE((void *)value.p, value.n),
				  RD_KAFKA_V_HEADERS(all), RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY),
				  RD_KAFKA_V_OPAQUE(cookie), RD_KAFKA_V_END);

	rd_kafka_topic_destroy(handle);
	if (!code) {
		p->n_queued++;
		return ST_OK;
	}
	rd_kafka_headers_destroy(all);
	if (code == RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE)
		return err_set(err, ST_INVALID,
			       "kafka: a record of %zu bytes for %s exceeds "
			       "kafka.options.message.max.bytes",
			       key.n + value.n, name);
	return err_set(err, ST_AGAIN, "kafka: %s: %s", name, rd_kafka_err2str(code));
}

int producer_queued(const struct producer *p)
{
	return p->n_queued;
}

enum status producer_flush(struct producer *p, int timeout_ms)
{
	renew_if_fatal(p);
	rd_kafka_flush(p->rk, timeout_ms);
	renew_if_fatal(p);
	return p->n_queued == 0 ? ST_OK : ST_DOWN;
}

void producer_free(struct producer *p)
{
	if (!p)
		return;
	p->done = nullptr;
	close_client(p);
	join_destroyer(p);
	wakeup_close(&p->wakeup);
	rd_kafka_conf_destroy(p->conf);
	free(p);
}
