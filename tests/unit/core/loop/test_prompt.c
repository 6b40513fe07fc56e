/*
 * tests/unit/core/loop/test_prompt.c - the prompts as they are sent. tests/data/prompts holds their
 * golden texts. After you change a template, run this, review the diff, and run `make golden`.
 */
#include "core/loop/answer.h"
#include "core/loop/prompt.h"
#include "core/loop/refine/repair.h"

#include "../../../lib/loop_case.h"
#include "golden.h"
#include "history_fixture.h"

#define EMAIL "Your plan|You can cancel within 30 days. We guarantee it."

static const char email_profile[] =
	"{'fields': ['subject', 'body'], 'checks': ["
	"{'name': 'named', 'type': 'must_include', 'variables': ['customer']},"
	"{'name': 'promise', 'type': 'forbidden', 'terms': ['guarantee']}]}";
static const char full_job[] =
	"{'task': 'Tell the customer how to cancel.', 'constraints': ['Mention the terms.'],"
	"'variables': {'customer': 'Aiko Tanaka', 'reference': 'A-77'},"
	"'checks': [{'name': 'brief', 'type': 'words', 'field': 'body', 'max': 50}],"
	"'sources': [{'id': 'terms', 'title': 'Terms of 2026',"
	"'text': 'Cancel within 14 days.\\nIn writing.'}]}";

static const struct request {
	const char *name;
	enum role role;
	enum want want;
	enum schema_mode mode;
} requests[] = {
	{"generator", ROLE_GENERATOR, WANT_DRAFT, SCHEMA_MODE_JSON_SCHEMA},
	{"generator-delimiters", ROLE_GENERATOR, WANT_DRAFT, SCHEMA_MODE_NONE},
	{"critic", ROLE_CRITIC, WANT_CRITIQUE, SCHEMA_MODE_JSON_SCHEMA},
	{"refiner", ROLE_REFINER, WANT_DRAFT, SCHEMA_MODE_JSON_SCHEMA},
	{"edits", ROLE_REFINER, WANT_EDITS, SCHEMA_MODE_JSON_SCHEMA},
	{"edits-delimiters", ROLE_REFINER, WANT_EDITS, SCHEMA_MODE_NONE},
};

static struct str shipped(enum language language, const char *name)
{
	return case_file(
		arena,
		arena_printf(arena, "config/prompts/%s/%s.txt", language_names[language], name).p);
}

/* Starts a job with the shipped templates, and runs it up to the request. */
static struct call reach(const struct request *r, enum language language, const char *job_patch,
			 const char *draft)
{
	static const struct remark placed[REMARKS_MAX] = {{"30 days", "The source says 14 days."}};

	start_job(email_profile, job_patch);
	job.spec.language = language;
	profile.prompt[language][r->role] = shipped(language, role_names[r->role]);
	profile.rubric[language] = shipped(language, "rubric");
	if (r->role != ROLE_GENERATOR)
		add_draft(draft);
	if (r->role == ROLE_REFINER) {
		add_critique(placed);
		plan_refinement();
		assert_int_equal(history.refinement->whole, r->want == WANT_DRAFT);
	}
	return call_of(r->role, r->want, r->mode);
}

/* An email without the customer's name needs a rewrite. */
static struct call reach_in_full_job(const struct request *r, enum language language)
{
	return reach(r, language, full_job,
		     r->want == WANT_EDITS ? EMAIL " Thank you, Aiko Tanaka." : EMAIL);
}

static const char *golden_path(enum language language, const char *name)
{
	return arena_printf(arena, "tests/data/prompts/%s-%s.txt", language_names[language], name)
		.p;
}

static void check_golden(const char *path, struct messages sent)
{
	const struct str got =
		arena_printf(arena, "%s--- user ---\n%s", sent.system.p, sent.user.p);

	assert_golden_file(path, got);
}

/* Appends one of several cases that share a golden file. */
static void put_case(struct buf *all, const char *title, struct str text)
{
	buf_printf(all, "=== %s\n%.*s\n", title, STR_ARG(text));
}

