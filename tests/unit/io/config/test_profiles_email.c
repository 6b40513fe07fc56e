/*
 * tests/unit/io/config/test_profiles_email.c - loading a profile's `template`, `send` and
 * layout.
 */
#include "core/job/email.h"
#include "note_fixture.h"

#define EMAIL                                                                                      \
	"fields: [subject, body]\n"                                                                \
	"variables: {name: {type: name}, note: {type: string, optional: true},\n"                  \
	"  a: {type: list, items: {type: date}}, b: {type: list, items: {x: {type: url}}}}\n"      \
	"template:\n" /* line 11 */

static void template_errors_name_their_line(void **state)
{
	static const char *const cases[] = {
		"body: Hello",
		"body: '{{body}} {{ body }}'",
		"body: '{{subject}} {{body}}'",
		"body: '{{nmae}} {{body}}'",
		"body: '{{body}} {{name'",
		"body: '{{body}} {{note}}'",
		"body: '{{body}} {{b.x}}'",
		"body: \"{{body}}\\n{{b}}\"",
		"body: \"{{body}}\\n{{a}} {{b.x}}\"",
		"subject: \"A\\n{{subject}}\"",
		"text: '{{text}}'",
		"body: {xx: '{{body}}'}",
		"body: {de: '{{body}}', German: '{{body}}'}",
		"subjet: Overdue",
		"subject: 'Re: {subject}'",
		"subject: 'Re: {{subjet}}'",
		"subject: {en: Overdue, de: '{{subject}}'}",
		"subject: 'About {{note}}'",
		"subject: 'Due {{a}}'",
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		assert_error(arena_printf(a, EMAIL "  %s\n", cases[i]).p, 12, "template.");
	assert_error(EMAIL "  body:\n    en: '{{body}}'\n    pt_br: Oi\n", 14,
		     "template.body.pt_br");
	assert_error("template: '{{text}}'\n", 8, "template");
	assert_error("fields: [subject]\ntemplate: {subject: Hi}\n", 9, "template.subject");
	assert_error(EMAIL "  subject: Hi\nchecks: [{type: words, max: 9, field: subject}]\n", 13,
		     "checks");
}

#define SEND                                                                                       \
	"fields: [subject, body]\n"                                                                \
	"variables: {e: {type: email}, maybe: {type: email, optional: true}, s: {type: string},\n" \
	"  u: {type: url}, all: {type: list, optional: true, items: {type: email}}}\n"             \
	"send: " /* line 11 */
#define VALID "from: a@a.com, to: '{{e}}', "

/* @keys are those of `send`. */
static void assert_send_error(const char *keys)
{
	write_note(arena_printf(a, SEND "{%s}\n", keys).p);
	assert_int_equal(count_errors(), 1);
	assert_non_null(strstr(errors, "note.yaml:11: "));
	golden_add(keys, errors);
}

static void send_errors_name_their_key(void **state)
{
	static const char *const cases[] = {"from: 'a@a.com, b@b.com', to: '{{e}}'",
					    "from: 'a@a.com, B <b@b.com>', to: '{{e}}'",
					    "from: '{{s}} <a@a.com>', to: '{{e}}'",
					    "from: \"A\\u2028B <a@a.com>\", to: '{{e}}'",
					    "from: '=?utf-8?q?A?= <a@a.com>', to: '{{e}}'",
					    "from: a@a.com",
					    "from: a@a.com, to: {{e}}",
					    "from: a@a.com, to: '{{s}} <{{e}}>'",
					    "from: a@a.com, to: '{{e}}, b@b.com'",
					    "from: a@a.com, to: '{{s}}'",
					    "from: a@a.com, to: '{{maybe}}'",
					    "from: a@a.com, to: '{{all}}'",
					    "from: a@a.com, to: '{{mail}}'"};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		assert_send_error(cases[i]);
	assert_error("send: {from: a@a.com, to: b@b.com}\n", 8, "send");
	assert_send_error(VALID "reply_to: '{{u}}'");
	assert_send_error(VALID "unsubscribe: '{{s}}'");
	assert_send_error(VALID "unsubscribe: 'https://a.com{{s}}'");
	assert_send_error(VALID "unsubscribe: a.com/leave");
	assert_send_error(VALID "unsubscribe: 'mailto:a@a.com', one_click: true");
	assert_send_error(VALID "one_click: true");
	assert_send_error(VALID "layout: ../draftmill.html");
	golden_mask(settings_data_directory(a), "DATA");
	assert_send_error(VALID "layout: none.html");
}

static void write_layout(const char *html)
{
	run("mkdir -p profiles/note");
	assert_int_equal(file_write(file_path(a, folder, "profiles/note/l.html"), "w", str_c(html),
				    &(struct err){0}),
			 ST_OK);
	write_note(SEND "{" VALID "layout: note/l.html}\n");
}

static void a_layout_has_values_only_where_they_are_safe(void **state)
{
	static const char *const unsafe[] = {
		"<script>'{{s}}'</script>",
		"<script><!--<script></script>{{s}}</script>",
		"<STYLE>a > b { color: {{s}} }</STYLE>",
		"<style></styles>{{s}}</style>",
		"<svg><a>{{s}}</a></svg>",
		"<!-- > {{s}} -->",
		"<p title=\"{{s\n}}\">",
		"<{{s}}>",
		"</{{s}}>",
		"<p {{s}}>",
		"<p title={{s}}>",
		"<p title=a\"{{s}}\">",
		"<p title='>' {{s}}>",
		"<p dir={{dir}}>",
		"<p onclick=\"f('{{s}}')\">",
		"<p style=\"color:{{subject}}\">",
		"<!--><p style=\"-->{{s}}\">",
		"1 < 2 <p style=\">{{s}}\">",
		"<base href=\"{{u}}\">",
		"<a href=\"{{s}}\">",
		"<a href=\"{{subject}}\">",
		"<a href=\"javascript:{{s}}\">",
		"<a href=\"https://a.com{{s}}\">",
		"<a href=\"https://a.com&#46;{{s}}\">",
		"<a href=\"https:///{{s}}\">",
		"<a href=\"/{{s}}\">",
		"<a href=\"{{u}}{{s}}\">",
		"{{all}}",
		"{{nmae}}",
		"{{s",
		"{{body}}",
		"<a title=\"{{maybe}}\"\n href=\"https://a.com/\">",
	};

	for (size_t i = 0; i < sizeof(unsafe) / sizeof(*unsafe); i++) {
		write_layout(arena_printf(a, "{{body}}\n%s", unsafe[i]).p);
		if (count_errors() != 1 ||
		    !strstr(errors, ":11: send.layout: note/l.html: line 2: "))
			fail_msg("%s: %s", unsafe[i], errors);
		golden_add(unsafe[i], errors);
	}
	for (const char *const *html =
		     (const char *const[]){"<p>", "<p title='{{body}}'>", "{{body}} {{maybe}}",
					   "\xff{{body}}", NULL};
	     *html; html++) {
		write_layout(*html);
		assert_int_equal(count_errors(), 1);
		golden_add(**html == '\xff' ? "Latin-1" : *html, errors);
	}
	write_layout("<style>p { text-align: {{align}} }</style><!-- a --><title>{{s}}</title>\n"
		     "<a href='mailto:{{maybe}}'><img\talt = \"{{s}}\" src=\"{{u}}\"/></a>\n"
		     "1 < {{s}} <a href=\"https://a.com?s={{s}}&amp;l={{lang}}\">{{ body }}");
	profiles_free(open_all());
}

static void a_layout_is_part_of_the_version(void **state)
{
	struct diagnostics f = {.report = NULL};

	write_layout("<i>{{body}}</i>");
	struct profiles *profiles = open_all();
	const struct profile *first = profiles_at(profiles, 0);

	write_layout("<b>{{body}}</b>");
	assert_false(profiles_refresh(profiles, &f));
	assert_true(profiles_refresh(profiles, &f));
	assert_memory_not_equal(first->sha, profiles_at(profiles, 0)->sha, SHA_BYTES);
	assert_string_equal(profile_read(a, first->json, &f)->send->layout.p, "<i>{{body}}</i>");
	profiles_free(profiles);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(template_errors_name_their_line),
		TEST(send_errors_name_their_key),
		TEST(a_layout_has_values_only_where_they_are_safe),
		TEST(a_layout_is_part_of_the_version),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
