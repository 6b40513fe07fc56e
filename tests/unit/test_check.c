/*
 * tests/unit/test_check.c - reading a check, and the basic check types: lengths, required and
 * forbidden terms, patterns and JSON.
 */
#include "check_fixture.h"

#include <time.h>

/* ---- reading ---- */

static void a_check_is_hard_and_of_severity_4_unless_it_says_otherwise(void **state)
{
	struct check plain = check_of("\"type\": \"json\"");
	struct check soft = check_of("\"type\": \"json\", \"severity\": 2, \"hard\": false");

	assert_true(str_is(plain.name, "c"));
	assert_string_equal(plain.type->name, "json");
	assert_true(plain.hard);
	assert_int_equal(plain.severity, 4);
	assert_false(soft.hard);
	assert_int_equal(soft.severity, 2);
}

static void common_keys_are_read_strictly(void **state)
{
	assert_refused("[]", "an empty list is not valid; expected check");
	assert_refused(
		"{\"name\": \"No Spaces\", \"type\": \"json\"}",
		"name: \"No Spaces\" is not valid; expected name (characters a-z 0-9 _ -, up to 40 bytes)");
	assert_refused(
		"{\"type\": \"json\", \"languages\": [\"xx\"]}",
		"languages[0]: \"xx\" is not valid; expected language (such as de or pt-BR)");
	assert_refused(
		"{\"type\": \"json\", \"languages\": [\"de\"], \"except_languages\": [\"ja\"]}",
		"except_languages: set this key or languages, not both");
	assert_refused("{\"name\": \"c\"}",
		       "type: missing; expected check type (see `draftmill help checks`)");
	assert_refused("{\"name\": \"c\", \"type\": \"json\", \"severity\": 6}",
		       "severity: 6 is not valid; expected integer (1 to 5)");
	assert_refused("{\"name\": \"c\", \"type\": \"json\", \"severity\": 4.5}",
		       "severity: 4.5 is not valid; expected integer (1 to 5)");
	assert_refused("{\"name\": \"c\", \"type\": \"json\", \"hard\": 1}",
		       "hard: 1 is not valid; expected boolean");
}

static void a_name_has_at_most_40_characters(void **state)
{
	struct check check;
	struct err err = {""};

	assert_int_equal(read_spec("{\"name\": \"a234567890b234567890c234567890d234567890\", "
				   "\"type\": \"json\"}",
				   &check, &err),
			 ST_OK);
	assert_refused(
		"{\"name\": \"a234567890b234567890c234567890d2345678901\", \"type\": \"json\"}",
		"name: \"a234567890b234567890c234567890d2345678901\" is not valid; expected name (characters a-z 0-9 _ -, up to 40 bytes)");
}

static void a_mistyped_type_gets_a_suggestion(void **state)
{
	assert_refused("{\"name\": \"c\", \"type\": \"character\"}",
		       "type: \"character\" is unknown; did you mean characters");
	assert_refused("{\"name\": \"c\", \"type\": \"must-include\"}",
		       "type: \"must-include\" is unknown; did you mean must_include");
	assert_refused(
		"{\"name\": \"c\", \"type\": \"zzz\"}",
		"type: \"zzz\" is not valid; expected check type (see `draftmill help checks`)");
}

static void an_unknown_key_is_refused_with_those_allowed(void **state)
{
	assert_refused("{\"name\": \"c\", \"type\": \"words\", \"mni\": 3}",
		       "mni: unknown; did you mean min");
	/* This key belongs to another type. */
	assert_refused("{\"name\": \"c\", \"type\": \"json\", \"pattern\": \"x\"}",
		       "pattern: unknown key; remove it");
}

/* ---- length ---- */

#define SIX "\"type\": \"characters\", \"min\": 6, \"max\": 6"

static void length_counts_what_a_reader_sees(void **state)
{
	assert_check_passes(SIX, "abcdef");
	assert_check_fails(SIX, "abcde", "5 characters, at least 6 wanted", NULL);
	assert_check_fails(SIX, "abcdefg", "7 characters, at most 6 wanted", NULL);
	assert_check_passes(SIX, "e\u0301cole!\u0301"); /* e + accent and ! + accent count 1 each */
	assert_check_passes(SIX, "か\u3099くせいです"); /* が written as two code points */
	assert_check_passes(SIX, "👨‍👩‍👧🇯🇵abcd"); /* a family, a flag */
	assert_check_passes(SIX, "ab\r\ncde");			    /* CRLF is one */
}

