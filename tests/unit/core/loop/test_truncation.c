/*
 * tests/unit/core/loop/test_truncation.c - a server's count of input tokens reveals a prompt that
 * it cut, and an efficient tokenizer raises no false alarm.
 */
#include "history_fixture.h"

#include "core/job/cost.h"
#include "core/loop/loop.h"

enum { N_REPEATS = 2000 };

/* Whether a count of @n_tokens is too low for a source that repeats @unit. */
static bool is_truncated(const char *unit, int64_t n_tokens)
{
	struct buf text = BUF(1 << 20);

	for (int i = 0; i < N_REPEATS; i++)
		buf_puts(&text, unit);
	start_job("{'limits':{'max_total_tokens':1000000,'max_cost_micro_usd':9000000}}",
		  arena_printf(arena, "{'task':'Write.','sources':[{'id':'S1','text':'%s'}]}",
			       arena_take(arena, &text).p)
			  .p);
	struct call call = call_of(ROLE_GENERATOR, WANT_DRAFT, SCHEMA_MODE_JSON_SCHEMA);

	call.prompt_bytes = prompt_bytes(&history, &call, NULL);
	return prompt_was_truncated(&history, &call, &(struct response){.usage.in = n_tokens});
}

static void a_prompt_that_was_cut_is_detected(void **state)
{
	assert_true(is_truncated("Trains ran late. ", 2050));
	assert_true(is_truncated("Trains ran late. ", 4096)); /* half of its 8,000 tokens */
	assert_true(is_truncated("12,north,night,340;", 4096));
	assert_true(is_truncated("夜行列車の利用者は昨年より増えました。", 4096));
	assert_true(is_truncated("Поезда опаздывали. ", 2050));
}

static void the_most_efficient_count_is_no_alarm(void **state)
{
	static const struct {
		const char *unit;
		int n_tokens;
	} cases[] = {
		{" internationalization", 1},
		{" a b c d", 2}, /* by a gateway that divides the length by four */
		{"昨年はご利用ありがとうございました。", 6},
		{" सरकार", 1},
		{" информация", 1},
	};

	for (size_t i = 0; i < COUNT(cases); i++)
		if (is_truncated(cases[i].unit, cases[i].n_tokens * N_REPEATS))
			fail_msg("%s", cases[i].unit);
	assert_false(is_truncated("----------------                ", 600));
	assert_false(is_truncated("ーーーーーーーー", 600));
}

static void extra_body_is_reserved_for_but_need_not_be_read(void **state)
{
	start_job("{}", "{'task':'Write.'}");
	struct call call = call_of(ROLE_GENERATOR, WANT_DRAFT, SCHEMA_MODE_JSON_SCHEMA);
	struct model model = *call.model;
	const int64_t without = prompt_bytes(&history, &call, NULL);

	model.extra_body = arena_printf(arena, "{\"a\":\"%059992d\"}", 0);
	call.model = &model;
	call.prompt_bytes = prompt_bytes(&history, &call, NULL);
	assert_int_equal(call.prompt_bytes, without + 60000);
	assert_false(prompt_was_truncated(&history, &call, &(struct response){.usage.in = 2050}));
	call.role = ROLE_TOOL;
	assert_int_equal(prompt_bytes(&history, &call, NULL), 0);
}

static void a_missing_or_tiny_count_proves_nothing(void **state)
{
	assert_false(is_truncated("Trains ran late. ", -1));
	assert_false(is_truncated("Trains ran late. ", 1));
}

static void only_a_local_server_that_answers_is_suspect(void **state)
{
	start_job("{}", "{'task':'Write.'}");
	const struct call call = call_of(ROLE_GENERATOR, WANT_DRAFT, SCHEMA_MODE_JSON_SCHEMA);
	const struct response trusted[] = {
		{.usage.in = 4096, .is_from_vendor = true},
		{.usage.in = 4096, .class = RESPONSE_blocked},
		{.usage.in = 4095},
		{.usage.in = 0},
	};

	assert_true(prompt_is_suspect(&history, &call, &(struct response){.usage.in = 4096}));
	for (size_t i = 0; i < COUNT(trusted); i++)
		assert_false(prompt_is_suspect(&history, &call, &trusted[i]));
}

