/*
 * tests/unit/io/llm/test_retry.c - backoff for calls and probes, and how many requests are sent
 * during a day-long outage.
 */
#include "io/llm/retry.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { DAY_MS = 24 * 60 * 60 * 1000 };

static void the_wait_doubles_to_a_minute_and_half_of_it_is_jitter(void **state)
{
	static const uint32_t half_ms[] = {250, 500, 1000, 2000, 4000, 8000, 16000, 30000, 30000};

	for (int i = 0; i < (int)(sizeof(half_ms) / sizeof(*half_ms)); i++) {
		assert_int_equal(retry_wait_ms(i + 1, -1, 0), half_ms[i]);
		assert_int_equal(retry_wait_ms(i + 1, -1, half_ms[i] - 1), 2 * half_ms[i] - 1);
		assert_int_equal(retry_wait_ms(i + 1, -1, half_ms[i]), half_ms[i]);
	}
}

static void retry_after_is_a_floor_of_at_most_a_day(void **state)
{
	assert_int_equal(retry_wait_ms(1, 2000, 123), 2123);
	assert_int_equal(retry_wait_ms(2, 0, 123), 623);
	assert_int_equal(retry_wait_ms(1, 7 * DAY_MS, 1), DAY_MS + 1);
}

static void calls_with_the_same_floor_spread_over_half_of_it_or_half_a_minute(void **state)
{
	assert_int_equal(retry_wait_ms(1, 5000, 2499), 7499);
	assert_int_equal(retry_wait_ms(1, 5000, 2500), 5000);
	assert_int_equal(retry_wait_ms(1, 600000, 29999), 629999);
	assert_int_equal(retry_wait_ms(1, 600000, 30000), 600000);
}

static void a_call_that_is_rate_limited_all_day_makes_few_attempts(void **state)
{
	int n = 0;

	for (int64_t ms = 0; ms < DAY_MS;)
		ms += retry_wait_ms(++n, -1, 0);
	assert_in_range(n, 50, 70);
}

static int n_probes_a_day(enum response_class class)
{
	int n = 0;

	for (int64_t ms = 0; ms < DAY_MS;)
		ms += retry_pause_ms(++n, class, LONG_WAIT_MS);
	return n;
}

static void probes_that_may_be_billed_are_rarer(void **state)
{
	assert_in_range(n_probes_a_day(RESPONSE_overloaded), 1440, 1450);
	assert_in_range(n_probes_a_day(RESPONSE_broken_off), 360, 370);
}

static void a_busy_provider_is_not_probed_at_once(void **state)
{
	assert_false(retry_wants_probe(&(struct response){.class = RESPONSE_rate_limited}, 5));
	assert_true(retry_wants_probe(&(struct response){.class = RESPONSE_rate_limited}, 6));
	assert_false(retry_wants_probe(&(struct response){.class = RESPONSE_overloaded}, 1));
	assert_true(retry_wants_probe(&(struct response){.class = RESPONSE_overloaded}, 2));
	assert_true(retry_wants_probe(&(struct response){.class = RESPONSE_rejected}, 1));
}

static int n_attempts_at(enum response_class class, double error_rate)
{
	struct blame blame = {0};

	while (!retry_blame(&blame, class, error_rate))
		;
	return blame.n_failures;
}

static void a_request_gets_more_attempts_while_the_model_has_errors(void **state)
{
	assert_int_equal(n_attempts_at(RESPONSE_rejected, 0), 3);
	assert_int_equal(n_attempts_at(RESPONSE_server_error, 0), 6);
	assert_int_equal(n_attempts_at(RESPONSE_server_error, 0.11), 7);
	assert_int_equal(n_attempts_at(RESPONSE_server_error, 0.5), 20);
}

static void failures_during_an_outage_count_little_after_it(void **state)
{
	struct blame blame = {0};

	for (int i = 0; i < 30; i++)
		assert_false(retry_blame(&blame, RESPONSE_rejected, 0.9));
	assert_false(retry_blame(&blame, RESPONSE_rejected, 0));
	assert_false(retry_blame(&blame, RESPONSE_rejected, 0));
	assert_true(retry_blame(&blame, RESPONSE_rejected, 0));
}

static int n_attempts_without_probes(enum response_class class, int64_t retry_after_ms)
{
	const struct response response = {.class = class, .retry_after_ms = retry_after_ms};
	struct retry_state state = {0};
	int n = 1;

	while (retry_without_probes(&state, &response, 0) >= 0)
		n++;
	return n;
}

static void without_probes_a_bad_request_gets_as_many_attempts(void **state)
{
	for (enum response_class class = 0; class < N_RESPONSE_CLASSES; class++)
		if (retry_may_be_request_error(class))
			assert_int_equal(n_attempts_without_probes(class, -1),
					 n_attempts_at(class, 0));
}

static void without_probes_only_a_short_outage_is_waited_out(void **state)
{
	assert_int_equal(n_attempts_without_probes(RESPONSE_overloaded, -1), 6);
	assert_int_equal(n_attempts_without_probes(RESPONSE_rate_limited, LONG_WAIT_MS), 6);
	assert_int_equal(n_attempts_without_probes(RESPONSE_rate_limited, LONG_WAIT_MS + 1), 1);
	assert_int_equal(n_attempts_without_probes(RESPONSE_credentials, -1), 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_wait_doubles_to_a_minute_and_half_of_it_is_jitter),
		cmocka_unit_test(retry_after_is_a_floor_of_at_most_a_day),
		cmocka_unit_test(calls_with_the_same_floor_spread_over_half_of_it_or_half_a_minute),
		cmocka_unit_test(a_call_that_is_rate_limited_all_day_makes_few_attempts),
		cmocka_unit_test(probes_that_may_be_billed_are_rarer),
		cmocka_unit_test(a_busy_provider_is_not_probed_at_once),
		cmocka_unit_test(a_request_gets_more_attempts_while_the_model_has_errors),
		cmocka_unit_test(failures_during_an_outage_count_little_after_it),
		cmocka_unit_test(without_probes_a_bad_request_gets_as_many_attempts),
		cmocka_unit_test(without_probes_only_a_short_outage_is_waited_out),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
