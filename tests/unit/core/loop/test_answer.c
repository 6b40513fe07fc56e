/*
 * tests/unit/core/loop/test_answer.c - responses of the kinds that small models return, as JSON and
 * between delimiters. Each must yield exactly the expected text or be rejected.
 */
#include "golden.h"
#include "history_fixture.h"

#define LETTER "Dear Ms Baker, your plan stays."
#define TASK "Tell her that her plan stays."
#define THOUGHT "THOUGHT: I must not mention the old price of 39 euros.\n\n"
#define ANALYSIS "\n\n**Analysis:**\n- I fixed the tone."
#define OURS "{'nonce': '" NONCE "', "
#define OBJECT(text) OURS "'text': '" text "'}"
#define TEXT(text) MARKED("text", "\n" text "\n")
#define JSON_FENCED(text) "<<<" NONCE "\\n" text "\\n" NONCE ">>>"
#define FIELDS "{'fields': ['subject', 'body']}"

struct row {
	const char *response;
	const char *text; /* bars separate fields or edits; "?" is no edit; NULL: rejected */
};

static struct rejection why;

static const char *read_draft(enum schema_mode mode, struct str response)
{
	const struct call call = call_of(ROLE_GENERATOR, WANT_DRAFT, mode);
	struct answer answer;

	if (!answer_read(&history, &call, response, &answer, &why))
		return NULL;
	return with_bars(answer.text, answer.field, answer.n_field);
}

static const char *read_two_edits(enum schema_mode mode, struct str response)
{
	const struct call call = call_of(ROLE_REFINER, WANT_EDITS, mode);
	struct str edit[2];

	if (!answer_read_edits(&history, &call, response, edit, COUNT(edit),
			       &(struct calculations){0}, &why))
		return NULL;
	for (size_t i = 0; i < COUNT(edit); i++)
		edit[i] = edit[i].p ? edit[i] : STR_OF("?");
	return arena_printf(arena, "%.*s|%.*s", STR_ARG(edit[0]), STR_ARG(edit[1])).p;
}

static void check(const char *(*read)(enum schema_mode, struct str), enum schema_mode mode,
		  const struct row *rows, size_t n)
{
	int n_wrong = 0;

	job.spec.task = STR_OF(TASK);
	for (const struct row *r = rows; r < rows + n; r++) {
		const char *got = read(mode, double_quoted(r->response));

		if (!got && (mode == SCHEMA_MODE_JSON_SCHEMA || mode == SCHEMA_MODE_NONE))
			golden_add_str(str_c(r->response), why.reason);
		if (got && r->text ? strcmp(got, r->text) == 0 : got == r->text)
			continue;
		print_error("%s\n  gives: %s\n", r->response, got ? got : "(nothing)");
		n_wrong++;
	}
	assert_int_equal(n_wrong, 0);
}

/* ---- drafts ---- */

