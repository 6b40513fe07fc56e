/*
 * tests/unit/io/kafka/test_cluster.c - the requests that a worker sends to the Kafka cluster at
 * startup. They run against librdkafka's mock cluster, which can neither create nor describe
 * topics.
 */
#include "fake_kafka.h"
#include "golden.h"
#include "io/kafka/cluster.h"
#include "io/kafka/option.h"
#include "patience.h"
#include "worker/process/preflight.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>
#include <librdkafka/rdkafka.h>

enum { SHORT_MS = 200, GROUP_AUTHORIZATION_FAILED = 30 };
enum { UNKNOWN_TOPIC_OR_PART = 3, TOPIC_AUTHORIZATION_FAILED = 29 };
enum { NOT_LEADER_FOR_PARTITION = 6, COORDINATOR_LOAD_IN_PROGRESS = 14, NOT_COORDINATOR = 16 };
enum { COORDINATOR_NOT_AVAILABLE = 15 };

struct fixture {
	struct fake_kafka *kafka;
	struct cluster *cluster;
	struct arena *arena;
};

/* While this is set, time flies, so retries end at once. A single request has its full timeout. */
static bool is_impatient;

int64_t __real_clock_mono_ms(void);
int64_t __wrap_clock_mono_ms(void);

int64_t __wrap_clock_mono_ms(void)
{
	static _Atomic int64_t skipped_ms;

	if (is_impatient)
		skipped_ms += PATIENCE_MS;
	return __real_clock_mono_ms() + skipped_ms;
}

typedef rd_kafka_resp_err_t metadata_request(rd_kafka_t *, int, rd_kafka_topic_t *,
					     const struct rd_kafka_metadata **, int);
metadata_request __real_rd_kafka_metadata, __wrap_rd_kafka_metadata;

/* The mock's replicas are always in sync, so this changes the counts of the topic "lagging". */
rd_kafka_resp_err_t __wrap_rd_kafka_metadata(rd_kafka_t *rk, int all, rd_kafka_topic_t *topic,
					     const struct rd_kafka_metadata **found, int timeout_ms)
{
	static const int n_in_sync[] = {3, 2, 1, 2};
	const rd_kafka_resp_err_t code =
		__real_rd_kafka_metadata(rk, all, topic, found, timeout_ms);

	if (code || strcmp(rd_kafka_topic_name(topic), "lagging") != 0)
		return code;
	for (int i = 0; i < (*found)->topics->partition_cnt; i++) {
		struct rd_kafka_metadata_partition *p = &(*found)->topics->partitions[i];

		p->replica_cnt = 3;
		p->isr_cnt = n_in_sync[p->id];
	}
	return code;
}

static int setup(void **state)
{
	struct fixture *w = calloc(1, sizeof(*w));
	struct err err;

	is_impatient = false;
	w->kafka = fake_kafka_new();
	fake_kafka_topic(w->kafka, "jobs", 4);
	w->arena = arena_new();
	assert_int_equal(
		cluster_open(fake_kafka_brokers(w->kafka), NULL, 0, PATIENCE_MS, &w->cluster, &err),
		ST_OK);
	*state = w;
	return 0;
}

static int teardown(void **state)
{
	struct fixture *w = *state;

	cluster_close(w->cluster);
	fake_kafka_free(w->kafka);
	arena_free(w->arena);
	free(w);
	return 0;
}

static void the_cluster_has_an_id(void **state)
{
	struct fixture *w = *state;
	const char *id = NULL;
	struct err err;

	assert_int_equal(cluster_id(w->cluster, &id, &err), ST_OK);
	assert_true(strlen(id) > 0);
}

static void a_topic_is_there_or_missing_or_denied(void **state)
{
	struct fixture *w = *state;
	struct topic topic;
	struct err err;

	assert_int_equal(cluster_topic(w->cluster, "jobs", &topic, &err), ST_OK);
	assert_int_equal(topic.state, TOPIC_EXISTS);
	assert_int_equal(topic.n_partitions, 4);
	assert_int_equal(topic.n_replicas, 1);
	fake_kafka_topic_fails(w->kafka, "jobs", UNKNOWN_TOPIC_OR_PART);
	assert_int_equal(cluster_topic(w->cluster, "jobs", &topic, &err), ST_OK);
	assert_int_equal(topic.state, TOPIC_MISSING);
	/* A real broker lists no partitions for a denied topic; any would crash librdkafka 2.8. */
	fake_kafka_topic(w->kafka, "secret", 0);
	fake_kafka_topic_fails(w->kafka, "secret", TOPIC_AUTHORIZATION_FAILED);
	assert_int_equal(cluster_topic(w->cluster, "secret", &topic, &err), ST_OK);
	assert_int_equal(topic.state, TOPIC_DENIED);
}

