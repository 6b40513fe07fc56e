/*
 * tests/unit/core/job/test_value_doubts.c - dates and amounts that probably mean something else.
 */
#include "base/core/array.h"
#include "core/job/content.h"
#include "core/job/value_doubts.h"
#include "core/job/variables.h"
#include "core/loop/standard.h"
#include "core/record/row.h"
#include "jobfile_fixture.h"

#define DATE "x: {type: date}"
#define SHORT "x: {type: date, format: dd/MM/yy}"
#define TIME "x: {type: datetime, zone: Asia/Tokyo}"
#define HIDDEN "x: {type: date, private: true}"
#define Y(formula) ", y: {type: date, formula: '" formula "'}"
#define EUROS "x: {type: money, currency: EUR}"

#define PLACEHOLDER "a placeholder date in x"
#define FAR_AHEAD "a two-digit year far ahead in x"
#define PASSED "a deadline that has passed in y"
#define AMBIGUOUS "ambiguous_number"

static struct job job;
static struct err err;

static void declare(const char *variables, const char *keys)
{
	use(arena_printf(a, "task: Write., variables: {%s}, %s", variables, keys ? keys : "").p);
}

/* Binds the message on December 30, 2026. */
static bool bind_message(struct str message)
{
	static const char *const keys[] = {"profile", "submission_day", NULL};
	const struct str values[] = {STR("\"p\""), STR("\"2026-12-30\"")};
	const struct record record = {.value = message_with_members(a, message, keys, values)};

	assert_int_equal(job_read(a, &record, &job, &err), DEAD_NONE);
	if (job_bind(a, &job, profile, &err) != DEAD_NONE)
		return false;
	standard_choose(a, &job, profile);
	return true;
}

static struct str message_of(const char *x)
{
	return arena_printf(a, "{\"id\":\"1\",\"variables\":{\"x\":\"%s\"}}", x);
}

/* Returns the cause of the job's review, or "". */
static const char *cause_of(struct str message)
{
	assert_true(bind_message(message));
	return job.stakes == STAKES_HIGH ? job.stakes_source.p : "";
}

/* The columns of an example. KEYS are further ones of the profile, and may be left out. */
enum { VARIABLES, CELL, CAUSE, KEYS, N_COLUMNS };

static void assert_causes(const char *const example[][N_COLUMNS], size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const char *const *e = example[i];

		declare(e[VARIABLES], e[KEYS]);
		const char *cause = cause_of(message_of(e[CELL]));

		if (strcmp(cause, e[CAUSE]) != 0)
			fail_msg("%s with %s has the cause \"%s\"", e[VARIABLES], e[CELL], cause);
	}
}

static void a_placeholder_is_doubted_in_every_spelling(void **state)
{
	static const char *const examples[][N_COLUMNS] = {
		{DATE, "1970-01-01", PLACEHOLDER},
		{DATE, "1900-01-01 00:00:00", PLACEHOLDER},
		{DATE, "30 Dec 1899", PLACEHOLDER},
		{DATE, "1904-01-01", PLACEHOLDER},
		{DATE, "25569", PLACEHOLDER},
		{SHORT, "01/01/70", PLACEHOLDER},
		{TIME, "1970-01-01T00:00:00Z", PLACEHOLDER},
		{TIME, "1969-12-31T19:00:00-05:00", PLACEHOLDER},
		{"x: {type: string}", "1970-01-01", PLACEHOLDER},
		{"x: {type: list, items: {type: date}}", "[\\\"2027-01-01\\\",\\\"1970-01-01\\\"]",
		 PLACEHOLDER "[1]"},
		{DATE, "1970-01-02", ""},
		{DATE, "1969-12-31", ""},
		{DATE, "2000-01-01", ""},
		{"x: {type: string}", "Unix time began on 1970-01-01.", ""},
	};

	assert_causes(examples, ARRAY_LEN(examples));
}

