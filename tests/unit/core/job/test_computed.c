/*
 * tests/unit/core/job/test_computed.c - variables that a profile computes with a formula.
 */
#include "base/core/array.h"
#include "common.h"
#include "core/job/output.h"
#include "core/job/variables.h"
#include "core/loop/failed_checks.h"
#include "core/record/row.h"
#include "golden.h"
#include "profile_fixture.h"

#define OPERANDS                                                                                    \
	"seats: {type: number}, price: {type: money, currency: USD}, vat: {type: percent}, "        \
	"due: {type: date}, net-days: {type: number}, paid_at: {type: datetime, zone: Asia/Tokyo}," \
	"fee: {type: money, currency_from: currency, optional: true}, "                             \
	"plan: {type: string, optional: true}, rate: {type: percent, private: true, default: 10}"
#define ROW                                                                                        \
	"'seats':3,'price':'19.99','vat':'19%','due':'2027-01-31','net-days':30,"                  \
	"'paid_at':'2026-12-31T20:00:00Z'"

static struct arena *a;
static const struct profile *profile;
static struct job job;
static struct err err;

/* @computed follows the operands in `variables`, and @keys are further keys of the profile. */
static const char *declare(const char *computed, const char *keys)
{
	return profile_from_yaml(a,
				 arena_printf(a,
					      "task: Write., holidays: [2027-01-01, 2027-02-01], "
					      "variables: {" OPERANDS ", %s}, %s",
					      computed, keys)
					 .p,
				 &profile);
}

/* Binds ROW and @more of its variables on Wednesday, December 30, 2026. */
static enum dead_reason bind_row(const char *more, const char *members)
{
	const struct str message = arena_printf(
		a, "{'id':'1','profile':'p','submission_day':'2026-12-30','variables':{%s%s}%s}",
		ROW, more, members);

	assert_int_equal(
		job_read(a, &(struct record){.value = str_c(with_double_quotes(a, message.p))},
			 &job, &err),
		DEAD_NONE);
	return job_bind(a, &job, profile, &err);
}

static const char *value_of(const struct job *of, const char *name)
{
	const struct job_variable *v = variables_find(of, str_c(name), -1);

	return v ? arena_str(a, v->typed.value).p : "(none)";
}

static struct job stored_and_loaded(void)
{
	const struct job_row row = job_row_of(a, &job, profile);
	struct job loaded;

	assert_true(job_load(a, &row, profile, &loaded, &err));
	return loaded;
}

static void a_formula_has_its_exact_result(void **state)
{
	static const char *const cases[][3] = {
		{"date", "today + 5 business days", "January 7, 2027"},
		{"date", "due + 1 business day", "February 2, 2027"},
		{"date", "due - 21 business days", "December 31, 2026"},
		{"date", "next business day(today + 1)", "January 4, 2027"},
		{"date", "next Friday(today)", "January 1, 2027"},
		{"date", "due - 14 days", "January 17, 2027"},
		{"date", "due + 1 month", "February 28, 2027"},
		{"date", "due + 1 year - 1 day", "January 30, 2028"},
		{"date", "2 weeks + due", "February 14, 2027"},
		{"date", "due + net-days days", "March 2, 2027"},
		{"date", "due + (seats + 1) weeks", "February 28, 2027"},
		{"date", "end of quarter(due)", "March 31, 2027"},
		{"date", "start of month(due + 1 month) + 14 days", "February 15, 2027"},
		{"date", "paid_at + 0", "January 1, 2027"},
		{"number", "due - today", "32"},
		{"number", "today - 2027-01-31", "-32"},
		{"number", "(due - today) / 7 ~ 1", "5"},
		{"number", "seats * 0.1 * 3", "0.9"},
		{"number", "seats + seats * 10%", "3.3"},
		{"money", "seats * price", "$59.97"},
		{"money", "price * (1 + vat)", "$23.79"},
		{"money", "price * vat", "$3.80"},
		{"money", "price / 3 * 3", "$19.99"},
		{"money", "price / 2", "$10.00"},
		{"money", "-price / 2", "-$10.00"},
		{"money", "price + 100", "$119.99"},
		{"money", "price + seats * 12.5", "$57.49"},
		{"money", "seats * price ~ 0.05", "$59.95"},
		{"money", "price / 7 ~ 0.0001", "$2.8557"},
		{"money", "price * (due - today) / 365", "$1.75"},
		{"money, currency: jpy", "seats * 333.5", "¥1,001"},
		{"money, currency: KWD", "seats / 7", "KWD\u00A00.429"},
		{"percent", "(price - 15) / price ~ 0.1", "25%"},
		{"percent", "seats / 7 ~ 0.1%", "42.9%"},
		{"percent", "vat + 2%", "21%"},
		{"percent", "vat * 0.01", "0.19%"},
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		const char *own =
			arena_printf(a, "x: {type: %s, formula: '%s'}", cases[i][0], cases[i][1]).p;

		assert_string_equal(declare(own, ""), "");
		if (bind_row("", "") != DEAD_NONE)
			fail_msg("%s: %s", own, err.text);
		if (strcmp(value_of(&job, "x"), cases[i][2]) != 0)
			fail_msg("%s: %s", own, value_of(&job, "x"));
	}
}

