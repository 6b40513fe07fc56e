/*
 * tests/unit/core/loop/test_outcome.c - stop reasons: their names, their outcomes and their
 * precedence.
 */
#include "core/loop/stop_reason.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

static void every_reason_has_a_name_that_reads_back(void **state)
{
	for (int i = 0; i < N_STOP_REASONS; i++) {
		assert_int_equal(stop_reason_read(str_c(stop_reason_names[i])), i);
		assert_true(strlen(stop_reason_sentence(i, false)) > 10);
		assert_true(strlen(stop_reason_sentence(i, true)) > 10);
		assert_string_not_equal(stop_reason_sentence(i, false),
					stop_reason_sentence(i, true));
	}
}

static void no_other_word_reads_as_a_reason(void **state)
{
	assert_int_equal(stop_reason_read(STR_OF("")), STOP_NONE);
	assert_int_equal(stop_reason_read(STR_OF("Budget")), STOP_NONE);
	assert_int_equal(stop_reason_read(STR_OF("budget ")), STOP_NONE);
	assert_int_equal(stop_reason_read((struct str){0}), STOP_NONE);
}

static void only_verified_work_passes(void **state)
{
	for (int i = 0; i < N_STOP_REASONS; i++)
		assert_int_equal(stop_reason_outcome(i) == OUTCOME_passed, i == STOP_no_issues);
	assert_int_equal(stop_reason_outcome(STOP_confidence_gate), OUTCOME_direct);
	assert_int_equal(stop_reason_outcome(STOP_oneshot), OUTCOME_direct);
	assert_int_equal(stop_reason_outcome(STOP_high_stakes), OUTCOME_escalated);
	assert_int_equal(stop_reason_outcome(STOP_diverged), OUTCOME_escalated);
	assert_int_equal(stop_reason_outcome(STOP_canceled), OUTCOME_failed);
	assert_int_equal(stop_reason_outcome(STOP_poison), OUTCOME_failed);
}

/* When two reasons apply, the one that is listed first wins. */
static void reasons_stand_in_order_of_precedence(void **state)
{
	assert_true(STOP_critique_invalid < STOP_unactionable);
	assert_true(STOP_unactionable < STOP_repeated_critique);
	assert_true(STOP_repeated_critique < STOP_max_iterations);
	assert_true(STOP_max_iterations < STOP_budget);
	assert_true(STOP_budget < STOP_timeout);
	assert_true(STOP_no_progress < STOP_loop_detected);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_reason_has_a_name_that_reads_back),
		cmocka_unit_test(no_other_word_reads_as_a_reason),
		cmocka_unit_test(only_verified_work_passes),
		cmocka_unit_test(reasons_stand_in_order_of_precedence),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
