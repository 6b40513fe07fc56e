/* tests/unit/base/test_str.c - string views, error messages and timestamps. */
#include "base/core/buf.h"
#include "base/core/err.h"
#include "base/time/timestamp.h"
#include "common.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

static const struct str absent;

static void an_absent_string_equals_an_empty_one_in_bytes(void **state)
{
	assert_null(str_c(NULL).p);
	assert_non_null(str_c("").p);
	assert_true(str_eq(absent, str_c("")));
	assert_false(str_eq(str_c("ab"), str_c("aB")));
	assert_true(str_is(STR_OF("ab"), "ab"));
	assert_true(str_starts(str_c("abc"), "ab"));
	assert_false(str_starts(str_c("a"), "ab"));
}

static void find_gives_the_first_hit_from_a_place_on(void **state)
{
	struct str s = STR("abcabc");

	assert_int_equal(str_find(s, str_c("bc"), 0), 1);
	assert_int_equal(str_find(s, str_c("bc"), 1), 1);
	assert_int_equal(str_find(s, str_c("bc"), 2), 4);
	assert_int_equal(str_find(s, str_c("bc"), 5), -1);
	assert_int_equal(str_find(s, str_c("bc"), 100), -1);
	assert_int_equal(str_find(s, str_c(""), 0), -1);
	assert_int_equal(str_find(absent, str_c("a"), 0), -1);
}

/* Two letters make many false matches. Each text has an allocation of its own, so that the
 * sanitizer sees a read beyond it. */
static void find_agrees_with_memmem_at_every_length(void **state)
{
	unsigned seed = 1;

	for (size_t n = 1; n < 400; n++) {
		char *text = malloc(n);

		for (size_t i = 0; i < n; i++)
			text[i] = rand_r(&seed) % 8 ? 'a' : '\xE9';
		for (int i = 0; i < 100; i++) {
			const size_t at = (size_t)rand_r(&seed) % n,
				     from = (size_t)rand_r(&seed) % n;
			const struct str s = {text, n},
					 needle = str_sub(s, at, 1 + (size_t)rand_r(&seed) % 40);
			const char *hit = memmem(text + from, n - from, needle.p, needle.n);

			assert_int_equal(str_find(s, needle, from), hit ? hit - text : -1);
		}
		free(text);
	}
}

static void trim_takes_ascii_white_space_only(void **state)
{
	assert_str(str_trim(str_c(" \t\r\n a b \n")), "a b");
	assert_str(str_trim(str_c(" \n")), "");
	assert_str(str_trim(str_c("\xC2\xA0x")), "\xC2\xA0x");
	assert_null(str_trim(absent).p);
}

static void sub_is_clipped(void **state)
{
	struct str s = STR("abcd");

	assert_str(str_sub(s, 1, 2), "bc");
	assert_str(str_sub(s, 3, SIZE_MAX), "d");
	assert_str(str_sub(s, 9, 1), "");
	assert_null(str_sub(absent, 1, 1).p);
}

static void a_cut_leaves_no_half_of_a_character(void **state)
{
	struct str s = STR("aé誤"); /* 1 + 2 + 3 bytes */

	assert_str(str_cut(s, 6), "aé誤");
	assert_str(str_cut(s, 5), "aé");
	assert_str(str_cut(s, 3), "aé");
	assert_str(str_cut(s, 2), "a");
	assert_str(str_cut(s, 0), "");
}

static void a_text_is_split_at_its_separators(void **state)
{
	struct str rest = STR("a--b--"), part;

	assert_true(str_part(&rest, "--", &part));
	assert_str(part, "a");
	assert_true(str_part(&rest, "--", &part));
	assert_str(part, "b");
	assert_true(str_part(&rest, "--", &part));
	assert_str(part, "");
	assert_false(str_part(&rest, "--", &part));
}

static void common_ends_are_whole_characters(void **state)
{
	assert_int_equal(str_common_head(STR_OF("aé"), STR_OF("aè")), 1);
	assert_int_equal(str_common_head(STR_OF("aé"), STR_OF("aéb")), 3);
	/* The last two bytes of both are A9 61. */
	assert_int_equal(str_common_tail(STR_OF("éa"), STR_OF("ũa")), 1);
	assert_int_equal(str_common_tail(STR_OF(""), STR_OF("a")), 0);
}

static void a_word_is_looked_up_whole(void **state)
{
	static const char *const names[] = {"low", "high", NULL};

	assert_int_equal(str_among(str_c("high"), names), 1);
	assert_int_equal(str_among(str_c("hig"), names), -1);
	assert_int_equal(str_among(str_c(""), names), -1);
	assert_true(str_only(str_c("cab"), "abc") && str_only(str_c(""), "abc"));
	assert_false(str_only(str_c("cabd"), "abc"));
	assert_false(str_only(STR_OF("a\0"), "abc"));
	assert_true(str_has_any(str_c("xyb"), "abc"));
	assert_false(str_has_any(STR_OF("x\0"), "abc"));
	assert_int_equal(str_count(STR_OF("\na\0\n"), '\n'), 2);
}

