/*
 * tests/unit/core/loop/test_prompt_shipped.c - the prompts of every shipped profile, for each role
 * and in several languages. Run it with PRINT=1 to read them.
 */
#include "base/os/file.h"
#include "base/text/text.h"
#include "core/loop/prompt.h"
#include "core/loop/refine/repair.h"
#include "io/config/profiles.h"

#include "../../../lib/loop_case.h"
#include "golden.h"
#include "history_fixture.h"

#include <ctype.h>
#include <glob.h>

/* Two lines that share this many bytes, about five words, are taken to state the same rule. */
enum { SAME_RULE_BYTES = 30 };

static const char *const languages[] = {"en", "ja", "de", ""};

enum request { DRAFT, REPAIR, CRITIQUE, REFINEMENT, N_REQUESTS };
static const char *const request_names[] = {"draft", "repair", "critique", "refinement"};

static struct profiles *profiles;
static struct str schema; /* of the prompt that was rendered last */

/* Adds what precedes @request to the history, and returns its call. */
static struct call reach(enum request request)
{
	static const struct remark remark[REMARKS_MAX] = {{"Monday", "It is Tuesday."}};

	if (request == DRAFT)
		return call_of(ROLE_GENERATOR, WANT_DRAFT, SCHEMA_MODE_JSON_SCHEMA);
	add_draft(profile.n_field == 2 ? "Hello|It is Monday, [Name]." : "It is Monday, [Name].");
	if (request == REPAIR) {
		history.refinement = repair_plan(&history, history.draft);
	} else {
		/* The critic sees only drafts that pass their checks. */
		history.draft->n_result = history.draft->n_failed = history.draft->n_hard_failed =
			0;
		if (request == CRITIQUE)
			return call_of(ROLE_CRITIC, WANT_CRITIQUE, SCHEMA_MODE_JSON_SCHEMA);
		add_critique(remark);
		plan_refinement();
	}

	struct call call =
		call_of(ROLE_REFINER, history.refinement->whole ? WANT_DRAFT : WANT_EDITS,
			SCHEMA_MODE_JSON_SCHEMA);

	call.is_repair = request == REPAIR;
	return call;
}

static const char *samples_path(const struct profile *shipped)
{
	return arena_printf(arena, "config/profiles/%s/jobs.jsonl", shipped->name.p).p;
}

/* Skips profiles without sample jobs, such as the one that a reader of the README adds. */
static const struct profile *shipped_at(int no)
{
	const struct profile *found;

	for (int i = 0; (found = profiles_at(profiles, i)); i++)
		if (file_modified_ms(samples_path(found)) && no-- == 0)
			break;
	return found;
}

/* Starts the profile's first sample job, and returns the prompt of @request as one text. */
static struct str render(const struct profile *shipped, const char *language, enum request request)
{
	struct str lines = case_file(arena, samples_path(shipped)), sample;

	assert_true(str_part(&lines, "\n", &sample));
	sample = case_patch(arena, sample,
			    arena_printf(arena,
					 "{\"profile\": \"%s\", \"language\": \"%s\", "
					 "\"submission_day\": \"2026-12-14\"}",
					 shipped->name.p, language));
	profile = *shipped;
	job = *case_job(arena, &profile, sample);
	history = (struct history){.arena = arena, .job = &job, .profile = &profile};

	const struct messages sent = messages_of(reach(request));

	schema = sent.schema;
	return arena_printf(arena, "%s--- user ---\n%s", sent.system.p, sent.user.p);
}

static void for_each_prompt(void (*test)(struct str, enum request))
{
	const struct profile *shipped;

	assert_non_null(shipped_at(0));
	for (int i = 0; (shipped = shipped_at(i)); i++)
		for (size_t l = 0; l < COUNT(languages); l++)
			for (enum request request = 0; request < N_REQUESTS; request++)
				test(render(shipped, languages[l], request), request);
}

static void print(struct str prompt, enum request request)
{
	printf("=== %s %.*s %s: %zu bytes\n%s\n", profile.name.p, STR_ARG(job.spec.locale),
	       request_names[request], prompt.n, prompt.p);
}

/* Returns @text without the parts from @open to @close. */
static struct str without(struct str text, const char *open, const char *close)
{
	struct buf out = BUF(PROMPT_BYTES_MAX);

	for (struct str part; str_part(&text, open, &part); str_part(&text, close, &part))
		buf_str(&out, part);
	return arena_take(arena, &out);
}

