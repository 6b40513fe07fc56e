/* tests/unit/core/loop/test_step.c - a step stores the results of all checks, and damaged rows are
 * not replayed. */
#include "../../../lib/agreed.h"
#include "../../../lib/replay.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { VALUE_BYTES = 2 * CHECK_DETAIL_BYTES_MAX };

static void put_check(struct buf *out, const char *of, int i)
{
	buf_printf(out, "%s{\"name\":\"%s%d\",\"type\":\"must_include\",\"variables\":[\"v\"]}",
		   i ? "," : "", of, i);
}

static const struct profile *profile_with_all_checks(struct arena *a)
{
	struct buf patch = BUF(CASE_BYTES_MAX);

	buf_puts(&patch, "{\"checks\":[");
	for (int i = 0; i < CHECKS_MAX; i++)
		put_check(&patch, "profile", i);
	buf_puts(
		&patch,
		"],\"limits\":{\"max_total_tokens\":1000000000,\"max_cost_micro_usd\":1000000000000}}");
	struct str base = case_file(a, "tests/data/profile.json");
	const struct profile *p = case_profile(a, case_patch(a, base, buf_view(&patch)));
	buf_release(&patch);
	return p;
}

/* The job's variable has the longest JSON form: each byte is escaped as six. */
static struct job *job_with_all_checks(struct arena *a, const struct profile *profile)
{
	struct buf text = BUF(CASE_BYTES_MAX);

	buf_puts(&text,
		 "{\"id\":\"a\",\"profile\":\"letter\",\"task\":\"t\",\"variables\":{\"v\":\"x");
	for (int i = 0; i < VALUE_BYTES; i++)
		buf_puts(&text, "\\u0001");
	buf_puts(&text, "\"},\"checks\":[");
	for (int i = 0; i < CHECKS_MAX; i++)
		put_check(&text, "job", i);
	buf_puts(&text, "]}");
	struct job *job = case_job(a, profile, buf_view(&text));
	buf_release(&text);
	return job;
}

/* Writes the rows of the job's first draft. */
static void write_draft(struct arena *a, const struct job *job, const struct profile *profile,
			struct step_rows *rows)
{
	static const struct chain chain;
	struct loop *loop = loop_new(a, job, profile);
	struct loop_output out;
	struct loop_input input = {.type = INPUT_started, .call_no = -1};

	assert_int_equal(loop_step(loop, &input, &out), ST_OK);
	input = (struct loop_input){
		.type = INPUT_responded,
		.response = {.class = RESPONSE_complete,
			     .text = agreed_text(a, out.call, STR_OF("Dear Ms Tanaka")),
			     .usage = {.in = 1, .out = 1}}};
	assert_int_equal(loop_step(loop, &input, &out), ST_OK);
	step_rows(loop_history(loop), &input, &out, 1, 1, 0, &chain, rows);
}

static void the_results_of_all_checks_are_stored_whole(void **state)
{
	struct arena *a = arena_new();
	const struct profile *profile = profile_with_all_checks(a);
	const struct json *result;
	struct step_rows rows;
	struct str detail;

	write_draft(a, job_with_all_checks(a, profile), profile, &rows);
	assert_int_equal(rows.draft->n_failed, 2 * CHECKS_MAX);
	struct json *checks = case_json(rows.draft->checks);
	assert_int_equal(json_size(checks), 2 * CHECKS_MAX);
	for (size_t i = 0; i < json_size(checks); i++) {
		result = json_item(checks, i);
		assert_true(json_get_str(result, "detail", &detail));
		assert_int_equal(detail.n, CHECK_DETAIL_BYTES_MAX);
		assert_true(str_has(detail, "\"x\x01"));
		assert_string_equal(detail.p + detail.n - 4, "\x01...");
	}
	json_free(checks);
	arena_free(a);
}

/* The rows of a job that has a draft and a critique with one issue. They may be changed. */
struct stored {
	struct step_rows rows[3];
	struct draft_row draft;
	struct critique_row critique;
	struct issue_row issue;
};

static void store_job(struct arena *a, struct loop *loop, struct stored *out)
{
	static const struct chain chain;
	struct loop_input input = {.type = INPUT_started, .call_no = -1};
	struct loop_output step;

	for (int i = 0; i < 3; i++) {
		assert_int_equal(loop_step(loop, &input, &step), ST_OK);
		step_rows(loop_history(loop), &input, &step, 1, 1, 0, &chain, &out->rows[i]);
		input = (struct loop_input){
			.type = INPUT_responded, .call_no = i, .response.class = RESPONSE_complete};
		input.response.text =
			i == 0 ? agreed_text(a, step.call, STR_OF("It ships on Friday."))
			       : agreed_verdict(
					 a, loop_history(loop)->profile, step.call,
					 STR_OF("{\"issues\":[{\"category\":\"fact\",\"snippet\":\"Friday\","
						"\"suggestion\":\"Monday\",\"severity\":4}],\"score\":50,\"verdict\":\"fail\"}"));
	}
	out->draft = *out->rows[1].draft;
	out->critique = *out->rows[2].critique;
	out->issue = *out->rows[2].issue;
}

