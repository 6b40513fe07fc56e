/*
 * tests/unit/core/check/test_value.c - values of typed variables as exports write them: what they
 * are parsed to, how they are formatted, and why they are rejected.
 */
#include "core/check/long_number.h"
#include "core/check/value.h"
#include "error_rate.h"
#include "golden.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define NBSP "\u00A0"
#define SPEC(kind, ...) ((struct value_spec){.type = VARIABLE_##kind, __VA_ARGS__})
#define PLAIN(kind) ((struct value_spec){.type = VARIABLE_##kind})
#define MONEY(code, ...) SPEC(MONEY, .currency = STR(code), __VA_ARGS__)
#define DATETIME(name, ...) SPEC(DATETIME, .zone = STR(name), __VA_ARGS__)

static struct arena *a;

static bool parse(struct value_spec spec, struct str raw, const char *locale, struct variable *out,
		  struct err *err)
{
	const char *key;

	if (!value_spec_validate(&spec, &key, err))
		fail_msg("%s: %s", key, err->text);
	return value_read(a, &spec, raw, &(struct value_context){.locale = str_c(locale)}, out,
			  err);
}

/* Each of the cells, which are separated by '|', has the value @exact. */
static void assert_exact(struct value_spec spec, const char *cells, const char *exact)
{
	struct variable v = {0};
	struct err err;

	for (struct str rest = str_c(cells), cell; str_part(&rest, "|", &cell);) {
		if (!parse(spec, cell, NULL, &v, &err))
			fail_msg("%.*s: %s", STR_ARG(cell), err.text);
		if (exact ? !str_is(v.exact, exact) : !str_eq(v.value, cell))
			fail_msg("%.*s: %.*s", STR_ARG(cell), STR_ARG(v.exact));
	}
}

static void assert_unchanged(struct value_spec spec, const char *cells)
{
	assert_exact(spec, cells, NULL);
}

static void assert_rejected(struct value_spec spec, const char *cells)
{
	struct variable v = {0};
	struct err err;

	for (struct str rest = str_c(cells), cell; str_part(&rest, "|", &cell);) {
		if (parse(spec, cell, NULL, &v, &err))
			fail_msg("%.*s: accepted as %.*s", STR_ARG(cell), STR_ARG(v.value));
		golden_add_str(cell, str_c(err.text));
	}
}

static const char *formatted(struct value_spec spec, const char *cell, const char *locale)
{
	struct variable v = {0};
	struct err err;

	if (!parse(spec, str_c(cell), locale, &v, &err))
		fail_msg("%s: %s", cell, err.text);
	return v.value.p;
}

static void assert_has(const char *text, const char *part)
{
	if (!strstr(text, part))
		fail_msg("\"%s\" lacks \"%s\"", text, part);
}

static void numbers_keep_their_digits(void **state)
{
	const struct value_spec number = PLAIN(NUMBER);

	assert_exact(number,
		     "1234.5| +1234.50 |1.2345E+3|123450e-2|1,234.5|1.234,50|1 234,5|1'234.5",
		     "1234.5");
	assert_exact(number, "-0.5|-.5|−0,5|(0.5)|0.5-|-5e-1", "-0.5");
	assert_exact(number, "0|-0|0.000|0e999|000", "0");
	assert_exact(number, "1249000|1,249,000|1.249.000|12,49,000|1.249e6", "1249000");
	assert_exact(number, "0,249|0.249", "0.249");
	assert_exact(number, "0.00012|1.2e-4", "0.00012");
	assert_exact(number, "12345678901234567890.25", "12345678901234567890.25");
	assert_rejected(number,
			"|-|abc|12 kg|1.2.3|1,24,9.5|12 5|--5|1e|1e1e1|0x1F|5%|(5|NaN|1-2|5.");
	assert_rejected(number, "1e24|1e999");
	assert_rejected(number, "1e-16|1e-999|1.602176634e-19");
	assert_exact(number, "2.84217E-14|-2.8421709430404007e-14", "0");
}