static void length_leaves_out_white_space_at_the_ends(void **state)
{
	assert_check_passes(SIX, " \r\n\tabc ef\n");
	assert_check_passes(SIX, "　\u00A0abc　ef \u2028　\n");
	assert_check_fails(SIX, "　 \n", "0 characters, at least 6 wanted", NULL);
	assert_check_fails(SIX, "", "0 characters, at least 6 wanted", NULL);
	assert_check_fails(SIX, "a", "1 character, at least 6 wanted", NULL);
}

static void words_are_counted_in_both_languages(void **state)
{
	assert_check_passes("\"type\": \"words\", \"max\": 3", "It's well-known, 2024.");
	assert_check_fails("\"type\": \"words\", \"max\": 3", "one two three four",
			   "4 words, at most 3 wanted", NULL);
	assert_check_passes("\"type\": \"words\", \"min\": 4, \"max\": 4", "東京の天気です。");
}

static void large_numbers_are_grouped(void **state)
{
	assert_check_fails("\"type\": \"words\", \"min\": 1000000", "a",
			   "1 word, at least 1,000,000 wanted", NULL);
	assert_phrase("\"type\": \"characters\", \"min\": 200, \"max\": 1200",
		      "Length: 200 to 1,200 characters.", "長さは200〜1,200文字。");
	assert_phrase("\"type\": \"words\", \"max\": 1005", "Length: at most 1,005 words.",
		      "長さは1,005語以下。");
}

static void length_needs_sensible_bounds(void **state)
{
	assert_refused("{\"name\": \"c\", \"type\": \"words\"}", "set min, max or both");
	assert_refused("{\"name\": \"c\", \"type\": \"words\", \"min\": 3, \"max\": 2}",
		       "min: must not be greater than max");
	assert_refused("{\"name\": \"c\", \"type\": \"words\", \"max\": \"3\"}",
		       "max: \"3\" is not valid; expected integer (0 to 1000000)");
	assert_refused("{\"name\": \"c\", \"type\": \"words\", \"min\": -1}",
		       "min: -1 is not valid; expected integer (0 to 1000000)");
}

static void length_is_phrased_by_its_bounds(void **state)
{
	assert_phrase("\"type\": \"words\", \"min\": 1", "Length: at least 1 word.",
		      "長さは1語以上。");
	assert_phrase(SIX, "Length: exactly 6 characters.", "長さはちょうど6文字。");
	assert_phrase("\"type\": \"words\", \"max\": 0", "Length: exactly 0 words.",
		      "長さはちょうど0語。");
}

/* ---- must_include ---- */

#define MUST "\"type\": \"must_include\", "

static void must_include_compares_folded(void **state)
{
	assert_check_passes(MUST "\"values\": [\"Gold Plan\"]", "Your ＧＯＬＤ　plan is ready.");
	assert_check_passes(MUST "\"values\": [\"ガイド\"]", "ｶﾞｲﾄﾞをご覧ください");
	assert_check_passes(MUST "\"values\": [\"Gold\"]", "Go\u200Bld");
	assert_check_passes(MUST "\"values\": [\"9時〜17時\"]", "受付は9時～17時です");
}

static void must_include_names_all_that_is_missing(void **state)
{
	assert_check_fails(MUST "\"values\": [\"A\", \"b\", \"C\"], \"variables\": [\"plan\"]",
			   "only b", "missing: \"A\", \"C\", \"Gold\"", NULL);
}

static void a_number_is_not_met_by_a_longer_one(void **state)
{
	assert_check_passes(MUST "\"variables\": [\"number\"]", "Order 00042.");
	assert_check_fails(MUST "\"variables\": [\"number\"]", "Order 42.", "missing: \"00042\"",
			   NULL);
	assert_check_fails(MUST "\"values\": [\"42\"]", "Order 00042.", "missing: \"42\"", NULL);
	assert_check_fails(MUST "\"values\": [\"30\"]", "300 yen", "missing: \"30\"", NULL);
	assert_check_passes(MUST "\"values\": [\"30\"]", "300 yen, no: 30円");
}

/* The term matches at every position, but never as a whole word. This must not be slow. */
static void a_term_of_one_letter_takes_no_longer(void **state)
{
	struct buf spec = BUF(1 << 20), text = BUF(1 << 20);

	buf_puts(&spec, "\"type\": \"must_include\", \"values\": [\"");
	for (int i = 0; i < 100000; i++)
		buf_putc(&spec, '1');
	buf_puts(&spec, "\"]");
	for (int i = 0; i < 250000; i++)
		buf_putc(&text, '1');
	clock_t begin = clock();
	assert_int_equal(result_of(spec.p, text.p).status, CHECK_FAILED);
	assert_true(clock() - begin < 5 * CLOCKS_PER_SEC); /* CPU time */
	buf_release(&spec);
	buf_release(&text);
}

