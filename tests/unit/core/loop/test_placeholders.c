/*
 * tests/unit/core/loop/test_placeholders.c - how the job, the profile and the place in a draft
 * decide whether `no_placeholders` passes a bracket. tests/data/checks/ has the cases that need
 * only a text.
 */
#include "common.h"
#include "history_fixture.h"

#include "base/core/array.h"
#include "core/loop/failed_checks.h"

#define CHECK "'checks': [{'type': 'no_placeholders'}]"
#define MARKDOWN "{'format': 'markdown', " CHECK "}"
#define EMAIL "{'fields': ['subject', 'body'], " CHECK "}"
#define EMAIL_WITH_SUBJECT_CHECK                                                                   \
	"{'fields': ['subject', 'body'],"                                                          \
	" 'checks': [{'type': 'no_placeholders', 'field': 'subject'}]}"

/* A ¦ separates the fields of @text. @expected is the first span that fails, or "passes". */
static void assert_marked(const char *text, const char *expected)
{
	struct str rest = str_c(text), part[FIELDS_MAX];
	struct answer draft;

	for (int n = 0; str_part(&rest, "¦", &part[n]);)
		n++;
	answer_join(arena, &profile, part, &draft);

	const struct failed_checks all = failed_checks_of(arena, &profile, &job, &draft);
	const struct str marked =
		all.n ? span_text(draft.text, all.failed->span[0]) : STR_OF("passes");

	if (!str_is(marked, expected))
		fail_msg("%s: %.*s", text, STR_ARG(marked));
}

static void assert_all_marked(const char *const (*cases)[2], size_t n)
{
	for (size_t i = 0; i < n; i++)
		assert_marked(cases[i][0], cases[i][1]);
}

static void what_a_person_has_written_passes(void **state)
{
	static const char *const cases[][2] = {
		{"[Allowed] [Task] [Pro] [Log] [Own rule] [Rule] [Footer] [Required]", "passes"},
		{"As I said, [see attachment].", "passes"},
		{"It is $X or X% (insert date).", "passes"},

		{"[pro]", "[pro]"},
		{"［Pro］", "［Pro］"},
		{"[Gold]", "[Gold]"}, /* the data has it without brackets */
		{"It is $Y.", "$Y"},

		/* These are certain, whoever wrote them. */
		{"Dear [Your Name].", "[Your Name]"},
		{"Call [REDACTED].", "[REDACTED]"},
		{"Hallo [Vorname],\nwillkommen", "[Vorname]"},
		{"弊社は[会社名]です。", "[会社名]"},
		{"Hi [firstName]!", "[firstName]"},
		{"It is [date TBD].", "TBD"},
	};

	start_job("{'checks': [{'type': 'no_placeholders', 'allow': ['[Allowed]']},"
		  " {'type': 'must_include', 'values': ['[Required]'], 'languages': ['fr']}],"
		  " 'constraints': ['Say [Rule].'], 'template': {'text': '{{text}} [Footer]'}}",
		  "{'task': 'Say [Task], $X or X% (insert date).', 'constraints': ['[Own rule]'],"
		  " 'variables': {'product': 'Widget [Pro]', 'plan': 'Gold'},"
		  " 'sources': [{'id': 'S1', 'text': '[Log] [REDACTED] [Vorname] [会社名]'}],"
		  " 'draft': 'Hi [Your Name] [firstName], [see attachment] [date TBD]'}");
	assert_all_marked(cases, ARRAY_LEN(cases));
}

static void a_later_round_does_not_trust_its_draft_or_its_notes(void **state)
{
	static const char payload[] =
		"{\"profile\": \"letter\", \"task\": \"Write.\", \"submitted_draft\": \"[Own]\","
		" \"draft\": \"[Own] [Model]\", \"issues\": [\"Fill in [Model].\"]}";
	const uint8_t salt[JOB_SALT_BYTES] = {0};
	const struct stored_job stored = {STR(payload), STR("{}"),  STR(""),
					  STR("j"),	.round = 1, .salt = salt};
	struct err err;

	start_job("{" CHECK "}", "{}");
	assert_true(job_restore(arena, &stored, &profile, &job, &err));
	assert_marked("[Own] [Model]", "[Model]");
}

