/*
 * tests/unit/core/loop/test_truncation.c - a server's count of input tokens reveals a prompt that
 * it cut, and an efficient tokenizer raises no false alarm.
 */
#include "history_fixture.h"

#include "core/loop/prompt.h"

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

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_prompt_that_was_cut_is_detected),
		cmocka_unit_test(the_most_efficient_count_is_no_alarm),
		cmocka_unit_test(extra_body_is_reserved_for_but_need_not_be_read),
		cmocka_unit_test(a_missing_or_tiny_count_proves_nothing),
	};

	return cmocka_run_group_tests(tests, fixture_start, fixture_stop);
}
