/*
 * tests/unit/tools/test_critic_verdict.c - how often `draftmill profile test` approves a critic.
 * The probabilities are exact, because they are summed over all results of a sample.
 */
#include "tools/profile_test/verdict.h"

#include <math.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static double binomial(int k, int n, double p)
{
	const double log_ways = lgamma(n + 1) - lgamma(k + 1) - lgamma(n - k + 1);

	return exp(log_ways + k * log(p) + (n - k) * log(1 - p));
}

static struct critic_rates rates(int n_caught, int n_defects, int n_flagged, int n_drafts)
{
	const struct rate caught = {n_caught, n_defects};

	return (struct critic_rates){.flagged = {n_flagged, n_drafts},
				     .caught = caught,
				     .even = caught,
				     .content = caught,
				     .needs_content = true};
}

static enum test_verdict verdict(struct critic_rates r)
{
	return test_verdict_of(&r);
}

static double approvals_with_swaps(double catches, double flags, int n_defects, int n_drafts,
				   struct rate swaps)
{
	double sum = 0;

	for (int caught = 0; caught <= n_defects; caught++)
		for (int flagged = 0; flagged <= n_drafts; flagged++) {
			struct critic_rates r = rates(caught, n_defects, flagged, n_drafts);

			r.swaps = swaps;
			if (verdict(r) == TEST_APPROVED)
				sum += binomial(caught, n_defects, catches) *
				       binomial(flagged, n_drafts, flags);
		}
	return sum;
}

static double approvals(double catches, double flags, int n_defects, int n_drafts)
{
	return approvals_with_swaps(catches, flags, n_defects, n_drafts, (struct rate){0});
}

static void twenty_rows_suffice_even_if_half_of_the_seeds_fail(void **state)
{
	for (int n_defects = 20; n_defects <= 40; n_defects++) {
		assert_true(approvals(0.54, 0.48, n_defects, 20) < 0.0005);
		assert_true(approvals(0.95, 0.48, n_defects, 20) < 0.01);
		assert_true(approvals(0.90, 0.05, n_defects, 20) > 0.97);
	}
}

static void a_large_sample_does_not_approve_a_weak_critic(void **state)
{
	assert_true(approvals(0.95, 0.35, 400, 200) < 0.0001);
	assert_true(approvals(0.65, 0.05, 400, 200) < 0.0001);
	assert_int_equal(verdict(rates(380, 400, 70, 200)), TEST_FLAGS_TOO_MANY);
	assert_int_equal(verdict(rates(260, 400, 10, 200)), TEST_CATCHES_TOO_FEW);
}

static void each_interval_must_rule_out_a_coin(void **state)
{
	assert_int_equal(verdict(rates(40, 40, 0, 3)), TEST_UNDECIDED);
	assert_int_equal(verdict(rates(6, 8, 0, 20)), TEST_UNDECIDED);
	assert_int_equal(verdict(rates(0, 0, 0, 0)), TEST_UNDECIDED);
}

static void wording_alone_approves_no_critic(void **state)
{
	struct critic_rates r = rates(36, 40, 0, 20);

	r.content = (struct rate){0, 4};
	assert_int_equal(verdict(r), TEST_UNDECIDED);
}

static void extra_defects_do_not_save_a_failing_critic(void **state)
{
	struct critic_rates r = rates(29, 40, 0, 20);

	r.even = (struct rate){9, 20};
	assert_int_equal(verdict(r), TEST_MISSES_CATEGORIES);
}

static void a_critic_that_misses_most_swaps_fails_however_good_it_is_otherwise(void **state)
{
	struct critic_rates r = rates(40, 40, 0, 20);

	for (r.swaps.n = 2; r.swaps.n <= 20; r.swaps.n++)
		for (r.swaps.k = 0; 2 * r.swaps.k < r.swaps.n; r.swaps.k++)
			assert_int_equal(verdict(r), TEST_MISSES_SWAPS);
}

static void a_good_critic_is_approved_however_many_rows_have_a_swap(void **state)
{
	for (int n_defects = 20; n_defects <= 40; n_defects++)
		for (int n_swaps = 0; n_swaps <= 20; n_swaps++) {
			double sum = 0;

			for (struct rate swaps = {0, n_swaps}; swaps.k <= n_swaps; swaps.k++)
				sum += binomial(swaps.k, n_swaps, 0.90) *
				       approvals_with_swaps(0.90, 0.05, n_defects, 20, swaps);
			assert_true(sum > (n_defects == 40 && n_swaps == 20 ? 0.99 : 0.94));
		}
}

static void a_flag_after_the_last_refinement_is_a_review(void **state)
{
	assert_true(flag_load_of(0.5, 0.5, 2).refinements == 0.75);
	assert_true(flag_load_of(0.5, 0.5, 2).reviews == 0.125);
	assert_true(flag_load_of(0.5, 0, 0).reviews == 0.5);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(twenty_rows_suffice_even_if_half_of_the_seeds_fail),
		cmocka_unit_test(a_large_sample_does_not_approve_a_weak_critic),
		cmocka_unit_test(each_interval_must_rule_out_a_coin),
		cmocka_unit_test(wording_alone_approves_no_critic),
		cmocka_unit_test(extra_defects_do_not_save_a_failing_critic),
		cmocka_unit_test(
			a_critic_that_misses_most_swaps_fails_however_good_it_is_otherwise),
		cmocka_unit_test(a_good_critic_is_approved_however_many_rows_have_a_swap),
		cmocka_unit_test(a_flag_after_the_last_refinement_is_a_review),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