static void a_two_digit_year_is_doubted_beyond_twenty_years(void **state)
{
	static const char *const examples[][N_COLUMNS] = {
		{SHORT, "14/03/55", FAR_AHEAD},
		{SHORT, "31/12/46", FAR_AHEAD},
		{"x: {type: date, format: d-MMM-yy}", "14-Mar-68", FAR_AHEAD},
		{"x: {type: date, format: M/d/y}", "3/14/55", FAR_AHEAD},
		{SHORT, "30/12/46", ""},
		{SHORT, "14/03/69", ""},
		{SHORT, "14/03/2055", ""},
		{SHORT, "2055-03-14", ""},
		{"x: {type: date, format: dd/MM/yy, century: 2000}", "14/03/55", ""},
		{"x: {type: date, century: 1930}", "14-Mar-55", ""},
	};

	assert_causes(examples, ARRAY_LEN(examples));
}

static const char *exact_x(void)
{
	return variables_find(&job, STR_OF("x"), -1)->typed.exact.p;
}

static void a_century_applies_only_to_its_own_variable(void **state)
{
	declare("x: {type: date, format: dd/MM/yy, century: 1930}", NULL);
	assert_string_equal(cause_of(message_of("14/03/55")), "");
	assert_string_equal(exact_x(), "1955-03-14");
	assert_string_equal(cause_of(message_of("14/03/04")), "");
	assert_string_equal(exact_x(), "2004-03-14");
	declare(SHORT, NULL);
	assert_string_equal(cause_of(message_of("14/03/31")), "");
	assert_string_equal(exact_x(), "2031-03-14");
}

static void a_deadline_is_doubted_once_it_has_passed(void **state)
{
	static const char *const examples[][N_COLUMNS] = {
		{DATE Y("x - 14 days"), "2027-01-12", PASSED},
		{DATE Y("x - 14 days"), "2026-12-30", PASSED},
		{DATE Y("x - 2 weeks"), "2027-01-12", PASSED},
		{DATE Y("x - 14"), "2027-01-12", PASSED},
		{DATE Y("x - 3 business days"), "2027-01-01", PASSED},
		{DATE Y("next business day(x - 15 days)"), "2027-01-05", PASSED},
		{DATE Y("x - 14 days"), "2027-01-13", ""},
		{DATE Y("x - 30 days"), "2026-12-29", ""},
		{DATE Y("x + 1 day"), "2026-11-01", ""},
		{DATE Y("x - 1 year"), "2027-01-12", ""},
		{DATE Y("today - 7 days"), "2027-01-12", ""},
		{DATE ", y: {type: date, formula: x - 30 days, history: true}", "2027-01-12", ""},
	};

	assert_causes(examples, ARRAY_LEN(examples));
}

static void only_a_date_that_can_reach_the_reader_is_doubted(void **state)
{
	static const char *const examples[][N_COLUMNS] = {
		{HIDDEN, "1970-01-01", ""},
		{HIDDEN, "1970-01-01", PLACEHOLDER, "template: {text: '{{text}} Since {{x}}'}"},
		{HIDDEN ", n: {type: number, formula: today - x}", "1970-01-01", PLACEHOLDER,
		 "template: {text: '{{text}} For {{n}} days'}"},
		{HIDDEN Y("x - 14 days"), "2027-01-12", ""},
		{DATE, "1970-01-01", "", "standard_text: {draft: {text: Thanks.}}"},
		{DATE, "1970-01-01", PLACEHOLDER, "standard_text: {draft: {text: '{{x}}'}}"},
		{DATE, "1970-01-01", PLACEHOLDER,
		 "standard_text: {when: [{variable: x, empty: true}], draft: {text: Thanks.}}"},
	};

	assert_causes(examples, ARRAY_LEN(examples));
}

/* Returns the cause for a row that is due in two days, in a file with these @others. */
static const char *cause_among(const char *others)
{
	const struct str own = message_of("2027-01-01");
	struct str rest = arena_printf(a, "2027-01-01%s", others), x;
	struct past_dates *dates = NULL;

	declare(DATE Y("x - 30 days"), NULL);
	while (str_part(&rest, " ", &x)) {
		assert_true(bind_message(message_of(arena_str(a, x).p)));
		value_doubts_count_past(a, &dates, 0, &job, profile);
	}
	assert_string_equal(cause_of(value_doubts_mark_history(a, dates, 1, profile, own)), PASSED);
	return cause_of(value_doubts_mark_history(a, dates, 0, profile, own));
}