static void only_the_member_is_text(void **state)
{
	static const struct row rows[] = {
		{OBJECT(LETTER), LETTER},
		{OBJECT("\\n 佐藤様\\n\\n敬具\\n"), "佐藤様\n\n敬具"},
		{THOUGHT OBJECT(LETTER), LETTER},
		{"## Revised Output\n" OBJECT(LETTER) ANALYSIS, LETTER},
		{"Here is an example:\n```json\n" OBJECT(LETTER) "\n```\nAnything else?", LETTER},
		{OURS "'reasoning': 'Be warm.', 'text': '" LETTER "', 'note': 'Done.'}", LETTER},
		{"<think>" OBJECT("Hi.") "</think>" OBJECT(LETTER), LETTER},
		{"Be warm.</think>" OBJECT(LETTER), LETTER},
		{OBJECT("<think>Be warm.</think>" LETTER), LETTER},
		{OBJECT("Certainly! Here is your plan:"), "Certainly! Here is your plan:"},
		{OBJECT("End it with </think> or }."), "End it with </think> or }."},
		{OBJECT("Use <<<EOF and your API-KEY."), "Use <<<EOF and your API-KEY."},
		{"{'text': 'Hi.', 'nonce': '" NONCE "'}", "Hi."},
		{"{'text': 'Hi.'}", NULL},
		{NONCE " {'text': 'Hi.'}", NULL},
		{"{'nonce': 'd00000000000', 'text': 'Hi.'}", NULL},
		{"{'nonce': 'c0ffee123abd', 'text': 'Hi.'}", NULL},
		{LETTER, NULL},
		{"", NULL},
		{OBJECT(" \\n　"), NULL},
		{OBJECT("..."), NULL},
		{OBJECT("<think>Be warm."), NULL},
		{OURS "'text': '" LETTER, NULL},
		{OURS "'text': null}", NULL},
		{OURS "'text': ['Hi.']}", NULL},
		{OURS "'letter': 'Hi.'}", NULL},
		{OURS "'text': 'Hi.', 'text': 'Ho.'}", NULL},
		{OURS "'type': 'object', 'properties': {'text': 'Hi.'}}", NULL},
		{"[" OBJECT(LETTER) "]", NULL},
		{OBJECT("Hi.") " or " OBJECT("Ho."), NULL},
		{"<think>" OBJECT(LETTER) "</think>", NULL},
	};

	start_job("{}", "{}");
	check(read_draft, SCHEMA_MODE_JSON_SCHEMA, rows, COUNT(rows));
	check(read_draft, SCHEMA_MODE_JSON_OBJECT, rows, COUNT(rows));
	check(read_draft, SCHEMA_MODE_OPENAPI, rows, COUNT(rows));
}

static void no_fence_stays_in_a_member(void **state)
{
	static const struct row rows[] = {
		{OBJECT(JSON_FENCED(LETTER)), LETTER},
		{OBJECT(JSON_FENCED(JSON_FENCED(LETTER))), LETTER},
		{OBJECT(LETTER "\\n" NONCE ">>>"), LETTER},
		{OBJECT(MARKED("text", LETTER)), LETTER},
		{FENCED(OBJECT(LETTER)), LETTER},
		{OBJECT("```markdown\\n# Plan\\n```"), "# Plan"},
		{OBJECT("```sql\\nselect 1;\\n```"), "```sql\nselect 1;\n```"},
		/* The system message shows the fence like this. */
		{OBJECT("<<<NONCE\\n" LETTER "\\nNONCE>>>"), LETTER},
		/* The model drops a digit of the nonce. */
		{OBJECT("<<<c0fee123abc\\n" LETTER), NULL},
		{OBJECT(LETTER "\\nc0ffee123ab>>>"), NULL},
		{OBJECT("Your code is " NONCE "."), NULL},
		{OBJECT(JSON_FENCED(LETTER) "\\nIssues:"), NULL},
		{OBJECT(JSON_FENCED(TASK)), NULL},
		{OBJECT("```\\n" JSON_FENCED(TASK) "\\n```"), NULL},
	};

	start_job("{}", "{}");
	check(read_draft, SCHEMA_MODE_JSON_SCHEMA, rows, COUNT(rows));
}

static void only_what_stands_between_the_delimiters_is_text(void **state)
{
	static const struct row rows[] = {
		{TEXT(LETTER), LETTER},
		{"Sure: " MARKED("text", LETTER), LETTER},
		{MARKED("text", "\r\nHi.\r\nBye.\r\n") "\r\n", "Hi.\r\nBye."},
		{THOUGHT TEXT(LETTER), LETTER},
		{"## Revised Output\n" TEXT(LETTER) ANALYSIS, LETTER},
		{"承知しました。\n" TEXT("佐藤様\n\n敬具") "\n以上です。", "佐藤様\n\n敬具"},
		{"<think>" TEXT("Hi.") "</think>" TEXT(LETTER), LETTER},
		{TEXT("Hi.") "\nToo short.</think>" TEXT(LETTER), LETTER},
		{"analysisBe warm.assistantfinal" TEXT(LETTER), LETTER},
		{TEXT("<think>Be warm.</think>" LETTER), LETTER},
		{TEXT("Put it in <think> and </think>."), "Put it in <think> and </think>."},
		{"I write between " MARKED("text", " and ") ".\n" TEXT(LETTER), LETTER},
		{"I start with " OPEN("text") " as asked.\n" TEXT(LETTER), LETTER},
		{"I write between " MARKED("text", " and ") ".\n" LETTER, NULL},
		{THOUGHT LETTER, NULL},
		{"I cannot help with that.", NULL},
		{TEXT(""), NULL},
		{OPEN("text") LETTER ANALYSIS, NULL},
		{THOUGHT LETTER CLOSE("text"), NULL},
		{"<text-d00000000000>" LETTER "</text-d00000000000>", NULL},
		{"<text-NONCE>" LETTER "</text-NONCE>", NULL},
		{"<think>" TEXT(LETTER), NULL},
		{TEXT("Hi.") "\nOr:\n" TEXT("Ho."), NULL},
	};

	start_job("{}", "{}");
	check(read_draft, SCHEMA_MODE_NONE, rows, COUNT(rows));
}