static void a_topic_with_replicas_out_of_sync_gets_a_note_and_no_error(void **state)
{
	struct fixture *w = *state;
	const char *job_topic[] = {"jobs", "lagging"};
	const struct settings settings = {.arena = w->arena,
					  .kafka_brokers = fake_kafka_brokers(w->kafka),
					  .kafka_group = "g",
					  .kafka_topic_prefix = "t.",
					  .job_topic = job_topic,
					  .n_job_topic = 2};
	struct diagnostics errors = {0}, notes = {0};

	fake_kafka_topic(w->kafka, "lagging", 4);
	preflight_replicas(&settings, preflight_broker(&settings, &errors), &notes);
	assert_string_equal(errors.first.text, "");
	assert_int_equal(notes.n, 1);
	golden_add("3, 2, 1 and 2 of 3 replicas in sync", notes.first.text);
}

static void end_offsets_cover_all_partitions(void **state)
{
	static const char *const name[] = {"jobs"};
	struct fixture *w = *state;
	struct partition_end *end;
	struct err err = {0};
	int n;

	fake_kafka_put(w->kafka, "jobs", 2, "v", 1, NULL, 3);
	assert_int_equal(cluster_ends(w->cluster, name, 1, w->arena, &end, &n, &err), ST_OK);
	assert_int_equal(n, 4);
	for (int i = 0; i < n; i++) {
		assert_true(str_is(end[i].topic, "jobs"));
		assert_int_equal(end[i].partition, i);
		assert_int_equal(end[i].low, 0);
		assert_int_equal(end[i].end, i == 2 ? 3 : 0);
	}
	is_impatient = true;
	fake_kafka_topic_fails(w->kafka, "jobs", UNKNOWN_TOPIC_OR_PART);
	assert_int_equal(cluster_ends(w->cluster, name, 1, w->arena, &end, &n, &err), ST_DOWN);
	assert_non_null(strstr(err.text, "jobs"));
}

static void a_transient_error_is_retried(void **state)
{
	static const char *const name[] = {"jobs"};
	struct fixture *w = *state;
	struct partition_end *end;
	struct err err = {0};
	int n;

	fake_kafka_fail(w->kafka, LIST_OFFSETS, 2, NOT_LEADER_FOR_PARTITION, 0);
	assert_int_equal(cluster_ends(w->cluster, name, 1, w->arena, &end, &n, &err), ST_OK);
	fake_kafka_fail(w->kafka, OFFSET_FETCH, 2, COORDINATOR_LOAD_IN_PROGRESS, 0);
	assert_int_equal(cluster_committed(w->cluster, "g", NULL, 0, &err), ST_OK);
	fake_kafka_fail(w->kafka, OFFSET_FETCH, 2, NOT_COORDINATOR, 0);
	assert_int_equal(cluster_committed(w->cluster, "g", NULL, 0, &err), ST_OK);
	is_impatient = true;
	fake_kafka_fail(w->kafka, LIST_OFFSETS, 1000, NOT_LEADER_FOR_PARTITION, 0);
	assert_int_equal(cluster_ends(w->cluster, name, 1, w->arena, &end, &n, &err), ST_DOWN);
	assert_non_null(strstr(err.text, "jobs/0"));
}

static void a_group_without_commits_is_recognized(void **state)
{
	static const char *const name[] = {"jobs"};
	struct fixture *w = *state;
	struct partition_end *end;
	struct err err = {0};
	int n;

	assert_int_equal(cluster_ends(w->cluster, name, 1, w->arena, &end, &n, &err), ST_OK);
	fake_kafka_commit(w->kafka, "g", "jobs", 2, 7);
	assert_int_equal(cluster_committed(w->cluster, "g", end, n, &err), ST_OK);
	for (int i = 0; i < n; i++)
		assert_int_equal(end[i].committed, i == 2 ? 7 : -1);
	fake_kafka_fail(w->kafka, OFFSET_FETCH, 1, GROUP_AUTHORIZATION_FAILED, 0);
	assert_int_equal(cluster_committed(w->cluster, "g", end, n, &err), ST_INVALID);
}

