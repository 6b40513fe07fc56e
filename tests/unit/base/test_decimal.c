/* tests/unit/base/test_decimal.c - parsing, normalizing and formatting exact decimal numbers. */
#include "base/number/decimal.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct decimal read_one(const char *number)
{
	struct decimal out;

	assert_true(decimal_read(str_c(number), &out));
	return out;
}

static void equal_numbers_have_one_form(void **state)
{
	static const char *const forms[][2] = {
		{"0", "0e0"},
		{"-0.0e7", "0e0"},
		{"1", "1e0"},
		{"1.0", "1e0"},
		{"10e-1", "1e0"},
		{"0.1E+1", "1e0"},
		{"-1200", "-12e2"},
		{"0.00120", "12e-4"},
		{"120.0340", "120034e-3"},
		{"1e05", "1e5"},
		{"5e-999999999", "5e-999999999"},
		{"123456789012345678901234567890", "12345678901234567890123456789e1"},
	};

	for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++) {
		struct decimal d = read_one(forms[i][0]);
		struct buf form = BUF(100);
		decimal_put(&d, &form);
		assert_string_equal(form.p, forms[i][1]);
		buf_release(&form);
	}
}

static void an_exponent_has_at_most_nine_digits(void **state)
{
	struct decimal out;

	assert_true(decimal_read(STR_OF("1e-00999999999"), &out));
	assert_false(decimal_read(STR_OF("1e1000000000"), &out));
	assert_false(decimal_read(STR_OF("0e-1000000000"), &out));
}

static void integers_are_recognized_by_their_value(void **state)
{
	const char *const integers[] = {"0", "-0.0", "1.0", "1e2", "12.50e1"};
	const char *const others[] = {"0.5", "1e-1", "12.55e1", "100e-3"};
	struct decimal d;

	for (size_t i = 0; i < sizeof(integers) / sizeof(integers[0]); i++) {
		d = read_one(integers[i]);
		assert_true(decimal_is_integer(&d));
	}
	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
		d = read_one(others[i]);
		assert_false(decimal_is_integer(&d));
	}
}

static void dollars_are_rounded_to_cents_or_two_digits(void **state)
{
	assert_string_equal(usd_format(0).text, "$0.00");
	assert_string_equal(usd_format(7).text, "$0.000007");
	assert_string_equal(usd_format(4250).text, "$0.0043");
	assert_string_equal(usd_format(50000).text, "$0.05");
	assert_string_equal(usd_format(99999).text, "$0.10");
	assert_string_equal(usd_format(12300000).text, "$12.30");
	assert_string_equal(usd_format(-1199995000).text, "-$1,200.00");
	assert_string_equal(usd_format(INT64_MIN).text, "-$9,223,372,036,854.78");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(equal_numbers_have_one_form),
		cmocka_unit_test(an_exponent_has_at_most_nine_digits),
		cmocka_unit_test(integers_are_recognized_by_their_value),
		cmocka_unit_test(dollars_are_rounded_to_cents_or_two_digits),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