static void each_shipped_prompt_is_sent_as_its_golden_text(void **state)
{
	for (enum language lang = 0; lang < N_LANGUAGES; lang++) {
		for (const struct request *r = requests; r < requests + COUNT(requests); r++) {
			const struct messages sent = messages_of(reach_in_full_job(r, lang));

			check_golden(golden_path(lang, r->name), sent);
			assert_int_equal(sent.schema.n == 0, r->mode == SCHEMA_MODE_NONE);
		}
	}
}

static void the_critic_is_told_of_derived_and_lost_figures(void **state)
{
	static const struct str lost[] = {STR("A-77"), STR("14 days")};

	for (enum language lang = 0; lang < N_LANGUAGES; lang++) {
		start_job(
			"{'checks': [{'name': 'grounding', 'type': 'grounding'}]}",
			"{'task': 'Remind the customer.', 'variables': {'amount': '120 EUR', 'paid': '80 EUR'}}");
		job.spec.language = lang;
		profile.prompt[lang][ROLE_CRITIC] = shipped(lang, "critic");
		profile.rubric[lang] = shipped(lang, "rubric");
		add_draft(
			"Thank you for your payment of 80 EUR, which reached us this morning. You still owe 40 EUR, "
			"and we would be grateful if you could transfer the amount within 10 days.\nBalance: 40 EUR");
		history.draft[0].lost = lost;
		history.draft[0].n_lost = COUNT(lost);
		check_golden(
			golden_path(lang, "critic-figures"),
			messages_of(call_of(ROLE_CRITIC, WANT_CRITIQUE, SCHEMA_MODE_JSON_SCHEMA)));
	}
}

/* Appends a call's prompt with a schema, that schema, and the prompt without one. */
static void put_both_formats(struct buf *all, enum role role, enum want want)
{
	const struct messages with = messages_of(call_of(role, want, SCHEMA_MODE_JSON_SCHEMA));
	const struct messages without = messages_of(call_of(role, want, SCHEMA_MODE_NONE));

	json_free(case_json(with.schema));
	put_case(all, "schema", with.schema);
	put_case(all, "system", with.system);
	put_case(all, "system without a schema", without.system);
	put_case(all, "user without a schema", without.user);
}

static void objections_and_rulings_are_asked_for_as_their_golden_text(void **state)
{
	static const struct remark flagged[REMARKS_MAX] = {{"30 days", "The source says 14 days."}};
	static const struct passage passage = {.span = {14, 7}};

	for (enum language lang = 0; lang < N_LANGUAGES; lang++) {
		struct buf all = BUF(CASE_BYTES_MAX);

		start_job("{'disputes': true, 'checks': []}", "{}");
		job.spec.language = lang;
		add_draft("Cancel within 30 days.");
		add_critique(flagged);
		plan_refinement();
		put_both_formats(&all, ROLE_REFINER, WANT_EDITS);
		history.draft[0].passages = (struct passage_list){&passage, 1};
		put_both_formats(&all, ROLE_CRITIC, WANT_CRITIQUE);
		history.draft[0].is_rulings_only = true;
		put_both_formats(&all, ROLE_CRITIC, WANT_CRITIQUE);
		assert_golden_file(golden_path(lang, "objections"), arena_take(arena, &all));
	}
}

static void the_other_shipped_templates_are_sent_as_their_golden_text(void **state)
{
	static const char *const critics[] = {"critic-sources", "critic-strict",
					      "critic-proofread"};

	for (enum language lang = 0; lang < N_LANGUAGES; lang++) {
		start_job("{'constraints': [], 'checks': []}", "{}");
		job.spec.language = lang;
		profile.rubric[lang] = shipped(lang, "rubric");
		profile.candidate[lang].compare = shipped(lang, "compare");
		add_draft("One.");
		for (size_t i = 0; i < COUNT(critics); i++) {
			profile.prompt[lang][ROLE_CRITIC] = shipped(lang, critics[i]);
			check_golden(
				golden_path(lang, critics[i]),
				messages_of(call_of(ROLE_CRITIC, WANT_CRITIQUE, SCHEMA_MODE_NONE)));
		}
		add_draft("Two.");
		check_golden(golden_path(lang, "compare"),
			     messages_of(call_of(ROLE_CRITIC, WANT_COMPARISON, SCHEMA_MODE_NONE)));
	}
}

