/*
 * tests/unit/worker/test_metrics.c - the Prometheus exposition format. The expected values, labels
 * and buckets were worked out without the code.
 */
#include "worker/watch/metrics.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "core/loop/stop_reason.h"

struct fixture {
	struct metrics *metrics;
	struct buf text;
};

static const struct model models[] = {{.name = STR("drafting")}, {.name = STR("say \"hi\" \\o/")}};
static const char *const topics[] = {"p.jobs", "p.urgent"};
static const struct settings settings = {
	.model = models, .n_model = 2, .job_topic = topics, .n_job_topic = 2};

static int setup(void **state)
{
	struct fixture *w = calloc(1, sizeof(*w));

	w->metrics = metrics_new(&settings);
	for (int i = 0; i < 2; i++)
		assert_int_equal(metrics_model(w->metrics, &models[i]), 1 + i);
	buf_init(&w->text, 1 << 20);
	*state = w;
	return 0;
}

static int teardown(void **state)
{
	struct fixture *w = *state;

	metrics_free(w->metrics);
	buf_release(&w->text);
	free(w);
	return 0;
}

/* Returns the sample lines of one metric, without HELP and TYPE. */
static const char *lines_of(struct fixture *w, const char *name)
{
	static char found[32768];
	char prefix[64];
	size_t n = 0;

	buf_clear(&w->text);
	metrics_render(w->metrics, &w->text);
	assert_false(w->text.full);
	snprintf(prefix, sizeof(prefix), "draftmill_%s", name);
	for (const char *line = w->text.p, *end; *line; line = end + 1) {
		end = strchr(line, '\n');
		assert_non_null(end);
		if (strncmp(line, prefix, strlen(prefix)) == 0 &&
		    strchr("{ ", line[strlen(prefix)])) {
			memcpy(found + n, line, (size_t)(end + 1 - line));
			n += (size_t)(end + 1 - line);
			assert_true(n < sizeof(found) - 1000);
		}
	}
	found[n] = '\0';
	return found;
}

static void an_unlabeled_metric_has_help_type_and_one_sample(void **state)
{
	struct fixture *w = *state;

	metrics_set(w->metrics, jobs_in_flight, 12, 0);
	assert_string_equal(lines_of(w, "jobs_in_flight"), "draftmill_jobs_in_flight 12\n");
	assert_non_null(strstr(w->text.p, "\n# TYPE draftmill_jobs_in_flight gauge\n"
					  "draftmill_jobs_in_flight 12\n"));
	assert_non_null(strstr(w->text.p, "\n# HELP draftmill_jobs_in_flight "));
	metrics_set(w->metrics, jobs_in_flight, 3, 0);
	assert_string_equal(lines_of(w, "jobs_in_flight"), "draftmill_jobs_in_flight 3\n");
}

static void every_value_of_one_label_is_listed_from_the_start(void **state)
{
	struct fixture *w = *state;

	metrics_set(w->metrics, consumer_lag_records, 7, 1);
	assert_string_equal(lines_of(w, "consumer_lag_records"),
			    "draftmill_consumer_lag_records{topic=\"p.jobs\"} 0\n"
			    "draftmill_consumer_lag_records{topic=\"p.urgent\"} 7\n");
	metrics_add(w->metrics, messages_total, 1, 2);
	metrics_add(w->metrics, messages_total, 2, 2);
	assert_string_equal(lines_of(w, "messages_total"),
			    "draftmill_messages_total{result=\"job\"} 0\n"
			    "draftmill_messages_total{result=\"duplicate\"} 0\n"
			    "draftmill_messages_total{result=\"dead_letter\"} 3\n"
			    "draftmill_messages_total{result=\"decision\"} 0\n"
			    "draftmill_messages_total{result=\"skipped\"} 0\n"
			    "draftmill_messages_total{result=\"canceled\"} 0\n");
}

static void a_stop_reason_implies_the_outcome_label(void **state)
{
	struct fixture *w = *state;

	metrics_add(w->metrics, jobs_ended_total, 5, STOP_budget);
	assert_non_null(strstr(lines_of(w, "jobs_ended_total"),
			       "draftmill_jobs_ended_total{outcome=\"escalated\","
			       "stop_reason=\"budget\"} 5\n"));
	assert_non_null(strstr(lines_of(w, "jobs_ended_total"),
			       "draftmill_jobs_ended_total{outcome=\"passed\","
			       "stop_reason=\"no_issues\"} 0\n"));
}