static void a_result_is_formatted_for_the_job_and_stored(void **state)
{
	assert_string_equal(declare("net: {type: money, formula: fee * 1.190}, "
				    "gross: {type: money, formula: net + net}",
				    "template: {text: '{{text}} {{gross}}'}"),
			    "");
	assert_int_equal(bind_row(",'fee':'1000.03','currency':'EUR'", ",'language':'de'"),
			 DEAD_NONE);

	const struct job loaded = stored_and_loaded();

	assert_false(job.is_payload_rewritten);
	assert_str(job_spec_variable(&loaded.spec, STR_OF("net")), "1.190,04\u00A0€");
	/* A later formula uses the rounded amount, so that the lines of an invoice add up. */
	assert_str(output_frame(a, profile, &loaded, STR_OF("text")).after, " 2.380,08\u00A0€");
}

static void a_wrong_formula_is_an_error_of_the_profile(void **state)
{
	static const char *const cases[] = {
		"x: {type: money, formula: seats * prise}",
		"x: {type: money, formula: price + $5}",
		"x: {type: money, formula: 'max(price, 5)'}",
		"x: {type: money, formula: price = 5}",
		"x: {type: money, formula: price *}",
		"x: {type: money, formula: price + * 2}",
		"x: {type: money, formula: (price + 1}",
		"x: {type: money, formula: price + 1)}",
		"x: {type: money, formula: price * plan}",
		"x: {type: money, formula: price * price}",
		"x: {type: money, formula: seats / price}",
		"x: {type: money, formula: price + vat}",
		"x: {type: money, formula: price * vat / 100}",
		"x: {type: money, formula: price / 0}",
		"x: {type: money, formula: price / (due - today)}",
		"x: {type: money, formula: price * 12 months}",
		"x: {type: money, formula: price ~ 0}",
		"x: {type: money, formula: price ~ up}",
		"x: {type: money, formula: seats * 5}",
		"x: {type: money, currency: EUR, formula: price}",
		"x: {type: money, minor_units: true, formula: price}",
		"x: {type: number, formula: price * 2}",
		"x: {type: number, formula: seats / 3}",
		"x: {type: number, formula: (due - today) months}",
		"x: {type: number, formula: due + 1}",
		"x: {type: number, formula: due - today, min: 0}",
		"x: {type: percent, formula: seats / 4 * 100 ~ 1}",
		"x: {type: percent, formula: vat + 2}",
		"x: {type: percent, formula: vat + 1}",
		"x: {type: percent, formula: seats}",
		"x: {type: money, formula: price / price}",
		"x: {type: date, formula: today + (due - today) / 2}",
		"x: {type: date, formula: seats}",
		"x: {type: date, formula: due + today}",
		"x: {type: date, formula: 5 - due}",
		"x: {type: date, formula: due + price}",
		"x: {type: date, formula: due + 5 working days}",
		"x: {type: date, formula: due + 1.5 days}",
		"x: {type: date, formula: due + 5 hours}",
		"x: {type: date, formula: due + (1 month + 3)}",
		"x: {type: date, formula: end of month(seats)}",
		"x: {type: date, formula: 2027-02-30}",
		"x: {type: date, formula: due ~ 7}",
		"x: {type: date, formula: x + 1}",
		"x: {type: date, formula: y}, y: {type: date, formula: x}",
		"x: {type: date, formula: due, from: Due}",
		"x: {type: date, formula: due, default: 2027-01-01}",
		"x: {type: string, formula: plan}",
		"x: {type: list, items: {n: {type: number, formula: seats}}}",
		"x: {type: date}", /* nothing uses the holidays */
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		const char *error = declare(cases[i], "");

		if (!*error)
			fail_msg("%s is accepted", cases[i]);
		golden_add(cases[i], error);
	}
	golden_add("a holiday", profile_from_yaml(a, "holidays: [01/01/2027]", &profile));
}

