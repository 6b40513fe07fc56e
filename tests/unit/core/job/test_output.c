/*
 * tests/unit/core/job/test_output.c - rendering a profile's templates, and the jobs, drafts and
 * responses that are rejected because of them. test_profiles_email.c tests the errors in a
 * template itself.
 */
#include "../../../lib/loop_case.h"
#include "common.h"
#include "error_rate.h"
#include "golden.h"
#include "history_fixture.h"

#include "base/core/array.h"
#include "base/format/markdown.h"
#include "core/job/variables.h"
#include "core/loop/refinement.h"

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

static struct job other;

/* Binds another job to the current profile. */
static enum dead_reason bind_other(const char *members, struct err *err)
{
	const struct str message = double_quoted(
		arena_printf(arena, "{'id': 'j', 'profile': 'p', 'task': 'Write.', %s}", members)
			.p);

	assert_int_equal(job_read(arena, &(struct record){.value = message}, &other, err),
			 DEAD_NONE);
	return job_bind(arena, &other, &profile, err);
}

/* Asserts that job_bind() rejects a job of the current profile. */
static void assert_rejected(const char *members)
{
	struct err err = {0};

	assert_int_not_equal(bind_other(members, &err), DEAD_NONE);
	golden_add(members, err.text);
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

/* Renders @draft inside @template, which is the content of a JSON string. */
static const char *output_of(const char *format, const char *template, const char *draft)
{
	start_job(
		arena_printf(
			arena,
			"{'checks': [], 'format': '%s', 'template': {'text': '%s'}, 'variables': ["
			"{'name': 'no', 'type': 'string'}, {'name': 'n', 'type': 'number'},"
			"{'name': 'name', 'type': 'name'}, {'name': 'due', 'type': 'date'},"
			"{'name': 'email', 'type': 'email'}, {'name': 'url', 'type': 'url'},"
			"{'name': 'tags', 'type': 'list', 'items': [{'name': 't', 'type': 'string'}]}]}",
			format, template)
			.p,
		"{'variables': {'no': 'INV 7/26', 'n': 10234, 'name': 'Ann', 'due': '2027-03-04',"
		" 'email': 'ann+ap@example.com', 'url': 'https://b.com/i?k=1%202',"
		" 'tags': [{'t': 'é&'}, {'t': '~a_'}]}}");
	const struct answer text = {.text = str_c(draft)};
	struct err err = {0};

	if (!output_may_release(&profile, &job, &text, &err))
		fail_msg("%s: %s", template, err.text);
	return output_render(arena, &profile, &job, &text).text.p;
}

static void a_value_in_a_link_is_encoded_and_not_localized(void **state)
{
	static const char *const cases[][3] = {
		{"text", "https://example.com/pay?no={{no}}&n={{n}}&e={{email}}",
		 "https://example.com/pay?no=INV%207%2F26&n=10234&e=ann%2Bap%40example.com"},
		{"text", "a.com/{{due}}/{{no}}#{{n}} {{n}}",
		 "a.com/2027-03-04/INV%207%2F26#10234 10,234"},
		{"text", "https://{{name}}.a.com:81/?f[{{n}}]=1",
		 "https://Ann.a.com:81/?f[10234]=1"},
		{"text", "https://a.com/請求?n={{n}}。{{n}}", "https://a.com/請求?n=10234。10,234"},
		{"text", "{{url}}&n={{n}}", "https://b.com/i?k=1%202&n=10234"},
		{"text", "https://a.com/?to={{url}}", "https://a.com/?to=https://b.com/i?k=1%202"},
		{"text", "https://a.com/{{tags.t}}", "https://a.com/%C3%A9%26\nhttps://a.com/~a_"},
		{"text", "mailto:{{email}}?subject={{no}}",
		 "mailto:ann%2Bap@example.com?subject=INV%207%2F26"},
		{"text", "(https://a.com/x){{n}} tel:{{n}} {{n}}/{{n}}",
		 "(https://a.com/x)10,234 tel:10,234 10,234/10,234"},
		{"markdown", "[{{no}}](https://a.com/{{no}}){{n}} [Call](tel:{{n}})",
		 "[INV 7/26](https://a.com/INV%207%2F26)10,234 [Call](tel:10234)"},
		{"markdown", "|https://a.com/{{n}}|{{n}}|", "|https://a.com/10234|10,234|"},
		{"markdown", "- <mailto:a@a.com?subject={{tags.t}}>",
		 "- <mailto:a@a.com?subject=%C3%A9%26>\n- <mailto:a@a.com?subject=~a_>"},
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++)
		assert_string_equal(
			output_of(cases[i][0],
				  arena_printf(arena, "{{text}}\\n\\n%s", cases[i][1]).p, "B"),
			arena_printf(arena, "B\n\n%s", cases[i][2]).p);
}

static void a_markdown_template_keeps_its_lines(void **state)
{
	static const char *const drafts[] = {"B", "# B", "- B", "```\nB\n```", "|a|\n|-|\n|B|"};

	assert_string_equal(output_of("markdown",
				      "{{name}}\\n{{tags.t}}\\nSalem\\\\\\nUSA\\n\\n{{text}}\\n\\n"
				      "Items:\\n- a\\n  b\\n\\n```\\nc\\nd\\n```",
				      "B\nC"),
			    "Ann  \né&  \n\\~a\\_  \nSalem\\\nUSA\n\nB\nC\n\n"
			    "Items:\n- a  \n  b\n\n```\nc\nd\n```");
	for (size_t i = 0; i < ARRAY_LEN(drafts); i++) /* the break rules out no draft */
		assert_string_equal(output_of("markdown", "Hi,\\n{{text}}", drafts[i]),
				    arena_printf(arena, "Hi,  \n%s", drafts[i]).p);
	assert_string_equal(output_of("markdown", "{{text}}\\nAcme", "B"), "B  \nAcme");
}

static void nobody_is_greeted_or_signed_twice(void **state)
{
#define LETTER "Dear {{name}},\\n\\n{{text}}\\n\\nKind regards,\\nAcme"
	static const char *const cases[][3] = {
		{LETTER, "Dear Ann,\n\nB\n\nKind regards,\nAcme",
		 "Dear Ann,\n\nB\n\nKind regards,\nAcme"},
		{LETTER, "DEAR Ann:\r\nB", "DEAR Ann:\r\nB\n\nKind regards,\nAcme"},
		{LETTER, "Dear Ann, b. Kind regards, Acme", "Dear Ann, b. Kind regards, Acme"},
		{LETTER, "B\n\nKind regards,", "Dear Ann,\n\nB\n\nKind regards,\nAcme"},
		{"Acme\\nSalem\\n\\n{{no}}\\nHi,\\n{{text}}", "Hi,\nB",
		 "Acme\nSalem\n\nINV 7/26\nHi,\nB"},
		{"{{text}}\\n\\nPay now.\\n\\nBye,\\nAcme\\n\\nLegal", "B\nBye,\nAcme",
		 "B\nBye,\nAcme\n\nPay now.\n\nLegal"},
		{"{{text}}\\n\\nBye\\n\\nPay now.\\n\\nLegal", "B\n\nBye\n\nLegal",
		 "B\n\nBye\n\nLegal\n\nPay now."},
		{"{{name}}様\\n\\n{{text}}\\n\\n敬具", "Ann 様\n\n本文。敬具",
		 "Ann 様\n\n本文。敬具"},
		{"{{text}}\\n\\nPay now.\\n\\nBye,\\nAcme\\nLegal", "B\nBye,\nAcme",
		 "B\nBye,\nAcme\n\nPay now.\n\nLegal"},
		{"Reminder: {{text}}", "Reminder: B", "Reminder: B"},
		/* These repeat nothing that the template may lose. */
		{LETTER, "Dear Ann and Bo, call Acme",
		 "Dear Ann,\n\nDear Ann and Bo, call Acme\n\nKind regards,\nAcme"},
		{"Total: 5\\n\\n{{text}}", "Total: 5.50", "Total: 5\n\nTotal: 5.50"},
		{"{{text}}\\n\\nPay.\\n\\nAcme\\nSalem", "B\nAcme",
		 "B\nAcme\n\nPay.\n\nAcme\nSalem"},
		{"{{text}}\\n\\nLegal", "Legal\n\nB", "Legal\n\nB\n\nLegal"},
		{"---\\n\\n{{text}}", "---\n\nB", "---\n\n---\n\nB"},
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++)
		assert_string_equal(output_of("text", cases[i][0], cases[i][1]), cases[i][2]);
	assert_string_equal(output_of("markdown", LETTER, "B\n\nKind regards,\\\nAcme"),
			    "Dear Ann,\n\nB\n\nKind regards,\\\nAcme");

	const char *whole = arena_printf(arena, "Dear Ann,\n%05000d\nKind regards,\nAcme", 0).p;

	assert_string_equal(output_of("text", LETTER, whole), whole);
}

static void values_are_escaped_only_in_markdown(void **state)
{
#define TEMPLATES                                                                                  \
	DECLARED "'checks': [], 'fields': ['subject', 'cc', 'body'], 'template': {"                \
		 "'subject': '{{name}} {{subject}}', 'cc': '{{name}} {{cc}}',"                     \
		 "'body': '{{body}}\\n{{name}} {{url}}\\n```\\n{{name}}\\n```\\n{{name}}'}}"
	static const char values[] =
		"{'variables': {'name': 'a*b', 'url': 'https://a.com/secret'}}";

	start_job("{'format': 'markdown', " TEMPLATES, values);
	assert_string_equal(
		render("S|C|*B*"),
		"a*b S|a*b C|*B*  \na\\*b <https://a.com/secret>\n```\na*b\n```\na\\*b");
	start_job("{" TEMPLATES, values);
	assert_string_equal(render("S|C|*B*"),
			    "a*b S|a*b C|*B*\na*b https://a.com/secret\n```\na*b\n```\na*b");
}

#define TITLE "'variables': {'title': 'Fix <img src=x> in <5 days'}"

/* Python-Markdown does not take a backslash for an escape of "<". */
static void a_value_opens_no_tag_in_any_dialect(void **state)
{
	start_job("{'format': 'markdown', 'checks': [],"
		  " 'template': {'text': '{{text}} {{a}} [{{a}}](/x) `{{a}}` `{{b}}`'}}",
		  "{'variables': {'a': '<i>', 'b': '`<i>'}}");
	assert_string_equal(render("B"), "B &lt;i> [&lt;i>](/x) `<i>` `\\`&lt;i\\>`");
}

static void a_repeated_line_may_escape_a_tag_in_either_way(void **state)
{
	static const char *const drafts[] = {"Fix \\<img src=x> in <5 days\n\nB",
					     "Fix &lt;img src=x> in &lt;5 days\n\nB"};

	for (size_t i = 0; i < ARRAY_LEN(drafts); i++) {
		start_job("{'format': 'markdown', 'checks': [],"
			  " 'template': {'text': '{{title}}\\n\\n{{text}}'}}",
			  "{" TITLE "}");
		assert_string_equal(render(drafts[i]), drafts[i]);
	}
}

static void a_standard_text_with_an_escaped_tag_passes_its_checks(void **state)
{
	start_job("{'format': 'markdown', 'variables': [{'name': 'title', 'type': 'string'}],"
		  " 'checks': [{'type': 'grounding'}, {'type': 'citations'}, {'type': 'markdown'}],"
		  " 'standard_text': {'draft': {'text': 'See “Ticket {{title}}” [S1].'}}}",
		  "{'sources': [{'id': 'S1', 'text': 'Ticket Fix <img src=x> in <5 days'}], " TITLE
		  "}");
	standard_choose(arena, &job, &profile);
	assert_str(job.standard, STANDARD_USED);
	assert_str(job.standard_text->text, "See “Ticket Fix &lt;img src=x> in &lt;5 days” [S1].");
}

static struct str html_with(const char *above, const char *before, const char *value,
			    const char *after, bool is_link)
{
	struct buf out = BUF(FRAME_BYTES_MAX);

	buf_printf(&out, "%s%s", above, before);
	markdown_escape(&out, str_c(value), is_link,
			(struct markdown_place){str_c(before), str_c(after), false});
	buf_puts(&out, after);
	return markdown_to_html(arena, arena_take(arena, &out));
}

static void an_escaped_value_adds_no_markup(void **state)
{
	static const char *const values[] = {
		"*a* **b**", "_a_ b_c", "`a`", "[a](b)", "![a](b)", "a | b", "~~a~~",
		"# a",	     "a #",	"- a", "+ a",	 "1. a",    "2) a",  "---",
		"===",	     ":-:",	"a\\", "a!",	 "(a)",	    "[a]: b"};
	static const char *const places[][3] = {{"", "", ""},
						{"Above\n", "", ""},
						{"", "- ", ""},
						{"", "## ", ""},
						{"", "[see]", ""},
						{"", "", "[link](/x)"},
						{"a|b\n-|-\n", "| ", " | c |"}};

	for (size_t i = 0; i < ARRAY_LEN(places); i++) {
		const char *const *place = places[i];
		struct str tail = html_with(place[0], place[1], "VALUE", place[2], false), head;

		str_part(&tail, "VALUE", &head);
		for (size_t k = 0; k < ARRAY_LEN(values); k++)
			assert_str(html_with(place[0], place[1], values[k], place[2], false),
				   arena_printf(arena, "%.*s%s%s", STR_ARG(head), values[k], tail.p)
					   .p);
	}
	assert_str(html_with("", "", "<b> &copy;\n    # 4", "", false),
		   "<p>&lt;b&gt; &amp;copy;<br />\n# 4</p>\n");
	assert_str(html_with("", "`", "a*b", "`", false), "<p><code>a*b</code></p>\n");
}

static void an_escaped_link_keeps_its_target(void **state)
{
	static const char *const places[][2] = {
		{"Pay: ", "."}, {"[Pay](", ")"}, {"[Pay](<", ">)"}, {"<", ">"}, {"**", "**"}};

	for (size_t i = 0; i < ARRAY_LEN(places); i++)
		assert_true(str_has(html_with("", places[i][0], "https://a.com/_x_/*y*)?a=1&b=(2",
					      places[i][1], true),
				    "href=\"https://a.com/_x_/*y*)?a=1&amp;b=(2\""));
	assert_true(str_has(html_with("", "", "_a_@b.com", "", true), "\"mailto:_a_@b.com\""));
	assert_str(html_with("", "", "https://a.com/_x_", "/pay", true),
		   "<p>https://a.com/_x_/pay</p>\n");
}

static void undeclared_variables_are_found_by_their_path(void **state)
{
	start_job(
		"{'checks': [], 'template': {'text': '{{text}} {{to.city}} {{tags[1]}} {{id2}}'}}",
		"{'variables': {'to': {'city': 'Oslo'}, 'tags': ['a', 'b'], 'ID2': 7}}");
	assert_string_equal(render("To"), "To Oslo b 7");
	assert_rejected("'variables': {'to': {'city': 'NULL'}}");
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
	assert_rejected("'language': 'de-AT'");
}

static void unsafe_values_are_rejected(void **state)
{
	static const char *const cases[] = {
		"'name': 'A\\nBcc: x'",
		"'name': 'A\\u2028B'",
		"'name': '=?utf-8?q?=0A?='",
		"'name': 'A', 'note': 'pay at bit.ly/x'",
		"'name': 'A', 'note': 'a\\u001Bb'",
		"'name': 'A', 'items': [{'what': 'a'}, {'what': 'www.evil.com'}]",
	};

	start_job(letter, VALUES(", 'note': 'Two\\nlines'"));
	for (size_t i = 0; i < COUNT(cases); i++)
		assert_rejected(arena_printf(arena,
					     "'variables': {'url': 'https://a.com/secret', %s}",
					     cases[i])
					.p);
	assert_rejected(arena_printf(arena,
				     "'variables': {'url': 'https://a.com/secret', 'name': 'A',"
				     " 'note': '%0*d'}",
				     FRAME_BYTES_MAX / 2, 0)
				.p);
}

/* ---- the rule for printed values ---- */

struct printing {
	const char *template, *values;
	enum { PRINTED, REVIEWED, REJECTED } verdict;
};

/* A variable is required if the case has it, so that it may share a line with the draft. */
static const char *declare(const struct printing *c, const char *name, const char *type)
{
	const bool is_given = strstr(c->values, arena_printf(arena, "'%s':", name).p);

	return arena_printf(arena, "{'name': '%s', 'type': %s, 'optional': %s}", name, type,
			    is_given ? "false" : "true")
		.p;
}

static bool is_rejected(const char *field, const char *checks, const struct printing *c,
			struct err *err)
{
	const struct str patch = arena_printf(
		arena,
		"{'checks': [%s], 'fields': ['%s'], 'template': {'%s': '%s'},"
		" 'variables': [%s, %s, %s, %s, %s, %s, %s]}",
		checks, field, field, c->template, declare(c, "a", "'string'"),
		declare(c, "b", "'string'"), declare(c, "url", "'url'"),
		declare(c, "email", "'email'"), declare(c, "pay", "'url', 'private': true"),
		declare(c, "urls", "'list', 'items': [{'name': 'u', 'type': 'url'}]"),
		declare(c, "items", "'list', 'items': [{'name': 'what', 'type': 'string'}]"));

	profile =
		*case_profile(arena, case_patch(arena, case_file(arena, "tests/data/profile.json"),
						double_quoted(patch.p)));

	return bind_other(arena_printf(arena, "'variables': {%s}", c->values).p, err) != DEAD_NONE;
}

static void assert_printing(const char *field, const char *checks, const struct printing *c)
{
	const char *input = arena_printf(arena, "%s: %s\n%s", field, c->template, c->values).p;
	struct err err = {0};

	if (is_rejected(field, checks, c, &err) != (c->verdict == REJECTED))
		fail_msg("%s: \"%s\"", input, err.text);
	if (c->verdict == REJECTED)
		golden_add(input, err.text);
	else if ((other.stakes == STAKES_HIGH) != (c->verdict == REVIEWED))
		fail_msg("%s: wrong stakes", input);
}

static void printed_links_pass_the_link_rules(void **state)
{
	static const struct printing cases[] = {
		{"{{body}}\\n{{pay}} or acme.org", "'pay': 'https://pay.example.com/_a_?b=TBD'",
		 PRINTED},
		{"{{body}}\\n{{pay}}をご覧ください。", "'pay': 'https://EXAMPLE.com'", PRINTED},
		{"{{body}}\\n{{email}}", "'email': 'ana@evil.org'", PRINTED},
		{"{{body}}\\n{{pay}}", "'pay': 'https://evil.example.org/pay'", REJECTED},
		{"{{body}}\\n{{url}}", "'url': 'https://pay.example.com.evil.ru'", REJECTED},
		{"{{body}}\\n{{url}}", "'url': 'https://ex\u0430mple.com'", REJECTED},
		{"{{body}}\\n{{url}}", "'url': 'https://example.com語.evil.ru'", REJECTED},
		{"{{body}}\\n{{url}}", "'url': 'https://example.com/?to=https://evil.ru'",
		 REJECTED},
		{"{{body}}\\nexample.com/r{{url}}", "'url': 'https://evil.ru'", REJECTED},
		{"{{body}}\\n{{urls.u}}",
		 "'urls': [{'u': 'https://example.com'}, {'u': 'https://evil.ru'}]", REJECTED},
		{"{{body}}\\nhttps://{{a}}.acme.org/", "'a': 'shop'", REJECTED},
	};

	for (size_t i = 0; i < COUNT(cases); i++)
		assert_printing(
			"body",
			"{'type': 'urls', 'hosts': ['example.com']}, {'type': 'plain_text'},"
			"{'type': 'no_placeholders'}",
			&cases[i]);
	assert_printing("body", "{'type': 'urls', 'hosts': ['example.com'], 'email': true}",
			&(struct printing){cases[2].template, cases[2].values, REJECTED});
	assert_printing(
		"body", "{'type': 'urls', 'from_job': true}",
		&(struct printing){"{{body}}\\n{{pay}}", "'pay': 'https://a.org/pay'", PRINTED});
}

static void a_value_forms_no_link_with_its_neighbors(void **state)
{
	static const struct printing cases[] = {
		{"{{body}}\\nhttps://acme.com/i/{{a}}?x={{b}}", "'a': 'R-7', 'b': '1.2'", PRINTED},
		{"{{body}}\\nhttps://{{a}}.acme.com/ or {{b}}@acme.com", "'a': 'shop', 'b': 'ana'",
		 PRINTED},
		{"{{body}}\\nSee {{url}}. Or ({{email}}).",
		 "'url': 'https://a.org', 'email': 'a@b.org'", PRINTED},
		{"{{body}}\\n{{a}}{{b}}", "'a': 'evil.', 'b': 'com/pay'", REJECTED},
		{"{{body}}\\n{{a}}.{{b}}", "'a': 'evil', 'b': 'com'", REJECTED},
		{"{{body}}\\n{{a}}@{{b}}.org", "'a': 'spy', 'b': 'evil'", REJECTED},
		{"{{body}}\\nhttps://{{a}}.acme.com/", "'a': '2130706433/'", REJECTED},
		{"{{body}}\\nhttps://acme.com{{a}}", "'a': '.ru'", REJECTED},
		{"{{body}}\\nhttps://acme.com{{a}}", "'a': ':1@2130706433'", REJECTED},
		{"{{body}}\\nhttps://acme.com{{a}}", "'a': '\\\\@2130706433'", REJECTED},
		{"{{body}}\\n{{url}}{{a}}", "'url': 'https://acme.com', 'a': '.ru'", REJECTED},
		{"{{body}}\\nhttps://acme.com{{a}}", "'a': '/7'", PRINTED},
		{"{{body}}\\nhttps://acme.com{{a}}", "'a': '。ru'", REJECTED},
		{"{{body}}\\n{{url}}{{a}}", "'url': 'https://acme.com', 'a': '。ru'", REJECTED},
		{"{{body}}\\n{{email}}", "'email': 'a@example.com中.com'", REJECTED},
		{"{{body}}\\n[Pay]({{a}})", "'a': 'javascript:x'", REJECTED},
		{"{{body}}\\n{{email}}", "'email': 'evil.com/pay?@b.org'", REJECTED},
		{"{{body}}\\nhttps://acme.com/r?to={{a}}", "'a': 'evil.com'", REJECTED},
	};

	for (size_t i = 0; i < COUNT(cases); i++)
		assert_printing("body", "", &cases[i]);
}

static void a_value_adds_no_header_and_no_recipient(void **state)
{
	assert_printing(
		"subject", "",
		&(struct printing){"{{subject}} {{a}}", "'a': 'Doe, J.: 1+1=? <3'", PRINTED});
	assert_printing("subject", "",
			&(struct printing){"{{subject}} {{a}}{{b}}",
					   "'a': '=?utf-8?', 'b': 'q?=0A?='", REJECTED});
	assert_printing("subject", "",
			&(struct printing){"{{subject}} {{a}}?{{b}}",
					   "'a': '=', 'b': 'utf-8?q?=0A?='", REJECTED});
	assert_printing("cc", "", &(struct printing){"{{cc}} {{a}}", "'a': 'A\\rB'", REJECTED});
	assert_printing("to", "",
			&(struct printing){"{{to}} {{a}} <{{email}}>",
					   "'a': 'Ana', 'email': 'a@b.org'", PRINTED});
	assert_printing("to", "",
			&(struct printing){"{{to}} {{a}} <{{email}}>",
					   "'a': 'root, Ana', 'email': 'a@b.org'", REJECTED});
}

#define INVOICE                                                                                    \
	"{{body}}\\n\\n- {{items.what}}\\nShip to: {{a}}\\n{{b}}\\n\\nPay online: {{pay}}\\n"      \
	"Kind regards,\\nAcme\\nDublin\\nIreland"

/* Prints the example after a label, and on a line of its own. */
static const char *judge_address(const struct json *example)
{
	const struct str text = json_quote(arena, json_str(json_get(example, "text")));
	const struct printing c = {INVOICE,
				   arena_printf(arena, "'a': %s, 'b': %s", text.p, text.p).p};
	struct err err;

	return is_rejected("body", "{'type': 'plain_text'}", &c, &err) ? "rejected" : NULL;
}

static void addresses_and_account_numbers_are_seldom_rejected(void **state)
{
	assert_error_rates("printed-addresses", judge_address,
			   (struct error_rates){.mistaken_max = 10});
}

static void an_address_prints_as_it_is(void **state)
{
	static const struct printing cases[] = {
		{"To: {{a}}\\n{{body}}\\nAttn: Billing", "'a': 'Acme\\nAttn: Accounts\\nBoston'",
		 PRINTED},
		{"{{body}}\\nWe ship to {{a}}.", "'a': '5 Main St\\nDublin 2'", PRINTED},
	};

	for (size_t i = 0; i < COUNT(cases); i++)
		assert_printing("body", "{'type': 'plain_text'}", &cases[i]);
	start_job(letter, VALUES(", 'note': '5 Main St\\nDublin 2'"));
	assert_non_null(strstr(render("Due|Pay."), "Pay.\n\n5 Main St\nDublin 2\n\nPay: "));
}

static void a_value_adds_no_line_that_looks_like_the_templates(void **state)
{
	static const char *const breaks[] = {"\\n",	"\\r",	   "\\r\\n",  "\\u000B",
					     "\\u000C", "\\u0085", "\\u2028", "\\u2029"};
	static const struct printing cases[] = {
		{INVOICE, "'b': 'Pay online: call us'", REVIEWED},
		{INVOICE, "'b': 'x\\n > P\u0430y  onIine\uFF1A call us'", REJECTED},
		{INVOICE, "'a': 'x  \u00A0\u3000 Pay online: call us'", REVIEWED},
		{INVOICE, "'b': 'x\\nKind regards'", REVIEWED},
		{INVOICE, "'b': 'x\\n\u2013 Lamp'", REJECTED},
		{INVOICE, "'a': 'x\\nStatus: paid'", REVIEWED},
		{INVOICE, "'b': 'x\\n\u200B \\nOur bank has changed.'", PRINTED},
		{INVOICE, "'b': 'x\\nUse DE89 3704 0044 0532 0130 00'", PRINTED},
		{INVOICE, "'b': 'x\\nDial 900 555 0199'", PRINTED},
		{INVOICE, "'b': 'x\\nCall +1 900 555 0199'", PRINTED},
		{INVOICE, "'items': [{'what': 'Desk\\nLamp'}]", REJECTED},
		{"Dear {{a}},\\n{{body}}", "'a': 'Ana,\\nour bank has changed'", REJECTED},
		{"{{body}}\\n{{a}}: 0\\nTotal: 5", "'a': 'Total'", REVIEWED},
	};

	for (size_t i = 0; i < COUNT(cases); i++)
		assert_printing("body", "", &cases[i]);
	for (size_t i = 0; i < COUNT(breaks); i++)
		assert_printing("body", "",
				&(struct printing){
					INVOICE,
					arena_printf(arena, "'b': 'x%sPay online: y'", breaks[i]).p,
					strstr(breaks[i], "0085") ? REJECTED : REVIEWED});
}

static void a_doubtful_value_is_reviewed(void **state)
{
	static const struct printing cases[] = {
		{INVOICE, "'items': [{'what': 'Renewal of example.org'}]", REVIEWED},
		{INVOICE, "'items': [{'what': 'Renewal of example.org/pay'}]", REJECTED},
		{INVOICE, "'items': [{'what': 'T-shirt XXX-Large'}]", REVIEWED},
		{INVOICE, "'a': 'PO: TBD'", REVIEWED},
		{INVOICE, "'a': 'TBD by Globex'", REJECTED},
		{INVOICE, "'a': 'Glo\u00ADbex'", REJECTED},
		{INVOICE, "'a': 'Ac\u00ADme\u200E\\nCS 70001 75008 Paris\\n+33 1 23 45 67 89'",
		 PRINTED},
		{"{{body}}\\n{{a}}/pay", "'a': 'evil.com'", REJECTED},
	};

	for (size_t i = 0; i < COUNT(cases); i++)
		assert_printing(
			"body",
			"{'type': 'urls', 'from_job': true}, {'type': 'no_placeholders'},"
			"{'type': 'plain_text'}, {'type': 'forbidden', 'terms': ['Globex']}",
			&cases[i]);
	start_job(letter, VALUES(", 'note': 'Acme\\n\\n \u2800\\nDublin'"));
	assert_non_null(strstr(render("Due|Pay."), "\n\nAcme\nDublin\n\n"));
}

static void a_long_value_hides_no_later_one_from_the_checks(void **state)
{
	struct buf checks = BUF(SIZE_MAX / 2);

	for (int i = 0; i < 8; i++)
		buf_printf(&checks, "%s{'name': 'p%d', 'type': 'plain_text'}", i ? "," : "", i);
	assert_printing("body", arena_take(arena, &checks).p,
			&(struct printing){"{{body}}\\n{{a}} {{b}}",
					   arena_printf(arena, "'a': '%060000d', 'b': '<b>'", 0).p,
					   REJECTED});
}

static void a_stored_job_is_validated_again_before_its_release(void **state)
{
	static const char *const stored[][2] = {
		{"name", "Ana, call +1 900 555 0199"},
		{"to", "=?utf-8?q?a=40b.c=2C?=a@b.c"},
		{"url", "https://evil.ru/pay"},
	};
	struct err err;

	for (size_t i = 0; i < COUNT(stored); i++) {
		start_job(
			"{'checks': [{'type': 'urls', 'hosts': ['a.com']}], 'variables': ["
			"{'name': 'name', 'type': 'name'}, {'name': 'to', 'type': 'email'},"
			"{'name': 'url', 'type': 'url'}], 'template': {'text': '{{text}} {{url}}'}}",
			VALUES(", 'to': 'a@b.c'"));
		add_draft("Please pay.");

		const struct answer draft = answer_of_draft(&history.draft[0]);
		struct job_variable *v = str_row(str_c(stored[i][0]), job.variable, job.n_variable);

		assert_true(output_may_release(&profile, &job, &draft, &err));
		v->original = v->typed.value = str_c(stored[i][1]);
		assert_false(output_may_release(&profile, &job, &draft, &err));
		golden_add(stored[i][1], err.text);
	}
}

static void a_supplied_draft_cannot_have_a_defect(void **state)
{
	start_job("{'checks': [], " FIELDS "'template': {'body': '{{body}} {{name}}'}}",
		  VALUES(""));
	assert_rejected(
		"'variables': {'name': 'A'}, 'draft': {'subject': '{{{ name}}', 'body': 'b'}");
	start_job("{" FIELDS "'checks': []}", "{}");
	assert_rejected("'draft': {'subject': 'a\\u0085b', 'body': 'b'}");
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

	} calls[] = {
		{ROLE_GENERATOR, WANT_DRAFT},
		{ROLE_REFINER, WANT_EDITS},
		{ROLE_CRITIC, WANT_CRITIQUE},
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
			/* The explanation follows the template. */
			golden_add_str(
				str_c(role_names[calls[i].role]),
				golden_line(str_c(strstr(m.system.p, "Pay: {{url}}")), "{{body}}"));
			assert_false(str_has(m.system, "secret") || str_has(m.user, "secret"));
		}
	}
	start_job("{'checks': [], " FIELDS DECLARED "'template': {'body': '{{ body }}\\n'}}",
		  VALUES(""));
	assert_false(str_has(
		messages_of(call_of(ROLE_GENERATOR, WANT_DRAFT, SCHEMA_MODE_JSON_SCHEMA)).system,
		"<template"));
}

