/*
 * tests/unit/tools/test_report.c - the metrics that `draftmill report` loads and prints.
 * tests/data/report/NAME.json must print as the golden file NAME.txt.
 */
#include "tools/report/summary.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/os/file.h"
#include "core/loop/stop_reason.h"
#include "core/record/row.h"
#include "database.h"
#include "golden.h"
#include "io/db/query.h"
#include "tools/report/outcomes.h"

/* ---- as text ---- */

static struct str file_of(struct arena *a, const char *name)
{
	struct str text = {NULL, 0};
	struct err err = {0};

	if (file_read(a, arena_printf(a, "tests/data/report/%s", name).p, &text, &err) != ST_OK)
		fail_msg("%s", err.text);
	return text;
}

static void assert_golden(const char *name)
{
	struct arena *a = arena_new();
	struct terminal term = TERMINAL(false);
	struct json *figures;
	struct err err;
	const char *path = arena_printf(a, "tests/data/report/%s.txt", name).p;

	assert_int_equal(json_read(file_of(a, arena_printf(a, "%s.json", name).p), &figures, &err),
			 JSON_OK);
	report_text(figures, &term);
	assert_golden_file(path, buf_view(&term.text));
	buf_release(&term.text);
	json_free(figures);
	arena_free(a);
}

static void the_report_matches_its_golden_files(void **state)
{
	assert_golden("batch");
}

static void an_empty_report_has_no_rates_or_means(void **state)
{
	assert_golden("empty");
}

/* Every line of the summary is present, the numbers are huge, and so is the batch name. */
static void the_summary_fits_one_screen(void **state)
{
	static const char worst[] =
		"{'batch': '%0200d', 'n_jobs': N, 'n_released': N, 'n_reflect': N, 'n_rejected': N,"
		" 'n_needs_review': N, 'n_withdrawn': N, 'n_held': N, 'n_failed': N, 'n_running': N,"
		" 'n_dead_letters': N, 'elapsed': {'p50_ms': N, 'p95_ms': N},"
		" 'spent': {'n_jobs': N, 'cost_usd': N, 'cost_usd_per_output': N},"
		" 'violations': {'n_jobs': N, 'n_refined': N, 'n_before': N, 'n_after': N},"
		" 'passed': {'n_ended': N, 'n_passed': N, 'n_first': N, 'n_high_stakes': N},"
		" 'outcomes': [R, R, R, R, R]}";
	struct arena *a = arena_new();

	for (int reason = 0; reason < N_STOP_REASONS; reason++) {
		struct buf text = BUF(1 << 16);
		struct terminal term = TERMINAL(false);
		struct json *report;
		struct err err;
		int n_lines = 0;

		for (const char *c = arena_printf(a, worst, 0).p; *c; c++) {
			if (*c == 'N')
				buf_puts(&text, "9999999999");
			else if (*c == 'R')
				buf_printf(&text, "{\"stop_reason\": \"%s\", \"n\": 9999999999}",
					   stop_reason_names[reason]);
			else
				buf_putc(&text, *c == '\'' ? '"' : *c);
		}
		assert_int_equal(json_read(arena_take(a, &text), &report, &err), JSON_OK);
		report_text(report, &term);
		for (const char *line = term.text.p; *line;
		     line = strchr(line, '\n') + 1, n_lines++)
			assert_in_range(strcspn(line, "\n"), 0, 80);
		assert_in_range(n_lines, 13, 24);
		buf_release(&term.text);
		json_free(report);
	}
	arena_free(a);
}

/* ---- from the database ---- */

/*
 * Adds job @no of @batch, which ends after @wall ms. Its one generator call takes @ms, after a
 * failed attempt of @lost ms.
 */
static void add_job(int no, const char *batch, int wall, int ms, int lost)
{
	char sql[3000];

	snprintf(
		sql, sizeof(sql),
		"insert into draftmill.job (job_no, source, id, revision, batch, profile, profile_sha, stakes, cluster, topic, partition,"
		" \"offset\", worker_id, at, seal) values (%d, '', 'j%d', 0, '%s', 'p', '', 'normal', 'c', 't', 0, %d, 1,"
		" '2026-11-30 12:00:00Z', '');"
		"insert into draftmill.step (job_no, step_no, input, call_no, worker_id, at, active_ms, role, latency_ms,"
		" cost_micro_usd, seal, action, draft_sha, hash, profile_sha) values (%d, 1, 'responded', 0, 1, now(), 0, 'generator', %d, 10, '',"
		" 'wait', '', '', '');"
		"insert into draftmill.attempt values (%d, 0, 1, 1, now(), 'rate_limited', 429, %d, null);"
		"insert into draftmill.outcome values (%d, 'passed', 'no_issues', 1, 90, 1, 2, 100, 40, 20, 30, 5, 1,"
		" timestamptz '2026-11-30 12:00:00Z' + %d * interval '1 ms', '');",
		no, no, batch, no, no, ms, no, lost, no, wall);
	database_run(sql);
}

