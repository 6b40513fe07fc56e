/*
 * tests/unit/mapping/test_input_filter.c - which rows of an export a profile's `input.filter`
 * keeps.
 */
#include "jobfile_fixture.h"

/* Returns a letter for each of the @cells, which '|' separates: kept, filtered or invalid. */
static const char *verdicts(const char *condition, const char *variables, const char *cells)
{
	struct buf file = BUF(1 << 16), letters = BUF(1 << 16);
	struct str rest = str_c(cells), cell, line;

	use(arena_printf(
		    a,
		    "input: {id: No, filter: [{column: X, %s}]}, variables: {No: {type: string}, %s}",
		    condition, variables)
		    .p);
	buf_puts(&file, "No,x,Unit\n");
	while (str_part(&rest, "|", &cell))
		buf_printf(&file, "1,\"%.*s\",JPY\n", STR_ARG(cell));
	const struct str text = arena_take(a, &file);

	for (rest = str_trim(str_c(read_files(&text, 1))); str_part(&rest, "\n", &line);)
		buf_putc(&letters, str_has(line, "|")		? 'k'
				   : str_has(line, "!filtered") ? 'f'
								: 'i');
	return arena_take(a, &letters).p;
}

#define ASSERT_KEPT(condition, cells, want)                                                        \
	assert_string_equal(verdicts(condition, "", cells), want)

static void a_filter_compares_texts(void **state)
{
	ASSERT_KEPT("one_of: [Open, Past due]", "Open| OPEN |past due|Ｏｐｅｎ|Paid|Opened||NULL",
		    "kkkkffff");
	ASSERT_KEPT("none_of: [Paid, N/A]", "Open|PAID||NULL|n/a", "kfkkf");
	ASSERT_KEPT("one_of: [Open, '']", "Open|Paid||NULL", "kfkk");
	ASSERT_KEPT("empty: true", "| |NULL|x|0", "kkkff");
	ASSERT_KEPT("empty: false", "| |NULL|x|0", "fffkk");
	ASSERT_KEPT("none_of: [true]", "TRUE|t|Yes|1|f|no|0||maybe", "ffffkkkki");
	ASSERT_KEPT("none_of: [0, 7]", "0|0.00|$0.00|7.0|007|0.01|seven", "ffffkkk");
}

static void a_filter_compares_numbers_exactly(void **state)
{
	ASSERT_KEPT("at_least: 0.01", "0.01|0.009|0.00|-5.00|(5.00)|5.00-|$ -|42", "kffffffk");
	ASSERT_KEPT("at_least: 1234.5",
		    "$1,234.50|1.234,56 €|1.234,49 €|USD 1,235|£1,234|¥1,235|1 235 zł", "kkfkfkk");
	ASSERT_KEPT(
		"at_most: 5",
		"US$5|C$5|CA$5|A$5|AU$5|NZ$5|HK$5|MX$5|R$ 5|￥5|5円|5元|₩5|₹5|Rs 5|Rs.5|Fr. 5|5 kr|5 kr.|5 Kč|₺5|₪5",
		"kkkkkkkkkkkkkkkkkkkkkk");
	ASSERT_KEPT("at_most: 9007199254740992", "9007199254740992|9007199254740993", "kf");
	ASSERT_KEPT("at_least: -1, at_most: 20", "-1.01|-1|20%|20.5%", "fkkf");
	ASSERT_KEPT("at_least: 1", "1,234|1.234|5k|5.00 CR|2026-01-05|many||#REF!", "iiiiiiii");
	assert_string_equal(verdicts("at_least: 1000",
				     "n: {type: number, from: X, format: '1.234,56'}",
				     "1.234|1,234|1.5"),
			    "kfi");
	assert_string_equal(
		verdicts("at_least: 10",
			 "n: {type: money, from: X, currency: USD, minor_units: true, min: 5}",
			 "1000|999|0"),
		"kff");
	assert_string_equal(
		verdicts("at_least: 10",
			 "n: {type: money, from: X, currency_from: Unit, minor_units: true}",
			 "10|9"),
		"kf");
}

static void a_filter_compares_dates_with_today(void **state)
{
	assert_string_equal(verdicts("at_most: today - 1", "d: {type: date, from: X}",
				     "2026-12-29|30 Dec 2026|2027-01-25|2025-12-31|soon|"),
			    "kffkii");
	assert_string_equal(verdicts("at_least: today, at_most: today+30",
				     "d: {type: date, from: X, format: M/d/yyyy}",
				     "12/29/2026|12/30/2026|1/29/2027|1/30/2027"),
			    "fkkf");
	assert_string_equal(
		verdicts("at_least: today, at_most: today",
			 "d: {type: datetime, from: X, zone: Asia/Tokyo}",
			 "2026-12-29T14:59:00Z|2026-12-29T15:00:00Z|2026-12-30T15:00:00Z"),
		"fkf");
	use("input: {id: No, filter: [{column: At, at_least: today}]}, "
	    "variables: {At: {type: datetime, zone_from: Zone}}");
	const struct str zoned = STR("No,At,Zone\n1,2026-12-29T20:00:00Z,UTC\n"
				     "2,2026-12-29T20:00:00Z,Asia/Tokyo\n");

	read_files(&zoned, 1);
	assert_string_equal(accounts, "{id:1}filtered+1 JOB+1");
}

