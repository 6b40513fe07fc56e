/*
 * io/kafka/segments.c - ends active segments by writing an empty record to each. The records are in
 * a transaction that is aborted, so workers never receive them.
 */
#include "io/kafka/segments.h"

#include "base/core/array.h"
#include "client.h"
#include "login.h"

#include <poll.h>

static void on_delivery(rd_kafka_t *rk, const rd_kafka_message_t *m, void *n_written)
{
	*(int *)n_written += !m->err && m->offset >= 0;
}

/* Frees @error, which may be NULL. */
static bool succeeded(rd_kafka_error_t *error, struct err *err)
{
	if (!error)
		return true;
	(void)err_set(err, ST_DOWN, "kafka: %s", rd_kafka_error_string(error));
	rd_kafka_error_destroy(error);
	return false;
}

enum status segments_roll(const struct topics *topics, const struct partition_end *end, int n,
			  int timeout_ms, struct err *err)
{
	/* If this process is killed, its transaction holds up the workers until the timeout. */
	const struct kafka_option own[] = {{"transactional.id", "draftmill-segments"},
					   {"transaction.timeout.ms", "10000"}};
	rd_kafka_conf_t *conf;
	int n_written = 0;
	const enum status status = kafka_conf(topics->brokers, own, ARRAY_LEN(own), topics->option,
					      topics->n_option, &conf, err);

	if (status != ST_OK)
		return status;
	rd_kafka_conf_set_opaque(conf, &n_written);
	rd_kafka_conf_set_dr_msg_cb(conf, on_delivery);
	rd_kafka_t *rk = login_client_new(RD_KAFKA_PRODUCER, conf, err);

	if (!rk)
		return ST_INVALID;
	poll(nullptr, 0, SEGMENT_ROLL_MS);
	bool is_done = succeeded(rd_kafka_init_transactions(rk, timeout_ms), err) &&
		       succeeded(rd_kafka_begin_transaction(rk), err);

	if (is_done) {
		for (int i = 0; i < n; i++)
			rd_kafka_producev(rk, RD_KAFKA_V_TOPIC(end[i].topic.p),
					  RD_KAFKA_V_PARTITION(end[i].partition), RD_KAFKA_V_END);
		rd_kafka_flush(rk, timeout_ms);
		is_done = succeeded(rd_kafka_abort_transaction(rk, timeout_ms), err);
	}
	login_client_free(rk);
	if (is_done && n_written < n)
		return err_set(err, ST_DOWN, "kafka: only %d of %d partitions accepted a record",
			       n_written, n);
	return is_done ? ST_OK : ST_DOWN;
}