static void a_row_is_found_by_the_string_it_begins_with(void **state)
{
	static const struct {
		struct str name;
		int n;
	} rows[] = {{STR("a"), 1}, {STR("b"), 2}, {STR("b"), 3}};

	assert_int_equal(str_row(str_c("b"), rows, 3)->n, 2);
	assert_null(str_row(str_c("b"), rows, 1));
	assert_null(str_row(str_c("bb"), rows, 3));
	assert_null(str_row(str_c("a"), (struct str *)NULL, 0));
}

static void cmp_is_the_order_of_bytes(void **state)
{
	assert_true(str_cmp(str_c("a"), str_c("b")) < 0);
	assert_true(str_cmp(str_c("ab"), str_c("a")) > 0);
	assert_true(str_cmp(str_c("Z"), str_c("a")) < 0);
	assert_true(str_cmp(str_c("z"), str_c("\xC3\xA9")) < 0);
	assert_int_equal(str_cmp(absent, str_c("")), 0);
}

static void an_integer_is_read_whole_or_not_at_all(void **state)
{
	static const struct {
		const char *text;
		int64_t value;
	} fine[] = {
		{"0", 0},
		{"7", 7},
		{"-12", -12},
		{"9223372036854775807", INT64_MAX},
		{"-9223372036854775808", INT64_MIN},
	};
	static const char *const bad[] = {
		"",
		"-",
		"+1",
		" 1",
		"1 ",
		"01",
		"-0",
		"00",
		"1.0",
		"1e3",
		"0x1",
		"12a",
		"a1",
		"--1",
		"9223372036854775808",
		"-9223372036854775809",
		"99999999999999999999",
	};
	int64_t n = 42;

	for (size_t i = 0; i < sizeof(fine) / sizeof(fine[0]); i++) {
		assert_true(str_to_int(str_c(fine[i].text), INT64_MIN, INT64_MAX, &n));
		assert_int_equal(n, fine[i].value);
	}
	n = 42;
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		assert_false(str_to_int(str_c(bad[i]), INT64_MIN, INT64_MAX, &n));
	assert_false(str_to_int(absent, INT64_MIN, INT64_MAX, &n));
	assert_false(str_to_int(str_c("6"), 1, 5, &n));
	assert_false(str_to_int(str_c("0"), 1, 5, &n));
	assert_int_equal(n, 42);
	assert_true(str_to_int(str_c("5"), 1, 5, &n));
}

static void an_error_is_a_sentence_with_its_place_in_front(void **state)
{
	struct err err = {0};

	assert_int_equal(err_set(&err, ST_INVALID, "no key '%s'", "model"), ST_INVALID);
	err_at(&err, "%s:%d: ", "a.yaml", 3);
	assert_string_equal(err.text, "a.yaml:3: no key 'model'");
	assert_int_equal(err_set(NULL, ST_DOWN, "unheard"), ST_DOWN);
	err_at(NULL, "unheard");
}

static void an_error_keeps_its_code_place_and_problem_under_a_location(void **state)
{
	struct err err;

	assert_false(ERR_CODE(&err, false, "no_value", "expected %s", "a: b"));
	assert_int_equal(err_place(&err).n, 0);
	err_in(&err, "variables.%s", "due: date");
	err_at(&err, "line %d: ", 3);
	assert_string_equal(err.text, "line 3: variables.due: date: expected a: b");
	assert_string_equal(err.code, "no_value");
	assert_true(str_is(err_place(&err), "variables.due: date"));
	assert_string_equal(err_problem(&err), "expected a: b");

	err_at(&err, "%*s", (int)sizeof(err.text), "");
	assert_int_equal(err_place(&err).n, 0);
	assert_string_equal(err_problem(&err), "");

	(void)err_set(&err, ST_INVALID, "another");
	assert_string_equal(err.code, "");
	assert_string_equal(err_problem(&err), "another");
}

static void an_error_may_quote_itself(void **state)
{
	struct err err = {.text = "inner"};

	assert_int_equal(err_set(&err, ST_AGAIN, "outer: %s", err.text), ST_AGAIN);
	assert_string_equal(err.text, "outer: inner");
}

static void a_long_error_is_cut_between_characters(void **state)
{
	struct err err;
	char text[600];

	memset(text, 'x', sizeof(text));
	strcpy(text + 510, "\xE6\x95\xAC\xE6\x95\xAC");
	(void)err_set(&err, ST_INVALID, "%s", text);
	assert_int_equal(strlen(err.text), 510);
	strcpy(text + 508, "\xE6\x95\xAC\xE6\x95\xAC");
	(void)err_set(&err, ST_INVALID, "%s", text);
	assert_int_equal(strlen(err.text), 511);
	err_at(&err, "p: ");
	assert_memory_equal(err.text, "p: xxx", 6);
	assert_int_equal(strlen(err.text), 511);
}

