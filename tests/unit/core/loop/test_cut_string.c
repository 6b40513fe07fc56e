/*
 * tests/unit/core/loop/test_cut_string.c - which endings of a string show that it breaks off.
 */
#include "history_fixture.h"

#include "base/json/json.h"

#define RENAMED "We renamed the plan to "

/* Whether a text is rejected as cut, in a job with these members. */
static bool is_cut(const char *members, const char *text, bool is_second)
{
	struct buf response = BUF(1 << 16);
	struct json_out o = {.buf = &response};
	struct answer answer;
	struct rejection why;

	start_job("{}", members);
	struct call call = call_of(ROLE_GENERATOR, WANT_DRAFT, SCHEMA_MODE_JSON_SCHEMA);

	if (is_second)
		call.defects = DEFECT(DEFECT_CUT);
	json_open(&o, NULL, '{');
	json_put_str(&o, "nonce", STR_OF(NONCE));
	json_put_str(&o, "text", str_c(text));
	json_close(&o, '}');
	if (answer_read(&history, &call, arena_take(arena, &response), &answer, &why))
		return false;
	assert_string_equal(why.code.p, CUT_STRING);
	return true;
}

static void other_endings_are_whole(void **state)
{
	static const char *const texts[] = {
		"It arrives on Monday. ", "It arrives on Monday",  "Best regards, ",
		"A line break follows  ", "It costs 25 ",	   "Sign here: ____ ",
		"With love ❤️ ",		  "It ends with a line\n", "ありがとうございます。 ",
	};

	for (size_t i = 0; i < COUNT(texts); i++)
		if (is_cut("{}", texts[i], false))
			fail_msg("%s", texts[i]);
}

static void a_text_of_the_job_is_whole(void **state)
{
	static const char *const jobs[] = {
		"{'task':'Print: " RENAMED "'}",
		"{'variables':{'line':'We renamed the plan to'}}",
		"{'variables':{'lines':['x','" RENAMED "']}}",
		"{'constraints':['Begin with: " RENAMED "and stop.']}",
		"{'sources':[{'id':'S1','text':'Note\\n" RENAMED "\\nEnd'}]}",
		"{'sources':[{'id':'S1','text':'{\\'lead\\': \\'" RENAMED "\\'}'}]}",
	};

	for (size_t i = 0; i < COUNT(jobs); i++)
		if (is_cut(jobs[i], RENAMED, false))
			fail_msg("%s", jobs[i]);
}

static void a_text_may_end_with_a_value_that_has_the_space(void **state)
{
	start_job("{}", "{}");
	job.spec.variable = &(struct variable){.name = STR("name"), .value = STR("Ann Lee ")};
	job.spec.n_variable = 1;
	const struct call call = call_of(ROLE_GENERATOR, WANT_DRAFT, SCHEMA_MODE_JSON_SCHEMA);

	assert_true(answer_read(&history, &call,
				double_quoted("{'nonce':'" NONCE "','text':'Welcome, Ann Lee '}"),
				&(struct answer){0}, &(struct rejection){0}));
}

static void a_letter_or_a_colon_before_the_space_is_a_cut(void **state)
{
	static const char *const texts[] = {
		RENAMED,	 "Dear Ann,\n\nshe wrote: ", "The ",	  "Das Paket heißt ",
		"Тариф назван ", "योजना का नाम है ",	     "新名称： ",
	};

	for (size_t i = 0; i < COUNT(texts); i++)
		if (!is_cut("{}", texts[i], false))
			fail_msg("%s", texts[i]);
}

static void a_copy_that_stops_at_a_quotation_of_the_job_is_cut(void **state)
{
	assert_true(is_cut("{'task':'Say: " RENAMED "\\'Pro\\'.'}", RENAMED, false));
	assert_true(is_cut("{'task':'The news: The “Pro” plan is here.'}", "The ", false));
	assert_true(is_cut("{'task':'We renamed the plan today.'}", RENAMED, false));
	assert_true(is_cut("{'variables':{'plan':'the plan to'}}", RENAMED, false));
}

static void only_under_five_words_are_accepted_the_second_time(void **state)
{
	assert_false(is_cut("{}", "Name: ", true));
	assert_false(is_cut("{}", "We renamed it to ", true));
	assert_true(is_cut("{}", RENAMED, true));
	assert_true(is_cut("{}", "このたびプランの名前を次のとおり変更しました： ", true));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(other_endings_are_whole),
		cmocka_unit_test(a_text_of_the_job_is_whole),
		cmocka_unit_test(a_text_may_end_with_a_value_that_has_the_space),
		cmocka_unit_test(a_letter_or_a_colon_before_the_space_is_a_cut),
		cmocka_unit_test(a_copy_that_stops_at_a_quotation_of_the_job_is_cut),
		cmocka_unit_test(only_under_five_words_are_accepted_the_second_time),
	};

	return cmocka_run_group_tests(tests, fixture_start, fixture_stop);
}
