/*
 * tests/unit/io/kafka/test_producer.c - records arrive unchanged, and each gets exactly one
 * delivery report, whatever the cluster does.
 */
#include "fake_kafka.h"
#include "fake_resolver.h"
#include "golden.h"
#include "io/kafka/producer.h"
#include "patience.h"
#include "stall_detector.h"

#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

enum { NOT_ENOUGH_REPLICAS = 19, MSG_SIZE_TOO_LARGE = 10, OUT_OF_ORDER_SEQUENCE = 45 };

struct fixture {
	struct fake_kafka *kafka;
	struct reactor *reactor;
	struct producer *producer;
	struct timer *limit;
	int n_reports, n_delivered, stop_at;
	enum status status; /* of the last report */
	int64_t offset;
	void *cookie;
	bool send_again;
};

static void out_of_time(void *owner)
{
	fail_msg("no delivery report");
}

static void reported(void *owner, void *cookie, enum status status, const char *why,
		     int32_t partition, int64_t offset)
{
	struct fixture *w = owner;
	struct err err;

	w->n_reports++;
	w->n_delivered += status == ST_OK;
	w->status = status;
	w->offset = offset;
	w->cookie = cookie;
	if (status != ST_OK && w->send_again)
		assert_int_equal(producer_send(w->producer, STR_OF("t"), STR_OF("again"),
					       STR_OF("v"), NULL, 0, cookie, &err),
				 ST_AGAIN);
	if (w->n_reports == w->stop_at)
		reactor_stop(w->reactor);
}

static int setup(void **state)
{
	struct fixture *w = calloc(1, sizeof(*w));
	struct err err;

	w->kafka = fake_kafka_new();
	fake_kafka_topic(w->kafka, "t", 1);
	w->reactor = reactor_new();
	w->limit = timer_new(w->reactor, out_of_time, w);
	timer_start(w->limit, PATIENCE_MS, 0);
	w->stop_at = 1;
	assert_int_equal(producer_open(w->reactor, fake_kafka_brokers(w->kafka), NULL, 0, reported,
				       w, &w->producer, &err),
			 ST_OK);
	*state = w;
	return 0;
}

static int teardown(void **state)
{
	struct fixture *w = *state;

	producer_free(w->producer);
	timer_close(w->limit);
	reactor_free(w->reactor);
	fake_kafka_free(w->kafka);
	free(w);
	return 0;
}

static void send(struct fixture *w, const char *key, struct str value, const struct header *header,
		 int n_header)
{
	struct err err;

	assert_int_equal(producer_send(w->producer, STR_OF("t"), str_c(key), value, header,
				       n_header, w, &err),
			 ST_OK);
}

static void reopen(struct fixture *w, const char *brokers, const struct kafka_option *option, int n)
{
	struct err err;

	producer_free(w->producer);
	assert_int_equal(
		producer_open(w->reactor, brokers, option, n, reported, w, &w->producer, &err),
		ST_OK);
}

static void a_record_arrives_as_given(void **state)
{
	static const struct header header[] = {{STR("h"), STR("v1")}, {STR("ce_id"), STR("e1")}};
	struct fixture *w = *state;
	struct fake_record r;

	send(w, "k1", STR_OF("{\"a\":1}"), header, 2);
	assert_int_equal(producer_queued(w->producer), 1);
	reactor_run(w->reactor);
	assert_int_equal(w->status, ST_OK);
	assert_int_equal(w->offset, 0);
	assert_ptr_equal(w->cookie, w);
	assert_int_equal(producer_queued(w->producer), 0);
	fake_kafka_get(w->kafka, "t", 0, 0, &r);
	assert_string_equal(r.key, "k1");
	assert_string_equal(r.value, "{\"a\":1}");
	assert_string_equal(r.header, "v1");
	assert_int_equal(r.n_header, 2);
}

static void null_stays_null_and_empty_stays_empty(void **state)
{
	static const struct header header[] = {{STR("h"), {NULL, 0}}};
	struct fixture *w = *state;
	struct fake_record r;

	w->stop_at = 2;
	send(w, NULL, (struct str){NULL, 0}, header, 1);
	send(w, "", STR_OF(""), NULL, 0);
	reactor_run(w->reactor);
	fake_kafka_get(w->kafka, "t", 0, 0, &r);
	assert_string_equal(r.key, "-");
	assert_string_equal(r.value, "-");
	assert_string_equal(r.header, "-");
	fake_kafka_get(w->kafka, "t", 0, 1, &r);
	assert_string_equal(r.key, "");
	assert_string_equal(r.value, "");
	assert_int_equal(r.n_header, 0);
}

