/*
 * tests/unit/core/check/test_check.c - reading a check, and the basic check types: lengths,
 * required and forbidden terms, patterns and JSON.
 */
#include "check_fixture.h"
#include "cpu_time.h"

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
	assert_refused("[]", NULL);
	assert_refused("{\"name\": \"No Spaces\", \"type\": \"json\"}", "name");
	assert_refused("{\"type\": \"json\", \"languages\": [\"xx\"]}", "languages[0]");
	assert_refused(
		"{\"type\": \"json\", \"languages\": [\"de\"], \"except_languages\": [\"ja\"]}",
		"except_languages");
	assert_refused("{\"name\": \"c\"}", "type");
	assert_refused("{\"name\": \"c\", \"type\": \"json\", \"severity\": 6}", "severity");
	assert_refused("{\"name\": \"c\", \"type\": \"json\", \"severity\": 4.5}", "severity");
	assert_refused("{\"name\": \"c\", \"type\": \"json\", \"hard\": 1}", "hard");
}

static void a_name_has_at_most_40_characters(void **state)
{
	struct check check;
	struct err err = {0};

	assert_int_equal(read_spec("{\"name\": \"a234567890b234567890c234567890d234567890\", "
				   "\"type\": \"json\"}",
				   &check, &err),
			 ST_OK);
	assert_refused(
		"{\"name\": \"a234567890b234567890c234567890d2345678901\", \"type\": \"json\"}",
		"name");
}

static void a_mistyped_type_gets_a_suggestion(void **state)
{
	struct check check;
	struct err err;

	assert_int_equal(read_spec("{\"type\": \"must-include\"}", &check, &err), ST_INVALID);
	assert_non_null(strstr(err.text, "must_include"));
	assert_refused("{\"name\": \"c\", \"type\": \"zzz\"}", "type");
}

static void an_unknown_key_is_refused(void **state)
{
	assert_refused("{\"name\": \"c\", \"type\": \"words\", \"mni\": 3}", "mni");
	/* This key belongs to another type. */
	assert_refused("{\"name\": \"c\", \"type\": \"json\", \"pattern\": \"x\"}", "pattern");
}

/* ---- length ---- */

#define SIX "\"type\": \"characters\", \"min\": 6, \"max\": 6"

static void length_counts_what_a_reader_sees(void **state)
{
	assert_check_passes(SIX, "abcdef");
	assert_check_fails(SIX, "abcde", MSG_too_short, NULL);
	assert_check_fails(SIX, "abcdefg", MSG_too_long, NULL);
	assert_check_passes(SIX, "e\u0301cole!\u0301"); /* e + accent and ! + accent count 1 each */
	assert_check_passes(SIX, "か\u3099くせいです"); /* が written as two code points */
	assert_check_passes(SIX, "👨‍👩‍👧🇯🇵abcd"); /* a family, a flag */
	assert_check_passes(SIX, "ab\r\ncde");			    /* CRLF is one */
}

static void length_leaves_out_white_space_at_the_ends(void **state)
{
	assert_check_passes(SIX, " \r\n\tabc ef\n");
	assert_check_passes(SIX, "　\u00A0abc　ef \u2028　\n");
	assert_check_fails(SIX, "　 \n", MSG_too_short, NULL);
	assert_check_fails(SIX, "", MSG_too_short, NULL);
	assert_check_fails(SIX, "a", MSG_too_short, NULL);
}

static void words_are_counted_in_both_languages(void **state)
{
	assert_check_passes("\"type\": \"words\", \"max\": 3", "It's well-known, 2024.");
	assert_check_fails("\"type\": \"words\", \"max\": 3", "one two three four", MSG_too_long,
			   NULL);
	assert_check_passes("\"type\": \"words\", \"min\": 4, \"max\": 4", "東京の天気です。");
}