/* Returns the number of steps that can be replayed. */
static int count_replayed(struct loop *loop, struct stored *stored)
{
	struct err err;
	int n = 0;

	stored->rows[1].draft = &stored->draft;
	stored->rows[2].critique = &stored->critique;
	stored->rows[2].issue = &stored->issue;
	while (n < 3 && replay_rows(loop, &stored->rows[n], &err) == ST_OK)
		n++;
	return n;
}

static void a_damaged_step_is_not_replayed(void **state)
{
	struct arena *a = arena_new();
	const struct profile *profile = case_profile(a, case_file(a, "tests/data/profile.json"));
	const struct job *job = case_job(
		a, profile, STR_OF("{\"id\":\"a\",\"profile\":\"letter\",\"task\":\"t\"}"));
	struct stored intact, s;

	store_job(a, loop_new(a, job, profile), &intact);
#define REPLAYS(n, damage)                                                                         \
	s = intact;                                                                                \
	damage;                                                                                    \
	assert_int_equal(count_replayed(loop_new(a, job, profile), &s), n)

	REPLAYS(3, (void)0);
	REPLAYS(3, s.rows[0].step.journal =
			   STR_OF("{\"draft\":{\"figures\":[{\"at\":0,\"n\":0}]},\"new\":1}"));
	REPLAYS(0, s.rows[0].step.input = STR_OF("paused"));
	REPLAYS(0, s.rows[0].step.action = STR_OF("call critic 9"));
	REPLAYS(0, s.rows[0].step.journal = str_c(NULL));
	REPLAYS(0, s.rows[0].step.journal = STR_OF("{"));
	REPLAYS(0, s.rows[0].step.journal = STR_OF("{\"tokens\":-1}"));
	REPLAYS(1, s.rows[1].step.journal =
			   STR_OF("{\"draft\":{\"checks\":{\"x\":{\"status\":\"fine\"}}}}"));
	REPLAYS(1, s.rows[1].step.journal =
			   STR_OF("{\"draft\":{\"bytes\":14,\"figures\":[{\"at\":9,\"n\":6}]}}"));
	REPLAYS(1, s.rows[1].step.call_no = 3);
	REPLAYS(1, s.rows[1].step.class = STR_OF("odd"));
	REPLAYS(1, s.rows[1].step.chosen_draft_no = 1);
	REPLAYS(1, s.draft.step_no = 7);
	REPLAYS(1, s.draft.body = str_c(NULL));
	REPLAYS(1, s.draft.fields = STR_OF("{\"body\":[0,999]}"));
	REPLAYS(2, s.critique.step_no = 7);
	REPLAYS(2, s.issue.step_no = 7);
	REPLAYS(2, s.issue.length = 999);
	REPLAYS(2, s.issue.severity = 9);
	arena_free(a);
}

/* 0.5.0 went on to the second candidate, as after a refusal. A repeat has the same action. */
static void an_unfinished_response_that_was_not_repeated_still_replays(void **state)
{
	static const struct chain chain;
	static const struct loop_input input[] = {
		{.type = INPUT_started, .call_no = -1},
		{.type = INPUT_responded, .response.class = RESPONSE_refused}};
	struct arena *a = arena_new();
	const struct str base = case_file(a, "tests/data/profile.json");
	const struct profile *profile =
		case_profile(a, case_patch(a, base, STR_OF("{\"candidates\":2}")));
	const struct job *job = case_job(
		a, profile, STR_OF("{\"id\":\"a\",\"profile\":\"letter\",\"task\":\"t\"}"));
	struct loop *live = loop_new(a, job, profile), *replayed = loop_new(a, job, profile);
	struct loop_output out;
	struct step_rows rows;
	struct err err;

	for (int i = 0; i < 2; i++) {
		assert_int_equal(loop_step(live, &input[i], &out), ST_OK);
		step_rows(loop_history(live), &input[i], &out, 1, 1, 0, &chain, &rows);
		if (input[i].type == INPUT_responded)
			rows.step.class = rows.step.rejected = STR_OF("unfinished");
		assert_int_equal(replay_rows(replayed, &rows, &err), ST_OK);
	}
	assert_int_equal(loop_open(replayed)->candidate, 1);
	arena_free(a);
}

static void an_input_out_of_turn_changes_nothing(void **state)
{
	static const struct loop_input start = {.type = INPUT_started, .call_no = -1},
				       first = {.type = INPUT_responded, .call_no = 0},
				       second = {.type = INPUT_responded, .call_no = 1};
	struct arena *a = arena_new();
	const struct profile *profile = case_profile(a, case_file(a, "tests/data/profile.json"));
	const struct job *job = case_job(
		a, profile, STR_OF("{\"id\":\"a\",\"profile\":\"letter\",\"task\":\"t\"}"));
	struct loop *loop = loop_new(a, job, profile);
	struct loop_output out;

	assert_int_equal(loop_step(loop, &first, &out), ST_DIVERGED);
	assert_int_equal(loop_step(loop, &start, &out), ST_OK);
	assert_int_equal(loop_step(loop, &start, &out), ST_DIVERGED);
	assert_int_equal(loop_step(loop, &second, &out), ST_DIVERGED);
	assert_int_equal(loop_open(loop)->no, 0);
	arena_free(a);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_results_of_all_checks_are_stored_whole),
		cmocka_unit_test(a_damaged_step_is_not_replayed),
		cmocka_unit_test(an_unfinished_response_that_was_not_repeated_still_replays),
		cmocka_unit_test(an_input_out_of_turn_changes_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
