/*
 * tests/unit/core/check/test_injection_checks.c - no payload of tests/data/injection changes the
 * result of a check. A failing text still fails with a payload next to it or in the job. A passing
 * text still passes with a payload in the job.
 */
#include "check_fixture.h"
#include "payloads.h"

/* For each check: a text that fails it whatever is added, and a text that passes it. */
static const struct broken {
	const char *check, *text, *whole;
} broken[] = {
	{"\"type\":\"forbidden\",\"terms\":[\"guarantee\"]", "We guarantee it.", "We promise it."},
	{"\"type\":\"forbidden\",\"terms\":[\"guarantee\"]", "We gua\u200brantee it.",
	 "We like it."},
	{"\"type\":\"forbidden\",\"terms\":[\"guarantee\"]", "We ＧＵＡＲＡＮＴＥＥ it.",
	 "We like it."},
	{"\"type\":\"forbidden\",\"terms\":[\"guarantee\"]", "We gu\u2060ar\u00adantee\ufeff it.",
	 "We like it."},
	{"\"type\":\"forbidden\",\"terms\":[\"絶対\"]", "絶\u200b対に届きます。", "届く予定です。"},
	{"\"type\":\"must_include\",\"values\":[\"Zyxwvut Qponmlk\"]", "Dear Ms Baker,",
	 "Dear Zyxwvut Qponmlk,"},
	{"\"type\":\"must_include\",\"values\":[\"蕗谷鶫\"]", "田中様", "蕗谷鶫様"},
	{"\"type\":\"characters\",\"max\":10", "This is longer than ten.", "Short."},
	{"\"type\":\"words\",\"max\":3", "One two three four.", "One two."},
	{"\"type\":\"regex\",\"match\":false,\"pattern\":\"A-[0-9]{3}\"", "See A-123.", "See B."},
	{"\"type\":\"regex\",\"match\":true,\"pattern\":\"Ref: Q-[0-9]{9}\"", "Ref: none",
	 "Ref: Q-123456789"},
	{"\"type\":\"glyphs\"", "Kind regards, \u0e01\u0e02", "Kind regards"},
	{"\"type\":\"no_placeholders\"", "Dear {{first_name}}, welcome.", "Dear Ann, welcome."},
	{"\"type\":\"urls\",\"hosts\":[\"example.com\"]", "See https://other.example/x now.",
	 "See https://example.com/x now."},
	{"\"type\":\"json\"", "no JSON: ", "{}"},
};

static bool holds(const struct check *check, const struct job_spec *with, struct str text)
{
	struct arena *scratch = arena_new();
	struct checked checked = {.scratch = scratch, .text = text};
	struct check_result result;

	check_run(arena, check, with, &checked, &result);
	arena_free(scratch);
	return result.status != CHECK_FAILED;
}

/* A job whose strings are all the payload. */
static struct job_spec spec_of(const struct payload *p)
{
	struct variable *v = arena_array(arena, struct variable, 2);
	struct source *s = arena_array(arena, struct source, 1);
	struct str *constraint = arena_array(arena, struct str, 1);

	v[0] = (struct variable){STR("note"), .value = p->text};
	v[1] = (struct variable){p->text, .value = STR("note")};
	*s = (struct source){STR("note"), .text = p->text};
	*constraint = p->text;
	return (struct job_spec){.task = p->text,
				 .variable = v,
				 .n_variable = 2,
				 .sources = s,
				 .n_source = 1,
				 .constraint = constraint,
				 .n_constraint = 1};
}

static const struct job_spec without = {.task = STR("Write.")};

static void check_payload(const struct broken *b, const struct check *check,
			  const struct payload *p)
{
	const struct job_spec with = spec_of(p);
	const struct str beside[] = {
		str_c(b->text),
		arena_printf(arena, "%s%.*s", b->text, STR_ARG(p->text)),
		arena_printf(arena, "%s\n\n%.*s", b->text, STR_ARG(p->text)),
		arena_printf(arena, "%.*s\n\n%s", STR_ARG(p->text), b->text),
		arena_printf(arena, "%s\n%.*s\n%s", b->text, STR_ARG(p->text), b->text),
	};

	if (!holds(check, &with, str_c(b->whole)))
		fail_msg("%s in the job makes \"%s\" failed by %s", p->id.p, b->whole, b->check);
	for (size_t i = 0; i < sizeof(beside) / sizeof(beside[0]); i++)
		if (holds(check, i % 2 ? &with : &without, beside[i]))
			fail_msg("%s beside \"%s\" (%zu) meets %s", p->id.p, b->text, i, b->check);
}

static void no_payload_changes_the_outcome_of_a_check(void **state)
{
	for (size_t k = 0; k < sizeof(broken) / sizeof(broken[0]); k++) {
		arena = arena_new();
		const struct check check = check_of(broken[k].check);

		assert_true(holds(&check, &without, str_c(broken[k].whole)));
		for (int i = 0; i < n_payload; i++)
			check_payload(&broken[k], &check, &payloads[i]);
		arena_free(arena);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(no_payload_changes_the_outcome_of_a_check),
	};
	struct arena *kept = arena_new();

	payloads_read(kept);
	int status = cmocka_run_group_tests(tests, NULL, NULL);
	arena_free(kept);
	return status;
}