static void a_row_without_a_result_is_invalid_unless_that_is_optional(void **state)
{
	static const char *const cases[][2] = {
		{"type: money, formula: fee * 2", ""},
		{"type: money, formula: price + fee", ",'fee':1,'currency':'EUR'"},
		{"type: money, formula: price / (seats - 3)", ""},
		{"type: money, currency_from: currency, formula: seats", ""},
		{"type: number, formula: seats * 1000000000000 * 1000000000000", ""},
		{"type: date, formula: due + (seats / 2) days", ""},
		{"type: date, formula: due + (seats * 300) years", ""},
	};

	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		assert_string_equal(declare(arena_printf(a, "x: {%s}", cases[i][0]).p, ""), "");
		assert_int_equal(bind_row(cases[i][1], ""), DEAD_out_of_range);
		golden_add(cases[i][0], err.text);
		assert_string_equal(
			declare(arena_printf(a, "x: {%s, optional: true}", cases[i][0]).p, ""), "");
		assert_int_equal(bind_row(cases[i][1], ""), DEAD_NONE);

		const struct job loaded = stored_and_loaded();

		assert_string_equal(value_of(&job, "x"), "(none)");
		assert_string_equal(value_of(&loaded, "x"), "(none)");
	}
	assert_string_equal(declare("x: {type: money, formula: price - 20, min: 0}", ""), "");
	assert_int_equal(bind_row("", ""), DEAD_out_of_range);
	golden_add("min", err.text);
}

static void a_job_cannot_supply_a_computed_value(void **state)
{
	assert_string_equal(declare("x: {type: money, formula: price}", ""), "");
	assert_int_equal(bind_row(",'X':'1.00'", ""), DEAD_unknown_field);
	golden_add("supplied", err.text);
}

static void a_value_from_a_private_one_is_private(void **state)
{
	assert_string_equal(declare("x: {type: money, formula: price * rate * 1000}, "
				    "y: {type: money, formula: x + 1, private: false}, "
				    "z: {type: money, formula: fee, optional: true}",
				    ""),
			    "");
	assert_int_equal(bind_row(",'plan':'pays $2,000.00','fee':1,'currency':'EUR'", ""),
			 DEAD_NONE);

	const struct job loaded = stored_and_loaded();

	assert_string_equal(value_of(&loaded, "y"), "$2,000.00");
	assert_null(job_spec_variable(&loaded.spec, STR_OF("x")).p);
	assert_null(job_spec_variable(&loaded.spec, STR_OF("y")).p);
	assert_str(job_spec_variable(&loaded.spec, STR_OF("plan")), "pays [redacted]");
	assert_str(job_spec_variable(&loaded.spec, STR_OF("z")), "€1.00");
}