static void float_noise_is_rounded_off(void **state)
{
	assert_exact(MONEY("USD"), "59.970000000000006|59.969999999999999", "59.97");
	assert_exact(MONEY("EUR"), "-68,3920000000001|-68,3919999999998", "-68.392");
	assert_exact(MONEY("USD"), "2.84217E-14|-1.42109E-14", "0");
	assert_exact(MONEY("USD"), "5.000001", "5.000001");
	assert_exact(MONEY("USD"), "99.99999999999999", "100");
	assert_exact(MONEY("USD"), "123456789012.34999", "123456789012.35");
	assert_exact(MONEY("USD", .is_minor_units = true), "4899.999999999999|4900.0", "49");
	assert_exact(SPEC(PERCENT, .format = STR("fraction")), "0.07000000000000001", "7");
	assert_rejected(MONEY("USD"), "33.333333333333336");
}

static void ambiguous_separators_need_a_format(void **state)
{
	assert_rejected(PLAIN(NUMBER), "1,249|-249,000|1.249|45.000");
	assert_rejected(PLAIN(PERCENT), "1,249|1.249 %");
	assert_rejected(MONEY("IDR"), "400.000|400,000");
	assert_exact(PLAIN(NUMBER), "1234.567", "1234.567");
	assert_exact(SPEC(NUMBER, .format = STR("1234.56")), "3.142", "3.142");
	assert_exact(SPEC(NUMBER, .format = STR("1.234,56")), "45.000", "45000");
	assert_exact(SPEC(PERCENT, .format = STR("fraction")), "1.125", "112.5");
	assert_exact(MONEY("KWD"), "1.249", "1.249");
	assert_exact(SPEC(NUMBER, .format = STR("1,234.56")), "1,249|1249", "1249");
	assert_exact(SPEC(NUMBER, .format = STR("1.234,56")), "1,249", "1.249");
	assert_exact(MONEY("IDR", .format = STR("1.234,56")), "Rp400.000", "400000");
	assert_rejected(SPEC(NUMBER, .format = STR("1.234,56")), "12.5|1,234.56");
	assert_rejected(SPEC(NUMBER, .format = STR("1234.56")), "1,249");
}

static void a_percent_below_one_needs_a_sign_or_a_format(void **state)
{
	assert_exact(PLAIN(PERCENT), "20|20%|20.0 %|%20", "20");
	assert_exact(PLAIN(PERCENT), "0.2%", "0.2");
	assert_exact(PLAIN(PERCENT), "0", "0");
	assert_rejected(PLAIN(PERCENT), "0.2|-0.999");
	assert_rejected(PLAIN(PERCENT), "1e24");
	assert_exact(SPEC(PERCENT, .format = STR("fraction")), "0.2|20%", "20");
	assert_exact(SPEC(PERCENT, .format = STR("percent")), "0.2", "0.2");
}

static void money_has_a_currency(void **state)
{
	const struct value_spec spec = SPEC(MONEY, .currency_from = STR("currency"));
	struct variable v = {0};
	struct err err;

	assert_exact(MONEY("usd"), "-$5|$-5|($5.00)|$(5)|-5 usd|USD -5|-US$5", "-5");
	assert_exact(MONEY("PLN"), "2 032,52 zł", "2032.52");
	assert_exact(MONEY("JPY"), "680円|¥680|￥680|\\680", "680");
	assert_rejected(MONEY("USD"), "€5|5 EUR|5k|CA$5|5円|\\5");

	assert_true(value_read(a, &spec, STR_OF("5"),
			       &(struct value_context){.currency = STR(" eur")}, &v, &err));
	assert_true(str_is(v.currency, "EUR") && str_is(v.value, "€5.00"));
	assert_false(value_read(a, &spec, STR_OF("5"),
				&(struct value_context){.currency = STR("XXX")}, &v, &err));
	golden_add("5 with the currency XXX", err.text);
	assert_false(value_read(a, &spec, STR_OF("5"), &(struct value_context){0}, &v, &err));
	golden_add("5 without a currency", err.text);
}