static void records_of_a_partition_keep_their_order(void **state)
{
	struct fixture *w = *state;
	struct fake_record r;
	char key[8] = "k000";

	w->stop_at = 200;
	for (int i = 0; i < 200; i++) {
		key[1] = (char)('0' + i / 100);
		key[2] = (char)('0' + i / 10 % 10);
		key[3] = (char)('0' + i % 10);
		send(w, key, STR_OF("v"), NULL, 0);
	}
	reactor_run(w->reactor);
	assert_int_equal(w->n_reports, 200);
	assert_int_equal(w->offset, 199);
	fake_kafka_get(w->kafka, "t", 0, 123, &r);
	assert_string_equal(r.key, "k123");
}

static void a_record_over_the_limit_is_refused_at_once(void **state)
{
	enum { BYTES = 11 << 20 };
	struct fixture *w = *state;
	struct err err = {0};
	char *big = calloc(1, BYTES);

	assert_int_equal(producer_send(w->producer, STR_OF("t"), STR_OF("k"),
				       (struct str){big, BYTES}, NULL, 0, NULL, &err),
			 ST_INVALID);
	assert_non_null(strstr(err.text, "message.max.bytes"));
	assert_int_equal(producer_send(w->producer, (struct str){big, 300}, STR_OF("k"),
				       STR_OF("v"), NULL, 0, NULL, &err),
			 ST_INVALID);
	golden_add("a topic name of 300 bytes", err.text);
	assert_int_equal(producer_queued(w->producer), 0);
	free(big);
}

static void a_record_of_2_MiB_passes(void **state)
{
	enum { BYTES = 2 << 20 };
	struct fixture *w = *state;
	struct fake_record r;
	char *big = malloc(BYTES);

	memset(big, 'x', BYTES);
	send(w, "k", (struct str){big, BYTES}, NULL, 0);
	free(big);
	reactor_run(w->reactor);
	assert_int_equal(w->status, ST_OK);
	fake_kafka_get(w->kafka, "t", 0, 0, &r);
	assert_int_equal(r.n_value, BYTES);
}

static void a_record_that_the_broker_finds_too_large_is_invalid(void **state)
{
	struct fixture *w = *state;

	fake_kafka_fail(w->kafka, PRODUCE, 1, MSG_SIZE_TOO_LARGE, 0);
	send(w, "k", STR_OF("v"), NULL, 0);
	reactor_run(w->reactor);
	assert_int_equal(w->status, ST_INVALID);
	/* The failure does not block the next record. */
	w->stop_at = 2;
	send(w, "k", STR_OF("v"), NULL, 0);
	reactor_run(w->reactor);
	assert_int_equal(w->status, ST_OK);
}

static void a_transient_error_is_not_reported(void **state)
{
	struct fixture *w = *state;

	fake_kafka_fail(w->kafka, PRODUCE, 2, NOT_ENOUGH_REPLICAS, 0);
	send(w, "k", STR_OF("v"), NULL, 0);
	reactor_run(w->reactor);
	assert_int_equal(w->n_reports, 1);
	assert_int_equal(w->status, ST_OK);
}

/* The broker refuses the first write, and accepts the second, which is already in flight. */
static void only_records_in_the_topic_count_as_delivered(void **state)
{
	static const struct kafka_option one_per_write[] = {{"batch.num.messages", "1"}};
	struct fixture *w = *state;

	reopen(w, fake_kafka_brokers(w->kafka), one_per_write, 1);
	fake_kafka_fail(w->kafka, PRODUCE, 1, NOT_ENOUGH_REPLICAS, 300);
	send(w, "refused", STR_OF("v"), NULL, 0);
	send(w, "accepted", STR_OF("v"), NULL, 0);
	assert_int_equal(producer_flush(w->producer, PATIENCE_MS), ST_OK);
	const int n_delivered = w->n_delivered;

	/* The next offset is the number of records in the topic. */
	send(w, "next", STR_OF("v"), NULL, 0);
	assert_int_equal(producer_flush(w->producer, PATIENCE_MS), ST_OK);
	assert_int_equal(w->status, ST_OK);
	assert_int_equal(w->offset, n_delivered);
}

static void after_a_fatal_error_all_is_reported_and_a_new_producer_goes_on(void **state)
{
	static const struct kafka_option one_batch[] = {{"linger.ms", "100000"},
							{"batch.num.messages", "3"}};
	struct fixture *w = *state;

	reopen(w, fake_kafka_brokers(w->kafka), one_batch, 2);
	/* A sequence error from the broker is fatal to librdkafka. */
	fake_kafka_fail(w->kafka, PRODUCE, 1, OUT_OF_ORDER_SEQUENCE, 0);
	w->send_again = true;
	w->stop_at = 3;
	for (int i = 0; i < 3; i++)
		send(w, "k", STR_OF("v"), NULL, 0);
	reactor_run(w->reactor);
	assert_int_equal(w->status, ST_DOWN);
	assert_int_equal(producer_queued(w->producer), 0);
	w->stop_at = 4;
	assert_int_equal(producer_flush(w->producer, PATIENCE_MS), ST_OK);
	send(w, "k", STR_OF("v"), NULL, 0);
	assert_int_equal(producer_flush(w->producer, PATIENCE_MS), ST_OK);
	assert_int_equal(w->n_reports, 4);
	assert_int_equal(w->status, ST_OK);
}

