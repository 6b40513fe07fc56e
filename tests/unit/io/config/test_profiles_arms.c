/*
 * tests/unit/io/config/test_profiles_arms.c - loading a profile's arms, and choosing a job's.
 */
#include "note_fixture.h"

static void an_arm_overrides_keys_of_its_profile(void **state)
{
	struct profiles *profiles = open_note(
		"prompts: {critic: critic-sources}\nmax_output_tokens: {critic: 700, refiner: 800}\n" ARMS
		", max_output_tokens: {critic: 900}, prompts: {critic: critic}}\n");
	const struct profile *whole = profiles_named(profiles, STR_OF("note"), NULL),
			     *first = profiles_at(profiles, 0), *second = profiles_at(profiles, 1);

	assert_null(profiles_at(profiles, 2));
	assert_true(str_is(profiles_name_at(profiles, 0), "note/a"));
	assert_true(str_is(profiles_name_at(profiles, 1), "note/b"));
	assert_memory_equal(first->sha, whole->sha, SHA_BYTES); /* this arm overrides nothing */
	assert_memory_not_equal(second->sha, whole->sha, SHA_BYTES);
	assert_true(str_is(second->name, "note"));
	assert_int_equal(first->pass_score, 80);
	assert_int_equal(second->pass_score, 90);
	assert_int_equal(second->max_output_tokens[ROLE_CRITIC], 900);
	assert_int_equal(second->max_output_tokens[ROLE_REFINER], 800);
	assert_true(is_prompt(first->prompt[LANG_EN][ROLE_CRITIC], "en/critic-sources"));
	assert_true(is_prompt(second->prompt[LANG_EN][ROLE_CRITIC], "en/critic"));
	profiles_free(profiles);
}

static void arms_leave_other_versions_unchanged(void **state)
{
	struct profiles *before = open_note("pass_score: 70\n");
	struct profiles *after = open_note("pass_score: 70\n" ARMS "}\n");

	assert_memory_equal(profiles_at(before, 0)->sha, profiles_at(after, 0)->sha, SHA_BYTES);
	profiles_free(before);
	profiles_free(after);
}

/* A version without the key is the one that 0.4.0 stored for the same file. */
static void disputes_are_stored_only_where_they_apply(void **state)
{
	static const struct {
		const char *keys;
		bool applies;
		int arm;
	} cases[] = {
		{"", .applies = true},
		{"disputes: false\n", .applies = false},
		{"disputes: true\nmode: repair\n", .applies = false},
		{"critique: plain_issues\n", .applies = false},
		{ARMS ", disputes: false}\n", .applies = true, .arm = 0},
		{ARMS ", disputes: false}\n", .applies = false, .arm = 1},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct profiles *profiles = open_note(cases[i].keys);
		const struct profile *given = profiles_at(profiles, cases[i].arm);
		const struct profile *stored =
			profile_read(a, given->json, &(struct diagnostics){.report = NULL});

		assert_int_equal(str_has(given->json, "\"disputes\":"), cases[i].applies);
		assert_int_equal(profile_allows_objections(given), cases[i].applies);
		assert_int_equal(profile_allows_objections(stored), cases[i].applies);
		profiles_free(profiles);
	}
}

static void a_job_has_the_arm_of_its_id_each_time(void **state)
{
	struct profiles *profiles = open_note(ARMS "}\n"), *again = open_all();
	int n[2] = {0};
	struct str arm, same;
	char id[32];

	for (int i = 0; i < 1000; i++) {
		snprintf(id, sizeof(id), "job-%d", i);
		const struct profile *p =
			profiles_of_job(profiles, STR_OF("note"), str_c(id), &arm, NULL);
		const bool is_b = str_is(arm, "b");
		assert_ptr_equal(p, profiles_at(profiles, is_b));
		(void)profiles_of_job(again, STR_OF("note"), str_c(id), &same, NULL);
		assert_true(str_eq(arm, same));
		n[is_b]++;
	}
	assert_in_range(n[0], 440, 560); /* 4 standard deviations are 63 */
	struct err err;
	assert_int_equal(profiles_select_arm(profiles, STR_OF("b"), &err), ST_OK);
	for (int i = 0; i < 50; i++) {
		snprintf(id, sizeof(id), "job-%d", i);
		(void)profiles_of_job(profiles, STR_OF("note"), str_c(id), &arm, NULL);
		assert_true(str_is(arm, "b"));
	}
	assert_int_equal(profiles_select_arm(profiles, STR_OF("bb"), &err), ST_INVALID);
	golden_add("the arm bb", err.text);
	profiles_free(profiles);
	profiles_free(again);
}

static void errors_of_arms_have_line_and_fix(void **state)
{
	assert_error("arms: {a: 50}\n", 8, "arms");
	assert_error("arms:\n  - {name: a, share: 1}\n", 8, "arms");
	assert_error("arms:\n  - {name: a, share: 1}\n  - b\n", 10, "arms[1]");
	assert_error("arms:\n  - {name: a, share: 0}\n  - {name: b, share: 1, pass_score: 1}\n", 9,
		     "arms[0].share");
	assert_error("arms:\n  - {name: a}\n  - {name: b, share: 1, pass_score: 1}\n", 9,
		     "arms[0].share");
	assert_error("arms:\n  - {share: 1}\n  - {name: b, share: 1, pass_score: 1}\n", 9,
		     "arms[0].name");
	assert_error("arms:\n  - {name: a, share: 1}\n  - {name: a, share: 1, pass_score: 1}\n", 10,
		     "arms[1]");
	assert_error("arms:\n  - {name: a, share: 1}\n  - {name: b, share: 1}\n", 10, "arms[1]");
	assert_error(ARMS ", pass_scor: 3}\n", 10, "arm b: pass_scor");
	assert_error(ARMS ", arms: []}\n", 10, "arms[1].arms");
	assert_error(ARMS ", models: {generator: critiquing}}\n", 4, "arm b: models.critic.id");
	assert_error("stakes: hihg\n" ARMS "}\n", 8, "stakes"); /* once, not for each arm */
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(an_arm_overrides_keys_of_its_profile),
		TEST(arms_leave_other_versions_unchanged),
		TEST(disputes_are_stored_only_where_they_apply),
		TEST(a_job_has_the_arm_of_its_id_each_time),
		TEST(errors_of_arms_have_line_and_fix),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