static int start_with_rows(void **state)
{
	if (database_start(state))
		return 1;
	database_run("create table draftmill.months partition of draftmill.job default;"
		     "create table draftmill.months_s partition of draftmill.step default;"
		     "create table draftmill.months_a partition of draftmill.attempt default;"
		     "create table draftmill.months_d partition of draftmill.draft default;"
		     "create table draftmill.months_c partition of draftmill.critique default;"
		     "create table draftmill.months_o partition of draftmill.outcome default;"
		     "create table draftmill.months_r partition of draftmill.release default;"
		     "insert into draftmill.stop_reason values ('no_issues', 'passed', 0)"
		     " on conflict do nothing");
	/* Calls take 10 to 200 ms; the worker's own time is 1 to 20 ms. */
	for (int i = 1; i <= 20; i++)
		add_job(i, "b", 5 + 11 * i, 10 * i, 5);
	add_job(21, "other", 9999, 9999, 0);
	database_run(/* 20 first drafts; half have a failed check, and one still fails */
		     "insert into draftmill.draft select n, 0, 1, null, 'x', '[]', null, '', 0, n % 2, null from"
		     " generate_series(1, 20) n;"
		     "insert into draftmill.draft select n, 1, 2, 0, 'x', '[]', null, '', 0, (n = 3)::int, null from"
		     " generate_series(1, 20) n;"
		     /* Scores 90 and 61. The text "95" is no score, so its critique is invalid. */
		     "insert into draftmill.critique values (1, 2, 0, true, null, 90, 'pass', null, null, '', 0, 'whole', 0, 3),"
		     " (2, 2, 0, true, null, 61, 'fail', null, null, '', 0, 'fence', 2, 0), (3, 2, 0, false, 'score', null, null, null, null, '', 0, null, 0, 0),"
		     " (4, 2, 0, true, null, null, 'pass', null, null, '', 0, 'thinking', 0, 1);"
		     "insert into draftmill.profile values ('', 'p', '{\"mode\":\"reflect\"}');"
		     "insert into draftmill.job (job_no, source, id, revision, batch, profile, profile_sha, stakes, cluster, topic, partition,"
		     " \"offset\", worker_id, at, seal) values (22, '', 'open', 0, 'b', 'p', '', 'normal', 'c', 't', 0, 22, 1, now(), '');"
		     "insert into draftmill.queue values (22, 'run');"
		     "insert into draftmill.dead_letter (dead_letter_no, cluster, topic, partition, \"offset\", value_sha, reason, worker_id, at)"
		     " values (1, 'c', 't', 0, 0, '', 'not_json', 1, now())");
	return 0;
}

/* A test that adds jobs numbers them from 30, and gives its profiles a hash. */
static int remove_added_rows(void **state)
{
	database_run(
		"do $$ declare t text; begin"
		" foreach t in array '{release,outcome,draft,attempt,step,queue,job}'::text[] loop"
		" execute format('delete from draftmill.%I where job_no >= 30', t);"
		" end loop; end $$;"
		"delete from draftmill.profile where profile_sha <> ''");
	return 0;
}

static struct pg *connect_reader(void)
{
	char conninfo[800];
	struct pg *pg;
	struct err err = {0};

	snprintf(conninfo, sizeof(conninfo), "%s user=draftmill_reader", database_conninfo());
	if (pg_connect(conninfo, "test", &pg, &err) != ST_OK)
		fail_msg("%s", err.text);
	return pg;
}

static struct json *load(const char *batch)
{
	struct pg *pg = connect_reader();
	struct json *figures = NULL;
	struct err err = {0};

	if (query_json(pg, SQL(report_metrics), QUERY_PARAMS(batch, "1500000", "0"), &figures,
		       &err) != ST_OK)
		fail_msg("%s", err.text);
	pg_free(pg);
	return figures;
}

/* With a few thousand jobs, a report took 41 s. PostgreSQL's JIT compiler used 39 s of that. */
static void queries_run_without_jit(void **state)
{
	struct pg *pg = connect_reader();
	struct json *jit;
	struct err err;

	assert_int_equal(query_json(pg, "select json_build_object('is', current_setting('jit'))",
				    NULL, 0, &jit, &err),
			 ST_OK);
	assert_true(str_is(member_str(jit, "is"), "off"));
	json_free(jit);
	pg_free(pg);
}

static void assert_number(const struct json *object, const char *key, int64_t want)
{
	int64_t got = member_int(object, key);

	if (got != want)
		fail_msg("%s is %lld, not %lld", key, (long long)got, (long long)want);
}