static const char *judge_cell(const struct json *example)
{
	struct value_spec spec = {0};
	struct variable v = {0};
	struct err err;

	spec.type = str_among(json_str(json_get(example, "type")), variable_type_names);
	json_get_str(example, "currency", &spec.currency);
	if (!parse(spec, json_str(json_get(example, "text")), NULL, &v, &err))
		return NULL;
	return v.exact.p ? v.exact.p : v.value.p;
}

static void only_ambiguous_cells_are_rejected(void **state)
{
	assert_error_rates("cells", judge_cell,
			   (struct error_rates){.missed_max = 0, .mistaken_max = 0});
}

static void minor_units_follow_iso_4217(void **state)
{
	assert_exact(MONEY("JPY", .is_minor_units = true), "4900", "4900");
	assert_exact(MONEY("RSD", .is_minor_units = true), "4900", "49");
	assert_exact(MONEY("IQD", .is_minor_units = true), "4900", "4.9");
	assert_exact(MONEY("USD", .is_minor_units = true), "-5", "-0.05");
	assert_rejected(MONEY("USD", .is_minor_units = true), "49.5|$49|49.00|49,00");
}

static void the_minimum_is_inclusive_and_in_major_units(void **state)
{
	const struct value_spec positive = MONEY("USD", .is_minor_units = true, .min = STR("0.01"));
	const struct value_spec above =
		SPEC(NUMBER, .format = STR("1.234,56"), .min = STR("-2.50"));

	assert_exact(positive, "1", "0.01");
	assert_exact(positive, "100", "1");
	assert_rejected(positive, "0|-0|-58800");
	assert_exact(above, "-2,5", "-2.5");
	assert_exact(above, "-0,3", "-0.3");
	assert_exact(above, "0", "0");
	assert_rejected(above, "-2,51|-10");
}

static void numbers_are_formatted_for_the_locale(void **state)
{
	assert_string_equal(formatted(MONEY("INR"), "118500.50", "en-IN"), "₹1,18,500.50");
	assert_string_equal(formatted(MONEY("EUR"), "118500.50", "de"), "118.500,50" NBSP "€");
	assert_string_equal(formatted(MONEY("EUR"), "118500.5", "fr"),
			    "118" NBSP "500,50" NBSP "€");
	assert_string_equal(formatted(MONEY("THB"), "118500.50", "th"), "฿118,500.50");
	assert_string_equal(formatted(MONEY("USD"), "-0.0042", NULL), "-$0.0042");
	assert_string_equal(formatted(MONEY("JPY"), "1200.5", NULL), "¥1,200.5");
	assert_string_equal(formatted(MONEY("IQD"), "1200.5", NULL), "IQD" NBSP "1,200.500");
	assert_string_equal(formatted(MONEY("USD"), "90071992547409931.01", NULL),
			    "$90,071,992,547,409,931.01");
	assert_string_equal(formatted(PLAIN(NUMBER), "2027", NULL), "2027");
	assert_string_equal(formatted(PLAIN(NUMBER), "12000.25", "de"), "12.000,25");
	assert_string_equal(formatted(PLAIN(PERCENT), "12.5", "de"), "12,5" NBSP "%");
}

static void dates_in_the_forms_of_exports(void **state)
{
	const struct value_spec date = PLAIN(DATE);

	assert_exact(date,
		     "2027-03-04|2027/3/4|20270304|2027-03-04 17:30:00|2027-03-04T00:00:00Z|"
		     "2027-03-04T00:00:00+09:00|1804118400",
		     "2027-03-04");
	assert_rejected(date, "04/03/2027|25/03/2027|2027-02-29|2027-03|2027-03/04|20813|March 4|"
			      "202703041230");
	assert_rejected(date, "9999-12-31|0001-01-01");
	assert_exact(date, "46450|46450.0|46450,5|46450.99999", "2027-03-04");
	assert_exact(SPEC(DATETIME, .zone = STR("UTC"), .input_zone = STR("UTC")), "46450.3958",
		     "2027-03-04T09:30:00+00:00");
	assert_rejected(date, "4645|464500|99999|-46450|46450.5.1|46450x");
	assert_rejected(date, "2027-03-04T23:00:00Z|1805112000");
	assert_exact(SPEC(DATE, .zone = STR("Asia/Tokyo")), "2027-03-04T23:00:00Z|2027-03-05",
		     "2027-03-05");
	assert_string_equal(formatted(date, "2027-03-04", "en-US"), "March 4, 2027");
	assert_string_equal(formatted(date, "2027-03-04", "en-GB"), "4 March 2027");
	assert_string_equal(formatted(date, "2027-03-04", "ja"), "2027年3月4日");
	assert_has(formatted(date, "2027-03-04", "th"), "2570");
}