/* A rejected match may overlap the right one. */
static void a_term_is_found_behind_spans_that_overlap_it(void **state)
{
	assert_check_passes("\"type\": \"must_include\", \"values\": [\"1 1\"]", "11 1 11 1 1");
	assert_check_fails("\"type\": \"must_include\", \"values\": [\"1 1\"]", "11 11 1",
			   "missing: \"1 1\"", NULL);
	assert_check_passes("\"type\": \"must_include\", \"values\": [\"-1-1\"]", "-1-12 -1-1-1");
}

static void a_variable_without_value_fails(void **state)
{
	assert_check_passes(MUST "\"variables\": [\"name\"]", "山田花子様");
	assert_check_fails(MUST "\"variables\": [\"coupon\", \"plan\", \"empty\"]", "Hello",
			   "missing: \"Gold\"; the job gives no value for: \"coupon\", \"empty\"",
			   NULL);
	assert_check_fails(MUST "\"variables\": [\"coupon\"]", "coupon",
			   "the job gives no value for: \"coupon\"", NULL);
}

static void must_include_is_phrased_with_the_values(void **state)
{
	assert_phrase(MUST "\"values\": [\"A\"], \"variables\": [\"plan\"]",
		      "Must contain: \"A\", \"Gold\".",
		      "次の語句をすべて含めること: 「A」、「Gold」。");
}

static void terms_are_lists_of_visible_strings(void **state)
{
	assert_refused("{\"name\": \"c\", \"type\": \"must_include\"}",
		       "set values, variables or both");
	assert_refused("{\"name\": \"c\", \"type\": \"must_include\", \"values\": \"A\"}",
		       "values: \"A\" is not valid; expected list of strings (not empty)");
	assert_refused("{\"name\": \"c\", \"type\": \"forbidden\"}",
		       "set terms, variables or both");
	assert_refused("{\"name\": \"c\", \"type\": \"forbidden\", \"terms\": []}",
		       "terms: an empty list is not valid; expected list of strings (not empty)");
	assert_refused("{\"name\": \"c\", \"type\": \"forbidden\", \"terms\": [\"a\", 1]}",
		       "terms[1]: 1 is not valid; expected string");
	assert_refused("{\"name\": \"c\", \"type\": \"forbidden\", \"terms\": [\"\\u200B\"]}",
		       "terms[0]: it has no visible character; leave it out");
}

/* ---- forbidden ---- */

#define FORBIDDEN "\"type\": \"forbidden\", \"terms\": "

static void forbidden_terms_are_found_in_disguise(void **state)
{
	assert_check_fails(FORBIDDEN "[\"free\"]", "It is FREE.", "found: \"free\"", "FREE");
	assert_check_fails(FORBIDDEN "[\"free\"]", "無料ｆｒｅｅです", "found: \"free\"",
			   "ｆｒｅｅ");
	assert_check_fails(FORBIDDEN "[\"free\"]", "It is fr\u200Bee.", "found: \"free\"",
			   "fr\u200Bee");
	assert_check_fails(FORBIDDEN "[\"絶対\"]", "これは絶\u00AD対です", "found: \"絶対\"",
			   "絶\u00AD対");
	assert_check_fails(FORBIDDEN "[\"ガ\"]", "ああｶﾞ", "found: \"ガ\"", "ｶﾞ");
	assert_check_fails(FORBIDDEN "[\"が\"]", "い か\u3099", "found: \"が\"", "か\u3099");
	assert_check_fails(FORBIDDEN "[\"STRASSE\"]", "die Straße", "found: \"STRASSE\"", "Straße");
	assert_check_fails(FORBIDDEN "[\"キロ\"]", "10㌔", "found: \"キロ\"", "㌔");
}

static void the_span_is_in_bytes_of_the_text_as_it_is(void **state)
{
	/* The term follows characters whose folded forms are longer, shorter or empty. */
	assert_check_fails(FORBIDDEN "[\"free\"]", "\u200BＡ ㍿\r\nßﬁ ①e\u0301 ｶﾞ FREE!",
			   "found: \"free\"", "FREE");
}