static void assert_jobs(const char *batch, int n_jobs, int n_running)
{
	struct pg *pg = connect_reader();
	struct json *outcomes;
	struct err err;

	assert_int_equal(outcomes_read(pg, batch, &outcomes, &err), ST_OK);
	assert_number(outcomes, "n_jobs", n_jobs);
	assert_number(outcomes, "n_running", n_running);
	json_free(outcomes);
	pg_free(pg);
}

static void a_batch_counts_its_own_jobs(void **state)
{
	struct json *r = load("b");

	assert_jobs("b", 21, 1);
	assert_int_equal(json_size(json_get(r, "outcomes")), 1);
	assert_number(json_item(json_get(r, "outcomes"), 0), "n", 20);
	assert_number(json_item(json_get(r, "dead_letters"), 0), "n", 1);
	json_free(r);
	r = load(NULL);
	assert_jobs(NULL, 22, 1);
	assert_number(json_item(json_get(r, "outcomes"), 0), "n", 21);
	json_free(r);
}

static void violations_are_counted_before_and_after(void **state)
{
	struct json *r = load("b");
	const struct json *v = json_get(r, "violations");

	assert_number(v, "n_jobs", 20);
	assert_number(v, "n_before", 10);
	assert_number(v, "n_after", 1);
	json_free(r);
}

static void the_profiles_of_a_batch_are_reported_separately(void **state)
{
	static const char job[] =
		"insert into draftmill.job (job_no, source, id, revision, batch, profile, profile_sha, stakes, cluster, topic, partition,"
		" \"offset\", worker_id, at, seal) select n, '', 'k' || n, 0, 'arms', 'q', %s, 'normal', 'c', 't', 0, n, 1,"
		" '2026-11-30 12:00:00Z', '' from generate_series(%d, %d) n;"
		"insert into draftmill.draft select n, 0, 1, null, 'x', '[]', null, '', 0, 1, null from generate_series(%d, %d) n;"
		"insert into draftmill.outcome select n, 'passed', 'no_issues', 0, 90, 1, 2, 100, 40, 20, 30, 5, 1,"
		" timestamptz '2026-11-30 12:00:00Z' + n * interval '1 ms', '' from generate_series(%d, %d) n";
	char sql[3000];

	database_run("insert into draftmill.profile values"
		     " ('\\x02', 'loop', '{\"mode\":\"critic_refiner\",\"checks\":[1]}'),"
		     " ('\\x03', 'other', '{\"mode\":\"oneshot\",\"checks\":[2]}'),"
		     " ('\\x04', 'plain', '{\"mode\":\"oneshot\",\"checks\":[1]}'),"
		     " ('\\x05', 'control', '{\"mode\":\"oneshot\",\"checks\":[1]}')");
	for (int i = 2; i <= 5; i++) {
		char sha[16];
		snprintf(sha, sizeof(sha), "'\\x%02d'", i);
		snprintf(sql, sizeof(sql), job, sha, 100 * i, 100 * i + 9, 100 * i, 100 * i + i,
			 100 * i, 100 * i + 9);
		database_run(sql);
		struct json *r = load("arms");
		const struct json *list = json_get(r, "profiles"), *loop = NULL;
		assert_int_equal(json_size(list), i - 1);
		for (size_t k = 0; k < json_size(list); k++)
			if (str_is(member_str(json_item(list, k), "profile"), "loop"))
				loop = json_item(list, k);
		assert_true(loop != NULL);
		assert_number(loop, "n_jobs", 10);
		assert_number(loop, "n_outputs", 3);
		assert_number(loop, "n_before", 3);
		assert_number(loop, "tokens_per_job", 120);
		assert_number(loop, "p95_ms", 209);
		json_free(r);
	}
}

static void an_invalid_critique_stays_out_of_the_mean(void **state)
{
	struct json *r = load("b");
	const struct json *c = json_get(r, "critiques");

	assert_number(c, "n_valid", 3);
	assert_number(c, "n_invalid", 1);
	assert_number(c, "score_mean_tenths", 755); /* (90 + 61) / 2 */
	json_free(r);
}

static void repaired_critiques_are_counted_by_shape(void **state)
{
	struct json *r = load("b");
	const struct json *c = json_get(r, "critiques");

	assert_number(c, "n_fence", 1);
	assert_number(c, "n_thinking", 1);
	assert_number(c, "n_prose", 0);
	assert_number(c, "n_cut", 1);
	assert_number(c, "n_unlisted", 2);
	json_free(r);
}

static void passes_by_the_writing_model_are_counted(void **state)
{
	struct json *r = load("b");

	assert_number(r, "n_reflect", 20);
	json_free(r);
}