static void a_pattern_is_strict(void **state)
{
	const struct value_spec day_first = SPEC(DATE, .format = STR("dd/MM/yyyy"));
	const struct value_spec with_offset = DATETIME("UTC", .format = STR("d MMM yy h:mm a XXX"));

	assert_exact(day_first, "04/03/2027", "2027-03-04");
	assert_exact(SPEC(DATE, .format = STR("d/M/y")), "04/03/2027|4/3/2027|4/3/27",
		     "2027-03-04");
	assert_rejected(day_first, "03/25/2027|31/04/2027|04/03/2027 x|20270304|");
	assert_rejected(SPEC(DATE, .format = STR("d.M.yyyy")), "5.2.27|01.01.27");
	assert_rejected(day_first, "01/01/0001");
	assert_exact(SPEC(DATE, .format = STR("MMMM d, yyyy")), "March 4, 2027", "2027-03-04");
	assert_exact(SPEC(DATE, .format = STR("y／M／d")), "2027／3／4", "2027-03-04");
	assert_exact(with_offset, "5 Jul 27 1:00 PM +05:30|5 Jul 27 7:30 AM Z",
		     "2027-07-05T07:30:00+00:00");
}

static void iso_8601_is_accepted_unless_the_pattern_reads_it_differently(void **state)
{
	const struct value_spec day_second = SPEC(DATE, .format = STR("yyyy-dd-MM"));

	assert_exact(SPEC(DATE, .format = STR("d/M/yyyy")), "2027-03-04|2027-03-04 00:00:00",
		     "2027-03-04");
	assert_exact(SPEC(DATE, .format = STR("d-M-y")), "2027-03-04", "2027-03-04");
	assert_exact(DATETIME("UTC", .format = STR("d/M/yyyy HH:mm")), "2027-07-05 09:30:00+02",
		     "2027-07-05T07:30:00+00:00");
	assert_exact(day_second, "2027-03-04", "2027-04-03");
	assert_rejected(day_second, "2027-03-25");
}

static void a_datetime_is_shown_in_the_readers_zone(void **state)
{
	const struct value_spec berlin = DATETIME("Europe/Berlin");

	assert_exact(berlin,
		     "2027-07-05T07:30:00Z|2027-07-05 07:30:00.123+00|2027-07-05 13:00+05:30|"
		     "2027-07-05 07:30:00 UTC|20270705T033000-0400|1814772600|1814772600999|"
		     "1814772600.5|2027-07-05 07:30:00 +0000 UTC|"
		     "2027-07-05T09:30+02:00[Europe/Berlin]",
		     "2027-07-05T09:30:00+02:00");
	assert_rejected(berlin, "2027-07-05 07:30:00 EST|2027-07-05T24:00Z|2027-07-05T07:30+25");
	assert_rejected(berlin, "2027-07-05");
	assert_rejected(berlin, "2027-07-05T:30Z|2027-07-05T07:3Z|2027-07-05T07:30:0Z");
	assert_string_equal(formatted(berlin, "1814772600", "de"),
			    "Montag, 5. Juli 2027 um 09:30 MESZ");
	assert_string_equal(formatted(DATETIME("America/New_York"), "2027-01-17T06:00:00Z", NULL),
			    "Sunday, January 17, 2027 at 1:00 AM EST");
}

