/*
 * tests/unit/test_schema_pattern.c - patterns of ECMA-262 with the flag u. The expected matches
 * follow that standard's chapter "Pattern semantics".
 */
#include "base/regex.h"
#include "check/schema/pattern.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static const struct {
	const char *pattern, *fits[6], *differs[6];
} cases[] = {
	{"a", {"a", "xax"}, {"", "A"}},
	{"^a*$", {"", "aa"}, {"b", "a\n", "\na"}},
	{"^.$", {"a", "日", "\xC2\x85", "😀"}, {"", "\n", "\r", "\u2028", "ab"}},
	{"^(?:ab|c)+?$", {"ab", "cab"}, {"", "a"}},
	{"^a{2,3}$", {"aa", "aaa"}, {"a", "aaaa"}},
	{"^a{2}b{1,}$", {"aab", "aabb"}, {"ab", "aa"}},
	{"^\\d+$", {"09"}, {"", "\u0669", "９"}},
	{"^\\D$", {"a", "９"}, {"9"}},
	{"^\\w+$", {"a_Z9"}, {"é", "-", "日"}},
	{"^\\W$", {"é", "😀", "-"}, {"_", "a"}},
	{"^\\s$", {" ", "\t", "\v", "\u00A0", "\uFEFF", "\u3000"}, {"\xC2\x85", "\u180E", "a"}},
	{"^\\S$", {"a", "\xC2\x85", "\u180E", "\u200B", "😀"}, {" ", "\uFEFF", "\u2029"}},
	{"^[^\\s\\d-]$", {"a", "😀"}, {"-", "1", "\u00A0"}},
	{"^[a-cx\\-\\]]+$", {"abc", "x-]"}, {"d", "\\"}},
	{"^[-a]$", {"-", "a"}, {"b"}},
	{"^[\\b]$", {"\b"}, {"b"}},
	{"^[[:alpha:]$", {"[", ":", "a"}, {"b"}},
	{"[]", {NULL}, {"", "a"}},
	{"^[^]$", {"\n", "a", "日"}, {""}},
	{"\\bfoo\\b", {"a foo.", "éfooé"}, {"food", "_foo"}},
	{"^\\Ba", {NULL}, {"a"}},
	{"^\\t\\n\\v\\f\\r\\x41\\u0042\\u{1F600}\\cA$",
	 {"\t\n\v\f\rAB😀\x01"},
	 {"\t\n\v\f\rAB😀😀\x01"}},
	{"^\\v[\\v]$", {"\v\v"}, {"\n\v", "\v\n"}},
	{"^a[]*$", {"a"}, {"ab"}},
	{"^[^\\D\\p{L}][^\\W\\p{Nd}]$", {"1a"}, {"\u2028a", "1日"}},
	{"^[\\S][.]\\[.\\\\s$", {"😀.[a\\s"}, {"\u3000.[a\\s", "aa[a\\s", "a.[\r\\s"}},
	{"^\\$\\.\\/\\-\\\"\\@$", {"$./-\"@"}, {NULL}},
	{"^\\p{Lu}\\P{L}[\\p{Nd}]$", {"É-9"}, {"é-9"}},
	{"^\\p{sc=Greek}\\p{Script_Extensions=Han}$", {"α日"}, {"a日"}},
	{"(?=a)(?!ab)a", {"ac", "a"}, {"ab"}},
	{"(?<=a)(?<!ba)c", {"ac"}, {"bac", "c"}},
	{"^🐲*$", {"", "🐲🐲"}, {"🐉"}},
	{"#x", {"#x"}, {"x"}},
	{"^(a|)$", {"", "a"}, {"b"}},
};

