/*
 * tests/unit/test_output.c - rendering a profile's templates, and the jobs, drafts and responses
 * that are rejected because of them. test_profiles.c tests the errors in a template itself.
 */
#include "history_fixture.h"

#include "loop/refinement.h"

#define FIELDS "'fields': ['subject', 'body'], "
#define DECLARED                                                                                   \
	"'variables': [{'name': 'name', 'type': 'string'},"                                        \
	" {'name': 'url', 'type': 'url', 'private': true},"                                        \
	" {'name': 'note', 'type': 'string', 'optional': true},"                                   \
	" {'name': 'items', 'type': 'list', 'optional': true, 'items': ["                          \
	"  {'name': 'what', 'type': 'string'},"                                                    \
	"  {'name': 'n', 'type': 'number', 'optional': true}]}], "
#define VALUES(more) "{'variables': {'name': 'Ann', 'url': 'https://a.com/secret'" more "}}"

static const char letter[] =
	"{'checks': [], " FIELDS DECLARED "'template': {'subject': '[{{name}}] {{subject}}\\n',"
	" 'body': 'Hi {{ name }},\\n\\n{{body}}\\n\\n{{note}}\\n\\n"
	"- {{items.what}} for {{name}}\\n  x{{items.n}}\\n\\nPay: {{url}}\\n\\n{{note}}\\n'}}";

static const char *render(const char *draft)
{
	add_draft(draft);
	const struct answer text = answer_of_draft(&history.draft[0]);
	const struct answer output = output_render(arena, &profile, &job, &text);

	return with_bars(output.text, output.field, output.n_field);
}

/* Asserts that job_bind() rejects a job of the current profile with an error that has @words. */
static void assert_rejected(const char *members, const char *words)
{
	const struct str message = double_quoted(
		arena_printf(arena, "{'id': 'j', 'profile': 'p', 'task': 'Write.', %s}", members)
			.p);
	struct err err = {""};
	struct job other;

	assert_int_equal(job_read(arena, &(struct record){.value = message}, &other, &err),
			 DEAD_NONE);
	assert_int_not_equal(job_bind(arena, &other, &profile, &err), DEAD_NONE);
	if (!strstr(err.text, words))
		fail_msg("\"%s\" lacks \"%s\"", err.text, words);
}

static void lines_without_a_value_are_left_out_with_their_paragraph(void **state)
{
	start_job(letter, VALUES(""));
	assert_string_equal(render("Due|Please pay."),
			    "[Ann] Due|Hi Ann,\n\nPlease pay.\n\nPay: https://a.com/secret");
}

static void lines_are_repeated_for_each_item(void **state)
{
	start_job(letter, VALUES(", 'note': 'PS', 'items': [{'what': 'Desk'},"
				 " {'what': 'Pen', 'n': 12000}]"));
	assert_string_equal(render("Due|Please pay."),
			    "[Ann] Due|Hi Ann,\n\nPlease pay.\n\nPS\n\n- Desk for Ann\n"
			    "- Pen for Ann\n  x12,000\n\nPay: https://a.com/secret\n\nPS");
}

static void neither_values_nor_drafts_are_expanded(void **state)
{
	start_job("{" DECLARED "'template': {'text': '{{note}}\\n{{text}} {{url}}'}}",
		  VALUES(", 'note': '{{url}} {{text}}'"));
	assert_string_equal(render("{{url}} {{note}}"),
			    "{{url}} {{text}}\n{{url}} {{note}} https://a.com/secret");
}

static void undeclared_variables_are_found_by_their_path(void **state)
{
	start_job(
		"{'checks': [], 'template': {'text': '{{text}} {{to.city}} {{tags[1]}} {{id2}}'}}",
		"{'variables': {'to': {'city': 'Oslo'}, 'tags': ['a', 'b'], 'ID2': 7}}");
	assert_string_equal(render("To"), "To Oslo b 7");
	assert_rejected("'variables': {'to': {'city': 'NULL'}}",
			"variables.to.city: has no value, but the profile's template requires it");
}

static void the_most_specific_language_is_used(void **state)
{
	static const char *const cases[][2] = {
		{"pt-BR", "br x"},   {"pt-PT", "pt x"},	     {"pt", "pt x"},	{"zh-TW", "hant x"},
		{"zh-CN", "hans x"}, {"zh-Hant-HK", "hk x"}, {"fr", "other x"}, {"en", "other x"}};

	for (size_t i = 0; i < COUNT(cases); i++) {
		start_job("{'checks': [], 'template': {'text': {'pt': 'pt {{text}}',"
			  " 'pt-BR': 'br {{text}}', 'zh': 'hans {{text}}', 'zh-HK': 'hk {{text}}',"
			  " 'zh-Hant': 'hant {{text}}', 'default': 'other {{text}}'}}}",
			  arena_printf(arena, "{'language': '%s'}", cases[i][0]).p);
		assert_string_equal(render("x"), cases[i][1]);
	}
	start_job("{'checks': [], 'template': {'text': {'en': 'en {{text}}'}}}", "{}");
	assert_string_equal(render("x"), "en x");
	assert_rejected("'language': 'de-AT'",
			"no template for text in de-AT; add template.text.de");
}

