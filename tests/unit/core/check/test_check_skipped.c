/*
 * tests/unit/core/check/test_check_skipped.c - a check that cannot judge a text never reports a
 * pass.
 */
#include "check_fixture.h"

#define GERMAN                                                                                     \
	"Vielen Dank für Ihre Nachricht. Wir haben den Tarif wie gewünscht geändert und schicken " \
	"Ihnen die neue Rechnung in den nächsten Tagen mit der Post zu."
#define ENGLISH                                                                                    \
	"Thank you for your message. We have changed your plan as you asked, and we will send "    \
	"you the new invoice by mail within the next few days."
#define BASQUE                                                                                     \
	"Eskerrik asko zure mezuagatik. Eskatu bezala aldatu dugu tarifa, eta faktura berria "     \
	"postaz bidaliko dizugu datozen egunetan."
#define CHEROKEE "ᏂᎦᏓ ᎠᏂᏴᏫ ᏂᎨᎫᏓᎸᎾ ᎠᎴ ᎤᏂᏠᏱ ᎤᎾᏕᎿ ᏚᏳᎧᏛ ᎨᏒᎢ. "

static const struct {
	const char *type, *language, *text;
	enum check_status status;
	bool is_known_beforehand;
} cases[] = {
	{"register", "ja", "ご確認ください。", CHECK_PASSED, false},
	{"register", "ja", "以上。", CHECK_PASSED, false},
	{"register", NULL, "ご確認ください。", CHECK_PASSED, false},
	{"register", NULL, ENGLISH, CHECK_SKIPPED, false},
	{"register", "en", ENGLISH, CHECK_SKIPPED, true},
	{"register", "de", "改定します。改定する。", CHECK_SKIPPED, true},
	{"glyphs", "en", ENGLISH, CHECK_PASSED, false},
	{"glyphs", "de", "Danke, спасибо", CHECK_SKIPPED, true},
	{"glyphs", "de", "Danke, 谢谢", CHECK_FAILED, true},
	{"language", "de", GERMAN, CHECK_PASSED, false},
	{"language", "de", ENGLISH, CHECK_FAILED, false},
	{"language", "de", "Thank you.", CHECK_SKIPPED, false},
	{"language", "de", CHEROKEE CHEROKEE CHEROKEE CHEROKEE, CHECK_SKIPPED, false},
	{"language", "eu", BASQUE, CHECK_SKIPPED, true},
	{"language", "eu", ENGLISH, CHECK_FAILED, true},
	{"no_placeholders", "eu", BASQUE, CHECK_PASSED, false},
};

static void each_type_knows_what_it_cannot_judge(void **state)
{
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const struct str code = str_c(cases[i].language);
		const struct job_spec spec = {.language = str_is(code, "ja") ? LANG_JA : LANG_EN,
					      .language_code = code,
					      .language_name = code};
		const struct check check =
			check_of(arena_printf(arena, "\"type\": \"%s\"", cases[i].type).p);
		struct checked checked = {.scratch = arena, .text = str_c(cases[i].text)};
		struct check_result r;

		check_run(arena, &check, &spec, &checked, &r);
		if (r.status != cases[i].status)
			fail_msg("case %zu: %s", i, check_status_names[r.status]);
		assert_int_equal(r.detail.n > 0, r.status != CHECK_PASSED);
		assert_int_equal(!!check_skip_reason(&check, &spec).p,
				 cases[i].is_known_beforehand);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {T(each_type_knows_what_it_cannot_judge)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