static void each_role_is_told_the_language(void **state)
{
	for (const struct request *r = requests; r < requests + COUNT(requests); r++) {
		const struct call call = reach_in_full_job(r, LANG_EN);

		job.spec.language_name = STR_OF("German");
		assert_true(str_has(messages_of(call).user, "German"));
		assert_false(str_has(messages_of(call).system, "German"));
	}
}

static void system_message_and_schema_are_the_same_for_all_jobs(void **state)
{
	for (enum language lang = 0; lang < N_LANGUAGES; lang++) {
		for (const struct request *r = requests; r < requests + COUNT(requests); r++) {
			const struct messages one = messages_of(reach_in_full_job(r, lang));
			struct call call =
				reach(r, lang, "{'variables': {'customer': 'Bo'}}",
				      r->want == WANT_EDITS ? "Bo|30 days." : "Hi|30 days.");

			call.nonce = format_nonce(&job, 1);
			call.defects = DEFECT(DEFECT_FORMAT);
			const struct messages other = messages_of(call);
			assert_string_equal(one.system.p, other.system.p);
			assert_true(str_eq(one.schema, other.schema));
			assert_string_not_equal(one.user.p, other.user.p);
		}
	}
}

/* A brief prompt has neither sources nor general constraints. */
static struct messages first_prompt_of(const char *job_patch)
{
	start_job("{}", job_patch);
	return messages_of(call_of(ROLE_GENERATOR, WANT_DRAFT, SCHEMA_MODE_JSON_SCHEMA));
}

static void the_day_is_in_the_system_message_unless_the_job_has_its_own(void **state)
{
	const struct messages usual = first_prompt_of("{'submission_day': '2027-01-04'}");
	const struct messages own =
		first_prompt_of("{'submission_day': '2027-01-04', 'variables': {'today': 'Soup'}}");

	assert_true(str_has(usual.system, "\n\nYou write on January 4, 2027. The text may be read "
					  "on that day or later.\n\nConstraints that override"));
	assert_false(str_has(usual.user, "January") || str_has(usual.user, "Variables"));
	assert_false(str_has(own.system, "You write on"));
	assert_true(str_has(own.user, FENCED("today: Soup")));
}

static void a_repair_is_brief_unless_it_adds_content(void **state)
{
	static const char job_patch[] =
		"{'variables': {'customer': 'Bo'}, 'sources': [{'id': 's', 'text': 'within 14 days'}],"
		"'checks': [{'name': 'long', 'type': 'words', 'field': 'body', 'min': 3}]}";
	static const struct {
		const char *draft;
		bool adds_content;
	} cases[] = {
		{"Bo|We guarantee it.", false},
		{"Hi|You can cancel.", true}, /* the missing name must fit the other rules */
		{"Bo|Cancel.", true},
		{"Bo|We guarantee.", true}, /* one of the two failed checks is enough */
	};

	for (enum language lang = 0; lang < N_LANGUAGES; lang++) {
		for (size_t i = 0; i < COUNT(cases); i++) {
			start_job(email_profile, job_patch);
			job.spec.language = lang;
			profile.repair_prompt[lang] = shipped(lang, "repair");
			add_draft(cases[i].draft);
			history.refinement = repair_plan(&history, history.draft);

			struct call call = repair_call(history.refinement);

			call.nonce = (struct nonce){NONCE};
			call.model = &profile.model[call.role];

			const struct messages sent = messages_of(call);

			assert_int_equal(str_has(sent.user, "within 14 days"),
					 cases[i].adds_content);
			assert_int_equal(str_has(sent.system, "One short letter."),
					 cases[i].adds_content);
			assert_int_equal(history.refinement->n_issue, history.draft->n_hard_failed);
			for (int k = 0; k < history.refinement->n_issue; k++)
				assert_true(str_has(
					sent.user,
					history.refinement->issue[k].failed->instruction.p));
		}
	}
}

/* --- variables --- */

static struct messages filled_in(const char *template_text, struct defects defects)
{
	struct call call = call_of(ROLE_GENERATOR, WANT_DRAFT, SCHEMA_MODE_JSON_SCHEMA);

