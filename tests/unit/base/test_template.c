/*
 * tests/unit/base/test_template.c - the template engine of the web pages and the prompts.
 */
#include "base/core/array.h"
#include "base/format/template.h"
#include "common.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

struct example {
	const char *template, *want;
};

static struct str partial(void *context, const char *name)
{
	return STR_OF("{{#list}}\n- {{.}}\n{{/list}}\n");
}

static void expand(void *context, struct str name, struct buf *out)
{
	if (str_is(name, "full"))
		buf_puts(out, "{{empty}}");
}

static void assert_examples(struct arena *a, const struct renderer *renderer,
			    const struct example *example, size_t n)
{
	static const struct str text =
		STR("{\"a\": \"<{{b}}>\", \"b\": 1.50, \"zero\": 0, \"empty\": \"\", \"none\": [],"
		    "\"list\": [\"x\", \"y\"], \"rows\": [{\"b\": null}, {\"c\": {\"d\": 2}}]}");
	struct json *json;

	assert_int_equal(json_read(text, &json, NULL), JSON_OK);
	for (size_t i = 0; i < n; i++) {
		struct buf out = BUF(1000);

		template_render(renderer, str_c(example[i].template),
				template_data_of_json(a, json), &out);
		assert_string_equal(arena_take(a, &out).p, example[i].want);
	}
	json_free(json);
}

static void tags_are_replaced_in_plain_text(void **state)
{
	static const struct example examples[] = {
		{"{{a}} {{b}} {{missing}}{{! no }}", "<{{b}}> 1.50 "},
		{"{{#list}}{{.}}{{^@last}}, {{/@last}}{{/list}}", "x, y"},
		{"{{?list}}once{{/list}}{{?none}}never{{/none}}", "once"},
		{"{{^zero}}1{{/zero}}{{^empty}}2{{/empty}}{{^none}}3{{/none}}{{^a}}4{{/a}}", "123"},
		{"{{#rows}}[{{b}}|{{c.d}}]{{/rows}}", "[|][1.50|2]"},
		{"{{#zero=0}}is{{/zero=0}}{{^zero=0}}is not{{/zero=0}}", "is"},
		{"{{{b}}} {{{{b}}}}", "{1.50} {{1.50}}"},
		{"a\n  {{#b}}\n{{! no }}\n{{b}}\n  {{/b}}\nz", "a\n1.50\nz"},
		{"a {{#b}}\nb{{/b}}\n{{empty}}\nz", "a \nb\n\nz"},
		{"{{#zero}}{{^zero}}1{{/zero}}{{zero}} zero}} {{#not_zero}}{{/not_zero}}{{/zero}}2",
		 "2"},
		{"{{#b}}{{#b}}{{b}}{{/b}}{{^b}}no{{/b}}!{{/b}}{{#b}}{{/b}}", "1.50!"},
		{"{{>items}}\nz", "- x\n- y\nz"},
	};

	assert_examples(*state, &(struct renderer){.partial = partial}, examples,
			ARRAY_LEN(examples));
}

static void html_is_escaped_and_keeps_its_lines(void **state)
{
	static const struct example example = {"{{#a}}\n{{a}}\n{{/a}}\n", "\n&lt;{{b}}&gt;\n\n"};

	assert_examples(*state, &(struct renderer){.is_html = true}, &example, 1);
}

static void an_empty_expansion_takes_its_heading_along(void **state)
{
	static const struct example examples[] = {
		{"A:\n{{empty}}\n\nB:\n{{full}}\n", "B:\n{{empty}}\n"},
		{"Kept.\n{{empty}}\n\nz", "Kept.\n\nz"},
		{"A:\n({{empty}})\n", "A:\n()\n"},
	};

	assert_examples(*state, &(struct renderer){.expand = expand}, examples,
			ARRAY_LEN(examples));
}

static void a_bounded_tree_copies_and_repairs_its_strings(void **state)
{
	struct template_room room = {.n_bytes = 100, .n_values = 100};
	struct template_data *data = template_data_new_bounded(*state, &room);
	struct buf out = BUF(100);
	char text[] = "a";

	template_add_chars(template_add_item(data, "rows"), "cell", text);
	template_add_usd(data, "cost", 1500000);
	template_add_chars(template_add_item(data, "rows"), "cell", "");
	template_add_chars(template_add_item(data, "rows"), "cell", "\xC3<");
	text[0] = 'b';
	template_render(&(struct renderer){.is_html = true},
			STR_OF("{{#rows}}{{#cell}}[{{.}}]{{/cell}}{{/rows}}{{cost}}"), data, &out);
	assert_str(arena_take(*state, &out), "[a][\uFFFD&lt;]1.5");
}

static void a_bounded_tree_replaces_nul_bytes(void **state)
{
	struct template_room room = {.n_bytes = 100, .n_values = 1};
	struct template_data *data = template_data_new_bounded(*state, &room);
	struct buf out = BUF(100);

	template_add_text(data, "text", STR_OF("\0a\0\xff<"));
	template_render(&(struct renderer){.is_html = true}, STR_OF("{{text}}"), data, &out);
	assert_str(arena_take(*state, &out), "\uFFFDa\uFFFD\uFFFD&lt;");
}

static void a_bounded_tree_stops_at_its_limits(void **state)
{
	static const struct {
		size_t n_values;
		struct str text;
		bool is_exceeded;
	} cases[] = {{2, STR("cd"), false},
		     {2, STR("cde"), true},
		     {1, STR("c"), true},
		     {2, STR("\0"), false}};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		struct template_room room = {.n_bytes = 4, .n_values = cases[i].n_values};
		struct template_data *data = template_data_new_bounded(*state, &room);

		template_add_chars(data, "first", "ab");
		template_add_text(data, "second", cases[i].text);
		assert_int_equal(room.is_exceeded, cases[i].is_exceeded);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		ARENA_TEST(tags_are_replaced_in_plain_text),
		ARENA_TEST(html_is_escaped_and_keeps_its_lines),
		ARENA_TEST(an_empty_expansion_takes_its_heading_along),
		ARENA_TEST(a_bounded_tree_copies_and_repairs_its_strings),
		ARENA_TEST(a_bounded_tree_replaces_nul_bytes),
		ARENA_TEST(a_bounded_tree_stops_at_its_limits),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