static void a_time_without_an_offset_needs_an_input_zone(void **state)
{
	const struct value_spec local = DATETIME("Europe/Berlin", .input_zone = STR("local"));

	assert_rejected(DATETIME("Europe/Berlin"), "2027-07-05 07:30");
	assert_exact(DATETIME("Europe/Berlin", .input_zone = STR("UTC")), "2027-07-05 07:30",
		     "2027-07-05T09:30:00+02:00");
	assert_exact(local, "2027-07-05 07:30|2027-07-05 05:30Z", "2027-07-05T07:30:00+02:00");
	assert_rejected(local, "2027-03-28 02:00|2027-03-28 02:59");
	assert_rejected(local, "2027-10-31 02:00|2027-10-31 02:59");
	assert_exact(local, "2027-10-31 03:00", "2027-10-31T03:00:00+01:00");
}

/* These zones changed their rules after the release of ICU 72. */
static void offsets_come_from_the_systems_tzdata(void **state)
{
	const char *const noon = "2027-07-05T12:00:00Z";

	assert_has(formatted(DATETIME("America/Mexico_City"), noon, "de"), "06:00 GMT-6");
	assert_has(formatted(DATETIME("Africa/Cairo"), noon, "de"), "15:00");
	assert_has(formatted(DATETIME("Asia/Almaty"), noon, "de"), "17:00 GMT+5");
	assert_has(formatted(DATETIME("America/Ciudad_Juarez"), noon, "de"), "06:00 GMT-6");
}

static void a_name_is_plain_text(void **state)
{
	const struct value_spec name = PLAIN(NAME);

	assert_unchanged(name,
			 "O'Brien|AT&T|Smith & Sons (UK) Ltd.|علی\u200Cرضا|葛\U000E0100城|"
			 "E*TRADE|J.R.R. Tolkien|Dr. Müller-Lüdenscheidt, M.Sc.|D`Arcy|St.John");
	assert_rejected(name, "O&#39;Brien|A &amp; B|<b>Al</b>|{{name}}|**Al**|*Al*|[Al](x)");
	assert_rejected(
		name,
		"Baker, pay at bit.ly/pay|www.evil.example|Al al@evil.com|ｅｖｉｌ．ｃｏｍ／ｐａｙ");
	assert_unchanged(name, "1000123456 Ontario Inc.|Acme Ltd (10042871)");
	assert_rejected(name, "Al\nBcc: x|\u200B|bit\u00AD.ly/pay|Al\tB");
	assert_rejected(name, arena_printf(a, "A%0200d", 0).p);
}

static const char *judge_name(const struct json *example)
{
	return long_number_in_name(json_str(json_get(example, "text"))) ? "reviewed" : NULL;
}

static void phone_and_account_numbers_are_found_in_names(void **state)
{
	assert_error_rates("numbers-in-names", judge_name,
			   (struct error_rates){.missed_max = 10, .mistaken_max = 0});
}

static void email_addresses_and_urls_are_validated(void **state)
{
	assert_unchanged(PLAIN(EMAIL),
			 "a@example.com|o'brien+x@mail.example.co.uk|ü@bücher.example");
	assert_rejected(PLAIN(EMAIL), "a|a@b|@b.c|a@b..c|a@b@c.d|a b@c.d|A <a@b.c>|a@b.c,d@e.f");
	assert_rejected(PLAIN(EMAIL),
			"=?utf-8?q?spy=40evil.example=2C?=a@example.net|a.=?x?b?QQ==?=@b.c|"
			"spy＠evil.example，a@b.c|a@b.c，spy＠evil.example");
	assert_unchanged(PLAIN(URL),
			 "https://例え.jp/a|https://example.com|HTTP://a.example:8080/x?y=a@b.c#z");
	assert_rejected(PLAIN(URL), "example.com|javascript:alert(1)|ftp://a.b|https");
	assert_rejected(PLAIN(URL), "https://a.b/x y|https://a.b\\@c.d|https://a.b/\u202E");
	assert_rejected(PLAIN(URL), "https://bank.example@evil.example/");
	assert_rejected(PLAIN(URL), "https://|https:///x|https://a.b:x|https://example.com。ru");
	assert_rejected(PLAIN(URL), arena_printf(a, "https://a.b/%04096d", 0).p);
}