	call.defects = defects;
	profile.prompt[job.spec.language][ROLE_GENERATOR] = str_c(template_text);
	return messages_of(call);
}

static const struct defects no_defects;

static void system_variables_come_from_the_profile(void **state)
{
	static const char text[] = "{{pass_score}}/{{score_max}}|{{rubric}}|{{categories}}|"
				   "{{severity_threshold}}\n--- user ---\nx";

	start_job("{}", "{}");
	assert_true(str_starts(filled_in(text, no_defects).system,
			       "80/100|5 wrong .. 1 taste|fact, tone, clarity|3\n"));
	start_job("{'score_max': 10, 'pass_score': 85}", "{}");
	assert_true(str_starts(filled_in(text, no_defects).system, "8.5/10|"));
}

static void an_empty_section_is_omitted(void **state)
{
	static const char text[] =
		"s\n--- user ---\nTask:\n{{task}}\n\nVariables:\n{{variables}}\n\n"
		"Constraints:\n{{constraints}}\n\nKept.\n{{approach}}\n\n"
		"({{sources}}{{draft}}{{issues}}{{checks}})\n";

	start_job("{}", "{'language': 'en'}");
	assert_true(str_starts(filled_in(text, no_defects).user,
			       "Task:\n" FENCED("Write.") "\n\nKept.\n\n()\n"));
}

/* --- the built-in templates --- */

#define BARE_TEMPLATE "s\n--- user ---\nx"

static struct messages bare_messages(enum role role, enum schema_mode mode, struct defects defects)
{
	struct call call = call_of(role, format_want(role), mode);

	call.defects = defects;
	profile.prompt[job.spec.language][role] = STR_OF(BARE_TEMPLATE);
	return messages_of(call);
}

/* Returns the paragraph with the generator's general rules, which is empty if there are none. */
static struct str rules_of(const char *profile_patch, const char *language)
{
	struct str system, paragraph;

	start_job(profile_patch, arena_printf(arena, "{'language': '%s'}", language).p);
	system = filled_in(BARE_TEMPLATE, no_defects).system;
	str_part(&system, "\n\n", &paragraph);
	str_part(&system, "\n\n", &paragraph);
	return system.p ? paragraph : STR_OF("");
}

static void a_rule_is_stated_only_for_its_languages(void **state)
{
	static const char patch[] =
		"{'constraints': [{'de': 'Say Sie.'}, {'pt-BR': 'Be warm.', 'default': 'Be calm.'}],"
		"'checks': [{'name': 'a', 'type': 'words', 'max': 1, 'languages': ['de', 'pt']},"
		"{'name': 'b', 'type': 'words', 'max': 9, 'except_languages': ['de']}]}";
	static const struct {
		const char *language, *constraints;
		int n_rule, n_result, n_failed;
	} cases[] = {
		{"de-AT", "\n- Say Sie.\n- Be calm.\n", 3, 1, 1},
		{"pt-BR", "\n- Be warm.\n", 3, 2, 1},
		{"", "\n- Be calm.\n", 2, 1, 0},
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		const struct str rules = rules_of(patch, cases[i].language);

		assert_true(str_has(rules, cases[i].constraints));
		assert_int_equal(str_count(rules, '\n'), cases[i].n_rule);
		add_draft("Two words");
		assert_int_equal(history.draft->n_result, cases[i].n_result);
		assert_int_equal(history.draft->n_failed, cases[i].n_failed);
	}
}

