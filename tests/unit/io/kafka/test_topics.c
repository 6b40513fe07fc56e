/*
 * tests/unit/io/kafka/test_topics.c - the topics and ACLs that a worker needs, and the command that
 * creates a missing one.
 */
#include "golden.h"
#include "io/kafka/topics.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static const char *const job_topic[] = {"t.urgent", "t.jobs"};
static const struct kafka_option login = {"sasl.username", "mill"};

static struct topics with(struct arena *a)
{
	return (struct topics){.arena = a,
			       .brokers = "b:1",
			       .group = "g",
			       .prefix = "t.",
			       .job_topic = job_topic,
			       .n_job_topic = 2,
			       .option = &login};
}

static void each_topic_is_needed_with_one_right(void **state)
{
	static const struct {
		const char *name, *operation;
		int n_partitions, days;
	} wanted[] = {
		{"t.urgent", "Read", 12, 14},	{"t.jobs", "Read", 12, 14},
		{"t.results", "Write", 6, 14},	{"t.review", "Write", 3, 30},
		{"t.jobs.dlq", "Write", 1, 30}, {"t.decisions", "Read", 1, 30},
	};
	struct arena *a = arena_new();
	struct topics s = with(a);
	int n;
	const struct topic_need *need = topics_needed(&s, &n);

	assert_int_equal(n, 6);
	for (int i = 0; i < n; i++) {
		assert_string_equal(need[i].name, wanted[i].name);
		assert_string_equal(need[i].operation, wanted[i].operation);
		assert_int_equal(need[i].recommended.n_partitions, wanted[i].n_partitions);
		assert_int_equal(need[i].recommended.retention_ms, wanted[i].days * 86400000LL);
	}
	arena_free(a);
}

static void a_missing_topic_or_right_comes_with_its_command(void **state)
{
	struct arena *a = arena_new();
	struct topics s = with(a);
	struct err err = {0};
	int n;
	const struct topic_need *need = topics_needed(&s, &n);

	assert_false(topics_error(&s, need, TOPIC_EXISTS, &err));
	assert_true(topics_error(&s, need, TOPIC_MISSING, &err));
	golden_add("a missing topic", err.text);
	assert_true(topics_error(&s, &(struct topic_need){.name = "own", .is_mapped = true},
				 TOPIC_MISSING, &err));
	golden_add("a missing mapped topic", err.text);
	assert_true(topics_error(&s, &need[2], TOPIC_DENIED, &err));
	golden_add("a denied topic", err.text);
	s.n_option = 1;
	topics_group_error(&s, &err);
	golden_add("a denied group", err.text);
	arena_free(a);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_topic_is_needed_with_one_right),
		cmocka_unit_test(a_missing_topic_or_right_comes_with_its_command),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
