/*
 * tests/unit/core/check/test_markdown_checks.c - checks read what a reader gets from Markdown, and
 * a draft cannot change its template.
 */
#include "common.h"
#include "history_fixture.h"

#include "base/core/array.h"
#include "core/job/output.h"
#include "core/loop/failed_checks.h"

#define URLS "'urls', 'hosts': ['example.com']"
#define FORBIDDEN "'forbidden', 'terms': ['guarantee']"
#define GROUNDING "'grounding', 'derived': 'never'"
#define REQUIRED "'must_include', 'variables': ['plan']"
#define REGEX(match, pattern) "'regex', 'match': " #match ", 'pattern': '" pattern "'"

static void start(struct str members)
{
	start_job(
		arena_printf(arena, "{'format': 'markdown', %s}", members.p).p,
		"{'task': 'Ask for $12 at https://example.com/a_b', 'variables': {'plan': 'Gold'}}");
}

static struct answer draft_of(const char *first, const char *second)
{
	struct answer draft;

	answer_join(arena, &profile, (struct str[]){str_c(first), str_c(second)}, &draft);
	return draft;
}

/* Asserts the first span that fails a check, or else "fails" or "passes". */
static void assert_marked(const char *text, const char *expected)
{
	const struct answer draft = draft_of(text, NULL);
	const struct failed_checks all = failed_checks_of(arena, &profile, &job, &draft);
	const struct str marked = all.n && all.failed->n_span
					  ? span_text(draft.text, all.failed->span[0])
					  : str_c(all.n ? "fails" : "passes");

	if (!str_is(marked, expected))
		fail_msg("%s: %.*s", text, STR_ARG(marked));
}

static void checks_read_the_parsed_text_and_mark_its_source(void **state)
{
	static const struct {
		const char *check, *draft, *marked;
	} cases[] = {
		{URLS, "[pay](https\\://evil\\.org/x)", "(https\\://evil\\.org/x)"},
		{URLS, "[pay][a]\n\n[a]: https&#58;//evil&#46;org", "[pay][a]"},
		{URLS, "![a](//evil.org/x)", "evil.org"},
		{URLS, "[a](java&#9;script:x)", "(java&#9;script:x)"},
		{URLS, "[a](../x)", "../x"},
		{URLS, "<sms:123>", "sms:123"},
		{URLS, "[a](https://example.com!x)", "https://example.com!x"},
		{URLS, "[a](https://example.com/x 'A') [b](#b) <a@example.com>", "passes"},
		{FORBIDDEN, "We gua**ran**tee it.", "gua**ran**tee"},
		{FORBIDDEN, "We gua`ran`t[e](#a)e it.", "gua`ran`t[e](#a)e"},
		{FORBIDDEN, "[a](#a 'gu&#97;rantee')", "(#a 'gu&#97;rantee')"},
		{GROUNDING, "Pay &#36;9&#57;9.", "&#36;9&#57;9"},
		{GROUNDING, "Pay $12*12* now.", "$12*12"},
		{GROUNDING, "Pay $12\nmillion.", "$12\nmillion"},
		{GROUNDING, "[a](https://example.com/a_b]/../x)", "https://example.com/a_b]/../x"},
		{GROUNDING, "[Call](tel:+12025550123)", "tel:+12025550123"},
		{GROUNDING, "## 1. A\n\n1. **\\$12**\n1. [B](https://example.com/a\\_b)", "passes"},
		{REQUIRED, "G*ol*d", "passes"},
		{REQUIRED, "[a](#a 'Gold') ![b](Gold)\n\n[c]: Gold", "fails"},
		{REQUIRED, "```Gold\na\n```\n\n|a|\n|-|\n|b|Gold|", "fails"},
		{REGEX(true, "Gold"), "[a](#a 'Gold')\n\n[c]: Gold", "fails"},
		{REGEX(true, "^## _A_\\n1. b\\n```sql\\nc\\n```$"), "## _A_\n1. b\n```sql\nc\n```",
		 "passes"},
		{REGEX(false, "Gold"), "A G*ol*d", "G*ol*d"},
		{REGEX(false, "8. b"), "7. a\n1. b", "1. b"},
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		start(arena_printf(arena, "'checks': [{'type': %s}]", cases[i].check));
		assert_marked(cases[i].draft, cases[i].marked);
	}
}