static void repeated_delimiters_and_fences_are_understood(void **state)
{
	static const struct row rows[] = {
		{TEXT(TEXT(LETTER)), LETTER},
		{TEXT(LETTER) "\n" TEXT(LETTER), LETTER},
		{TEXT(LETTER) ANALYSIS CLOSE("text"), LETTER},
		{TEXT(FENCED(LETTER)), LETTER},
		{FENCED(TEXT(LETTER)), LETTER},
		{FENCED(LETTER) ANALYSIS, LETTER},
		{FENCED("<think>Be warm.</think>" LETTER), LETTER},
		{"```xml\n" TEXT(LETTER) "\n```", LETTER},
		{TEXT("```\n" LETTER "\n```"), LETTER},
		{TEXT("```\na\n```\nor\n```\nb\n```"), "```\na\n```\nor\n```\nb\n```"},
		{TEXT("...") "\n" TEXT(LETTER), LETTER},
		{TEXT("...") "\n" LETTER, NULL},
		{FENCED(THOUGHT) "\n" FENCED(LETTER), NULL},
		{TEXT(FENCED(TASK)), NULL},
	};

	start_job("{}", "{}");
	check(read_draft, SCHEMA_MODE_NONE, rows, COUNT(rows));
}

static void an_echo_of_the_prompt_is_no_text(void **state)
{
	start_job("{}", "{'task': '" TASK "', 'variables': {'note': 'She pays late.'}}");
	struct messages sent = messages_of(call_of(ROLE_GENERATOR, WANT_DRAFT, SCHEMA_MODE_NONE));
	const struct str echo_and_text = arena_printf(arena, "%s" TEXT(LETTER), sent.user.p);

	assert_null(read_draft(SCHEMA_MODE_NONE, sent.user));
	assert_string_equal(read_draft(SCHEMA_MODE_NONE, echo_and_text), LETTER);
	sent = messages_of(call_of(ROLE_GENERATOR, WANT_DRAFT, SCHEMA_MODE_JSON_OBJECT));
	assert_null(read_draft(SCHEMA_MODE_JSON_OBJECT, sent.system));
}

static void a_draft_needs_each_field(void **state)
{
	static const struct row json[] = {
		{OURS "'body': '今日は\\n\\nx', 'subject': '件名', 'more': 1}", "件名|今日は\n\nx"},
		{OURS "'subject': '" JSON_FENCED("Hi") "', 'body': 'x'}", "Hi|x"},
		{OURS "'subject': 'Hi\\n" NONCE ">>>\\nbody:', 'body': 'x'}", NULL},
		{OURS "'subject': 'Hi'}", NULL},
		{OURS "'subject': '', 'body': 'x'}", NULL},
		{OBJECT(LETTER), NULL},
	};
	static const struct row delimiters[] = {
		{MARKED("subject", "Hi") MARKED("body", "x"), "Hi|x"},
		{MARKED("body", "x") "\nAnd the subject:\n" MARKED("subject", "Hi"), "Hi|x"},
		{"subject:\n" FENCED("Hi") "\nbody:\n" FENCED("x"), "Hi|x"},
		{"body:\n" FENCED("x") "\nsubject:\n" FENCED("Hi"), NULL},
		{MARKED("subject", "Hi\n" MARKED("body", "x")), NULL},
		{MARKED("subject", "Hi") "\n" LETTER, NULL},
		{"Subject: Hi\n\n" LETTER, NULL},
	};

	start_job(FIELDS, "{}");
	check(read_draft, SCHEMA_MODE_JSON_SCHEMA, json, COUNT(json));
	check(read_draft, SCHEMA_MODE_NONE, delimiters, COUNT(delimiters));
}

