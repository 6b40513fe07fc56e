/*
 * tests/unit/core/job/test_stakes.c - stakes rules: which are valid, which values they match, and
 * how the stakes of job, profile and rules combine.
 */
#include "../../../lib/profile_key.h"
#include "core/job/condition.h"
#include "core/job/stakes.h"
#include "core/job/variables.h"
#include "core/record/row.h"
#include "golden.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define RULE(test) "{\"variable\":\"v\",\"stakes\":\"high\"," test "}"

static struct arena *arena;

static int new_arena(void **state)
{
	arena = arena_new();
	return 0;
}

static int free_arena(void **state)
{
	arena_free(arena);
	return 0;
}

static const struct stakes_rule *read_rules(const char *text, int *n, struct diagnostics *errors)
{
	*errors = (struct diagnostics){.report = NULL};
	const struct profile *profile = profile_of_key(arena, "stakes_rules", text, errors);

	*n = profile->n_stakes_rule;
	return profile->stakes_rule;
}

/* ---- valid and invalid rules ---- */

static void a_name_may_have_200_bytes(void **state)
{
	struct diagnostics errors;
	int n;

	for (int more = 0; more <= 1; more++) {
		const char *rules = arena_printf(arena,
						 "[{\"variable\":\"%0*d\",\"stakes\":\"high\","
						 "\"one_of\":[\"a\"]}]",
						 200 + more, 0)
					    .p;
		(void)read_rules(rules, &n, &errors);
		assert_int_equal(errors.n, more);
	}
	golden_add("a name of 201 bytes", errors.first.text);
}

static void an_invalid_rule_is_named_with_its_fix(void **state)
{
	static const char *const cases[] = {
		"{}",
		"[" RULE("\"one_of\":[\"a\"]") ",7]",
		"[" RULE("\"equal\":\"a\"") "]",
		"[{\"variable\":\"v\",\"stakes\":\"high\"}]",
		"[" RULE("\"one_of\":[\"a\"],\"none_of\":[\"b\"]") "]",
		"[" RULE("\"field\":\"f\",\"one_of\":[\"a\"]") "]",
		"[" RULE("\"none_of\":[\" \"]") "]",
		"[{\"variable\":\"\",\"stakes\":\"high\",\"one_of\":[\"a\"]}]",
		"[{\"variable\":\"v\",\"one_of\":[\"a\"]}]",
		"[" RULE("\"one_of\":[\" \"]") "]",
		"[" RULE("\"one_of\":[\"\u200b\"]") "]",
		"[" RULE("\"one_of\":\"a\"") "]",
		"[" RULE("\"one_of\":[]") "]",
		"[" RULE("\"one_of\":[\"a\",true]") "]",
	};
	struct diagnostics errors;
	int n;

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		(void)read_rules(cases[i], &n, &errors);
		assert_int_not_equal(errors.n, 0);
		golden_add(cases[i], errors.first.text);
	}
}

/* ---- matching values ---- */

/* Resolves the stakes of a job whose variable v is @value. NULL omits the variable. */
static struct job settled(const char *rules, const char *value, enum stakes of_profile)
{
	struct job_variable *v = arena_array(arena, struct job_variable, 1);
	struct job job = {.variable = v, .n_variable = value != NULL};
	struct profile p = {.stakes = of_profile};
	struct diagnostics errors;

	*v = (struct job_variable){.typed.name = STR_OF("v"), .original = str_c(value)};
	p.stakes_rule = read_rules(rules, &p.n_stakes_rule, &errors);
	if (errors.n)
		fail_msg("%s", errors.first.text);
	stakes_settle(arena, &job, &p);
	return job;
}

static void assert_by(const char *rules, const char *value, const char *by)
{
	struct job job = settled(rules, value, STAKES_NORMAL);

	if (!str_is(job.stakes_source, by))
		fail_msg("%s of %s: %.*s, not %s", rules, value, STR_ARG(job.stakes_source), by);
	assert_int_equal(job.stakes,
			 str_is(job.stakes_source, "profile") ? STAKES_NORMAL : STAKES_HIGH);
}