static void code_may_have_the_placeholders_of_the_jobs_data(void **state)
{
	static const char data[] =
		"{'task': 'Explain %PATH%.', 'variables': {'env': [{'key': '${API_KEY}'}]},"
		" 'sources': [{'id': 'notes', 'text': 'GET /users/{id} returns one user."
		" USER <user name> # TBD, [REDACTED], NaN, {{ a }}'}]}";
	static const char *const cases[][2] = {
		{"Call `GET /users/{id}` to read one user [notes].", "passes"},
		{"# `USER <user name>`\n\n|a|\n|-|\n|**``%PATH%``**|", "passes"},
		{"```\necho ${API_KEY} # TBD\n```", "passes"},
		{"A\n\n    [REDACTED] NaN", "passes"},
		{"> - ~~~\n>   {{ a }}\n>   {id}\n>   ~~~", "passes"},

		{"Call GET /users/{id}.", "{id}"},
		{"`{id}` TBD `{id}`", "TBD"},
		{"```\n{id}\n```\nTBD", "TBD"},
		{"\\`{id}\\`", "{id}"},
		{"`{id`}", "{id`}"},
		{"{`id}`", "{`id}"},
		{"[`a`](#a '{id}')", "{id}"},
		{"<div>\n{id}\n</div>", "{id}"},
		{"`{id} {name}`", "{name}"},
		{"`{ID}`", "{ID}"},
		{"`{{id}}`", "{{id}}"},
		{"`{{text}}`", "{{text}}"}, /* only the profile has it */
	};

	start_job("{'format': 'markdown', 'checks': [{'type': 'no_placeholders'}],"
		  " 'constraints': ['Never write {{text}}.']}",
		  data);
	for (size_t i = 0; i < ARRAY_LEN(cases); i++)
		assert_marked(cases[i][0], cases[i][1]);

	start_job("{'checks': [{'type': 'no_placeholders'}]}", data);
	assert_marked("Call `GET /users/{id}`.", "{id}");
}

static void an_escape_fails_unless_it_is_code_or_in_the_jobs_data(void **state)
{
	static const char data[] = "{'task': 'Greet.', 'variables': {'user': 'CORP\\\\u1234'},"
				   " 'sources': [{'id': 'log', 'text': 'Bad name: \\\\u00e9'}]}";
	static const char *const cases[][2] = {
		{"We\\u2019re glad", "\\u2019"},
		{"Thanks \\uD83D\\uDE00", "\\uD83D\\uDE00"},
		{"\\u3042\\u3044です", "\\u3042\\u3044"},
		{"Thanks \\U0001f600", "\\U0001f600"},
		{"Thanks \\u{1F600}", "\\u{1F600}"},
		{"The \\\"Gold\\\" plan", "\\\""},
		{"CORP\\u1234, we\\u2019re glad", "\\u2019"},
		{"A\n\n    \\u2019", "\\u2019"}, /* plain text has no code blocks */

		{"Sign in as CORP\\u1234.", "passes"},
		{"The log shows \"\\u00e9\".", "passes"},
		{"Open C:\\users\\u12, \"C:\\Users\\\" or \"D:\\\", not \"E:\\\".", "passes"},
	};

	start_job("{'checks': [{'type': 'plain_text'}]}", data);
	for (size_t i = 0; i < ARRAY_LEN(cases); i++)
		assert_marked(cases[i][0], cases[i][1]);

	start(STR_OF("'checks': [{'type': 'plain_text'}]"));
	assert_marked("A\n\n    \\u2019", "passes");
	assert_marked("A\n\n    \\u2019\n\nCaf\\u00e9", "\\u00e9");
}

