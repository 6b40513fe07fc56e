/*
 * tests/unit/runner.c - is linked into every test program, between its main() and cmocka. It runs
 * the tests that ONLY and ORDER select, and checks the messages of each against the golden file.
 *
 * The groups of a program keep their order. A group without a selected test is not set up.
 */
#include "../lib/order.h"
#include "golden.h"

enum { TESTS_MAX = 256 };

static const char *listed[TESTS_MAX + 1]; /* the names in all groups so far, selected or not */
static size_t n_listed, n_selected;
static bool has_failed;
static struct CMUnitTest selected[TESTS_MAX]; /* of the running group */
static const struct CMUnitTest *current;

int __real_main(int argc, char **argv);
int __wrap_main(int argc, char **argv);
typeof(_cmocka_run_group_tests) __real__cmocka_run_group_tests, __wrap__cmocka_run_group_tests;

/* cmocka does not tell a function which test it belongs to, but it sets up each test in turn. */
static int set_up_next(void **state)
{
	current = current ? current + 1 : selected;
	golden_begin_test(current->name);
	return current->setup_func ? current->setup_func(state) : 0;
}

static void run_current(void **state)
{
	current->test_func(state);
	if (!golden_end_test())
		fail_msg("the text differs from the golden file; " GOLDEN_ADVICE);
}

int __wrap__cmocka_run_group_tests(const char *group, const struct CMUnitTest *tests, size_t n_test,
				   CMFixtureFunction set_up, CMFixtureFunction tear_down)
{
	struct CMUnitTest wrapped[TESTS_MAX];
	size_t n = 0;

	if (n_listed + n_test > TESTS_MAX) {
		printf("not ok - has more than %d tests\n", TESTS_MAX);
		return 1;
	}
	for (size_t i = 0; i < n_test; i++) {
		const struct CMUnitTest *test = &tests[order_index(i, n_test)];

		listed[n_listed++] = tests[i].name;
		if (!order_is_wanted(test->name))
			continue;
		selected[n] = wrapped[n] = *test;
		wrapped[n].setup_func = set_up_next;
		wrapped[n++].test_func = run_current;
	}
	n_selected += n;
	current = NULL;
	if (n && __real__cmocka_run_group_tests(group, wrapped, n, set_up, tear_down) != 0)
		has_failed = true;
	return 0; /* If main() stopped here, the tests of its other groups would seem removed. */
}

int __wrap_main(int argc, char **argv)
{
	golden_begin_program();
	const int status = __real_main(argc, argv);

	if (n_listed == 0) /* it does not use cmocka */
		return status;
	if (status != 0 || !order_has_matched(n_selected))
		return 1;
	if (!golden_end_program(listed)) {
		printf("not ok - the golden file's sections differ from the tests; " GOLDEN_ADVICE
		       "\n");
		return 1;
	}
	return has_failed;
}