#define THRICE(dates) dates dates dates
#define LATE " 2027-01-02"
#define EARLY " 2027-06-01"
#define OVERDUE " 2026-11-01"

static void a_date_that_has_passed_in_nearly_all_of_many_rows_is_history(void **state)
{
	assert_string_equal(cause_among(THRICE(THRICE(LATE))), "");
	assert_string_equal(cause_among(THRICE(THRICE(LATE)) EARLY), "");
	assert_string_equal(cause_among(THRICE(THRICE(OVERDUE))), "");
	assert_string_equal(cause_among(""), PASSED);
	assert_string_equal(cause_among(LATE), PASSED);
	assert_string_equal(cause_among(LATE EARLY), PASSED);
	assert_string_equal(cause_among(THRICE(THRICE(LATE)) EARLY EARLY), PASSED);
	assert_string_equal(cause_among(THRICE(THRICE(OVERDUE)) EARLY), PASSED);
}

/* Returns the amount of the last job that has a "789", or the code of its error. */
static const char *amount_in(const char *file)
{
	const struct str content = str_c(file);
	const int fd = memfd_create("export", 0);
	const char *path = arena_printf(a, "/dev/fd/%d", fd).p, *found = "";
	struct jobfile_line line;
	int64_t n_rows = 0;

	assert_int_equal(write(fd, content.p, content.n), content.n);
	struct jobfile *jobs = jobfile_open(&(struct jobfile_options){
		&path, 1, format, profile, .day = STR_OF("2026-12-30"), .is_unbound = true});

	for (enum jobfile_result got; (got = jobfile_next(jobs, NULL, &line)) != JOBFILE_END;) {
		n_rows += line.n_rows;
		if (got == JOBFILE_JOB && str_has(line.text, "789"))
			found = bind_message(line.text) ? job.variable[0].typed.exact.p : err.code;
	}
	assert_true(jobfile_is_whole(jobs));
	jobfile_close(jobs);
	close(fd);
	for (const char *c = strchr(file, '\n'); c; c = strchr(c + 1, '\n'))
		n_rows--;
	assert_int_equal(n_rows, *file == '{' ? 0 : -1); /* each row was returned once */
	return found;
}

static void a_lone_point_is_read_by_its_column_and_then_its_language(void **state)
{
	static const char *const cases[][2] = {
		{"1;de;€1.789\n", "1789"},
		{"1;de;1.789 €\n2;de;950 €\n", "1789"},
		{"1;en;€1.789\n2;en;€12,50\n", "1789"},
		{"1;en;1.789,- €\n", "1789"},
		{"1;en;€1.789\n", AMBIGUOUS},
		{"1;;1.789 EUR\n", AMBIGUOUS},
		{"1;de-CH;€1.789\n", AMBIGUOUS},
		{"1;de;€1.79\n2;de;€1.789\n", AMBIGUOUS},
		{"1;en;€1,789\n2;en;€12,50\n", AMBIGUOUS},
		{"1;de;€1,789\n2;de;€950\n", "1789"},
		{"1;en;€1,789\n2;en;€12,50\n3;en;€1.50\n", "1789"},
		{"1;en;€1,789.00\n2;en;€12,50\n", "1789"},
		{"1;de;€2\n2;de;€1.789\n3;de;€2,50\n4;de;1.8\n", AMBIGUOUS},
	};

	declare(EUROS, "input: {id: id, language: lang}");
	for (size_t i = 0; i < ARRAY_LEN(cases); i++)
		assert_string_equal(amount_in(arena_printf(a, "id;lang;x\n%s", cases[i][0]).p),
				    cases[i][1]);
	assert_string_equal(amount_in("id;lang;x\n1;en;€1.789\n"), AMBIGUOUS);
	assert_non_null(strstr(err.text, "format"));
	assert_string_equal(amount_in("{\"id\":\"1\",\"lang\":\"de\",\"x\":\"€1.789\"}\n"
				      "{\"id\":\"2\",\"lang\":\"de\",\"x\":\"€1.79\"}\n"),
			    AMBIGUOUS);
}

