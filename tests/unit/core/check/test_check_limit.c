/*
 * tests/unit/core/check/test_check_limit.c - length never fails a valid text, and no text takes
 * quadratic time. test_job_hostile.c tests hostile jobs.
 */
#include "base/core/array.h"
#include "core/job/message.h"

#include "check_fixture.h"
#include "cpu_time.h"

/* Quadratic time would take minutes, even without sanitizers. */
enum { HOSTILE_BYTES = 256 << 10 };

static void the_largest_draft_passes(void **state)
{
	static const char *const checks[] = {
		"\"type\": \"words\", \"min\": 4000",
		"\"type\": \"markdown\"",
		"\"type\": \"no_placeholders\"",
		"\"type\": \"grounding\"",
		"\"type\": \"citations\"",
		"\"type\": \"urls\"",
		"\"type\": \"forbidden\", \"terms\": [\"guarantee\"]",
		"\"type\": \"must_include\", \"values\": [\"committee\"]",
		"\"type\": \"regex\", \"match\": false, \"pattern\": \"\\\\b(?:colour|centre)\\\\b\"",
	};
	static const char section[] =
		"## Results\n\nThe café’s committee wrote \"sales are up\" [S1].\n\n"
		"| Region | Sales | Trend |\n|--------|-------|-------|\n"
		"| **North** | $1,200 | up |\n| **South** | $3,400 | up |\n\n";
	static const struct source source = {STR("S1"),
					     .text = STR("Sales are up: $1,200 and $3,400.")};
	const struct str text = repeated(section, MESSAGE_BYTES_MAX);

	job_spec.sources = &source;
	job_spec.n_source = 1;
	for (size_t i = 0; i < ARRAY_LEN(checks); i++)
		assert_check_passes(checks[i], text.p);
}

static void a_flaw_at_the_end_of_a_long_text_has_its_span(void **state)
{
	const struct str text =
		arena_printf(arena, "%sIt is FREE.", repeated("Très bien. ", HOSTILE_BYTES).p);

	assert_check_fails("\"type\": \"forbidden\", \"terms\": [\"free\"]", text.p,
			   MSG_forbidden_term, "FREE");
}

static void check_repeated(const void *type_and_unit, size_t bytes)
{
	const char *const *one = type_and_unit;

	result_of(arena_printf(arena, "\"type\": \"%s\"", one[0]).p, repeated(one[1], bytes).p);
}

static void hostile_texts_take_linear_time(void **state)
{
	static const char *const cases[][2] = {
		{"markdown", "![[]()"},
		{"markdown", "![`]`[]()"},
		{"markdown", "a <!--"},
		{"markdown", "* "},
		{"markdown", "> "},
		{"markdown", "*a **b "},
		{"markdown", "[a](<b"},
		{"citations", "「"},
		{"citations", "[a]("},
		{"citations", "`"},
		{"citations", "“a "},
		{"plain_text", "["},
		{"plain_text", "<a "},
		{"no_placeholders", "{"},
		{"markdown", "a|b\n-|-|-\n"},
		{"markdown", "a|\n-|\n"},
		{"markdown", "~~a ~"},
		{"markdown", "a|b\n-|-\n1|2\n\n"},
		{"no_placeholders", "[a"},
		{"no_placeholders", "[[1]"},
		{"no_placeholders", "「a[i]"},
		{"no_placeholders", "[a](b/"},
		{"no_placeholders", "\"a b c [d]\" "},
		{"no_placeholders", "[a]: /\n"},
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++)
		assert_linear_time(arena_printf(arena, "%s on %s", cases[i][0], cases[i][1]).p,
				   check_repeated, cases[i], HOSTILE_BYTES / 2);
}

static void a_table_that_would_take_quadratic_time_fails(void **state)
{
	const struct str wide = arena_printf(arena, "%s\n%s\n%s", repeated("a|", 2000).p,
					     repeated("-|", 2000).p, repeated("a\n", 20000).p);
	const struct str tall =
		arena_printf(arena, "a|b\n-|-\n%s", repeated("1|2\n", HOSTILE_BYTES).p);

	assert_check_fails("\"type\": \"markdown\"", wide.p, MSG_too_many_checks, NULL);
	assert_check_passes("\"type\": \"markdown\"", tall.p);
}