static void a_given_bracket_may_be_repeated_without_limit(void **state)
{
	static char source[400 << 10], text[7 * 1000 + 1];

	memset(source, 'a', sizeof(source) - 1);
	for (size_t i = 0; i < sizeof(text) - 1; i++)
		text[i] = "[Beta] "[i % 7];
	start_job("{" CHECK "}", "{'task': 'Describe [Beta].'}");
	job.spec.sources = &(struct source){STR("S1"), .text = str_c(source)};
	job.spec.n_source = 1;
	assert_marked(text, "passes");
}

static void a_prompt_is_the_profiles_own_text(void **state)
{
	start_job("{" CHECK "}", "{}");
	assert_marked("Thank you. [Automated message]", "[Automated message]");
	profile.prompt[LANG_EN][ROLE_GENERATOR] = STR_OF("End with [Automated message].");
	assert_marked("Thank you. [Automated message]", "passes");
}

static void only_an_ascii_word_can_have_an_index(void **state)
{
	start_job("{" CHECK "}", "{}");
	assert_marked("staff[manager]", "passes");
	assert_marked("担当者[manager]まで", "[manager]");
}

static void a_subject_may_begin_with_a_tag(void **state)
{
	static const char *const cases[][2] = {
		{"[Action required] Update your card¦Hello.", "passes"},
		{"[Acme]: 3 new invoices¦Hello.", "passes"},
		{"［重要］お支払いのお願い¦Hello.", "passes"},
		{"[공지]서비스 점검 안내¦Hello.", "passes"},
		{"[Acme] #1234¦Hello.", "passes"},

		{"[Subject line]¦Hello.", "[Subject line]"},
		{"[Subject line] 🎉¦Hello.", "[Subject line]"},
		{"Update your [Brand] card¦Hello.", "[Brand]"},
		{"[Acme] [Topic] is here¦Hello.", "[Topic]"},
		{"[Acme][Topic] is here¦Hello.", "[Topic]"},
		{"[Vorname], Ihr Angebot¦Hello.", "[Vorname]"},
		{"[商品]のご案内¦Hello.", "[商品]"},
		{"[이름]님을 위한 소식¦Hello.", "[이름]"},
		{"[Company Name] Update your card¦Hello.", "[Company Name]"},
	};
	static const char *const profiles[] = {
		EMAIL,
		"{'format': 'markdown', 'fields': ['subject', 'body'], " CHECK "}",
		EMAIL_WITH_SUBJECT_CHECK,
	};

	for (size_t i = 0; i < ARRAY_LEN(profiles); i++) {
		start_job(profiles[i], "{}");
		assert_all_marked(cases, ARRAY_LEN(cases));
	}
	start_job(EMAIL, "{}");
	assert_marked("Hello¦[Action required] Update your card", "[Action required]");
	start_job("{'fields': ['title', 'body'], " CHECK "}", "{}");
	assert_marked("[Action required] Update your card¦Hello.", "[Action required]");
}

static void markdown_is_read_as_it_is_parsed(void **state)
{
	static const char *const cases[][2] = {
		{"[A link](https://a.example), [another][B] and [b].\n\n[b]: guide.md", "passes"},
		{"> [!NOTE]\n> Text[^a].\n\n- [x] Done\n  - [X] Paid\n\n[^a]: Note", "passes"},
		{"Run `cmd [options] $X`.\n\n    [section]\n\n```\n[a b]: c\n```", "passes"},
		{"> [Acme] delivered on time.", "passes"},
		{"> We told [the board] on Monday.", "passes"},
		{"It is \\[**Beta**\\] and [Pro].", "passes"},

		{"Use **[Discount Code]**.", "[Discount Code]"},
		{"Use \\[Discount Code\\].", "\\[Discount Code\\]"},
		{"Use [the `SAVE` code].", "[the `SAVE` code]"},
		{"| Owner |\n|---|\n| [Team] |", "[Team]"},
		{"[another][b] has no definition", "[another]"},
		{"[Feature 1]: faster exports", "[Feature 1]"},
		{"Text.\n\n- [Feature 1]: faster", "[Feature 1]"}, /* hidden, as a definition */
		{"> Use the code [Discount Code] at checkout.", "[Discount Code]"},
	};

	start_job("{'format': 'markdown', " CHECK ", 'constraints': ['\\\\[**Beta**\\\\]']}",
		  "{'variables': {'product': '[Pro]'}}");
	assert_all_marked(cases, ARRAY_LEN(cases));
}