static void each_column_has_its_own_decimal_mark(void **state)
{
	declare(EUROS ", y: {type: money, currency: EUR}", "language: de, input: {id: id}");
	assert_string_equal(amount_in("id;x;y\n1;€1.789;€1.50\n"), "1789");
	declare("x: {type: money, currency: EUR, format: '1.234,56'}", "input: {id: id}");
	assert_string_equal(amount_in("id;x\n1;€1.789\n"), "1789");
	declare("all: {type: list, items: {" EUROS "}}",
		"language: de, input: {id: id, group_rows: true}");
	assert_string_equal(amount_in("id;x\n1;€1.789\n1;€2\n"), "1789");
	assert_string_equal(amount_in("id;x\n1;€1.789\n2;€1.79\n"), AMBIGUOUS);
}

static void what_a_file_shows_is_no_part_of_a_row(void **state)
{
	const struct str plain = message_of("€1.789"), item = STR("x=,");
	const struct texts items = {&item, 1};
	uint8_t before[SHA_BYTES], after[SHA_BYTES];

	content_sha(plain, before);
	content_sha(
		value_doubts_with_member(a, value_doubts_with_member(a, plain, MARKS_MEMBER, items),
					 HISTORY_MEMBER, items),
		after);
	assert_memory_equal(before, after, SHA_BYTES);
}

/* Stores the bound job with a @message that says nothing about its file, as 0.6.6 did. Returns
 * that message as a rerun reads it. */
static struct str stored_and_reread(struct str message)
{
	struct job_row row = job_row_of(a, &job, profile);
	const char *const keys[] = {MARKS_MEMBER, HISTORY_MEMBER, NULL};
	struct job loaded;

	row.payload = message_with_members(a, row.payload, keys, (struct str[2]){0});
	assert_true(job_load(a, &row, profile, &loaded, &err));
	return value_doubts_keep_settled(a, &loaded, profile, message);
}

static void a_stored_job_keeps_the_meaning_that_it_was_accepted_with(void **state)
{
	const struct str amount = message_of("€1.789"), date = message_of("2027-01-01");

	declare(EUROS, NULL);
	assert_true(bind_message(value_doubts_with_member(a, amount, MARKS_MEMBER,
							  (struct texts){&STR_OF("x=,"), 1})));
	assert_true(bind_message(stored_and_reread(amount)));
	assert_string_equal(exact_x(), "1789");

	assert_string_equal(cause_among(THRICE(THRICE(LATE))), "");
	assert_string_equal(cause_of(stored_and_reread(date)), "");
	assert_string_equal(cause_among(""), PASSED);
	assert_string_equal(cause_of(stored_and_reread(date)), PASSED);
}

static void the_new_keys_are_stored_only_where_they_are_set(void **state)
{
	static const char *const invalid[] = {"x: {type: date, century: 19}",
					      "x: {type: number, century: 1900}",
					      "x: {type: date, history: true}"};

	declare(SHORT Y("x - 30 days"), NULL);
	assert_false(str_has(profile->json, "\"history\"") ||
		     str_has(profile->json, "\"century\""));
	for (size_t i = 0; i < ARRAY_LEN(invalid); i++) {
		const char *error = profile_from_yaml(
			a, arena_printf(a, "variables: {%s}", invalid[i]).p, &profile);

		assert_true(strstr(error, "x.century") || strstr(error, "x.history"));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(a_placeholder_is_doubted_in_every_spelling),
		T(a_two_digit_year_is_doubted_beyond_twenty_years),
		T(a_century_applies_only_to_its_own_variable),
		T(a_deadline_is_doubted_once_it_has_passed),
		T(only_a_date_that_can_reach_the_reader_is_doubted),
		T(a_date_that_has_passed_in_nearly_all_of_many_rows_is_history),
		T(a_lone_point_is_read_by_its_column_and_then_its_language),
		T(each_column_has_its_own_decimal_mark),
		T(what_a_file_shows_is_no_part_of_a_row),
		T(a_stored_job_keeps_the_meaning_that_it_was_accepted_with),
		T(the_new_keys_are_stored_only_where_they_are_set),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