#define HOLDS "stakes_rules[0] v"
#define HOLDS_NOT "profile"
#define IN_DOUBT "stakes_rules[0] v, not judged"

static void texts_are_compared_as_people_read_them(void **state)
{
	static const char equals[] = "[" RULE("\"one_of\":[\"Churn-Risk\"]") "]",
			  one_of[] = "[" RULE("\"one_of\":[\"court\",\"規制当局\"]") "]";

	assert_by(equals, "Churn-Risk", HOLDS);
	assert_by(equals, " churn-risk\n", HOLDS);
	assert_by(equals, "Ｃｈｕｒｎ-Risk", HOLDS);
	assert_by(equals, "churn\u200b-risk", HOLDS);
	assert_by(equals, "churn risk", HOLDS_NOT);
	assert_by(equals, "churn-risk?", HOLDS_NOT);
	assert_by(one_of, "規制当局", HOLDS);
	assert_by(one_of, "COURT", HOLDS);
	assert_by(one_of, "courts", HOLDS_NOT);
}

static void a_long_value_is_not_judged(void **state)
{
	char value[CONDITION_VALUE_BYTES_MAX + 2];

	memset(value, '1', sizeof(value) - 1);
	value[sizeof(value) - 1] = '\0';
	assert_by("[" RULE("\"one_of\":[\"a\"]") "]", value, IN_DOUBT);
	value[sizeof(value) - 2] = '\0';
	assert_by("[" RULE("\"one_of\":[\"a\"]") "]", value, HOLDS_NOT);
}

static void no_rule_holds_for_an_absent_variable(void **state)
{
	static const char *const nothing[] = {NULL, "", " \t\n　"};

	for (int i = 0; i < 3; i++)
		assert_by("[" RULE("\"one_of\":[\"a\"]") "]", nothing[i], HOLDS_NOT);
}

static void none_of_matches_every_other_value_and_a_missing_one(void **state)
{
	static const char rules[] = "[" RULE("\"none_of\":[\"retail\"]") "]";

	assert_by(rules, " Retail", HOLDS_NOT);
	assert_by(rules, "court", HOLDS);
	assert_by(rules, "", HOLDS);
	assert_by(rules, NULL, HOLDS);
}

static void bounds_are_exact_and_fail_closed(void **state)
{
	static const char large[] = "[" RULE("\"at_least\":\"1000\"") "]",
			  band[] = "[" RULE("\"at_least\":\"-5\",\"at_most\":\"0\"") "]";
	static const char *const unreadable[] = {"1,000", "lots", "1k", "", NULL};

	assert_by(large, "$1,000.00", HOLDS);
	assert_by(large, "999,99 €", HOLDS_NOT);
	assert_by(band, "(5.00)", HOLDS);
	assert_by(band, "-5.01", HOLDS_NOT);
	assert_by(band, "0.001", HOLDS_NOT);
	for (size_t i = 0; i < sizeof(unreadable) / sizeof(*unreadable); i++)
		assert_by(large, unreadable[i], IN_DOUBT);
}

static void a_rule_can_test_for_a_missing_value(void **state)
{
	static const char *const values[] = {NULL, " ", "x"};

	for (int i = 0; i < 3; i++) {
		assert_by("[" RULE("\"empty\":true") "]", values[i], i < 2 ? HOLDS : HOLDS_NOT);
		assert_by("[" RULE("\"empty\":false") "]", values[i], i < 2 ? HOLDS_NOT : HOLDS);
	}
}

static void a_field_raises_the_stakes_of_its_draft(void **state)
{
	static const char rules[] =
		"[{\"field\":\"f\",\"none_of\":[\"yes\"],\"stakes\":\"normal\"},"
		"{\"field\":\"f\",\"one_of\":[\"ask\"],\"stakes\":\"high\"}]";
	const struct field field = {.name = STR("f"), .n = 3};
	struct answer draft = {STR("YES"), &field, .n_field = 1};
	struct job job = settled(rules, NULL, STAKES_LOW);
	struct diagnostics errors;
	struct profile p = {0};

	p.stakes_rule = read_rules(rules, &p.n_stakes_rule, &errors);
	assert_int_equal(stakes_of_draft(&job, &p, &draft), STAKES_LOW);
	draft.text = STR_OF("yep");
	assert_int_equal(stakes_of_draft(&job, &p, &draft), STAKES_NORMAL);
	draft.text = STR_OF("ask");
	assert_string_equal(stakes_cause_text(arena, stakes_raised_by(&job, &p, &draft)->cause).p,
			    "stakes_rules[1] f");
	job.stakes = STAKES_HIGH;
	assert_null(stakes_raised_by(&job, &p, &draft));
}