static void length_needs_sensible_bounds(void **state)
{
	assert_refused("{\"name\": \"c\", \"type\": \"words\"}", NULL);
	assert_refused("{\"name\": \"c\", \"type\": \"words\", \"min\": 3, \"max\": 2}", "min");
	assert_refused("{\"name\": \"c\", \"type\": \"words\", \"max\": \"3\"}", "max");
	assert_refused("{\"name\": \"c\", \"type\": \"words\", \"min\": -1}", "min");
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

static void a_number_is_not_met_by_a_longer_one(void **state)
{
	assert_check_passes(MUST "\"variables\": [\"number\"]", "Order 00042.");
	assert_check_fails(MUST "\"variables\": [\"number\"]", "Order 42.", MSG_missing, NULL);
	assert_check_fails(MUST "\"values\": [\"42\"]", "Order 00042.", MSG_missing, NULL);
	assert_check_fails(MUST "\"values\": [\"30\"]", "300 yen", MSG_missing, NULL);
	assert_check_passes(MUST "\"values\": [\"30\"]", "300 yen, no: 30円");
}

static void search_among_digits(const void *digit, size_t bytes)
{
	const struct str spec =
		arena_printf(arena, "\"type\": \"must_include\", \"values\": [\"%s\"]",
			     repeated(digit, 2 * bytes / 5).p);

	assert_int_equal(result_of(spec.p, repeated(digit, bytes).p).status, CHECK_FAILED);
}

/* The term matches at every position, but never as a whole word. This must not be slow. */
static void a_term_of_one_letter_takes_no_longer(void **state)
{
	assert_linear_time("must_include", search_among_digits, "1", 250000);
}

/* A rejected match may overlap the right one. */
static void a_term_is_found_behind_spans_that_overlap_it(void **state)
{
	assert_check_passes("\"type\": \"must_include\", \"values\": [\"1 1\"]", "11 1 11 1 1");
	assert_check_fails("\"type\": \"must_include\", \"values\": [\"1 1\"]", "11 11 1",
			   MSG_missing, NULL);
	assert_check_passes("\"type\": \"must_include\", \"values\": [\"-1-1\"]", "-1-12 -1-1-1");
}

static void a_variable_without_value_fails(void **state)
{
	assert_check_passes(MUST "\"variables\": [\"name\"]", "山田花子様");
	assert_check_fails(MUST "\"variables\": [\"coupon\", \"plan\", \"empty\"]", "Hello",
			   MSG_missing, NULL);
	assert_check_fails(MUST "\"variables\": [\"coupon\"]", "coupon", MSG_no_value, NULL);
}

static void terms_are_lists_of_visible_strings(void **state)
{
	assert_refused("{\"name\": \"c\", \"type\": \"must_include\"}", NULL);
	assert_refused("{\"name\": \"c\", \"type\": \"must_include\", \"values\": \"A\"}",
		       "values");
	assert_refused("{\"name\": \"c\", \"type\": \"forbidden\"}", NULL);
	assert_refused("{\"name\": \"c\", \"type\": \"forbidden\", \"terms\": []}", "terms");
	assert_refused("{\"name\": \"c\", \"type\": \"forbidden\", \"terms\": [\"a\", 1]}",
		       "terms[1]");
	assert_refused("{\"name\": \"c\", \"type\": \"forbidden\", \"terms\": [\"\\u200B\"]}",
		       "terms[0]");
}

/* ---- forbidden ---- */

#define FORBIDDEN "\"type\": \"forbidden\", \"terms\": "

static void forbidden_terms_are_found_in_disguise(void **state)
{
	assert_check_fails(FORBIDDEN "[\"free\"]", "It is FREE.", MSG_forbidden_term, "FREE");
	assert_check_fails(FORBIDDEN "[\"free\"]", "無料ｆｒｅｅです", MSG_forbidden_term,
			   "ｆｒｅｅ");
	assert_check_fails(FORBIDDEN "[\"free\"]", "It is fr\u200Bee.", MSG_forbidden_term,
			   "fr\u200Bee");
	assert_check_fails(FORBIDDEN "[\"絶対\"]", "これは絶\u00AD対です", MSG_forbidden_term,
			   "絶\u00AD対");
	assert_check_fails(FORBIDDEN "[\"ガ\"]", "ああｶﾞ", MSG_forbidden_term, "ｶﾞ");
	assert_check_fails(FORBIDDEN "[\"が\"]", "い か\u3099", MSG_forbidden_term, "か\u3099");
	assert_check_fails(FORBIDDEN "[\"STRASSE\"]", "die Straße", MSG_forbidden_term, "Straße");
	assert_check_fails(FORBIDDEN "[\"キロ\"]", "10㌔", MSG_forbidden_term, "㌔");
}

static void the_span_is_in_bytes_of_the_text_as_it_is(void **state)
{
	/* The term follows characters whose folded forms are longer, shorter or empty. */
	assert_check_fails(FORBIDDEN "[\"free\"]", "\u200BＡ ㍿\r\nßﬁ ①e\u0301 ｶﾞ FREE!",
			   MSG_forbidden_term, "FREE");
}

static void a_legal_word_that_contains_a_term_is_no_hit(void **state)
{
	assert_check_passes(FORBIDDEN "[\"ass\", \"cheap\", \"10\", \"ан\"]",
			    "A classic, cheaper: 100 or 2010. Банан.");
	assert_check_passes(FORBIDDEN "[\"cafe\"]", "cafe\u0301");
	assert_int_equal(result_of(FORBIDDEN "[\"ass\"]", "class, ass").at, 7);
	assert_check_fails(FORBIDDEN "[\"free\"]", "free-range", MSG_forbidden_term, "free");
	/* Word boundaries do not apply to scripts without spaces, or a term ending in a symbol. */
	assert_check_fails(FORBIDDEN "[\"必ず\"]", "必ずしも", MSG_forbidden_term, "必ず");
	assert_check_fails(FORBIDDEN "[\"SALE\"]", "大SALE中", MSG_forbidden_term, "SALE");
	assert_check_fails(FORBIDDEN "[\"100%\"]", "100%sure", MSG_forbidden_term, "100%");
}

static void the_first_term_in_the_text_is_placed(void **state)
{
	assert_check_fails(FORBIDDEN "[\"x\", \"b\", \"a\"]", "a b", MSG_forbidden_term, "a");
	assert_check_passes(FORBIDDEN "[\"x\"]", "");
}

/* ---- regex ---- */

static void a_pattern_must_be_found(void **state)
{
	assert_check_passes("\"type\": \"regex\", \"pattern\": \"^Dear \\\\p{Lu}\"", "Dear Ärzte");
	assert_check_fails("\"type\": \"regex\", \"pattern\": \"^Dear\"", "Hello",
			   MSG_pattern_missing, NULL);
	assert_check_fails("\"type\": \"regex\", \"pattern\": \"x\"", "", MSG_pattern_missing,
			   NULL);
}

static void a_pattern_must_not_be_found(void **state)
{
	assert_check_fails(
		"\"type\": \"regex\", \"match\": false, \"pattern\": \"\\\\{\\\\w+\\\\}\"",
		"様、{名前}さん", MSG_pattern_found, "{名前}");
	assert_check_passes(
		"\"type\": \"regex\", \"match\": false, \"pattern\": \"\\\\{\\\\w+\\\\}\"", "様");
}

static void a_pattern_that_meets_a_limit_fails_either_way(void **state)
{
	static char text[64 << 10];

	memset(text, 'a', sizeof(text) - 1);
	/* The patterns take exponential time, or quadratic time. */
	assert_check_fails("\"type\": \"regex\", \"pattern\": \"(?=(a+)+[bc])\"", text,
			   MSG_pattern_undecided, NULL);
	assert_check_fails("\"type\": \"regex\", \"pattern\": \"(?>[^xy]*)[xy]\", \"match\": false",
			   text, MSG_pattern_undecided, NULL);
	assert_check_passes("\"type\": \"regex\", \"pattern\": \"(a|aa)+[bc]\", \"match\": false",
			    text);
	assert_check_passes("\"type\": \"regex\", \"pattern\": \"a{5}$\"", text);
}

static void a_pattern_cannot_raise_its_limits(void **state)
{
	static char text[4 << 10];

	memset(text, 'a', sizeof(text) - 1);
	assert_check_fails(
		"\"type\": \"regex\", \"pattern\": \"(*LIMIT_MATCH=4000000000)(a+)+[bc]\"", text,
		MSG_pattern_undecided, NULL);
}

static void a_pattern_is_compiled_when_read(void **state)
{
	assert_refused("{\"name\": \"c\", \"type\": \"regex\", \"pattern\": \"ab(\"}", "pattern");
	assert_refused("{\"name\": \"c\", \"type\": \"regex\"}", "pattern");
	assert_refused("{\"name\": \"c\", \"type\": \"regex\", \"pattern\": \"a\", \"match\": 1}",
		       "match");
	assert_refused(
		"{\"name\": \"c\", \"type\": \"regex\", \"pattern\": \"a\", \"describe\": \"\"}",
		"describe");
}

/* ---- json ---- */

#define JSON "\"type\": \"json\""

static void the_whole_text_is_one_json_value(void **state)
{
	assert_check_passes(JSON, "\n{\"items\": [19.99, 12345678901234567890123]}\n");
	assert_check_fails(JSON, "```json\n{}\n```", MSG_not_json, NULL);
	assert_check_fails(JSON, "{\"a\": 1, \"a\": 2}", MSG_not_json, NULL);
	assert_check_fails(JSON, "\"\\u0000\"", MSG_not_json, NULL);
	assert_check_passes(JSON, "3");
	assert_int_equal(result_of(JSON, "{} {}").status, CHECK_FAILED);
	assert_int_equal(result_of(JSON, "").status, CHECK_FAILED);
}

/* ---- placeholders and links ---- */

static void allowed_placeholders_pass(void **state)
{
	assert_check_fails("\"type\": \"no_placeholders\", \"allow\": [\"{{coupon}}\", \"TBD\"]",
			   "{{coupon}} TBD {{name}} TBA", MSG_placeholder, "{{name}}");
	assert_refused("{\"type\": \"no_placeholders\", \"allow\": []}", "allow");
}

static void a_listed_host_must_be_a_host_name(void **state)
{
	static const char *const bad[] = {
		"https://a.example", "a.example/x", "a.example:80", ".example",
		"a@b.example",	     "a b",	    "a.",	    ""};

	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		assert_refused(
			arena_printf(arena, "{\"type\": \"urls\", \"hosts\": [\"%s\"]}", bad[i]).p,
			"hosts[0]");
}

/* ---- what a repair needs to know ---- */

static void a_failure_has_a_distance(void **state)
{
	enum { WORD = 6, PASSAGE = 40, WHOLE_TEXT = 10000 };
	static const struct {
		const char *check, *text;
		int64_t distance;
		bool needs_data;
	} cases[] = {
		{"\"type\": \"words\", \"max\": 1", "a b c", 2 * WORD, false},
		{"\"type\": \"words\", \"min\": 13", "a b c", 10 * WORD, true},
		{SIX, "abcdefgh", 2, false},
		{MUST "\"values\": [\"red\", \"blue\"]", "green", 2 * PASSAGE, true},
		/* Each occurrence counts. */
		{FORBIDDEN "[\"red\", \"blue\"]", "red, blue, red", 3 * PASSAGE, false},
		{"\"type\": \"no_placeholders\"", "{{a}} and {{b}}", 2 * PASSAGE, false},
		{"\"type\": \"glyphs\"", "한 and 한", 2 * PASSAGE, false},
		{"\"type\": \"regex\", \"pattern\": \"a\", \"match\": false", "a b a", 2 * PASSAGE,
		 true},
		{"\"type\": \"regex\", \"pattern\": \"x\"", "a", WHOLE_TEXT, true},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const struct check_result r = result_of(cases[i].check, cases[i].text);

		assert_int_equal(r.status, CHECK_FAILED);
		assert_int_equal(check_distance(&r), cases[i].distance);
		assert_int_equal(r.needs_data, cases[i].needs_data);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(a_check_is_hard_and_of_severity_4_unless_it_says_otherwise),
		T(common_keys_are_read_strictly),
		T(a_name_has_at_most_40_characters),
		T(a_mistyped_type_gets_a_suggestion),
		T(an_unknown_key_is_refused),
		T(length_counts_what_a_reader_sees),
		T(length_leaves_out_white_space_at_the_ends),
		T(words_are_counted_in_both_languages),
		T(length_needs_sensible_bounds),
		T(must_include_compares_folded),
		T(a_number_is_not_met_by_a_longer_one),
		T(a_term_of_one_letter_takes_no_longer),
		T(a_term_is_found_behind_spans_that_overlap_it),
		T(a_variable_without_value_fails),
		T(terms_are_lists_of_visible_strings),
		T(forbidden_terms_are_found_in_disguise),
		T(the_span_is_in_bytes_of_the_text_as_it_is),
		T(a_legal_word_that_contains_a_term_is_no_hit),
		T(the_first_term_in_the_text_is_placed),
		T(a_pattern_must_be_found),
		T(a_pattern_must_not_be_found),
		T(a_pattern_that_meets_a_limit_fails_either_way),
		T(a_pattern_cannot_raise_its_limits),
		T(a_pattern_is_compiled_when_read),
		T(the_whole_text_is_one_json_value),
		T(allowed_placeholders_pass),
		T(a_listed_host_must_be_a_host_name),
		T(a_failure_has_a_distance),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