static void values_and_stakes_follow_the_day(void **state)
{
	assert_string_equal(declare("late: {type: number, formula: today - due}",
				    "stakes_rules: [{variable: late, at_least: 30, stakes: high}]"),
			    "");
	assert_int_equal(bind_row("", ",'stakes':'normal'"), DEAD_NONE);

	const int n_visible = job.spec.n_variable;

	job_set_today(a, &job, profile, STR_OF("2027-03-02"));
	assert_str(job_spec_variable(&job.spec, STR_OF("late")), "30");
	assert_int_equal(job.stakes, STAKES_HIGH);
	job_set_today(a, &job, profile, STR_OF("2027-03-01"));
	assert_str(job_spec_variable(&job.spec, STR_OF("late")), "29");
	assert_str(job_spec_variable(&job.spec, STR_OF("today")), "March 1, 2027");
	assert_int_equal(job.stakes, STAKES_NORMAL);
	assert_int_equal(job.spec.n_variable, n_visible);
}

static void the_model_only_copies_unless_the_check_says_otherwise(void **state)
{
	const char *const own = "x: {type: money, formula: price}";

	assert_string_equal(declare(own, "checks: [{type: grounding}]"), "");
	assert_int_equal(bind_row("", ",'checks':[{'type':'grounding'}]"), DEAD_NONE);
	assert_false(check_takes_formulas(profile->check, &job.spec));
	assert_false(check_takes_formulas(job.spec.check, &job.spec));

	const struct job loaded = stored_and_loaded();

	assert_false(check_takes_formulas(loaded.spec.check, &loaded.spec));
	assert_string_equal(declare(own, "checks: [{type: grounding, derived: critic}]"), "");
	assert_true(check_takes_formulas(profile->check, &job.spec));
}

static void a_stakes_rule_can_catch_a_deadline_in_the_past(void **state)
{
	assert_string_equal(
		declare("arrival: {type: date}, "
			"cancel_by: {type: date, formula: arrival - 14 days}, "
			"days_left: {type: number, formula: cancel_by - today, private: true}",
			"stakes_rules: [{variable: days_left, at_most: -1, stakes: high}]"),
		"");
	assert_int_equal(bind_row(",'arrival':'2027-01-13'", ""), DEAD_NONE);
	assert_int_equal(job.stakes, STAKES_NORMAL);
	assert_int_equal(bind_row(",'arrival':'2027-01-12'", ""), DEAD_NONE);
	assert_int_equal(job.stakes, STAKES_HIGH);
}

static bool passes(const char *text)
{
	return failed_checks_of(a, profile, &job, &(struct answer){.text = str_c(text)}).n == 0;
}

static void a_draft_may_state_the_period_of_a_public_formula(void **state)
{
	assert_string_equal(declare("x: {type: date, formula: today + 5 business days}, "
				    "y: {type: date, formula: due - 14 days, private: true}",
				    "checks: [{type: grounding}]"),
			    "");
	assert_int_equal(bind_row("", ""), DEAD_NONE);
	assert_true(passes("That is within 5 business days."));
	assert_true(passes("That is within 5 working days."));
	assert_false(passes("That is within 6 business days."));
	assert_false(passes("That is within 14 days."));
	assert_false(passes("The fee is 5%."));
	assert_false(passes("That is within 5 weeks."));
}

static int set_up(void **state)
{
	a = arena_new();
	return 0;
}

static int tear_down(void **state)
{
	arena_free(a);
	return 0;
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(a_formula_has_its_exact_result),
		TEST(a_result_is_formatted_for_the_job_and_stored),
		TEST(a_wrong_formula_is_an_error_of_the_profile),
		TEST(a_row_without_a_result_is_invalid_unless_that_is_optional),
		TEST(a_job_cannot_supply_a_computed_value),
		TEST(a_value_from_a_private_one_is_private),
		TEST(values_and_stakes_follow_the_day),
		TEST(a_stakes_rule_can_catch_a_deadline_in_the_past),
		TEST(a_draft_may_state_the_period_of_a_public_formula),
		TEST(the_model_only_copies_unless_the_check_says_otherwise),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