static void invalid_declarations_name_their_key(void **state)
{
	const struct {
		struct value_spec spec;
		const char *key;
	} cases[] = {
		{PLAIN(MONEY), "type"},
		{MONEY("EURO"), "currency"},
		{MONEY("EUR", .currency_from = STR("c")), "currency_from"},
		{MONEY("EUR", .format = STR("fraction")), "format"},
		{SPEC(NUMBER, .is_minor_units = true), "minor_units"},
		{SPEC(NAME, .format = STR("x")), "format"},
		{PLAIN(DATETIME), "type"},
		{SPEC(DATE, .input_zone = STR("UTC")), "input_zone"},
		{DATETIME("EST"), "zone"},
		{DATETIME("UTC", .zone_from = STR("z")), "zone_from"},
		{DATETIME("UTC", .input_zone = STR("Berlin")), "input_zone"},
		{DATETIME("UTC", .format = STR("dd/MM/yyyy")), "format"},
		{DATETIME("UTC", .format = STR("dd/MM/yyyy hh:mm")), "format"},
		{SPEC(DATE, .format = STR("YYYY-MM-DD")), "format"},
		{SPEC(DATE, .format = STR("%d/%m/%Y")), "format"},
		{SPEC(DATE, .format = STR("dd/mm/yyyy")), "format"},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		const char *key;
		struct err err;

		assert_false(value_spec_validate(&cases[i].spec, &key, &err));
		assert_string_equal(key, cases[i].key);
		golden_add(arena_printf(a, "the key %s of declaration %zu", key, i + 1).p,
			   err.text);
	}
}

static void a_zone_from_another_variable_must_be_known(void **state)
{
	const struct value_spec spec = SPEC(DATE, .zone_from = STR("tz"));
	const struct str instant = STR("2027-03-04T23:00:00Z");
	struct variable v = {0};
	struct err err;

	assert_false(value_read(a, &spec, instant, &(struct value_context){0}, &v, &err));
	golden_add("an instant without a zone", err.text);
	assert_false(value_read(a, &spec, instant, &(struct value_context){.zone = STR("JST")}, &v,
				&err));
	golden_add("an instant with the zone JST", err.text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(numbers_keep_their_digits),
		cmocka_unit_test(float_noise_is_rounded_off),
		cmocka_unit_test(ambiguous_separators_need_a_format),
		cmocka_unit_test(a_percent_below_one_needs_a_sign_or_a_format),
		cmocka_unit_test(money_has_a_currency),
		cmocka_unit_test(only_ambiguous_cells_are_rejected),
		cmocka_unit_test(minor_units_follow_iso_4217),
		cmocka_unit_test(the_minimum_is_inclusive_and_in_major_units),
		cmocka_unit_test(numbers_are_formatted_for_the_locale),
		cmocka_unit_test(dates_in_the_forms_of_exports),
		cmocka_unit_test(a_pattern_is_strict),
		cmocka_unit_test(iso_8601_is_accepted_unless_the_pattern_reads_it_differently),
		cmocka_unit_test(a_datetime_is_shown_in_the_readers_zone),
		cmocka_unit_test(a_time_without_an_offset_needs_an_input_zone),
		cmocka_unit_test(offsets_come_from_the_systems_tzdata),
		cmocka_unit_test(a_name_is_plain_text),
		cmocka_unit_test(phone_and_account_numbers_are_found_in_names),
		cmocka_unit_test(email_addresses_and_urls_are_validated),
		cmocka_unit_test(invalid_declarations_name_their_key),
		cmocka_unit_test(a_zone_from_another_variable_must_be_known),
	};

	a = arena_new();
	const int failed = cmocka_run_group_tests(tests, NULL, NULL);

	arena_free(a);
	return failed;
}