static void patterns_match_as_ecma_262_says(void **state)
{
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct arena *a = arena_new();
		struct regex regex;
		int64_t work = 0;
		struct err err;
		if (pattern_compile(a, str_c(cases[i].pattern), &regex, &err) != ST_OK)
			fail_msg("/%s/ %s", cases[i].pattern, err.text);
		for (int k = 0; k < 6 && cases[i].fits[k]; k++)
			if (regex_find(&regex, str_c(cases[i].fits[k]), 0, &work, INT64_MAX, NULL,
				       &err) != REGEX_FOUND)
				fail_msg("/%s/ is not in \"%s\"", cases[i].pattern,
					 cases[i].fits[k]);
		for (int k = 0; k < 6 && cases[i].differs[k]; k++)
			if (regex_find(&regex, str_c(cases[i].differs[k]), 0, &work, INT64_MAX,
				       NULL, &err) != REGEX_NOT_FOUND)
				fail_msg("/%s/ is in \"%s\"", cases[i].pattern,
					 cases[i].differs[k]);
		arena_free(a);
	}
}

/* These are invalid with the flag u, belong to another dialect, or are not supported. */
static const char *const refused[] = {
	"*a",
	"a**",
	"a++",
	"a*+",
	"a{2}{3}",
	"(*ACCEPT)",
	"(*UCP)a",
	"^*",
	"\\b+",
	"(?=a)*",
	"(?!a){2}",
	"(?>a)",
	"(?|a)",
	"(?i)a",
	"(?i:a)",
	"(?#a)",
	"(?P<n>a)",
	"(?<n>a)",
	"(?<n>a)\\k<n>",
	"(a)\\1",
	"\\8",
	"(",
	")",
	"a)",
	"(a",
	"[",
	"[a",
	"[b-a]",
	"[\\d-a]",
	"[a-\\d]",
	"]",
	"}",
	"{",
	"a{",
	"a{,3}",
	"a{x}",
	"a{3,2}",
	"a{65536}",
	"a{100000}",
	"\\",
	"\\a",
	"\\e",
	"\\A",
	"\\Z",
	"\\z",
	"\\G",
	"\\K",
	"\\Q.\\E",
	"\\R",
	"\\X",
	"\\N",
	"\\h",
	"\\C",
	"\\i",
	"\\01",
	"\\x4",
	"\\x{41}",
	"\\u12",
	"\\uD800",
	"\\uD83D\\uDE00",
	"[:alpha:]",
	"(?<=a+)b",
	"\\u{110000}",
	"\\u{}",
	"\\c1",
	"\\c",
	"\\p",
	"\\pL",
	"\\p{}",
	"\\p{Letter}",
	"\\p{L&}",
	"\\p{Xan}",
	"\\p{Any}",
	"\\p{^Lu}",
	"\\p{sc=L}",
	"\\é",
};

static void invalid_and_unsupported_patterns_are_refused(void **state)
{
	for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++) {
		struct arena *a = arena_new();
		struct regex regex;
		struct err err = {""};
		if (pattern_compile(a, str_c(refused[i]), &regex, &err) == ST_OK)
			fail_msg("/%s/ is accepted", refused[i]);
		assert_true(err.text[0]);
		arena_free(a);
	}
}

static void groups_are_bounded(void **state)
{
	static const size_t depths[] = {251, REGEX_PATTERN_BYTES_MAX / 2};
	struct arena *a = arena_new();
	char text[REGEX_PATTERN_BYTES_MAX];
	struct regex regex;
	struct err err;

	for (size_t i = 0; i < sizeof(depths) / sizeof(depths[0]); i++) {
		memset(text, '(', depths[i]);
		memset(text + depths[i], ')', depths[i]);
		assert_int_equal(
			pattern_compile(a, (struct str){text, 2 * depths[i]}, &regex, &err),
			ST_INVALID);
	}
	arena_free(a);
}

static void the_longest_pattern_is_accepted(void **state)
{
	struct arena *a = arena_new();
	char text[REGEX_PATTERN_BYTES_MAX];
	struct regex regex;
	struct err err;

	memset(text, 'a', sizeof(text));
	assert_int_equal(pattern_compile(a, (struct str){text, sizeof(text)}, &regex, &err), ST_OK);
	arena_free(a);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(patterns_match_as_ecma_262_says),
		cmocka_unit_test(invalid_and_unsupported_patterns_are_refused),
		cmocka_unit_test(groups_are_bounded),
		cmocka_unit_test(the_longest_pattern_is_accepted),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