static void a_row_that_is_dropped_is_not_invalid(void **state)
{
	use("input: {id: No, filter: [{column: Sum, at_least: 1}, {column: Status, one_of: [Open]}]}, "
	    "variables: {x: {type: string}}");
	ASSERT_READ("No,Status,Sum,x\n1,Paid,many,a\n,Paid,5,a\n3,Open,many,a\n4,Open,5,a\n",
		    "2!filtered\n3!filtered\n4!out_of_range\n5|{'id':'4','variables':{'x':'a'}}\n");
	assert_string_equal(accounts, "{id:1}filtered+1 filtered+1 {id:3}out_of_range+1 JOB+1");
}

static void a_column_that_the_filter_misses_rejects_the_file(void **state)
{
	use("input: {id: No, filter: [{column: Meta.Status, none_of: [Paid]}]}");
	ASSERT_READ("No,Mta\n", "1!refused\n");
	ASSERT_READ("No,Meta\n1,\"{\"\"State\"\":1}\"\n", "1!refused\n");
	assert_json("{'No':1,'Meta':{'State':'Paid'}}\n{'No':2}", "0!refused\n");
	assert_false(is_whole);
	assert_json(
		"{'No':1}\n{'No':2,'Meta':{'Status':null}}\n{'No':3,'Meta':{'Status':'Paid'}}\n"
		"{'No':4,'Meta':{'Status':['Paid']}}",
		"1|{'id':'1','variables':{}}\n2|{'id':'2','variables':{}}\n3!filtered\n4!out_of_range\n");
	assert_true(is_whole);
}

static void a_wrong_condition_is_an_error_of_the_profile(void **state)
{
	static const char *const wrong[] = {"one_of: [a]",
					    "column: a",
					    "column: a, one_of: [a], empty: true",
					    "column: a, at_least: '1,000'",
					    "column: a, at_most: 2026-01-01",
					    "column: a, at_least: 2, at_most: 1",
					    "column: a, at_most: today",
					    "column: a, at_most: today - 1 week",
					    "column: a, at_least: 1, at_most: today",
					    "column: a, at_least: today, at_most: today - 1",
					    "column: a, empty: maybe"};

	for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++) {
		const char *error = profile_from_yaml(
			a, arena_printf(a, "input: {filter: [{%s}]}", wrong[i]).p, &profile);

		assert_string_not_equal(error, "");
		golden_add(wrong[i], error);
	}
}

static void a_stakes_rule_compares_only_numbers_with_bounds(void **state)
{
	const char *error =
		profile_from_yaml(a,
				  "variables: {due: {type: date}}, "
				  "stakes_rules: [{variable: due, at_least: 1, stakes: high}]",
				  &profile);

	assert_string_not_equal(error, "");
	golden_add("date", error);
	error = profile_from_yaml(
		a, "stakes_rules: [{variable: due, at_most: today, stakes: high}]", &profile);
	assert_non_null(strstr(error, "only input.filter can compare"));
	error = profile_from_yaml(
		a,
		"variables: {due: {type: date}}, standard_text: {draft: {text: Hi}, when: [{variable: due, at_most: today}]}",
		&profile);
	assert_non_null(strstr(error, "only input.filter can compare"));
}

static void use_groups(const char *condition, const char *variable, const char *member)
{
	use(arena_printf(
		    a,
		    "input: {id: No, group_rows: true, continuation_rows: true, filter: [{column: X, %s}]}, "
		    "variables: {due: {type: string, from: Due}, %s "
		    "items: {type: list, items: {name: {type: string, from: Item}, %s}}}",
		    condition, variable, member)
		    .p);
}

static void the_filter_drops_single_rows_of_a_group(void **state)
{
	use_groups("one_of: [Open]", "", "");
	ASSERT_READ(
		"No,Due,Item,X\n7,April,Rice,Paid\n7,May,Tea,Open\n9,May,Rice,Paid\n7,May,Cups,Open\n9,July,Tea,Paid\n",
		"2|" TEA_AND_CUPS "4!filtered\n");
	assert_string_equal(accounts, "JOB+3-1 {id:9}filtered+2");
	/* The dropped row has the only due date. */
	ASSERT_READ("No,Due,Item,X\n7,May,Rice,Paid\n,,Tea,Open\n,,Cups,Open\n", "2|" TEA_AND_CUPS);
	/* The first rows have no id. */
	ASSERT_READ("No,Due,Item,X\n,,Rice,Open\n,,Pans,Open\n7,May,Tea,Open\n7,May,Cups,Open\n",
		    "2!missing_field\n4|" TEA_AND_CUPS);
	use_groups("at_least: 1", "", "");
	ASSERT_READ("No,Due,Item,X\n7,May,Tea,5\n7,May,Cups,many\n", "2!out_of_range\n");
	assert_string_equal(accounts, "{id:7}out_of_range+2");
}