static void reopen_with_short_timeout(struct fixture *w, const char *brokers)
{
	struct err err;

	cluster_close(w->cluster);
	assert_int_equal(cluster_open(brokers, NULL, 0, SHORT_MS, &w->cluster, &err), ST_OK);
}

static void an_unsupported_request_is_reported(void **state)
{
	struct topic wanted = {.n_partitions = 1, .retention_ms = 1000};
	struct fixture *w = *state;
	struct err err = {0};

	reopen_with_short_timeout(w, fake_kafka_brokers(w->kafka));
	assert_int_not_equal(cluster_create(w->cluster, "new", &wanted, &err), ST_OK);
	assert_true(strlen(err.text) > 0);
}

static void a_missing_answer_is_reported_with_its_reason(void **state)
{
	struct fixture *w = *state;
	const char *id;
	struct err err = {0};

	reopen_with_short_timeout(w, "127.0.0.1:1");
	/* The reason is known once librdkafka has tried to connect. */
	for (int ms = 0; ms < PATIENCE_MS && !strstr(err.text, "Connection refused");
	     ms += SHORT_MS)
		assert_int_equal(cluster_id(w->cluster, &id, &err), ST_DOWN);
	assert_non_null(strstr(err.text, "Connection refused"));
	assert_non_null(strstr(err.text, kafka_error_hint("Connection refused")));
}

/* A single broker responds like this while it cannot create the topic of committed offsets. */
static void a_missing_coordinator_is_blamed_only_while_the_broker_answers(void **state)
{
	static const char setting[] = "offsets.topic.replication.factor";
	struct fixture *w = *state;
	struct err err = {0};

	fake_kafka_fail(w->kafka, FIND_COORDINATOR, 1000, COORDINATOR_NOT_AVAILABLE, 0);
	reopen_with_short_timeout(w, fake_kafka_brokers(w->kafka));
	for (int ms = 0; !strstr(err.text, setting); ms += SHORT_MS) {
		assert_true(ms < PATIENCE_MS);
		assert_int_equal(cluster_committed(w->cluster, "g", NULL, 0, &err), ST_DOWN);
	}
	fake_kafka_stop(w->kafka);
	assert_int_equal(cluster_committed(w->cluster, "g", NULL, 0, &err), ST_DOWN);
	assert_null(strstr(err.text, setting));
}

static void a_request_that_timed_out_does_no_harm_when_the_broker_returns(void **state)
{
	struct partition_end end = {.topic = STR_OF("jobs"), .partition = 2};
	struct fixture *w = *state;
	struct err err = {0};

	fake_kafka_commit(w->kafka, "g", "jobs", 2, 7);
	fake_kafka_stop(w->kafka);
	reopen_with_short_timeout(w, fake_kafka_brokers(w->kafka));
	assert_int_equal(cluster_committed(w->cluster, "other", &end, 1, &err), ST_DOWN);
	fake_kafka_restart(w->kafka);
	for (int ms = 0; cluster_committed(w->cluster, "g", &end, 1, &err) != ST_OK; ms += SHORT_MS)
		assert_true(ms < PATIENCE_MS);
	assert_int_equal(end.committed, 7);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		TEST(the_cluster_has_an_id),
		TEST(a_topic_is_there_or_missing_or_denied),
		TEST(a_topic_with_replicas_out_of_sync_gets_a_note_and_no_error),
		TEST(end_offsets_cover_all_partitions),
		TEST(a_transient_error_is_retried),
		TEST(a_group_without_commits_is_recognized),
		TEST(an_unsupported_request_is_reported),
		TEST(a_missing_answer_is_reported_with_its_reason),
		TEST(a_missing_coordinator_is_blamed_only_while_the_broker_answers),
		TEST(a_request_that_timed_out_does_no_harm_when_the_broker_returns),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