/*
 * Failed attempts count whether the call succeeded, is still open, or was abandoned. A call that
 * only waited has not failed.
 */
static void attempts_that_failed_are_counted_by_model_and_class(void **state)
{
	database_run(
		"begin;"
		"insert into draftmill.profile values ('\\x01', 'q', '{\"models\":{\"critic\":{\"id\":\"judge\"},\"refiner\":{\"id\":\"writer\"}}}');"
		"insert into draftmill.job (job_no, source, id, revision, batch, profile, profile_sha, stakes, cluster, topic, partition,"
		" \"offset\", worker_id, at, seal) values (30, '', 'f', 0, 'failing', 'q', '\\x01', 'normal', 'c', 't', 0, 30, 1, now(), '');"
		"insert into draftmill.queue values (30, 'run');"
		"insert into draftmill.step (job_no, step_no, input, call_no, worker_id, at, active_ms, role, requested_model, class, seal, action, draft_sha, hash, profile_sha)"
		" values (30, 0, 'started', null, 1, now(), 0, null, null, null, '', 'call critic 0', '', '', ''),"
		" (30, 1, 'responded', 0, 1, now(), 0, 'critic', 'judge', 'complete', '', 'call critic 1', '', '', ''),"
		" (30, 2, 'call_failed', 1, 1, now(), 0, 'critic', 'judge', 'broken_off', '', 'call refiner 2', '', '', '');"
		"insert into draftmill.attempt values (30, 0, 1, 1, now(), 'intent', null, null, null),"
		" (30, 0, 2, 1, now(), 'overloaded', 503, null, null), (30, 1, 1, 1, now(), 'broken_off', null, null, null),"
		" (30, 1, 2, 1, now(), 'broken_off', null, null, null),"
		" (30, 2, 1, 1, now(), 'unsent', null, null, null);"
		"commit");
	struct json *r = load("failing");
	const struct json *f = json_get(r, "failures");

	assert_int_equal(json_size(f), 3);
	for (int i = 0; i < 3; i++) {
		static const char *const want[][2] = {
			{"judge", "broken_off"}, {"judge", "overloaded"}, {"writer", "unsent"}};
		assert_true(str_is(member_str(json_item(f, i), "model"), want[i][0]));
		assert_true(str_is(member_str(json_item(f, i), "class"), want[i][1]));
		assert_number(json_item(f, i), "n", i == 0 ? 2 : 1);
	}
	json_free(r);
	r = load("b");
	assert_number(json_item(json_get(r, "failures"), 0), "n", 20);
	json_free(r);
}

static void tokens_and_money_are_those_of_the_outcomes(void **state)
{
	struct json *r = load("b");
	const struct json *s = json_get(r, "spent");

	assert_number(s, "input_tokens", 2000);
	assert_number(s, "cached_tokens", 800);
	assert_number(s, "output_tokens", 400);
	assert_true(json_double(json_get(s, "cost_usd")) == 0.0006);
	assert_true(json_double(json_get(s, "cost_usd_per_job")) == 0.00003);
	json_free(r);
}

static void percentiles_are_values_that_occurred(void **state)
{
	struct json *r = load("b");
	const struct json *calls = json_item(json_get(r, "calls"), 0);

	assert_number(calls, "n", 20);
	assert_number(calls, "n_failed", 0);
	assert_number(calls, "p50_ms", 100); /* the 10th of 20 */
	assert_number(calls, "p95_ms", 190); /* the 19th */
	assert_number(json_get(r, "elapsed"), "p50_ms", 115);
	assert_number(json_get(r, "own"), "p50_ms", 10); /* 115 - 100 - 5 */
	assert_number(json_get(r, "own"), "p95_ms", 19);
	json_free(r);
}

#define ADDING_TEST(f) cmocka_unit_test_teardown(f, remove_added_rows)

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_report_matches_its_golden_files),
		cmocka_unit_test(the_summary_fits_one_screen),
		cmocka_unit_test(an_empty_report_has_no_rates_or_means),
		cmocka_unit_test(queries_run_without_jit),
		cmocka_unit_test(a_batch_counts_its_own_jobs),
		cmocka_unit_test(violations_are_counted_before_and_after),
		ADDING_TEST(the_profiles_of_a_batch_are_reported_separately),
		cmocka_unit_test(an_invalid_critique_stays_out_of_the_mean),
		cmocka_unit_test(repaired_critiques_are_counted_by_shape),
		cmocka_unit_test(passes_by_the_writing_model_are_counted),
		cmocka_unit_test(tokens_and_money_are_those_of_the_outcomes),
		cmocka_unit_test(percentiles_are_values_that_occurred),
		ADDING_TEST(attempts_that_failed_are_counted_by_model_and_class),
	};
	return cmocka_run_group_tests(tests, start_with_rows, database_stop);
}