static void a_legal_word_that_contains_a_term_is_no_hit(void **state)
{
	assert_check_passes(FORBIDDEN "[\"ass\", \"cheap\", \"10\", \"ан\"]",
			    "A classic, cheaper: 100 or 2010. Банан.");
	assert_check_passes(FORBIDDEN "[\"cafe\"]", "cafe\u0301");
	assert_int_equal(result_of(FORBIDDEN "[\"ass\"]", "class, ass").at, 7);
	assert_check_fails(FORBIDDEN "[\"free\"]", "free-range", "found: \"free\"", "free");
	/* Word boundaries do not apply to scripts without spaces, or a term ending in a symbol. */
	assert_check_fails(FORBIDDEN "[\"必ず\"]", "必ずしも", "found: \"必ず\"", "必ず");
	assert_check_fails(FORBIDDEN "[\"SALE\"]", "大SALE中", "found: \"SALE\"", "SALE");
	assert_check_fails(FORBIDDEN "[\"100%\"]", "100%sure", "found: \"100%\"", "100%");
}

static void all_terms_found_are_named_and_the_first_in_the_text_is_placed(void **state)
{
	assert_check_fails(FORBIDDEN "[\"x\", \"b\", \"a\"]", "a b", "found: \"b\", \"a\"", "a");
	assert_check_passes(FORBIDDEN "[\"x\"]", "");
}

static void forbidden_is_phrased(void **state)
{
	assert_phrase(FORBIDDEN "[\"free\", \"絶対\"]", "Must not contain: \"free\", \"絶対\".",
		      "次の語句を使わないこと: 「free」、「絶対」。");
}

/* ---- regex ---- */

static void a_pattern_must_be_found(void **state)
{
	assert_check_passes("\"type\": \"regex\", \"pattern\": \"^Dear \\\\p{Lu}\"", "Dear Ärzte");
	assert_check_fails("\"type\": \"regex\", \"pattern\": \"^Dear\"", "Hello",
			   "the pattern /^Dear/ is not found", NULL);
	assert_check_fails("\"type\": \"regex\", \"pattern\": \"x\"", "",
			   "the pattern /x/ is not found", NULL);
}

static void a_pattern_must_not_be_found(void **state)
{
	assert_check_fails(
		"\"type\": \"regex\", \"match\": false, \"pattern\": \"\\\\{\\\\w+\\\\}\"",
		"様、{名前}さん", "the pattern /\\{\\w+\\}/ is found", "{名前}");
	assert_check_passes(
		"\"type\": \"regex\", \"match\": false, \"pattern\": \"\\\\{\\\\w+\\\\}\"", "様");
}

static void a_pattern_may_say_what_it_means(void **state)
{
	assert_check_fails(
		"\"type\": \"regex\", \"pattern\": \"^Dear\", \"describe\": \"Begin with Dear.\"",
		"Hello", "Begin with Dear. (the pattern /^Dear/ is not found)", NULL);
	assert_phrase(
		"\"type\": \"regex\", \"pattern\": \"^Dear\", \"describe\": \"Begin with Dear.\"",
		"Begin with Dear.", "Begin with Dear.");
	assert_phrase("\"type\": \"regex\", \"pattern\": \"a+\"", "Must match the pattern /a+/.",
		      "正規表現 /a+/ に一致すること。");
	assert_phrase("\"type\": \"regex\", \"pattern\": \"a+\", \"match\": false",
		      "Must not match the pattern /a+/.", "正規表現 /a+/ に一致しないこと。");
}

static void a_pattern_that_meets_a_limit_fails_either_way(void **state)
{
	static char text[256 << 10];

	memset(text, 'a', sizeof(text) - 1);
	/* The patterns take exponential time, quadratic time, or deep recursion. */
	assert_check_fails(
		"\"type\": \"regex\", \"pattern\": \"(a+)+[bc]\"", text,
		"the pattern /(a+)+[bc]/ could not be decided: match limit exceeded; make it simpler",
		NULL);
	assert_check_fails(
		"\"type\": \"regex\", \"pattern\": \"[^xy]*+[xy]\", \"match\": false", text,
		"the pattern /[^xy]*+[xy]/ could not be decided: match limit exceeded; make it simpler",
		NULL);
	assert_check_fails(
		"\"type\": \"regex\", \"pattern\": \"(a|aa)+[bc]\", \"match\": false", text,
		"the pattern /(a|aa)+[bc]/ could not be decided: matching depth limit exceeded; "
		"make it simpler",
		NULL);
	assert_check_passes("\"type\": \"regex\", \"pattern\": \"a{5}$\"", text + (200 << 10));
}

static void a_pattern_cannot_raise_its_limits(void **state)
{
	static char text[4 << 10];

	memset(text, 'a', sizeof(text) - 1);
	assert_check_fails(
		"\"type\": \"regex\", \"pattern\": \"(*LIMIT_MATCH=4000000000)(a+)+[bc]\"", text,
		"the pattern /(*LIMIT_MATCH=4000000000)(a+)+[bc]/ could not be decided: "
		"match limit exceeded; make it simpler",
		NULL);
}