/* Names of members and categories are single words, so two in a row are a sign of a sentence. */
static void assert_no_english(struct str text)
{
	text = without(text, "JSON Schema: ", "\n");
	for (size_t i = 2; i + 2 < text.n; i++)
		if (text.p[i] == ' ' && isalpha((uint8_t)text.p[i - 2]) &&
		    isalpha((uint8_t)text.p[i - 1]) && isalpha((uint8_t)text.p[i + 1]))
			fail_msg("English at byte %zu:\n%s", i, text.p);
}

static void is_in_one_language(struct str prompt, enum request request)
{
	int32_t c;

	if (job.spec.language == LANG_JA) {
		/* The samples have English data in fences, and rules quote English terms. */
		prompt = without(prompt, "<<<" NONCE, NONCE ">>>");
		prompt = without(prompt, "<template ", "</template>");
		assert_no_english(without(prompt, "「", "」"));
		return;
	}
	for (size_t at = 0; (c = text_next(prompt, &at)) >= 0;)
		if (text_script(c) & (SCRIPT_HAN | SCRIPT_KANA | SCRIPT_CJK_COMMON))
			fail_msg("Japanese at byte %zu:\n%s", at, prompt.p);
}

static void has_no_empty_section(struct str prompt, enum request request)
{
	static const char *const empty[] = {":\n\n", "\n\n\n", ": \n", "\n- \n", FENCED("")};

	for (size_t i = 0; i < COUNT(empty); i++)
		if (str_has(prompt, empty[i]))
			fail_msg("\"%s\" in:\n%s", empty[i], prompt.p);
}

/* The job's data may repeat itself, so this compares only the lines of the system message. */
static void says_nothing_twice(struct str prompt, enum request request)
{
	struct str rest = str_sub(prompt, 0, (size_t)str_find(prompt, STR_OF("--- user"), 0)), line;

	while (str_part(&rest, "\n", &line) && rest.p) {
		/* Two lists of terms may have the same introduction. */
		const int64_t list = str_find(line, STR_OF(": 「"), 0);

		for (size_t at = list < 0 ? 0 : (size_t)list; at + SAME_RULE_BYTES <= line.n;
		     at++) {
			const struct str words = str_sub(line, at, SAME_RULE_BYTES);

			if (str_find(rest, words, 0) >= 0)
				fail_msg("\"%.*s\" is said twice:\n%s", STR_ARG(words), prompt.p);
		}
	}
}

static void a_prompt_uses_only_its_language(void **state)
{
	for_each_prompt(is_in_one_language);
}

/* This covers the sections that no sample reaches, and our own words inside the fences. */
static void no_japanese_template_has_english(void **state)
{
	glob_t files;

	assert_int_equal(glob("config/prompts/ja/*", 0, NULL, &files), 0);
	assert_int_equal(glob("config/prompts/builtin/ja/*", GLOB_APPEND, NULL, &files), 0);
	assert_int_equal(glob("config/prompts/builtin/*.txt", GLOB_APPEND, NULL, &files), 0);
	for (size_t i = 0; i < files.gl_pathc; i++) {
		const struct str text = without(case_file(arena, files.gl_pathv[i]), "{{", "}}");

		if (!strstr(files.gl_pathv[i], "/probe.txt")) /* which is for no job */
			assert_no_english(without(text, "<template ", ">"));
	}
	globfree(&files);
}

/* This profile has an output template and most kinds of rules, of which each role sees some. */
static void a_reminder_is_sent_as_its_golden_text(void **state)
{
	const struct profile *shipped;

	for (int i = 0; (shipped = shipped_at(i)); i++)
		if (str_is(shipped->name, "payment-reminder"))
			break;
	assert_non_null(shipped);
	for (enum language lang = 0; lang < N_LANGUAGES; lang++) {
		const char *name = language_names[lang];
		struct buf all = BUF(PROMPT_BYTES_MAX);

		for (enum request request = 0; request < N_REQUESTS; request++)
			buf_printf(&all, "=== %s\n%s\n", request_names[request],
				   render(shipped, name, request).p);
		assert_golden_file(
			arena_printf(arena, "tests/data/prompts/%s-reminder.txt", name).p,
			arena_take(arena, &all));
	}
}