static void a_program_fails_only_for_a_mask(void **state)
{
	static const char *const cases[][2] = {
		{"```python\nprint(f\"Found {target}\")  # TBD\n```", "passes"},
		{"~~~Bash title=a\necho ${HOME} <your name>\n~~~", "passes"},
		{"- ```latex\n  \\usepackage{geometry}\n  ```", "passes"},
		{"```c++:main.cpp\nx = NaN; // [Your Name]\n```", "passes"},

		{"```python\nkey = \"[REDACTED]\"\n```", "[REDACTED]"},
		{"```sh\nKEY=${REDACTED}\n```", "{REDACTED}"},
		{"```sh\nmail <EMAIL_REDACTED>\n```", "<EMAIL_REDACTED>"},
		{"```sh\nKEY=████\n```", "████"},
		{"```python\nx = 1\n```\n\nHi {name}, `{id}`", "{name}"},
		{"```python\nx = 1\n```\n\n`{id}`", "{id}"},
		{"```python\nx = 1\n```\n\n```\n{id}\n```", "{id}"},
		{"```text\nDear [Your Name],\n```", "[Your Name]"},
		{"```markdown\nDear {{name}},\n```", "{{name}}"},
		{"```email\nDear {{name}},\n```", "{{name}}"},
	};

	start_job(MARKDOWN, "{}");
	assert_all_marked(cases, ARRAY_LEN(cases));
	start_job("{" CHECK "}", "{}");
	assert_marked("```python\nprint(f\"Found {target}\")\n```", "{target}");
	assert_marked("Use `[Discount Code]`.", "[Discount Code]");
}

/* ---- the messages ---- */

#define DATA                                                                                       \
	"{'task': 'Give the Discount Code.', 'constraints': ['Name the Venue.'],"                  \
	" 'variables': {'plan': 'Gold Plus', 'note': 'Saved in Drafts2. Then insert date TBD.'},"  \
	" 'sources': [{'id': 'FAQ-2', 'title': 'Billing', 'text': 'Saves use the Save button.'},"  \
	" {'id': 'S2', 'text': 'ログイン後、設定画面で署名を選び、OKボタンを押す。'}]}"

static const struct check_result *result_for(const char *text)
{
	struct checked checked = {.scratch = arena, .text = str_c(text)};
	const struct span whole = span_of(checked.text, checked.text);
	struct check_result *result = arena_alloc(arena, sizeof(*result));

	if (profile.format == OUTPUT_MARKDOWN)
		checked.markdown = (struct markdown_parts){&whole, 1};
	check_run(arena, profile.check, &job.spec, &checked, result);
	if (result->status != CHECK_FAILED)
		fail_msg("%s does not fail", text);
	return result;
}

static void assert_message(const char *text, enum message_id expected)
{
	const struct check_result *result = result_for(text);

	if (result->n_message != 1 || result->message[0].id != expected)
		fail_msg("%s: %s", text, result->instruction.p);
}