static void a_pattern_is_compiled_when_read(void **state)
{
	assert_refused("{\"name\": \"c\", \"type\": \"regex\", \"pattern\": \"ab(\"}",
		       "pattern: missing closing parenthesis, at byte 3");
	assert_refused("{\"name\": \"c\", \"type\": \"regex\"}",
		       "pattern: missing; expected regular expression (up to 4096 bytes)");
	assert_refused("{\"name\": \"c\", \"type\": \"regex\", \"pattern\": \"a\", \"match\": 1}",
		       "match: 1 is not valid; expected boolean");
	assert_refused(
		"{\"name\": \"c\", \"type\": \"regex\", \"pattern\": \"a\", \"describe\": \"\"}",
		"describe: an empty value is not valid; expected string (up to 1000 bytes)");
}

/* ---- json ---- */

#define JSON "\"type\": \"json\""

static void the_whole_text_is_one_json_value(void **state)
{
	assert_check_passes(JSON, "\n{\"items\": [19.99, 12345678901234567890123]}\n");
	assert_check_fails(JSON, "```json\n{}\n```", "not one JSON value: no JSON value at byte 0",
			   NULL);
	assert_check_fails(
		JSON, "{\"a\": 1, \"a\": 2}",
		"not one JSON value: at byte 9 a second key of one object has the name 'a'", NULL);
	assert_check_fails(JSON, "\"\\u0000\"",
			   "not one JSON value: \\u0000 is not allowed at byte 1", NULL);
	assert_check_passes(JSON, "3");
	assert_int_equal(result_of(JSON, "{} {}").status, CHECK_FAILED);
	assert_int_equal(result_of(JSON, "").status, CHECK_FAILED);
}

/* ---- messages of all types ---- */

static void a_long_detail_is_cut_between_characters(void **state)
{
	struct buf spec = BUF(8 << 10);

	buf_puts(&spec, "\"type\": \"must_include\", \"values\": [\"x");
	for (int i = 0; i < 1000; i++)
		buf_puts(&spec, "あ");
	buf_puts(&spec, "\"]");
	struct str detail = result_of(spec.p, "").detail;
	/* `missing: "x` takes 11 bytes. 328 characters of 3 bytes and "..." then fit into 1,000. */
	assert_int_equal(detail.n, 11 + 3 * 328 + 3);
	assert_true(str_starts(detail, "missing: \"xあ"));
	assert_string_equal(detail.p + detail.n - 6, "あ...");
	buf_release(&spec);
}

static void a_message_cuts_a_name_between_characters(void **state)
{
	assert_refused(
		"{\"name\": \"c\", \"type\": \"ああああああああああああああ\"}",
		"type: \"ああああああああああああああ\" is not valid; expected check type (see `draftmill help checks`)");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(a_check_is_hard_and_of_severity_4_unless_it_says_otherwise),
		T(common_keys_are_read_strictly),
		T(a_name_has_at_most_40_characters),
		T(a_mistyped_type_gets_a_suggestion),
		T(an_unknown_key_is_refused_with_those_allowed),
		T(length_counts_what_a_reader_sees),
		T(length_leaves_out_white_space_at_the_ends),
		T(words_are_counted_in_both_languages),
		T(large_numbers_are_grouped),
		T(length_needs_sensible_bounds),
		T(length_is_phrased_by_its_bounds),
		T(must_include_compares_folded),
		T(must_include_names_all_that_is_missing),
		T(a_number_is_not_met_by_a_longer_one),
		T(a_term_of_one_letter_takes_no_longer),
		T(a_term_is_found_behind_spans_that_overlap_it),
		T(a_variable_without_value_fails),
		T(must_include_is_phrased_with_the_values),
		T(terms_are_lists_of_visible_strings),
		T(forbidden_terms_are_found_in_disguise),
		T(the_span_is_in_bytes_of_the_text_as_it_is),
		T(a_legal_word_that_contains_a_term_is_no_hit),
		T(all_terms_found_are_named_and_the_first_in_the_text_is_placed),
		T(forbidden_is_phrased),
		T(a_pattern_must_be_found),
		T(a_pattern_must_not_be_found),
		T(a_pattern_may_say_what_it_means),
		T(a_pattern_that_meets_a_limit_fails_either_way),
		T(a_pattern_cannot_raise_its_limits),
		T(a_pattern_is_compiled_when_read),
		T(the_whole_text_is_one_json_value),
		T(a_long_detail_is_cut_between_characters),
		T(a_message_cuts_a_name_between_characters),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