static void a_time_is_read_to_the_millisecond(void **state)
{
	static const struct {
		const char *text;
		int64_t unix_ms;
	} fine[] = {
		{"1970-01-01T00:00:00Z", 0},
		{"2024-02-29T12:34:56.789Z", 1709210096789},
		{"2024-02-29t12:34:56.7890000z", 1709210096789},
		{"2024-02-29T12:34:56.7899+00:00", 1709210096789},
		{"2024-02-29T12:34:56.7Z", 1709210096700},
		{"2026-11-30T21:00:00+09:00", 1796040000000},
		{"2026-11-30 12:00:00+00", 1796040000000},
		{"2026-11-30 17:30:00.123456+05:30", 1796040000123},
		{"2026-11-30T21:00:00+0900", 1796040000000},
		{"2000-03-01T00:00:00-05:30", 951888600000},
		{"1970-01-01T01:00:00+01:00", 0},
		{"9999-12-31T23:59:59.999Z", 253402300799999},
	};

	for (size_t i = 0; i < sizeof(fine) / sizeof(fine[0]); i++) {
		int64_t ms = -1;
		assert_true(timestamp_read(str_c(fine[i].text), &ms));
		assert_int_equal(ms, fine[i].unix_ms);
	}
}

static void a_time_that_no_calendar_has_is_refused(void **state)
{
	static const char *const bad[] = {
		"",
		"2026-11-30",
		"2026-11-30T12:00:00",
		"2026-11-30 12:00:00",
		"2026-11-30T12:00Z",
		"2026-11-30T12:00:00.Z",
		"2026-11-30T12:00:00,5Z",
		"2026-11-30T12:00:00Z ",
		" 2026-11-30T12:00:00Z",
		"2026-11-30T12:00:00+090",
		"2026-11-30T12:00:00+09:",
		"2026-11-30T12:00:00+24:00",
		"2026-11-30T12:00:00+09:60",
		"2026-02-29T12:00:00Z",
		"2100-02-29T12:00:00Z",
		"2026-04-31T12:00:00Z",
		"2026-13-01T12:00:00Z",
		"2026-00-01T12:00:00Z",
		"2026-01-00T12:00:00Z",
		"2026-11-30T24:00:00Z",
		"2026-11-30T12:60:00Z",
		"2026-11-30T23:59:60Z",
		"1969-12-31T23:59:59Z",
		"1970-01-01T00:00:00+00:01",
		"9999-12-31T23:59:59-00:01",
		"2026-1-30T12:00:00Z",
		"+026-11-30T12:00:00Z",
	};
	int64_t ms = 5;

	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++)
		assert_false(timestamp_read(str_c(bad[i]), &ms));
	assert_false(timestamp_read(STR_OF("2026-11-30T12:00:00\0Z"), &ms));
	assert_int_equal(ms, 5);
}

static void check_written(int64_t unix_ms, const char *want)
{
	struct buf b = BUF(100);

	timestamp_write(&b, unix_ms);
	assert_str(buf_view(&b), want);
	buf_release(&b);
}

static void a_time_is_written_in_utc(void **state)
{
	check_written(0, "1970-01-01T00:00:00.000Z");
	check_written(1709210096789, "2024-02-29T12:34:56.789Z");
	check_written(253402300799999, "9999-12-31T23:59:59.999Z");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(an_absent_string_equals_an_empty_one_in_bytes),
		cmocka_unit_test(find_gives_the_first_hit_from_a_place_on),
		cmocka_unit_test(find_agrees_with_memmem_at_every_length),
		cmocka_unit_test(trim_takes_ascii_white_space_only),
		cmocka_unit_test(sub_is_clipped),
		cmocka_unit_test(a_cut_leaves_no_half_of_a_character),
		cmocka_unit_test(a_text_is_split_at_its_separators),
		cmocka_unit_test(common_ends_are_whole_characters),
		cmocka_unit_test(a_word_is_looked_up_whole),
		cmocka_unit_test(a_row_is_found_by_the_string_it_begins_with),
		cmocka_unit_test(cmp_is_the_order_of_bytes),
		cmocka_unit_test(an_integer_is_read_whole_or_not_at_all),
		cmocka_unit_test(an_error_is_a_sentence_with_its_place_in_front),
		cmocka_unit_test(an_error_keeps_its_code_place_and_problem_under_a_location),
		cmocka_unit_test(an_error_may_quote_itself),
		cmocka_unit_test(a_long_error_is_cut_between_characters),
		cmocka_unit_test(a_time_is_read_to_the_millisecond),
		cmocka_unit_test(a_time_that_no_calendar_has_is_refused),
		cmocka_unit_test(a_time_is_written_in_utc),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