static void the_padding_has_over_1024_words_and_tokens(void **state)
{
	static const char *const jobs[] = {"{'task':'Write.'}", "{'task':'x','language':'ja'}"};

	for (size_t i = 0; i < COUNT(jobs); i++) {
		start_job("{}", jobs[i]);
		struct call call = call_of(ROLE_GENERATOR, WANT_DRAFT, SCHEMA_MODE_JSON_SCHEMA);
		const struct str plain = messages_of(call).user;

		call.suspect_tokens = 4096;
		const struct str padded = messages_of(call).user;
		const struct str padding = str_sub(padded, 0, padded.n - plain.n);

		assert_true(str_ends(padded, plain));
		assert_in_range(str_count(padding, ' '), 1025, 2000);
		assert_in_range(cost_usual_tokens(padding), 1025, 2000);
	}
}

/* Runs a one-shot job whose prompt has @n_tokens, on a server that cuts or refuses what exceeds its
 * @window. Returns the job's history if its draft is released, and NULL otherwise. */
static const struct history *run_on_server(int64_t n_tokens, int64_t window, bool cuts)
{
	enum { PADDING_TOKENS = 1210 };
	start_job("{'mode':'oneshot'}", "{'task':'Write.'}");
	struct loop *loop = loop_new(arena, &job, &profile);
	struct loop_input input = {.type = INPUT_started, .call_no = -1};
	struct loop_output out;

	while (loop_step(loop, &input, &out) == ST_OK && out.call) {
		const int64_t n = n_tokens + (out.call->suspect_tokens ? PADDING_TOKENS : 0);
		const struct str text =
			arena_printf(arena, "{\"nonce\":\"%s\",\"text\":\"%s\"}",
				     out.call->nonce.text, n > window ? "Cut." : "Whole.");

		input = (struct loop_input){
			.type = INPUT_responded,
			.call_no = out.call->no,
			.response = {.text = text,
				     .usage = {.in = n > window ? window : n, .out = 5}}};
		if (n > window && !cuts) {
			input.type = INPUT_call_failed;
			input.response =
				(struct response){.class = RESPONSE_too_large, .usage.in = -1};
		}
	}
	assert_true(out.finished);
	return out.finish.reason == STOP_oneshot ? loop_history(loop) : NULL;
}

static void exactly_the_prompts_that_fit_are_released(void **state)
{
	for (int64_t window = 2048; window <= 5120; window += 1024) {
		for (int64_t n = 256; n < 7000; n += 256) {
			for (int cuts = 0; cuts < 2 && n != window; cuts++) {
				const struct history *released = run_on_server(n, window, cuts);
				const int n_calls = n % 1024 ? 1 : n + 1024 < window ? 2 : 3;

				assert_int_equal(released != NULL, n < window);
				if (!released)
					continue;
				assert_string_equal(released->draft[0].text.p, "Whole.");
				assert_int_equal(released->n_calls, n_calls);
			}
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_prompt_that_was_cut_is_detected),
		cmocka_unit_test(the_most_efficient_count_is_no_alarm),
		cmocka_unit_test(extra_body_is_reserved_for_but_need_not_be_read),
		cmocka_unit_test(a_missing_or_tiny_count_proves_nothing),
		cmocka_unit_test(only_a_local_server_that_answers_is_suspect),
		cmocka_unit_test(the_padding_has_over_1024_words_and_tokens),
		cmocka_unit_test(exactly_the_prompts_that_fit_are_released),
	};

	return cmocka_run_group_tests(tests, fixture_start, fixture_stop);
}