/* ---- combining stakes ---- */

static void the_highest_stakes_hold_and_their_first_rule_is_named(void **state)
{
#define LEVEL(stakes) "{\"variable\":\"v\",\"stakes\":\"" stakes "\",\"one_of\":[\"a\"]}"
	struct job job = settled("[" LEVEL("normal") "," LEVEL("high") "," LEVEL("high") "]", "a",
				 STAKES_LOW);
	assert_int_equal(job.stakes, STAKES_HIGH);
	assert_true(str_is(job.stakes_source, "stakes_rules[1] v"));
	job = settled("[" LEVEL("normal") "]", "a", STAKES_LOW);
	assert_int_equal(job.stakes, STAKES_NORMAL);
	assert_true(str_is(job.stakes_source, "stakes_rules[0] v"));
	/* A rule never lowers the stakes, and is reported only if it raised them. */
	job = settled("[" LEVEL("low") "," LEVEL("normal") "]", "a", STAKES_NORMAL);
	assert_int_equal(job.stakes, STAKES_NORMAL);
	assert_true(str_is(job.stakes_source, "profile"));
#undef LEVEL
}

static void a_jobs_stakes_count_unless_the_profiles_are_higher(void **state)
{
	const struct profile normal = {.stakes = STAKES_NORMAL}, low = {.stakes = STAKES_LOW};
	struct job job = {.stakes = STAKES_LOW, .has_stakes = true};

	stakes_settle(arena, &job, &normal);
	assert_int_equal(job.stakes, STAKES_NORMAL);
	assert_true(str_is(job.stakes_source, "profile"));
	job = (struct job){.stakes = STAKES_HIGH, .has_stakes = true};
	stakes_settle(arena, &job, &low);
	assert_int_equal(job.stakes, STAKES_HIGH);
	assert_true(str_is(job.stakes_source, "job"));
	job = (struct job){0};
	stakes_settle(arena, &job, &low);
	assert_int_equal(job.stakes, STAKES_LOW);
	assert_true(str_is(job.stakes_source, "profile"));
}

/*
 * Stored stakes apply even if the rules now disagree. An unknown value counts as the highest
 * stakes.
 */
static void stored_stakes_are_not_computed_again(void **state)
{
	struct job_row row = {.stakes = STR_OF("low"), .stakes_source = STR_OF("job")};
	struct job job = {.stakes = STAKES_HIGH, .stakes_source = STR_OF("stakes_rules[0] v")};

	stakes_stored(arena, &job, row.stakes, row.stakes_source);
	assert_int_equal(job.stakes, STAKES_LOW);
	assert_true(str_is(job.stakes_source, "job"));
	row = (struct job_row){.stakes = STR_OF("grave")};
	stakes_stored(arena, &job, row.stakes, row.stakes_source);
	assert_int_equal(job.stakes, STAKES_HIGH);
	assert_null(job.stakes_source.p);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, new_arena, free_arena)
	const struct CMUnitTest tests[] = {
		T(a_name_may_have_200_bytes),
		T(an_invalid_rule_is_named_with_its_fix),
		T(texts_are_compared_as_people_read_them),
		T(a_long_value_is_not_judged),
		T(no_rule_holds_for_an_absent_variable),
		T(bounds_are_exact_and_fail_closed),
		T(a_rule_can_test_for_a_missing_value),
		T(none_of_matches_every_other_value_and_a_missing_one),
		T(a_field_raises_the_stakes_of_its_draft),
		T(the_highest_stakes_hold_and_their_first_rule_is_named),
		T(a_jobs_stakes_count_unless_the_profiles_are_higher),
		T(stored_stakes_are_not_computed_again),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