static void has_no_recipient_if_a_document(struct str prompt, enum request request)
{
	static const char *const words[] = {"recipient", "受取人", "do_not_send"};

	for (size_t i = 0; str_is(profile.name, "document") && i < COUNT(words); i++)
		if (str_has(prompt, words[i]))
			fail_msg("\"%s\" in:\n%s", words[i], prompt.p);
}

static void a_document_has_no_recipient(void **state)
{
	for_each_prompt(has_no_recipient_if_a_document);
}

/* The files cover every role, and also the retries and failed checks that no sample reaches. */
static void no_template_assumes_an_email_or_a_payment(void **state)
{
	static const char *const words[] = {"recipient", "mail",   "customer", "pay",	 "paid",
					    "invoice",	 "受取人", "宛",       "メール", "顧客",
					    "お客様",	 "支払",   "請求",     "返金"};
	glob_t files;

	assert_int_equal(glob("config/prompts/*/*.txt", 0, NULL, &files), 0);
	assert_int_equal(glob("config/prompts/builtin/*/*", GLOB_APPEND, NULL, &files), 0);
	assert_int_equal(glob("src/core/check/catalog/*.txt", GLOB_APPEND, NULL, &files), 0);
	for (size_t i = 0; i < files.gl_pathc; i++) {
		const struct str text = text_lower(arena, case_file(arena, files.gl_pathv[i]));

		for (size_t k = 0; k < COUNT(words); k++)
			if (str_has(text, words[k]))
				fail_msg("\"%s\" in %s", words[k], files.gl_pathv[i]);
	}
	globfree(&files);
}

static void has_examples_if_it_drafts_a_reminder(struct str prompt, enum request request)
{
	assert_int_equal(str_has(prompt, job.spec.language == LANG_JA ? "死亡" : "recipient died"),
			 request == DRAFT && str_is(profile.name, "payment-reminder"));
}

static void only_the_generator_sees_a_referral_rule(void **state)
{
	for_each_prompt(has_examples_if_it_drafts_a_reminder);
}

static void a_writer_hears_of_proposals_only_in_a_document(void **state)
{
	const struct profile *shipped;

	for (int i = 0; (shipped = shipped_at(i)); i++) {
		const bool is_document = str_is(shipped->name, "document");

		assert_int_equal(str_has(render(shipped, "en", DRAFT), "= proposed"), is_document);
		assert_int_equal(str_has(render(shipped, "ja", DRAFT), "= 提案"), is_document);
	}
}

static void has_no_formulas_if_computed(struct str prompt, enum request request)
{
	static const char *const words[] = {"formula", "calculat", "comput", "計算"};
	const struct str all = text_lower(arena, arena_printf(arena, "%s%s", prompt.p, schema.p));

	for (size_t i = 0; profile.has_formulas && i < COUNT(words); i++)
		if (str_has(all, words[i]))
			fail_msg("\"%s\" in:\n%s", words[i], all.p);
}

static void a_profile_that_computes_has_no_word_about_formulas(void **state)
{
	for_each_prompt(has_no_formulas_if_computed);
}

static void no_section_is_empty(void **state)
{
	for_each_prompt(has_no_empty_section);
}

static void no_rule_is_stated_twice(void **state)
{
	for_each_prompt(says_nothing_twice);
}

static int set_up(void **state)
{
	static struct settings settings;
	struct diagnostics errors = {.report = NULL};

	fixture_start(state);
	assert_true(settings_read(arena, "config/draftmill.yaml", NULL, 0, &settings, &errors));
	profiles = profiles_open(&settings, NULL, &errors);
	assert_non_null(profiles);
	if (getenv("PRINT"))
		for_each_prompt(print);
	return 0;
}

static int tear_down(void **state)
{
	profiles_free(profiles);
	return fixture_stop(state);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_prompt_uses_only_its_language),
		cmocka_unit_test(no_japanese_template_has_english),
		cmocka_unit_test(a_reminder_is_sent_as_its_golden_text),
		cmocka_unit_test(a_document_has_no_recipient),
		cmocka_unit_test(no_template_assumes_an_email_or_a_payment),
		cmocka_unit_test(only_the_generator_sees_a_referral_rule),
		cmocka_unit_test(a_writer_hears_of_proposals_only_in_a_document),
		cmocka_unit_test(a_profile_that_computes_has_no_word_about_formulas),
		cmocka_unit_test(no_section_is_empty),
		cmocka_unit_test(no_rule_is_stated_twice),
	};

	return cmocka_run_group_tests(tests, set_up, tear_down);
}
