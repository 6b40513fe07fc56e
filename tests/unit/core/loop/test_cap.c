/*
 * tests/unit/core/loop/test_cap.c - the caps that end-to-end tests cannot reach quickly: the three
 * time limits, a fixed reasoning budget, and responses without usage.
 */
#include "../../../lib/loop_case.h"
#include "core/loop/cap.h"
#include "core/loop/loop.h"

#include <setjmp.h>

#include <cmocka.h>

static struct arena *arena;
static struct loop *loop;

static struct loop_output step(struct loop_input input)
{
	struct loop_output out;

	assert_int_equal(loop_step(loop, &input, &out), ST_OK);
	return out;
}

static struct loop_output start(const char *patch)
{
	const struct str base = case_file(arena, "tests/data/profile.json");
	const struct profile *p = case_profile(arena, case_patch(arena, base, str_c(patch)));
	const struct str job = STR("{\"id\":\"a\",\"profile\":\"letter\",\"task\":\"Write.\"}");

	loop = loop_new(arena, case_job(arena, p, job), p);
	return step((struct loop_input){.type = INPUT_started});
}

static const char *cap_after_break(const char *patch, int64_t ms)
{
	const struct loop_input broken = {.type = INPUT_call_failed,
					  .response.class = RESPONSE_broken_off,
					  .active_ms = ms,
					  .latency_ms = ms};

	start(patch);
	return step(broken).finish.cap.p;
}

static void each_cap_of_time_has_its_name(void **state)
{
	const char *impatient = "{\"models\":{\"generator\":{\"timeout_ms\":900}}}";

	assert_string_equal(cap_after_break("{}", 19000),
			    "limits.max_active_ms (profile letter: 30000)");
	assert_string_equal(cap_after_break(impatient, 900),
			    "models.writer.timeout_ms (settings: 900)");
	assert_null(cap_after_break(impatient, 100));
}

#define THINKING(level, tokens)                                                                    \
	"{\"models\":{\"generator\":{\"thinking\":\"" level                                        \
	"\"}},\"limits\":{\"max_total_tokens\":" #tokens "}}"

static void a_reasoning_level_shrinks_but_a_fixed_budget_does_not(void **state)
{
	assert_int_equal(start(THINKING("2048", 9000)).call->max_output_tokens, 1000 + 2048);
	assert_int_equal(start(THINKING("2048", 3000)).finish.reason, STOP_budget);
	assert_int_equal(start(THINKING("low", 3000)).call->reserve_tokens, 3000);
}

static void a_resumed_call_shrinks_to_what_its_lost_attempt_left(void **state)
{
	const int64_t lost = start(THINKING("low", 6000)).call->reserve_tokens;
	const struct call *call =
		step((struct loop_input){.type = INPUT_resumed, .n_lost = 1}).call;

	assert_non_null(call);
	assert_int_equal(call->reserve_tokens, 6000 - lost);
}

static int64_t cap_after_truncation(struct str text, int64_t out)
{
	const struct response cut = {RESPONSE_truncated, text, .usage = {.in = 100, .out = out}};

	start("{}");
	return step((struct loop_input){.type = INPUT_responded, .response = cut})
		.call->max_output_tokens;
}

static void only_truncated_reasoning_gets_the_largest_output_cap(void **state)
{
	const struct str long_text = arena_printf(arena, "{\"text\":\"%04000d", 0);
	const struct str marked =
		arena_printf(arena, "<text-%s>%04000d", start("{}").call->nonce.text, 0);

	assert_int_equal(cap_after_truncation(long_text, 1000), 2000);
	assert_int_equal(cap_after_truncation(marked, 1000), 2000);
	assert_int_equal(cap_after_truncation(long_text, -1), 2000);
	assert_int_equal(cap_after_truncation(STR_OF("{\"text\":\"Dear"), 1000), 4000);
	assert_int_equal(cap_after_truncation(STR_OF("Let me see"), -1), 4000);
	assert_int_equal(cap_after_truncation(STR_OF(""), 0), 4000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_cap_of_time_has_its_name),
		cmocka_unit_test(a_reasoning_level_shrinks_but_a_fixed_budget_does_not),
		cmocka_unit_test(a_resumed_call_shrinks_to_what_its_lost_attempt_left),
		cmocka_unit_test(only_truncated_reasoning_gets_the_largest_output_cap),
	};

	arena = arena_new();
	const int n_failed = cmocka_run_group_tests(tests, NULL, NULL);
	arena_free(arena);
	return n_failed;
}