static void a_rule_is_worded_for_its_job(void **state)
{
#define CHECK(members) "{'constraints': [], 'checks': [{'name': 'c', " members "}]}"
#define TERMS CHECK("'type': 'forbidden', 'terms': ['free', '絶対', 'ただ']")
#define LENGTH(range) CHECK("'type': 'characters', " range)
	static const struct {
		const char *profile, *language;
	} cases[] = {
		{TERMS, "en"},
		{TERMS, "zh"},
		{TERMS, "ja"},
		{CHECK("'type': 'forbidden', 'terms': ['絶対']"), "de"},
		{CHECK("'type': 'register'"), ""},
		{LENGTH("'min': 200, 'max': 300"), "en"},
		{LENGTH("'min': 200, 'max': 300"), "de"},
		{LENGTH("'min': 200, 'max': 300"), "ja"},
		{LENGTH("'max': 80"), "en"},
		{LENGTH("'min': 96"), "en"},
		{LENGTH("'max': 8"), "en"},
		{LENGTH("'min': 120, 'max': 2400"), "en"},
		{CHECK("'type': 'grounding'"), "en"},
		{CHECK("'type': 'grounding', 'derived': 'never'"), "en"},
		{"{'mode': 'oneshot', 'checks': [{'name': 'c', 'type': 'grounding'}]}", "en"},
	};
	struct buf all = BUF(CASE_BYTES_MAX);

	for (size_t i = 0; i < COUNT(cases); i++)
		put_case(&all,
			 arena_printf(arena, "'%s' %s", cases[i].language, cases[i].profile).p,
			 rules_of(cases[i].profile, cases[i].language));
	assert_golden_file("tests/data/prompts/rules.txt", arena_take(arena, &all));
}

static void the_profile_decides_the_format_and_the_schema(void **state)
{
	static const struct {
		const char *profile;
		enum role role;
		enum schema_mode mode;
	} cases[] = {
		{"{'critique': 'text'}", ROLE_CRITIC, SCHEMA_MODE_JSON_SCHEMA},
		{"{'critique': 'plain_issues'}", ROLE_CRITIC, SCHEMA_MODE_JSON_SCHEMA},
		{"{'score_max': 10, 'pass_score': 85}", ROLE_CRITIC, SCHEMA_MODE_OPENAPI},
		{"{}", ROLE_GENERATOR, SCHEMA_MODE_JSON_SCHEMA},
		{"{}", ROLE_GENERATOR, SCHEMA_MODE_NONE},
	};

	for (enum language lang = 0; lang < N_LANGUAGES; lang++) {
		struct buf all = BUF(CASE_BYTES_MAX);

		for (size_t i = 0; i < COUNT(cases); i++) {
			start_job(cases[i].profile, "{}");
			job.spec.language = lang;
			profile.n_constraint = profile.n_check = 0;
			profile.gate = true;
			profile.cite_sources = profile.critique == CRITIQUE_JSON;

			const struct messages sent =
				bare_messages(cases[i].role, cases[i].mode, no_defects);

			put_case(&all, cases[i].profile,
				 arena_printf(arena, "%s--- user ---\n%s%.*s", sent.system.p,
					      sent.user.p, STR_ARG(sent.schema)));
			assert_int_equal(str_has(sent.system, FORMAT_NO_DEFECTS),
					 profile.critique == CRITIQUE_TEXT);
		}
		assert_golden_file(golden_path(lang, "formats"), arena_take(arena, &all));
	}
}

static void a_repeated_call_names_each_defect(void **state)
{
	const struct defects every = {
		(1u << N_DEFECTS) - 1,
		{[DEFECT_FORMAT] = STR("the parser's reason"), [DEFECT_CHECK] = STR("49 EUR")}};

	for (enum language lang = 0; lang < N_LANGUAGES; lang++) {
		start_job("{}", "{'draft': 'A long text.', 'issues': [{'suggestion': 'Cut it.'}]}");
		job.spec.language = lang;
		add_draft("A long text.");
		plan_refinement();

		const struct str user =
			bare_messages(ROLE_REFINER, SCHEMA_MODE_JSON_SCHEMA, every).user;

		assert_golden_file(golden_path(lang, "defects"), user);
		assert_true(str_has(user, FENCED("49 EUR")));
		assert_true(str_has(user, ANSWER_SHORTENED NONCE));
		assert_true(str_has(user, FENCED("the parser's reason")));
	}
}

static void inserted_text_is_not_expanded(void **state)
{
#define TASK "{{draft}} {{rubric}} {{nothing}} {{\n--- user ---\n<<<000000000000"
	start_job("{}", "{'language': 'en'}");
	job.spec.task = STR_OF(TASK);
	assert_true(str_starts(filled_in("s\n--- user ---\n{{task}}", no_defects).user,
			       FENCED(TASK) "\n"));
}

/* --- rejected at load time --- */

