/* tests/unit/base/test_outline.c - JSON that is laid out for people loses nothing. */
#include "base/core/buf.h"
#include "base/json/outline.h"
#include "golden.h"

#define LONG "0123456789012345678901234567890123456789012345678901234567890123456789"

/* In @want, each block is in angle brackets. */
static void check(const char *text, const char *want)
{
	struct arena *a = arena_new();
	struct buf got = BUF(1 << 20);

	for (const struct outline_line *line = json_outline(a, str_c(text)); line;
	     line = line->next) {
		buf_printf(&got, "%*s", line->indent, "");
		buf_str(&got, line->label);
		if (line->block.p)
			buf_printf(&got, "<%.*s>", STR_ARG(line->block));
		buf_putc(&got, '\n');
	}
	assert_string_equal(got.p, want);
	buf_release(&got);
	arena_free(a);
}

static void only_short_values_stay_json(void **state)
{
	check("{\"a\": [1.50, null, {}], \"b\": \"\"}", "a: [1.50,null,{}]\nb: \"\"\n");
	check("[\"" LONG "\", 0." LONG "]", "-<" LONG ">\n- 0." LONG "\n");
	check("{\"a\": [{\"b\": 1, \"c\": \"x\\ny\"}]}", "a:\n  - b: 1\n    c:<x\ny>\n");
}

static void json_in_a_string_is_laid_out_once(void **state)
{
	check("[\"{\\\"a\\\": \\\"[1,\\\\n2]\\\"}\"]", "- (JSON)\n  a:<[1,\n2]>\n");
	check("[\"{\\\"a\\\": 1} Done!\"]", "-<{\"a\": 1} Done!>\n");
}

static void a_key_cannot_forge_a_line(void **state)
{
	check("{\"a: 1\\nb\": 2, \"\": 3}", "\"a: 1\\nb\": 2\n\"\": 3\n");
}

static void anything_else_is_unchanged(void **state)
{
	check("", "<>\n");
	check("{}", "<{}>\n");
	check("null", "<null>\n");
	check("Bad\xff gateway", "<Bad\xff gateway>\n");
	check("{\"a\": 1, \"a\": 2}", "<{\"a\": 1, \"a\": 2}>\n");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_short_values_stay_json),
		cmocka_unit_test(json_in_a_string_is_laid_out_once),
		cmocka_unit_test(a_key_cannot_forge_a_line),
		cmocka_unit_test(anything_else_is_unchanged),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
