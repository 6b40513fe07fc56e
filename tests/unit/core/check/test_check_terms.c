/*
 * tests/unit/core/check/test_check_terms.c - how required values match: spaces, honorifics and
 * numbers.
 */
#include "check_fixture.h"

static const struct variable people[] = {
	{STR("spaced"), .value = STR("山田 太郎")},  {STR("titled"), .value = STR("山田 太郎 様")},
	{STR("latin"), .value = STR("Smith様")},     {STR("title"), .value = STR("様")},
	{STR("code"), .value = STR("1 234")},	     {STR("room"), .value = STR("12号様")},
	{STR("irish"), .value = STR("Mr. O'Brien")}, {STR("order"), .value = STR("4711-0815")},
	{STR("plan"), .value = STR("Pro")},	     {STR("price"), .value = STR("1,200円")},
	{STR("hour"), .value = STR("10")},
};

static struct check_result with(const char *arguments, const char *text)
{
	const struct job_spec of_people = {.variable = people,
					   .n_variable = sizeof(people) / sizeof(people[0])};
	struct checked checked = {.scratch = arena, .text = str_c(text)};
	struct check check = check_of(arguments);
	struct check_result result;

	check_run(arena, &check, &of_people, &checked, &result);
	return result;
}

static void names_are_met_as_people_write_them(void **state)
{
	static const struct {
		const char *variable, *text;
		bool ok;
	} cases[] = {
		{"spaced", "山田太郎様", true},
		{"spaced", "山田\u3000太郎様", true},
		{"spaced", "山田 太郎さん", true},
		{"spaced", "山\n田太郎です", true},
		{"spaced", "山田二郎様", false},
		{"spaced", "山田、太郎様", false},
		{"spaced", "山田様", false},
		{"titled", "山田太郎様", true},
		{"titled", "山田太郎さん、", false}, /* only a `name` may take another honorific */
		{"latin", "Smith 様", true},
		{"latin", "Mr. Smith", false},
		{"title", "さん", false},
		{"title", "様", true},
		{"code", "1 234", true},
		{"code", "1234", true},
		{"code", "11 234", false},
		{"room", "12号 様", true},
		{"room", "112号様", false},
		{"irish", "Dear Mr.\nO’Brien,", true},
		{"order", "Your order 4711‑0815", true},
		{"plan", "our product", false},
		{"plan", "our product, the Pro plan", true},
		{"plan", "Proプラン", true},
		{"price", "月額 1,200 円", true},
		{"hour", "at 10am", true},
		{"hour", "EUR10 a month", true},
		{"hour", "at 110am", false},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct str arguments =
			arena_printf(arena, "\"type\": \"must_include\", \"variables\": [\"%s\"]",
				     cases[i].variable);
		if ((with(arguments.p, cases[i].text).status == CHECK_PASSED) != cases[i].ok)
			fail_msg("%s in %s", cases[i].variable, cases[i].text);
	}
}

/* A value listed in the profile must match literally. */
static void a_run_of_spaces_equals_one_space(void **state)
{
	static const struct variable item = {STR("item"), .value = STR("Oak  desk lamp")};
	const char *variable = "\"type\": \"must_include\", \"variables\": [\"item\"]";
	const char *listed = "\"type\": \"must_include\", \"values\": [\"Oak \\t desk lamp\"]";

	job_spec.variable = &item;
	job_spec.n_variable = 1;
	assert_check_passes(variable, "Your Oak desk lamp has shipped.");
	assert_check_passes(variable, "Your Oak  desk lamp has shipped.");
	assert_check_passes(variable, "Your Oak\u00A0desk \r\n  lamp has shipped.");
	assert_check_passes(listed, "Your Oak desk   lamp has shipped.");
	assert_check_fails(variable, "Your Oakdesk lamp has shipped.", MSG_missing, NULL);
	assert_check_fails(variable, "Your Oak desk lamps have shipped.", MSG_missing, NULL);
}

static void literal_values_keep_their_honorific(void **state)
{
	assert_check_passes("\"type\": \"must_include\", \"values\": [\"お客 様\"]", "お客様へ");
	assert_check_fails("\"type\": \"must_include\", \"values\": [\"お客様\"]", "お客さんへ",
			   MSG_missing, NULL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(names_are_met_as_people_write_them),
		T(a_run_of_spaces_equals_one_space),
		T(literal_values_keep_their_honorific),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