/* One librdkafka thread is blocked on DNS, and one request never gets a response. */
static void a_fatal_error_does_not_hold_up_the_loop(void **state)
{
	static const struct kafka_option option[] = {{"enable.sparse.connections", "false"},
						     {"linger.ms", "0"}};
	struct fixture *w = *state;
	struct stall_detector stalls;
	struct err err;
	char brokers[100];

	snprintf(brokers, sizeof(brokers), "%s,%s:9092", fake_kafka_brokers(w->kafka), SILENT_HOST);
	reopen(w, brokers, option, 2);
	send(w, "k", STR_OF("v"), NULL, 0);
	reactor_run(w->reactor);
	fake_kafka_fail(w->kafka, PRODUCE, 1, OUT_OF_ORDER_SEQUENCE, 300);
	fake_kafka_fail(w->kafka, PRODUCE, 1, 0, 60000);
	send(w, "k", STR_OF("v"), NULL, 0);
	while (fake_kafka_n_failures_left(w->kafka, PRODUCE) > 1)
		poll(NULL, 0, 5);
	/* On a busy machine the error may come first. Then this record is refused. */
	w->stop_at = 2 + (producer_send(w->producer, STR_OF("t"), STR_OF("k"), STR_OF("v"), NULL, 0,
					w, &err) == ST_OK);
	stall_detector_start(&stalls, w->reactor);
	reactor_run(w->reactor);
	assert_int_equal(w->status, ST_DOWN);
	assert_int_equal(producer_queued(w->producer), 0);
	while (producer_send(w->producer, STR_OF("t"), STR_OF("k"), STR_OF("v"), NULL, 0, w,
			     &err) != ST_OK)
		assert_int_equal(producer_flush(w->producer, 0), ST_OK);
	stall_detector_end(&stalls);
}

static void without_a_broker_a_record_times_out(void **state)
{
	static const struct kafka_option option[] = {{"message.timeout.ms", "300"}};
	struct fixture *w = *state;

	reopen(w, "127.0.0.1:1", option, 1);
	send(w, "k", STR_OF("v"), NULL, 0);
	reactor_run(w->reactor);
	assert_int_equal(w->status, ST_DOWN);
}

static void nothing_is_reported_after_the_end(void **state)
{
	struct fixture *w = *state;

	reopen(w, "127.0.0.1:1", NULL, 0);
	send(w, "k", STR_OF("v"), NULL, 0);
	assert_int_equal(producer_flush(w->producer, 1), ST_DOWN);
	producer_free(w->producer);
	w->producer = NULL;
	assert_int_equal(w->n_reports, 0);
}

static void wrong_options_are_named(void **state)
{
	static const struct kafka_option unknown[] = {{"linger.mss", "1"}};
	static const struct kafka_option fixed[] = {{"acks", "1"}};
	static const struct kafka_option no_offsets[] = {{"topic.acks", "0"}};
	struct fixture *w = *state;
	struct producer *p;
	struct err err;

	assert_int_equal(producer_open(w->reactor, "b:1", unknown, 1, reported, w, &p, &err),
			 ST_INVALID);
	assert_non_null(strstr(err.text, "linger.mss"));
	assert_int_equal(producer_open(w->reactor, "b:1", fixed, 1, reported, w, &p, &err),
			 ST_INVALID);
	assert_non_null(strstr(err.text, "kafka.options.acks"));
	assert_int_equal(producer_open(w->reactor, "b:1", no_offsets, 1, reported, w, &p, &err),
			 ST_INVALID);
	assert_non_null(strstr(err.text, "acks"));
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		TEST(a_record_arrives_as_given),
		TEST(null_stays_null_and_empty_stays_empty),
		TEST(records_of_a_partition_keep_their_order),
		TEST(a_record_over_the_limit_is_refused_at_once),
		TEST(a_record_of_2_MiB_passes),
		TEST(a_record_that_the_broker_finds_too_large_is_invalid),
		TEST(a_transient_error_is_not_reported),
		TEST(only_records_in_the_topic_count_as_delivered),
		TEST(after_a_fatal_error_all_is_reported_and_a_new_producer_goes_on),
		TEST(a_fatal_error_does_not_hold_up_the_loop),
		TEST(without_a_broker_a_record_times_out),
		TEST(nothing_is_reported_after_the_end),
		TEST(wrong_options_are_named),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