static void with_several_labels_only_counted_series_are_listed(void **state)
{
	struct fixture *w = *state;

	assert_string_equal(lines_of(w, "calls_total"), "");
	metrics_add(w->metrics, calls_total, 1, 1, ROLE_GENERATOR, RESPONSE_complete);
	metrics_add(w->metrics, calls_total, 4, 2, ROLE_REFINER, RESPONSE_truncated);
	metrics_add(w->metrics, calls_total, 2, 1, ROLE_CRITIC, RESPONSE_rate_limited);
	assert_string_equal(
		lines_of(w, "calls_total"),
		"draftmill_calls_total{model=\"drafting\",role=\"generator\",class=\"complete\"} 1\n"
		"draftmill_calls_total{model=\"drafting\",role=\"critic\",class=\"rate_limited\"} 2\n"
		"draftmill_calls_total{model=\"say \\\"hi\\\" \\\\o/\",role=\"refiner\","
		"class=\"truncated\"} 4\n");
}

static void money_is_exact_to_the_micro_dollar(void **state)
{
	struct fixture *w = *state;

	metrics_add(w->metrics, cost_usd_total, 1234567, metrics_model(w->metrics, &models[0]));
	metrics_add(w->metrics, cost_usd_total, 2000000, metrics_model(w->metrics, &models[1]));
	metrics_add(w->metrics, cost_usd_total, 1, metrics_model(w->metrics, NULL));
	assert_string_equal(lines_of(w, "cost_usd_total"),
			    "draftmill_cost_usd_total{model=\"\"} 0.000001\n"
			    "draftmill_cost_usd_total{model=\"drafting\"} 1.234567\n"
			    "draftmill_cost_usd_total{model=\"say \\\"hi\\\" \\\\o/\"} 2\n");
}

static void models_beyond_200_share_the_empty_name(void **state)
{
	struct fixture *w = *state;
	char name[16];

	for (int i = 2; i < 202; i++) {
		snprintf(name, sizeof(name), "m%d", i);
		const struct model m = {.name = str_c(name)};
		assert_int_equal(metrics_model(w->metrics, &m), i < 200 ? i + 1 : 0);
		metrics_add(w->metrics, calls_total, 1, metrics_model(w->metrics, &m), ROLE_CRITIC,
			    RESPONSE_complete);
	}
	assert_int_equal(metrics_model(w->metrics, NULL), 0);
	assert_non_null(strstr(lines_of(w, "calls_total"), "model=\"\",role=\"critic\",class="
							   "\"complete\"} 2\n"));
}

/* 1, 2 and 200000 ms are bucket bounds. 3, 501 and 200001 are just above one. */
static void durations_are_in_seconds_and_bucket_bounds_are_inclusive(void **state)
{
	static const int64_t ms[] = {1, 2, 3, 501, 200000, 200001};
	static const char *const buckets[] = {
		"{stage=\"critic\",le=\"0.001\"} 1\n", "{stage=\"critic\",le=\"0.002\"} 2\n",
		"{stage=\"critic\",le=\"0.005\"} 3\n", "{stage=\"critic\",le=\"0.5\"} 3\n",
		"{stage=\"critic\",le=\"0.7\"} 4\n",   "{stage=\"critic\",le=\"100\"} 4\n",
		"{stage=\"critic\",le=\"200\"} 5\n",   "{stage=\"critic\",le=\"+Inf\"} 6\n",
		"{stage=\"slot\",le=\"+Inf\"} 0\n"};
	struct fixture *w = *state;

	for (size_t i = 0; i < sizeof(ms) / sizeof(*ms); i++)
		metrics_observe(w->metrics, stage_seconds, ms[i], STAGE_critic);
	for (size_t i = 0; i < sizeof(buckets) / sizeof(*buckets); i++)
		assert_non_null(strstr(lines_of(w, "stage_seconds_bucket"), buckets[i]));
	assert_non_null(strstr(lines_of(w, "stage_seconds_sum"), "{stage=\"critic\"} 400.508\n"));
	assert_non_null(strstr(lines_of(w, "stage_seconds_count"), "{stage=\"critic\"} 6\n"));
}

static void null_metrics_are_ignored(void **state)
{
	metrics_add(NULL, messages_total, 1, 0);
	metrics_observe(NULL, stage_seconds, 1, 0);
	assert_int_equal(metrics_model(NULL, &models[1]), 0);
	metrics_free(NULL);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		TEST(an_unlabeled_metric_has_help_type_and_one_sample),
		TEST(every_value_of_one_label_is_listed_from_the_start),
		TEST(a_stop_reason_implies_the_outcome_label),
		TEST(with_several_labels_only_counted_series_are_listed),
		TEST(money_is_exact_to_the_micro_dollar),
		TEST(models_beyond_200_share_the_empty_name),
		TEST(durations_are_in_seconds_and_bucket_bounds_are_inclusive),
		TEST(null_metrics_are_ignored),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