static int64_t confidence_of(enum schema_mode mode, const char *number)
{
	const struct call call = call_of(ROLE_GENERATOR, WANT_DRAFT, mode);
	struct str response = arena_printf(arena, OURS "'text': 'Hi.', 'confidence': %s}", number);
	struct answer answer;

	if (mode == SCHEMA_MODE_NONE)
		response = arena_printf(arena, TEXT("Hi.") MARKED("confidence", "%s"), number);
	assert_true(answer_read(&history, &call, double_quoted(response.p), &answer,
				&(struct rejection){0}));
	assert_string_equal(answer.text.p, "Hi.");
	return answer.confidence_permille;
}

static void confidence_is_a_number_from_0_to_1(void **state)
{
	static const struct {
		const char *number;
		int64_t permille;
	} rows[] = {{"0", 0},	{"1", 1000},  {"0.9", 900},  {"0.8999", 899},
		    {"95", -1}, {"-0.1", -1}, {"'0.9'", -1}, {"true", -1}};

	start_job("{'gate_permille': 900}", "{}");
	for (size_t i = 0; i < COUNT(rows); i++) {
		assert_int_equal(confidence_of(SCHEMA_MODE_NONE, rows[i].number), rows[i].permille);
		assert_int_equal(confidence_of(SCHEMA_MODE_JSON_SCHEMA, rows[i].number),
				 rows[i].permille);
	}
	assert_int_equal(confidence_of(SCHEMA_MODE_NONE, "1 of 10"), -1);
	start_job("{}", "{}");
	assert_int_equal(confidence_of(SCHEMA_MODE_JSON_SCHEMA, "1"), -1);
}

static void a_calculation_is_read_in_each_form(void **state)
{
	static const struct {
		const char *given, *expected;
	} rows[] = {
		{"['$40 = a - b', '3 = c']", "$40:a - b;3:c;"},
		{"['$40=a-b']", "$40:a-b;"},
		{"['a - b = $40', 'next Friday(c) = May 7']", "$40:a - b;May 7:next Friday(c);"},
		{"['($40) = a - b', '-5% = c']", "($40):a - b;-5%:c;"},
		{"'$40 = a - b\\n3 = c'", "$40:a - b;3:c;"},
		{"['none', '= a', '$40 =', 7, null, ['3 = c']]", ""},
	};

	start_job("{}", "{'checks': [{'type': 'grounding'}]}");
	for (size_t i = 0; i < COUNT(rows); i++) {
		const struct call call =
			call_of(ROLE_GENERATOR, WANT_DRAFT, SCHEMA_MODE_JSON_SCHEMA);
		const struct str response = arena_printf(
			arena, OURS "'calculations': %s, 'text': 'Hi.'}", rows[i].given);
		struct answer answer;
		const char *found = "";

		assert_true(answer_read(&history, &call, double_quoted(response.p), &answer,
					&(struct rejection){0}));
		for (int k = 0; k < answer.calculations.n; k++) {
			const struct calculation *c = &answer.calculations.item[k];

			found = arena_printf(arena, "%s%s:%s;", found, c->figure.p, c->formula.p).p;
		}
		assert_string_equal(found, rows[i].expected);
	}
}

/* ---- edits ---- */

#define EDIT(span, text) "{'span': " #span ", 'text': '" text "'}"
#define EDITS(list) OURS "'edits': [" list "]}"

static void start_refinement(void)
{
	start_job("{}", "{}");
	add_draft("It is red and big.");
	add_critique((struct remark[REMARKS_MAX]){{"red"}, {"big"}});
	plan_refinement();
}