static void a_status_on_the_first_row_applies_to_the_rows_below(void **state)
{
	static const char *const conditions[] = {"one_of: [paid]", "none_of: [refunded]"};

	for (size_t i = 0; i < 2; i++) {
		use_groups(conditions[i], "", "");
		ASSERT_READ(
			"No,Due,Item,X\n7,May,Tea,paid\n7,May,Cups,\n9,May,Tea,refunded\n9,May,Rice,\n",
			"2|" TEA_AND_CUPS "4!filtered\n");
		ASSERT_READ("No,Due,Item,X\n7,May,Tea,paid\n,,Cups,\n9,May,Tea,refunded\n,,Rice,\n",
			    "2|" TEA_AND_CUPS "4!filtered\n");
		/* One customer has two orders. */
		ASSERT_READ(
			"No,Due,Item,X\n7,May,Rice,refunded\n7,May,Pans,\n7,May,Tea,paid\n7,May,Cups,\n",
			"2|" TEA_AND_CUPS);
		ASSERT_READ("No,Due,Item,X\n7,,Tea,\n7,May,Cups,paid\n", "2|" TEA_AND_CUPS);
		ASSERT_READ("No,Due,Item,X\n7,May,Tea,\n7,May,Cups,paid\n",
			    i ? "2|" TEA_AND_CUPS : "2!out_of_range\n");
	}
}

static void an_opt_out_is_told_from_a_payment_date(void **state)
{
#define MARKED "No,Due,Item,X\n7,May,Rice,May 1\n7,May,Tea,\n7,May,Cups,\n"
	use_groups("empty: true", "", "");
	ASSERT_READ("No,Due,Item,X\n7,May,Rice,May 1\n7,,Tea,\n", "2!filtered\n");
	ASSERT_READ(MARKED, "2!out_of_range\n");
	ASSERT_READ(MARKED "8,June,Tea,May 2\n8,June,Pans,May 2\n", "2!out_of_range\n5!filtered\n");
	ASSERT_READ(MARKED "8,June,Pans,\n8,June,Tea,May 2\n", "2|" TEA_AND_CUPS "5|" PANS);
	/* The invoices of a customer who is named once, and the items of a canceled order. */
	ASSERT_READ("No,Due,Item,X\n7,May,Rice,May 1\n,,Tea,\n,,Pans,May 2\n,,Cups,\n",
		    "2|" TEA_AND_CUPS);
	ASSERT_READ("No,Due,Item,X\n7,May,Tea,\n7,,Cups,\n7,May,Rice,May 2\n7,,Pans,\n",
		    "2|" TEA_AND_CUPS);
	ASSERT_READ(
		"No,Due,Item,X\n7,May,Rice,May 1\n7,,Pans,\n7,May,Tea,\n7,,Cups,\n7,May,Salt,May 2\n",
		"2|" TEA_AND_CUPS);
	use_groups("empty: true", "X: {type: string, optional: true},", "");
	ASSERT_READ(MARKED "8,June,Pans,\n8,June,Tea,May 2\n", "2!filtered\n5!filtered\n");
	use_groups("empty: true", "", "X: {type: string, optional: true}");
	ASSERT_READ(MARKED, "2|" TEA_AND_CUPS);
}

static void a_total_includes_the_rows_that_are_dropped(void **state)
{
#define SOME_PAID                                                                                  \
	"Who,Invoice,Open,Status\nAnn,R-1,10.00,Open\nAnn,R-2,20.00,Open\nAnn,R-0,7.00,Paid\nBo,R-3,5.00,Open\n"
	use("input: {id: Who, group_rows: true, filter: [{column: Status, none_of: [Paid]}]}, " OPEN);
	ASSERT_READ(SOME_PAID ",Yhteensä,42.00,\n", ANN
		    "5|{'id':'Bo','variables':{'open':['5.00'],'nos':['R-3']}}\n6!missing_field\n");
	ASSERT_READ(SOME_PAID "Bo,Yhteensä,42.00,\n", ANN "5!conflict\n");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(a_filter_compares_texts),
		T(a_filter_compares_numbers_exactly),
		T(a_filter_compares_dates_with_today),
		T(a_row_that_is_dropped_is_not_invalid),
		T(a_column_that_the_filter_misses_rejects_the_file),
		T(a_wrong_condition_is_an_error_of_the_profile),
		T(a_stakes_rule_compares_only_numbers_with_bounds),
		T(the_filter_drops_single_rows_of_a_group),
		T(a_status_on_the_first_row_applies_to_the_rows_below),
		T(an_opt_out_is_told_from_a_payment_date),
		T(a_total_includes_the_rows_that_are_dropped),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