static void a_repair_may_keep_words_that_the_data_has(void **state)
{
	static const char *const kept[] = {
		"Click [Save].", "Click ［Save］.", "Click [ Save ].",	"See [Billing].",
		"Get [Gold].",	 "[設定]を開く",    "[ログイン]を押す", "［OK］を押す",
	};
	static const char *const others[] = {
		/* The data has them only in another case, or as a part of a word. */
		"Click [save].",
		"Click [Sav].",
		"Open [Drafts].",
		"[ログ]を開く",
		"[名]を選ぶ",
		/* Only the task, a constraint, a variable's name or a source's id has them. */
		"Use [Discount Code].",
		"Come to [Venue].",
		"Get [plan].",
		"See [FAQ].",
		/* These are placeholders without their brackets too. */
		"Come on (insert date).",
		"Come on [date].",
		"Come on [date TBD].",
	};

	start_job("{" CHECK "}", DATA);
	for (size_t i = 0; i < ARRAY_LEN(kept); i++)
		assert_message(kept[i], MSG_bracketed_data);
	for (size_t i = 0; i < ARRAY_LEN(others); i++)
		assert_message(others[i], MSG_placeholder);

	start_job(MARKDOWN, DATA);
	assert_message("Click **[Save]**, \\[Save\\] or [*Save*].", MSG_bracketed_data);
}

static void assert_own_instructions(const char *text, const char *const *each, size_t n)
{
	const struct texts own = result_for(text)->span_instructions;

	assert_int_equal(own.n, n);
	for (size_t i = 0; i < n; i++)
		assert_string_equal(own.text[i].p, result_for(each[i])->instruction.p);
}

static void each_placeholder_has_its_own_instruction(void **state)
{
	static const char *const each[] = {"[save]", "[Save]", "{{a}}", "［Save］", "$X"};

	start_job("{" CHECK "}", DATA);
	assert_own_instructions("[save], [Save], {{a}}, ［Save］, $X", each, ARRAY_LEN(each));
	start_job(MARKDOWN, DATA);
	assert_own_instructions("\\[save\\], [**Save**], {{a}}, *［Save］*, $X", each,
				ARRAY_LEN(each));
}

static void an_instruction_reveals_nothing_of_a_private_value(void **state)
{
	start_job("{" CHECK ", 'variables': [{'name': 'word', 'type': 'string', 'private': true}]}",
		  "{'variables': {'word': 'Blue Heron'},"
		  " 'sources': [{'id': 'S1', 'text': 'Say Blue Heron, and click Save.'}]}");
	assert_message("Say [Heron].", MSG_placeholder);
	assert_message("Click [Save].", MSG_bracketed_data);
}

static void the_search_for_words_is_limited_and_changes_no_result(void **state)
{
	static char source[1 << 20] = "Save";
	struct checked checked = {.scratch = arena, .text = STR("Click [Save].")};
	struct check_result result;
	size_t n_runs = 0;

	memset(source + strlen("Save"), ' ', sizeof(source) - sizeof("Save"));
	start_job("{" CHECK "}", "{}");
	job.spec.sources = &(struct source){STR("S1"), .text = str_c(source)};
	job.spec.n_source = 1;
	do {
		check_run(arena, profile.check, &job.spec, &checked, &result);
		assert_in_range(++n_runs, 1, 100);
	} while (result.message[0].id == MSG_bracketed_data);

	/* Only the search for "[Save]" with its brackets counts toward the limit of all checks. */
	assert_true(n_runs > 1);
	assert_int_equal(checked.usage.searched_bytes, n_runs * checked.evidence->search_bytes);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(what_a_person_has_written_passes),
		cmocka_unit_test(a_later_round_does_not_trust_its_draft_or_its_notes),
		cmocka_unit_test(a_given_bracket_may_be_repeated_without_limit),
		cmocka_unit_test(a_prompt_is_the_profiles_own_text),
		cmocka_unit_test(only_an_ascii_word_can_have_an_index),
		cmocka_unit_test(a_subject_may_begin_with_a_tag),
		cmocka_unit_test(markdown_is_read_as_it_is_parsed),
		cmocka_unit_test(a_program_fails_only_for_a_mask),
		cmocka_unit_test(a_repair_may_keep_words_that_the_data_has),
		cmocka_unit_test(each_placeholder_has_its_own_instruction),
		cmocka_unit_test(an_instruction_reveals_nothing_of_a_private_value),
		cmocka_unit_test(the_search_for_words_is_limited_and_changes_no_result),
	};

	return cmocka_run_group_tests(tests, fixture_start, fixture_stop);
}