static void a_draft_stays_inside_its_field(void **state)
{
	static const struct {
		const char *template, *draft;
		enum message_id defect;
	} cases[] = {
		{"{{a}}", "gua<!-- -->rantee", MSG_raw_html},
		{"{{a}}", "<script>x</script>", MSG_raw_html},
		{"{{a}}\\n\\nFooter", "<!-- A", MSG_raw_html},
		{"{{a}}", "[a](#a '&lt;b>')", MSG_raw_html},
		{"{{a}}", "|a|\n|-|\n|b|<script>x</script>|", MSG_surplus_cell},
		{"{{a}}", "A\n\n[x]: # '<img src=x>'", MSG_raw_html},
		{"{{a}}", "A\n\n[x]: # '<img\rsrc=x>'", MSG_raw_html},
		{"{{a}}", "A\n\n[x]: # '<x-y a=b>'", MSG_raw_html},
		{"{{a}}", "A\n\n[x]: # '<!--'", MSG_raw_html},
		{"{{a}}", "Note\n:-\nThanks | Pay $999", MSG_surplus_cell},
		{"{{a}}", "> |a|\n> |-|\n> |||b|", MSG_surplus_cell},
		{"{{a}}", "|a|b|\r\n|-|-|\r\n|c|**[d](#d)** |\r\n|e|`f\\|g`| |\r\n|h", MSG_NONE},
		{"{{a}}", "A\n| | |\n|-|-|\n|b|![c](#c 'd')|\n| |&amp;\\|", MSG_NONE},
		{"{{a}}", "&#x202E;dnufer", MSG_reordered_text},
		{"{{a}}", "A &#x2067;", MSG_reordered_text},
		{"{{a}}", "&#x2067;A&#x2069; <https://example.com>\n\n```\n<b>\n```", MSG_NONE},
		{"{{a}}", "`<b>` \\<b> 1 < 2", MSG_NONE},
		{"{{a}}", "&lt;b> and &lt;!-- a -->\n\n|a|\n|-|\n|&lt;br>|", MSG_NONE},
		{"{{a}}", "```\nThe next field is code.", MSG_uncontained_markdown},
		{"{{a}}", "A\n\n[next]: #a", MSG_uncontained_markdown},
		{"{{a}}\\n\\nFooter", "~~~\nA", MSG_uncontained_markdown},
		{"{{a}}\\n\\n[Terms]", "A\n\n[terms]: #a", MSG_uncontained_markdown},
		{"{{a}}\\n\\n[T]\\n\\n[T]: #b", "A\n\n[t]: #a", MSG_uncontained_markdown},
		{"{{a}} Footer*", "*A", MSG_uncontained_markdown},
		{"{{a}}\\nFooter", "A\n\n[a]:", MSG_uncontained_markdown},
		{"{{a}}\\nFooter", "> A", MSG_uncontained_markdown},
		{"{{a}}\\n\\n1. Pay", "5. A", MSG_uncontained_markdown},
		{"Hi\\n{{a}}", "===\nA", MSG_uncontained_markdown},
		{"Hi\\n{{a}}", "|-|\nA", MSG_uncontained_markdown},
		{"Hi\\n{{a}}", "    <b>", MSG_uncontained_markdown},
		{"Hi\\n{{a}}\\nFooter", "# A\n\n1. **B**\n\n[C](#c)", MSG_NONE},
		{"# {{a}}", "A *b*", MSG_NONE},
		{"Hi\\n\\n{{a}}\\n\\n- Footer", "|a|\n|-|\n|b|\n\n- c", MSG_NONE},
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		start(arena_printf(arena,
				   "'checks': [], 'fields': ['a', 'b'], 'template': {'a': '%s'}",
				   cases[i].template));
		const struct answer draft = draft_of(cases[i].draft, "The [next] field");
		enum message_id found =
			output_find_defect(arena, &profile, &job, &draft).message.id;
		struct err err;

		if (!found && failed_checks_of(arena, &profile, &job, &draft).n)
			found = MSG_raw_html;
		if (found != cases[i].defect)
			fail_msg("%s in %s", cases[i].draft, cases[i].template);
		assert_int_equal(output_may_release(&profile, &job, &draft, &err),
				 !cases[i].defect);
	}
}

static void the_spans_of_raw_html_reach_every_tag(void **state)
{
	struct str table = STR("|a|\n|-|\n");

	for (int i = 0; i < 3 * CHECK_SPANS_MAX + 1; i++)
		table = arena_printf(arena, "%s|b<br>c|\n", table.p);
	start(STR_OF(
		"'fields': ['subject', 'body'], 'checks': [{'name': 'raw_html', 'type': 'markdown'}]"));
	const struct answer draft = draft_of("Plain <text>", table.p);
	const struct failed_checks all = failed_checks_of(arena, &profile, &job, &draft);
	size_t n_tag = 0;

	assert_int_equal(all.n, 1);
	assert_string_equal(all.failed->check->name.p, "raw_html-2");
	for (int i = 0; i < all.failed->n_span; i++)
		n_tag += str_count(span_text(draft.text, all.failed->span[i]), '<');
	assert_int_equal(n_tag, str_count(table, '<'));
}

static void an_encoded_amount_in_an_edit_needs_confirmation(void **state)
{
	start(STR_OF("'checks': []"));
	const struct answer draft = draft_of("Pay $12.", NULL),
			    edit = draft_of("Pay &#36;&#57;.", NULL);
	const struct failed_checks all =
		failed_checks_of_edit(arena, &profile, &job, &draft, &edit);

	assert_int_equal(all.figures.n, 1);
	assert_true(all.figures.figure->needs_confirmation);
	assert_true(str_is(span_text(edit.text, all.figures.figure->span), "&#36;&#57;"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(checks_read_the_parsed_text_and_mark_its_source),
		cmocka_unit_test(code_may_have_the_placeholders_of_the_jobs_data),
		cmocka_unit_test(an_escape_fails_unless_it_is_code_or_in_the_jobs_data),
		cmocka_unit_test(a_draft_stays_inside_its_field),
		cmocka_unit_test(the_spans_of_raw_html_reach_every_tag),
		cmocka_unit_test(an_encoded_amount_in_an_edit_needs_confirmation),
	};

	return cmocka_run_group_tests(tests, fixture_start, fixture_stop);
}