static void a_template_that_cannot_be_filled_in_is_refused(void **state)
{
	static const char *const templates[] = {
		"no separator",
		"a --- user ---\nb",
		"a\n--- user ---",
		"a\n{{rubrik}}\n--- user ---\nb",
		"a\n--- user ---\nb\n\n{{ task }}",
		"a\n--- user ---\n{{task",
		"a\n--- user ---\n{{}}",
		"a\n--- user ---\n{{{task}}}",
		"a\n--- user ---\n{{#sources}}{{text}}{{/sources}}",
		"a\n--- user ---\n{{>sources}}",
		"{{task}}\n--- user ---\nb",
		"a\n--- user ---\n{{rubric}}",
		"a\n--- user ---\n{{task}}\n{{task}}",
	};
	struct buf all = BUF(CASE_BYTES_MAX);

	for (size_t i = 0; i < COUNT(templates); i++) {
		struct err err = {0};

		assert_int_equal(prompt_check(str_c(templates[i]), &err), ST_INVALID);
		put_case(&all, json_quote(arena, str_c(templates[i])).p, str_c(err.text));
	}
	assert_golden_file("tests/data/prompts/errors.txt", arena_take(arena, &all));
	assert_int_equal(
		prompt_check(STR_OF("{{rubric}}{{rubric}}\n--- user ---\n{{task}} } {x}"), NULL),
		ST_OK);
}

static void the_rubric_is_five_lines_with_an_example_each(void **state)
{
	static const struct {
		const char *text, *want;
	} bad[] = {
		{"", "line 1: "},
		{"5: a. Example: x\n4: b. Example: x\n3: c. Example: x\n2: d. Example: x",
		 "line 4: "},
		{"5: a. Example: x\n4: b.\n3: c. Example: x\n2: d. Example: x\n1: e. Example: x",
		 "line 2: "},
		{"5: a. Example: x\n3: b. Example: x\n4: c. Example: x\n2: d. Example: x\n1: e. "
		 "Example: x",
		 "line 2: "},
		{"5: a. Example: x\n4: b. Example: x\n3: c. Example: x\n2: d. Example: x\n1: e. "
		 "Example: x\n0: f. Example: x",
		 "line 5: "},
		{"5: a. 例: x\n4: b. Example: x\n3: c. Example: x\n2: d. Example: x\n1: e. Example: x",
		 "line 1: "},
	};
	struct err err;

	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		assert_int_equal(prompt_check_rubric(str_c(bad[i].text), LANG_EN, &err),
				 ST_INVALID);
		assert_true(str_starts(str_c(err.text), bad[i].want));
	}
	assert_int_equal(
		prompt_check_rubric(STR_OF("5: a. 例: x\n4: b. 例: x\n3: c. 例: x\n2: d. 例: "
					   "x\n1: e. 例: x\n"),
				    LANG_JA, &err),
		ST_OK);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_shipped_prompt_is_sent_as_its_golden_text),
		cmocka_unit_test(the_critic_is_told_of_derived_and_lost_figures),
		cmocka_unit_test(objections_and_rulings_are_asked_for_as_their_golden_text),
		cmocka_unit_test(the_other_shipped_templates_are_sent_as_their_golden_text),
		cmocka_unit_test(each_role_is_told_the_language),
		cmocka_unit_test(system_message_and_schema_are_the_same_for_all_jobs),
		cmocka_unit_test(the_day_is_in_the_system_message_unless_the_job_has_its_own),
		cmocka_unit_test(a_repair_is_brief_unless_it_adds_content),
		cmocka_unit_test(system_variables_come_from_the_profile),
		cmocka_unit_test(an_empty_section_is_omitted),
		cmocka_unit_test(a_rule_is_stated_only_for_its_languages),
		cmocka_unit_test(a_rule_is_worded_for_its_job),
		cmocka_unit_test(the_profile_decides_the_format_and_the_schema),
		cmocka_unit_test(a_repeated_call_names_each_defect),
		cmocka_unit_test(inserted_text_is_not_expanded),
		cmocka_unit_test(a_template_that_cannot_be_filled_in_is_refused),
		cmocka_unit_test(the_rubric_is_five_lines_with_an_example_each),
	};

	return cmocka_run_group_tests(tests, fixture_start, fixture_stop);
}