static void a_search_for_disguises_that_gives_up_fails(void **state)
{
	const struct str check =
		arena_printf(arena, "\"type\": \"forbidden\", \"terms\": [\"%so\"]",
			     repeated("a ", HOSTILE_BYTES / 4).p);

	assert_check_fails(check.p, repeated("a ", HOSTILE_BYTES).p, MSG_too_many_checks, NULL);
}

static void quotations_that_are_not_looked_up_do_not_pass(void **state)
{
	static const char quoted[] = "\"Sleep is the weak point\" [S1].\n\n";
	const struct source sources[] = {{STR("S1"), .text = STR("Sleep is the weak point.")},
					 {STR("S2"), .text = repeated("Nothing here. ", 500000)}};

	job_spec.sources = sources;
	job_spec.n_source = 2;
	assert_check_passes("\"type\": \"citations\"", repeated(quoted, 500 * strlen(quoted)).p);

	const struct check_result r =
		result_of("\"type\": \"citations\"", repeated(quoted, 1000 * strlen(quoted)).p);

	assert_int_equal(r.status, CHECK_FAILED);
	assert_true(check_is_hard(&r));
	assert_false(r.only_presumed);
	assert_int_equal(r.message[0].id, MSG_too_many_quotations);
}

static void a_job_may_list_a_thousand_terms_for_a_long_text(void **state)
{
	struct checked checked = {.scratch = arena,
				  .text = repeated("The train is on time. ", 100000)};
	struct buf terms = BUF(SIZE_MAX / 2);
	struct check_result r;

	buf_puts(&terms, "\"type\": \"forbidden\", \"terms\": [\"x\"");
	for (int i = 1; i < 1000; i++)
		buf_printf(&terms, ", \"word%d\"", i);
	buf_putc(&terms, ']');

	struct check check = check_of(arena_take(arena, &terms).p);

	check.is_from_job = true;
	check_run(arena, &check, &(struct job_spec){.check = &check, .n_check = 1}, &checked, &r);
	assert_int_equal(r.status, CHECK_PASSED);
}

/* Returns how many of CHECKS_MAX equal checks can run on one text. */
static int runs_allowed(bool is_from_job, size_t bytes)
{
	struct checked checked = {.scratch = arena, .text = repeated("a", bytes)};
	struct check check[CHECKS_MAX];
	const struct job_spec spec = {.check = check, .n_check = CHECKS_MAX};
	struct check_result r;

	for (int n = 0; n < CHECKS_MAX; n++) {
		check[n] = check_of("\"type\": \"urls\"");
		check[n].is_from_job = is_from_job;
	}
	for (int n = 0; n < CHECKS_MAX; n++) {
		check_run(arena, &check[n], &spec, &checked, &r);
		if (r.status != CHECK_PASSED) {
			assert_int_equal(r.status, CHECK_FAILED);
			assert_int_equal(r.message[0].id, MSG_too_many_checks);
			return n;
		}
	}
	return CHECKS_MAX;
}

static void only_a_jobs_own_checks_are_limited(void **state)
{
	assert_int_equal(runs_allowed(false, 256 << 10), CHECKS_MAX);
	assert_int_equal(runs_allowed(true, 25000), CHECKS_MAX);
	assert_int_equal(runs_allowed(true, 250000), 11);
	assert_int_equal(runs_allowed(true, 1000000), 3);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(the_largest_draft_passes),
		T(a_flaw_at_the_end_of_a_long_text_has_its_span),
		T(hostile_texts_take_linear_time),
		T(a_table_that_would_take_quadratic_time_fails),
		T(a_search_for_disguises_that_gives_up_fails),
		T(quotations_that_are_not_looked_up_do_not_pass),
		T(a_job_may_list_a_thousand_terms_for_a_long_text),
		T(only_a_jobs_own_checks_are_limited),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