static void edits_in_json_go_by_their_numbers(void **state)
{
	static const struct row rows[] = {
		{EDITS(EDIT(2, "b") "," EDIT(1, "a")), "a|b"},
		{THOUGHT EDITS(EDIT(1, "a") "," EDIT(2, "")) ANALYSIS, "a|"},
		{EDITS(EDIT(2, "b")), "?|b"},
		{EDITS(""), "?|?"},
		{EDITS(EDIT(1, "a") "," EDIT(1, "a")), "a|?"},
		{EDITS(EDIT(1, "a") "," EDIT(1, "") "," EDIT(1, "a")), "?|?"},
		{EDITS(EDIT(1, "a") "," EDIT(2, "b") "," EDIT(3, "10% off")), "a|b"},
		{EDITS(EDIT(0, "a") "," EDIT(1, "b")), NULL},
		{EDITS(EDIT(1, MARKED("1", "a"))), "a|?"},
		{EDITS(EDIT(1, "It is " MARKED("1", "a") " and big.")), "a|?"},
		{EDITS(EDIT(1, JSON_FENCED("a"))), "a|?"},
		/* The system message shows the delimiters like this. */
		{EDITS(EDIT(1, "<1-NONCE>a</1-NONCE>")), "a|?"},
		{EDITS(EDIT(1, MARKED("2", "b"))), "?|?"},
		{EDITS(EDIT(1, JSON_FENCED(TASK))), "?|?"},
		{EDITS(EDIT(1, "...")), "?|?"},
		{EDITS(EDIT(1, "<think>Which color?")), "?|?"},
		{EDITS("{'span': 1, 'text': null}"), NULL},
		{EDITS("{'text': 'a'}"), NULL},
		{EDITS("'a', 'b'"), NULL},
		{"{'edits': [" EDIT(1, "a") "]}", NULL},
		{"{'nonce': 'd00000000000', 'edits': [" EDIT(1, "a") "]}", NULL},
		{OBJECT("It is a and b."), NULL},
	};

	start_refinement();
	check(read_two_edits, SCHEMA_MODE_JSON_SCHEMA, rows, COUNT(rows));
}

static void edits_between_delimiters_go_by_their_numbers(void **state)
{
	static const struct row rows[] = {
		{MARKED("2", "\nb\n") "\n" MARKED("1", "a"), "a|b"},
		{THOUGHT MARKED("1", "a") MARKED("2", "") ANALYSIS, "a|"},
		{FENCED("Now " MARKED("1", "a") " and " MARKED("2", "b") ", 10% off!"), "a|b"},
		{"<think>" MARKED("1", "x") "</think>" MARKED("1", "a"), "a|?"},
		{MARKED("1", "...") MARKED("2", "...") MARKED("1", "a"), "a|?"},
		{MARKED("1", MARKED("1", "a")) MARKED("12", "b"), "a|?"},
		{MARKED("1", "a") MARKED("1", "x") MARKED("2", "b"), "?|b"},
		{OPEN("1") "a\n" MARKED("2", "b"), "?|b"},
		{OPEN("1") "a" CLOSE("2"), NULL},
		{"<1-d00000000000>a</1-d00000000000>", NULL},
		{"It is a and b.", NULL},
	};

	start_refinement();
	check(read_two_edits, SCHEMA_MODE_NONE, rows, COUNT(rows));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_the_member_is_text),
		cmocka_unit_test(no_fence_stays_in_a_member),
		cmocka_unit_test(only_what_stands_between_the_delimiters_is_text),
		cmocka_unit_test(repeated_delimiters_and_fences_are_understood),
		cmocka_unit_test(an_echo_of_the_prompt_is_no_text),
		cmocka_unit_test(a_draft_needs_each_field),
		cmocka_unit_test(confidence_is_a_number_from_0_to_1),
		cmocka_unit_test(a_calculation_is_read_in_each_form),
		cmocka_unit_test(edits_in_json_go_by_their_numbers),
		cmocka_unit_test(edits_between_delimiters_go_by_their_numbers),
	};

	return cmocka_run_group_tests(tests, fixture_start, fixture_stop);
}