static void unsafe_values_are_rejected(void **state)
{
	static const char *const cases[][2] = {
		{"'name': 'A\\nBcc: x'", "variables.name: has a line break"},
		{"'name': 'A\\u2028B'", "variables.name: has a line break"},
		{"'name': '=?utf-8?q?=0A?='",
		 "variables.name: has a line break or an encoded word"},
		{"'name': 'A', 'note': 'pay at bit.ly/x'", "variables.note: has a link"},
		{"'name': 'A', 'note': 'a\\u202Eb'", "variables.note: has a control character"},
		{"'name': 'A', 'items': [{'what': 'a'}, {'what': 'evil.com'}]",
		 "variables.items[1].what: has a link"},
	};

	start_job(letter, VALUES(", 'note': 'Two\\nlines'"));
	for (size_t i = 0; i < COUNT(cases); i++)
		assert_rejected(arena_printf(arena,
					     "'variables': {'url': 'https://a.com/secret', %s}",
					     cases[i][0])
					.p,
				cases[i][1]);
	assert_rejected(arena_printf(arena,
				     "'variables': {'url': 'https://a.com/secret', 'name': 'A',"
				     " 'note': '%0*d'}",
				     FRAME_BYTES_MAX / 2, 0)
				.p,
			"the template for body exceeds 64 KiB");
}

static void a_supplied_draft_cannot_have_a_defect(void **state)
{
	start_job("{'checks': [], " FIELDS "'template': {'body': '{{body}} {{name}}'}}",
		  VALUES(""));
	assert_rejected(
		"'variables': {'name': 'A'}, 'draft': {'subject': '{{{ name}}', 'body': 'b'}",
		"draft.subject: Do not write {{name}}.");
	start_job("{" FIELDS "'checks': []}", "{}");
	assert_rejected("'draft': {'subject': 'a\\u0085b', 'body': 'b'}",
			"draft.subject: The subject must be one line");
}

static void an_edit_with_a_defect_is_not_applied(void **state)
{
	static const char *const edits[] = {"{{url}}", "A\nB", "=?utf-8?B?QQ==?="};
	struct refinement_result result;

	start_job(letter, VALUES(""));
	add_draft("Overdue now|Please pay.");
	add_critique((struct remark[REMARKS_MAX]){{"Overdue"}});
	plan_refinement();
	for (size_t i = 0; i < COUNT(edits); i++) {
		assert_int_equal(answer_refinement(edits[i], &result).kinds, 1u << DEFECT_CHECK);
		assert_null(history.refinement->result);
	}
	assert_int_equal(answer_refinement("{{other}}", &result).kinds, 0);
}

static void every_role_sees_the_unfilled_template(void **state)
{
	static const struct {
		enum role role;
		enum want want;
		const char *sentence[N_LANGUAGES];
	} calls[] = {
		{ROLE_GENERATOR, WANT_DRAFT, {"What you write", "書いた文章は"}},
		{ROLE_REFINER, WANT_EDITS, {"What you write", "書いた文章は"}},
		{ROLE_CRITIC, WANT_CRITIQUE, {"Judge only the draft", "草稿だけを評価"}},
	};

	for (int language = 0; language < N_LANGUAGES; language++) {
		start_job(letter, language == LANG_EN
					  ? VALUES("")
					  : "{'language': 'ja', 'variables': "
					    "{'name': 'A', 'url': 'https://a.com/secret'}}");
		add_draft("Due|Please pay.");
		add_critique((struct remark[REMARKS_MAX]){{"Please"}});
		plan_refinement();
		for (size_t i = 0; i < COUNT(calls); i++) {
			const struct messages m = messages_of(
				call_of(calls[i].role, calls[i].want, SCHEMA_MODE_JSON_SCHEMA));

			assert_true(str_has(m.system, "Pay: {{url}}"));
			assert_true(str_has(m.system, calls[i].sentence[language]));
			assert_false(str_has(m.system, "secret") || str_has(m.user, "secret"));
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(lines_without_a_value_are_left_out_with_their_paragraph),
		cmocka_unit_test(lines_are_repeated_for_each_item),
		cmocka_unit_test(neither_values_nor_drafts_are_expanded),
		cmocka_unit_test(undeclared_variables_are_found_by_their_path),
		cmocka_unit_test(the_most_specific_language_is_used),
		cmocka_unit_test(unsafe_values_are_rejected),
		cmocka_unit_test(a_supplied_draft_cannot_have_a_defect),
		cmocka_unit_test(an_edit_with_a_defect_is_not_applied),
		cmocka_unit_test(every_role_sees_the_unfilled_template),
	};

	return cmocka_run_group_tests(tests, fixture_start, fixture_stop);
}
