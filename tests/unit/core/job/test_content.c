/*
 * tests/unit/core/job/test_content.c - values, IDs and languages as exports write them, and which
 * differences between two messages change their content hash.
 */
#include "base/locale/locale.h"
#include "common.h"
#include "core/job/content.h"
#include "error_rate.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct arena *a;

/* Takes JSON with ' for ". */
static const char *hash_of(const char *json)
{
	uint8_t sha[SHA_BYTES];

	content_sha(str_c(with_double_quotes(a, json)), sha);
	return arena_hex(a, sha, SHA_BYTES).p;
}

static void spelling_does_not_change_the_hash(void **state)
{
	static const char *const pairs[][2] = {
		{"{}", "{'batch':'b','profile_version':'v','not_after':'t','tags':['x']}"},
		{"{}", "{'variables':{'a':'','b':null,'c':'NULL'},'sources':[],'language':'en'}"},
		{"{'variables':{'a':12.50,'B':'x'}}", "{'variables':{'b':'x ','a':'12.50'}}"},
		{"{'language':'ja_JP','task':'a\\r\\nb'}", "{'task':'a\\nb','language':'日本語'}"},
		{"{'language':'en-US'}", "{'language':'English'}"},
		{"{'sources':[{'id':'a','text':'x'},{'id':'b','text':'y'}]}",
		 "{'sources':[{'id':'a','text':'x'},{'title':'','id':'b','text':'y'}]}"},
		{"{'sources':[{'text':'\\nx\\n\\ny\\n'}]}",
		 "{'sources':[{'text':'\\fx\\n\\fy\\f'}]}"},
		{"{'task':'t'}", "{'specversion':'1.0','time':'now','data':{'task':'t'}}"},
	};

	for (size_t i = 0; i < sizeof(pairs) / sizeof(*pairs); i++)
		assert_string_equal(hash_of(pairs[i][0]), hash_of(pairs[i][1]));
}

static void a_changed_value_changes_the_hash(void **state)
{
	static const char *const jobs[] = {"{}",
					   "{'task':'x'}",
					   "{'task':'X'}",
					   "{'profile':'x'}",
					   "{'data_subject':'x'}",
					   "{'tenant':'x'}",
					   "{'stakes':'x'}",
					   "{'language':'de'}",
					   "{'language':'en-GB'}",
					   "{'constraints':['x']}",
					   "{'sources':['x']}",
					   "{'sources':[{},{}]}",
					   "{'sources':[{'title':'T'},{}]}",
					   "{'sources':[{'title':'U'},{}]}",
					   "{'sources':[{},{'title':'T'}]}",
					   "{'sources':[{'first_page':2},{}]}",
					   "{'checks':['x']}",
					   "{'variables':{'a':'bc'}}",
					   "{'variables':{'ab':'c'}}",
					   "{'variables':{'a':'Nan'}}"};

	for (size_t i = 0; i < sizeof(jobs) / sizeof(*jobs); i++)
		for (size_t k = 0; k < i; k++)
			assert_string_not_equal(hash_of(jobs[i]), hash_of(jobs[k]));
}

static void a_title_is_no_part_of_an_id(void **state)
{
	uint8_t sha[SHA_BYTES];

	content_untitled_sha(str_c(with_double_quotes(a, "{'sources':[{'id':'a','title':'T'}]}")),
			     sha);
	assert_string_equal(arena_hex(a, sha, SHA_BYTES).p, hash_of("{'sources':[{'id':'a'}]}"));
}

static void the_earlier_hash_of_form_feeds_is_known(void **state)
{
	const char *json = "{'sources':[{'id':'a','text':'x\\fy'}]}";
	const struct str message = str_c(with_double_quotes(a, json));
	uint8_t sha[SHA_BYTES];

	content_untitled_sha(message, sha);
	assert_string_not_equal(arena_hex(a, sha, SHA_BYTES).p, hash_of(json));
	assert_true(content_had_sha(message, sha));
	sha[0]++;
	assert_false(content_had_sha(message, sha));
}

static void blanks_are_no_part_of_an_id(void **state)
{
	struct str rest = STR("w-1 | w-1|w-1\u00A0|w\u200B-1|\uFEFFw-1\r|\u3000w-\u00AD1\x1A"), id;

	while (str_part(&rest, "|", &id))
		assert_true(str_is(content_clean_id(a, id), "w-1"));
	assert_true(str_is(content_clean_id(a, STR_OF("W\u00A0１")), "W １"));
}

static const char *judge_null(const struct json *example)
{
	return content_is_null(json_str(json_get(example, "text"))) ? "null" : NULL;
}

static void words_for_no_value(void **state)
{
	assert_error_rates("null-words", judge_null,
			   (struct error_rates){.missed_max = 0, .mistaken_max = 0});
}

static const char *judge_language(const struct json *example)
{
	struct locale locale;

	return locale_read(a, json_str(json_get(example, "text")), &locale) ? locale.name.p : NULL;
}

static void languages_by_any_usual_name(void **state)
{
	assert_error_rates("language-names", judge_language,
			   (struct error_rates){.missed_max = 2, .mistaken_max = 0});
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(spelling_does_not_change_the_hash),
		cmocka_unit_test(a_changed_value_changes_the_hash),
		cmocka_unit_test(a_title_is_no_part_of_an_id),
		cmocka_unit_test(the_earlier_hash_of_form_feeds_is_known),
		cmocka_unit_test(blanks_are_no_part_of_an_id),
		cmocka_unit_test(words_for_no_value),
		cmocka_unit_test(languages_by_any_usual_name),
	};

	a = arena_new();
	const int n_failed = cmocka_run_group_tests(tests, NULL, NULL);
	arena_free(a);
	return n_failed;
}
