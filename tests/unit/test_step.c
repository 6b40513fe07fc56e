/* tests/unit/test_step.c - a step stores the results of all checks, and a replay loads them. */
#include "loop/loop.h"
#include "record/step_rows.h"

#include "../lib/agreed.h"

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
		assert_true(str_starts(detail, "missing: \"x\x01"));
		assert_string_equal(detail.p + detail.n - 4, "\x01...");
	}
	json_free(checks);
	arena_free(a);
}

/* Replays the step that stored the first draft, as if its response had the text @text. */
static enum status replay_draft(struct arena *a, const struct job *job,
				const struct profile *profile, const struct step_row *stored,
				const char *text)
{
	struct loop *loop = loop_new(a, job, profile);
	struct loop_output out;
	struct loop_input input = {.type = INPUT_started, .call_no = -1};
	struct err err;

	assert_int_equal(loop_step(loop, &input, &out), ST_OK);
	input = (struct loop_input){.type = INPUT_responded,
				    .response = {.class = RESPONSE_complete,
						 .text = agreed_text(a, out.call, str_c(text))},
				    .is_stored = stored != NULL,
				    .journal = stored ? stored->journal : str_c(NULL),
				    .stored_micro_usd = stored ? stored->cost_micro_usd : 0};
	if (loop_step(loop, &input, &out) != ST_OK)
		return ST_DIVERGED;
	return step_compare(loop_history(loop), &out, stored, &err);
}

static void stored_results_apply_only_to_their_text(void **state)
{
	static const char *const malformed[] = {
		"{",
		"{\"tokens\":-1}",
		"{\"draft\":{\"bytes\":14}}",
		"{\"draft\":{\"bytes\":14,\"checks\":{\"job0\":{\"status\":\"fine\"}}}}",
		"{\"draft\":{\"bytes\":14,\"checks\":{},\"figures\":[{\"at\":9,\"n\":6}]}}",
	};
	struct arena *a = arena_new();
	const struct profile *profile = profile_with_all_checks(a);
	const struct job *job = job_with_all_checks(a, profile);
	struct step_rows rows;

	write_draft(a, job, profile, &rows);
	assert_int_equal(replay_draft(a, job, profile, &rows.step, "Dear Ms Tanaka"), ST_OK);
	assert_int_equal(replay_draft(a, job, profile, &rows.step, "Dear Mr Tanaka"), ST_DIVERGED);
	rows.step.chosen_draft_no = 1;
	assert_int_equal(replay_draft(a, job, profile, &rows.step, "Dear Ms Tanaka"), ST_DIVERGED);
	for (size_t i = 0; i < sizeof(malformed) / sizeof(*malformed); i++) {
		struct loop_output out;

		rows.step.journal = str_c(malformed[i]);
		assert_int_equal(loop_step(loop_new(a, job, profile),
					   &(struct loop_input){.type = INPUT_started,
								.is_stored = true,
								.journal = rows.step.journal},
					   &out),
				 ST_DIVERGED);
	}
	arena_free(a);
}

/* Returns the action after a stored critique that is @before and then a pass with an issue. */
static struct str replay_critique(struct arena *a, const char *before, const char *summary)
{
	const struct profile *profile = case_profile(a, case_file(a, "tests/data/profile.json"));
	const struct job *job = case_job(
		a, profile,
		STR_OF("{\"id\":\"a\",\"profile\":\"letter\",\"draft\":\"It ships on Friday.\"}"));
	struct loop *loop = loop_new(a, job, profile);
	struct step_row stored = {.journal = arena_printf(a, "{\"critique\":\"%s\"}", summary)};
	struct loop_input input = {.type = INPUT_started, .call_no = -1};
	struct loop_output out;

	assert_int_equal(loop_step(loop, &input, &out), ST_OK);
	input = (struct loop_input){
		.type = INPUT_responded, .response.class = RESPONSE_complete, .stored = &stored};
	input.response.text = arena_printf(
		a,
		"%s{\"nonce\":\"%s\",\"ratings\":{\"fact\":\"issue\",\"tone\":\"ok\",\"clarity\":"
		"\"ok\"},\"issues\":[{\"category\":\"fact\",\"snippet\":\"Friday\",\"suggestion\":"
		"\"Monday\",\"severity\":4}],\"score\":90,\"verdict\":\"pass\"}",
		before, out.call->nonce.text);
	assert_int_equal(loop_step(loop, &input, &out), ST_OK);
	return out.action;
}

static void a_stored_critique_stays_as_valid_as_it_was(void **state)
{
	struct arena *a = arena_new();

	assert_string_equal(replay_critique(a, "My review: ", "score 90, severities 4").p,
			    "call refiner 1");
	assert_string_equal(replay_critique(a, "", "invalid").p, "call critic 1");
	arena_free(a);
}

static void a_damaged_step_is_not_replayed(void **state)
{
	static const struct model model;
	static const struct {
		struct step_row row;
		const struct model *open;
		const char *why;
	} cases[] = {
		{{.input = STR("paused")}, &model, "step 0: unknown input \"paused\""},
		{{.input = STR("stopped"), .stop = STR("bored")},
		 &model,
		 "or stop reason \"bored\""},
		{{.input = STR("responded"), .call_no = 3}, NULL, "step 0: call 3 is not open"},
		{{.input = STR("responded"), .class = STR("odd")},
		 &model,
		 "unknown response class \"odd\""},
	};
	struct loop_input input;
	struct err err;

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		assert_int_equal(step_input(NULL, &cases[i].row, cases[i].open, &input, &err),
				 ST_DIVERGED);
		if (!strstr(err.text, cases[i].why))
			fail_msg("case %zu: %s", i, err.text);
	}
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
		cmocka_unit_test(stored_results_apply_only_to_their_text),
		cmocka_unit_test(a_stored_critique_stays_as_valid_as_it_was),
		cmocka_unit_test(a_damaged_step_is_not_replayed),
		cmocka_unit_test(an_input_out_of_turn_changes_nothing),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
