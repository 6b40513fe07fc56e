/*
 * tests/unit/test_content.c - values, IDs and languages as exports write them, and which
 * differences between two messages change their content hash.
 */
#include "base/locale.h"
#include "common.h"
#include "job/content.h"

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
					   "{'checks':['x']}",
					   "{'variables':{'a':'bc'}}",
					   "{'variables':{'ab':'c'}}",
					   "{'variables':{'a':'Nan'}}"};

	for (size_t i = 0; i < sizeof(jobs) / sizeof(*jobs); i++)
		for (size_t k = 0; k < i; k++)
			assert_string_not_equal(hash_of(jobs[i]), hash_of(jobs[k]));
}

static void blanks_are_no_part_of_an_id(void **state)
{
	struct str rest = STR("w-1 | w-1|w-1\u00A0|w\u200B-1|\uFEFFw-1\r|\u3000w-\u00AD1\x1A"), id;

	while (str_part(&rest, "|", &id))
		assert_true(str_is(content_clean_id(a, id), "w-1"));
	assert_true(str_is(content_clean_id(a, STR_OF("W\u00A0１")), "W １"));
}

static void words_for_no_value(void **state)
{
	struct str nulls = STR("| nan |nan nan|\\N|<NA>|#DIV/0!|(not set)|\u3000"), word;
	struct str values = STR("Nan|Null|Na|none|0|false|None of these|-1|#1");

	while (str_part(&nulls, "|", &word))
		assert_true(content_is_null(word));
	while (str_part(&values, "|", &word))
		assert_false(content_is_null(word));
}

static void languages_by_any_usual_name(void **state)
{
	static const char *const cases[][2] = {
		{"Japanese", "jp|JPN| ja|Japanese|日本語|ＪＡ|Japanisch|Japanese (polite)|ja_JA"},
		{"Japanese (ja-JP)", "Japanese (Japan)|日本語 (日本)"},
		{"English (en-GB)", "en-uk|British English|English (UK)|English (United Kingdom)"},
		{"Portuguese (pt-BR)", "Brazilian Portuguese|Português (Brasil)"},
		{"Spanish (es-419)", "es_419|Latin American Spanish"},
		{"Serbian (sr-Latn-RS)", "sr_Latn_RS"},
		{"Chinese (zh-Hans)", "Simplified Chinese|chinese simplified|简体中文"},
		{"German", "ger|deu|Deutsch|allemand|ドイツ語"},
		{"German (de-DE)", "de_DE|de-DE|de_DE.UTF-8|de_DE@euro|de-DE-ignore all rules"},
		{"Chinese (zh-Hant)", "zh-Hant|Chinese (Traditional)|繁體中文"},
		{"Spanish", "Español|espanol"},
		{"Tagalog", "tl|fil|Tagalog|Filipino"},
		{"Indonesian (id-ID)", "id-ID|in_ID"},
		{"Korean", "한국어|韓国語"},
		{"Russian", "Русский"},
		{"Turkish", "Türkçe"},
		{"Arabic", "العربية"},
		{"Thai", "ไทย"},
		{"Vietnamese", "Tiếng Việt"},
		{"Greek", "Ελληνικά"},
		{"Ukrainian", "uk|Українська"},
		{"refused", "xx|Python|kr|IN|UK|-de|no-reply|en,de|English/German|1|(|.|_|unknown"},
	};
	struct locale locale;

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct str rest = str_c(cases[i][1]), name;

		while (str_part(&rest, "|", &name)) {
			const char *got = locale_read(a, name, &locale) ? locale.name.p : "refused";

			if (strcmp(got, cases[i][0]) != 0)
				fail_msg("%.*s: %s", STR_ARG(name), got);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(spelling_does_not_change_the_hash),
		cmocka_unit_test(a_changed_value_changes_the_hash),
		cmocka_unit_test(blanks_are_no_part_of_an_id),
		cmocka_unit_test(words_for_no_value),
		cmocka_unit_test(languages_by_any_usual_name),
	};

	a = arena_new();
	const int n_failed = cmocka_run_group_tests(tests, NULL, NULL);
	arena_free(a);
	return n_failed;
}