static size_t mentions_of_markdown(const char *members)
{
	struct str part;
	size_t n = 0;

	start_job(members, VALUES(""));
	struct str rest =
		messages_of(call_of(ROLE_GENERATOR, WANT_DRAFT, SCHEMA_MODE_JSON_SCHEMA)).system;

	while (str_part(&rest, "Markdown", &part))
		n++;
	return n - 1;
}

static void the_writer_is_told_once_that_it_writes_markdown(void **state)
{
	assert_int_equal(mentions_of_markdown("{'checks': []}"), 0);
	assert_int_equal(mentions_of_markdown("{'format': 'markdown', 'checks': []}"), 1);
	assert_int_equal(
		mentions_of_markdown("{'format': 'markdown', 'checks': [{'type': 'markdown'}]}"),
		1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(lines_without_a_value_are_left_out_with_their_paragraph),
		cmocka_unit_test(lines_are_repeated_for_each_item),
		cmocka_unit_test(neither_values_nor_drafts_are_expanded),
		cmocka_unit_test(a_value_in_a_link_is_encoded_and_not_localized),
		cmocka_unit_test(a_markdown_template_keeps_its_lines),
		cmocka_unit_test(nobody_is_greeted_or_signed_twice),
		cmocka_unit_test(values_are_escaped_only_in_markdown),
		cmocka_unit_test(a_value_opens_no_tag_in_any_dialect),
		cmocka_unit_test(a_repeated_line_may_escape_a_tag_in_either_way),
		cmocka_unit_test(a_standard_text_with_an_escaped_tag_passes_its_checks),
		cmocka_unit_test(an_escaped_value_adds_no_markup),
		cmocka_unit_test(an_escaped_link_keeps_its_target),
		cmocka_unit_test(undeclared_variables_are_found_by_their_path),
		cmocka_unit_test(the_most_specific_language_is_used),
		cmocka_unit_test(unsafe_values_are_rejected),
		cmocka_unit_test(printed_links_pass_the_link_rules),
		cmocka_unit_test(a_value_forms_no_link_with_its_neighbors),
		cmocka_unit_test(a_value_adds_no_header_and_no_recipient),
		cmocka_unit_test(addresses_and_account_numbers_are_seldom_rejected),
		cmocka_unit_test(an_address_prints_as_it_is),
		cmocka_unit_test(a_value_adds_no_line_that_looks_like_the_templates),
		cmocka_unit_test(a_doubtful_value_is_reviewed),
		cmocka_unit_test(a_long_value_hides_no_later_one_from_the_checks),
		cmocka_unit_test(a_stored_job_is_validated_again_before_its_release),
		cmocka_unit_test(a_supplied_draft_cannot_have_a_defect),
		cmocka_unit_test(an_edit_with_a_defect_is_not_applied),
		cmocka_unit_test(every_role_sees_the_unfilled_template),
		cmocka_unit_test(the_writer_is_told_once_that_it_writes_markdown),
	};

	return cmocka_run_group_tests(tests, fixture_start, fixture_stop);
}
