/* tests/unit/batch/files/test_jobfile_formats.c - files that have the other order of day and
 * month, or the other decimal mark. */
#include "jobfile_fixture.h"

#define DATE(format) "{type: date, optional: true, format: '" format "'}"
#define US DATE("M/d/yyyy")
#define TIME(format) "{type: datetime, zone: Asia/Tokyo, input_zone: local, format: '" format "'}"
#define MONEY(format) "{type: money, currency: USD, optional: true, format: '" format "'}"
#define POINT MONEY("1,234.56")
#define TEXT "{type: string, optional: true}"
#define UNPAID "filter: [{column: b, none_of: [paid]}]"

/* Returns the error about the formats of these files, or "". */
static const char *refusal_of(const char *const *content, int n)
{
	const char *path[2];
	int fd[2];

	for (int i = 0; i < n; i++) {
		fd[i] = memfd_create("export", 0);
		assert_int_equal(write(fd[i], content[i], strlen(content[i])), strlen(content[i]));
		path[i] = arena_printf(a, "/dev/fd/%d", fd[i]).p;
	}
	struct jobfile *jobs = jobfile_open(&(struct jobfile_options){
		path, n, format, profile, .day = STR_OF("2027-01-04"), .is_unbound = true});
	struct jobfile_line line;
	struct err err = {0};

	for (enum jobfile_result got; (got = jobfile_next(jobs, NULL, &line)) != JOBFILE_END;)
		assert_int_not_equal(got, JOBFILE_REFUSED);
	const enum status status = jobfile_check_formats(jobs, &err);

	assert_int_equal(status, *err.text ? ST_INVALID : ST_OK);
	jobfile_close(jobs);
	for (int i = 0; i < n; i++)
		close(fd[i]);
	return arena_str(a, str_c(err.text)).p;
}

static const char *refusal(const char *content)
{
	return refusal_of(&content, 1);
}

struct example {
	const char *a, *b, *input;
	const char *rows; /* the cells "a;b" of each, separated by bars */
};

/* The order of the rows never matters. */
static void assert_all(const struct example *example, size_t n, bool is_refused)
{
	for (const struct example *e = example; e < example + n; e++) {
		struct str rest = str_c(e->rows), row, forward = STR(""), backward = STR("");

		use(arena_printf(a, "input: {id: id, %s}, variables: {a: %s, b: %s}", e->input,
				 e->a, e->b)
			    .p);
		for (int id = 1; str_part(&rest, "|", &row); id++) {
			forward = arena_printf(a, "%s%d;%.*s\n", forward.p, id, STR_ARG(row));
			backward = arena_printf(a, "%d;%.*s\n%s", id, STR_ARG(row), backward.p);
		}
		if ((*refusal(arena_printf(a, "id;a;b\n%s", forward.p).p) != '\0') != is_refused ||
		    (*refusal(arena_printf(a, "id;a;b\n%s", backward.p).p) != '\0') != is_refused)
			fail_msg("%s as %s", e->rows, e->a);
	}
}

static void a_file_in_the_other_format_is_refused(void **state)
{
	static const struct example examples[] = {
		{US, TEXT, "", "03/12/2026;|21/12/2026;"},
		{DATE("d.M.yy"), TEXT, "", "3.12.26;|12.21.26;"},
		{DATE("ddMMyyyy"), TEXT, "", "03122026;|12212026;"},
		{TIME("M/d/yyyy H:mm"), TEXT, "", "3/12/2026 9:30;|21/12/2026 9:30;"},
		{TIME("HH:mm dd/MM/yyyy"), TEXT, "", "09:09 03/12/2026;|09:09 12/21/2026;"},
		{POINT, TEXT, "", "1.500;|800,50;"},
		{POINT, TEXT, "", "$1.500;|$1.234.567;|12;"},
		{MONEY("1234.56"), TEXT, "", "1.500;|2.500;|1,250;"},
		{MONEY("1 234,56"), TEXT, "", "1,500;|800.50;"},
		{"{type: percent, format: '1.234,56'}", TEXT, "", "4,125%;|4.5%;"},
		{"{type: number, format: '1,234.56', min: 2}", TEXT, "", "1.500;|800,50;"},
		/* Variables with the same order or mark count together, and no others. */
		{US, DATE("MM-dd-yy"), "", "21/12/2026;05-05-26|;03-12-26"},
		{POINT, "{type: number, format: '1234.56'}", "", "800,50;1.500"},
		{US, DATE("d/M/yyyy"), "", "03/12/2026;28/12/2026|21/12/2026;28/12/2026"},
		{US, POINT, "", "03/12/2026;9.50|21/12/2026;9.50"},
		/* ISO dates, and cells that fit neither format, confirm nothing. */
		{US, TEXT, "", "2026-12-28;|03/12/2026;|soon;|21/12/2026;|13/13/2026;"},
		/* The filter has read the ambiguous cell in the wrong way. */
		{US, TEXT, "filter: [{column: a, at_most: today - 1}]", "02/01/2027;|21/12/2026;"},
	};

	assert_all(examples, sizeof(examples) / sizeof(*examples), true);
}

static void a_file_with_only_a_bad_row_is_not(void **state)
{
	static const struct example examples[] = {
		{US, TEXT, "", "03/12/2026;|21/12/2026;|12/28/2026;"},
		{US, TEXT, UNPAID, "03/12/2026;|21/12/2026;|12/28/2026;paid"},
		{US, US, "", "03/12/2026;|21/12/2026;12/28/2026"},
		{US, TEXT, "", "21/12/2026;|05/05/2026;|2026-03-12;"},
		{US, TEXT, "", "03/12/2026;|soon;|31/02/2026;"},
		{US, TEXT, UNPAID, "12/01/2026;|21/12/2019;paid"},
		{DATE("yyyy/M/d"), TEXT, "", "2027/2/1;|2027/13/1;"},
		{DATE("yy/M/d"), TEXT, "", "27/2/1;|27/13/1;"},
		{US, DATE("d/M/yyyy"), "", "21/12/2026;03/12/2026"},
		{POINT, TEXT, "", "1,500;|800,50;|9.50;"},
		{POINT, TEXT, "", "1,500;|800,50;|0.125;"},
		{POINT, TEXT, "", "1,500;|800,50;|1234.567;"},
		{POINT, TEXT, "", "1,500;|800,50;|1,234,567;"},
		{POINT, TEXT, "", "1500;|800,50;"},
		{POINT, TEXT, "", "1,500;|see 8,5;"},
		{"{type: number, format: '1,234.56', min: 0}", TEXT, "", "1,500;|800,50;|-9.50;"},
		{"{type: number}", TEXT, "", "1.500;|800,50;"},
	};

	assert_all(examples, sizeof(examples) / sizeof(*examples), false);
}

static void the_error_has_the_invalid_row_and_both_readings(void **state)
{
	use("input: {id: id}, variables: {a: " US ", b: " POINT "}");
	golden_add_str(STR_OF("dates"),
		       str_c(strchr(refusal("id;a;b\n1;03/12/2026;\n2;21/12/2026;\n"), ':')));
	golden_add_str(STR_OF("amounts"),
		       str_c(strchr(refusal("id;a;b\n1;;800,50\n2;;1.500\n"), ':')));
}

static void grouped_rows_count_like_others(void **state)
{
#define GROUP "id;a;b\n1;03/12/2026;\n"
	use("input: {id: id, group_rows: true, " UNPAID "}, "
	    "variables: {items: {type: list, items: {a: " US "}}}");
	assert_non_null(strstr(refusal(GROUP "1;21/12/2026;\n"), "row 3 has \"21/12/2026\""));
	assert_string_equal(refusal(GROUP "1;21/12/2026;paid\n"), "");
	assert_string_equal(refusal(GROUP "2;21/12/2026;\n1;12/28/2026;paid\n"), "");
}

static bool refuses_json(const char *lines)
{
	return *refusal(with_double_quotes(a, lines));
}

static void json_counts_except_for_its_numbers(void **state)
{
	use("input: {id: id}, variables: {a: " POINT ", "
	    "items: {type: list, optional: true, items: {a: {type: date, format: M/d/yyyy, from: Due}}}}");
	assert_true(refuses_json("{'id':1,'a':'1.500'}\n{'id':2,'a':'8,50'}\n{'id':3,'a':9.5}\n"));
	assert_false(refuses_json("{'id':1,'a':1.125}\n{'id':2,'a':'8,50'}\n"));
	assert_true(refuses_json("{'id':1,'items':[{'Due':'3/12/2026'},{'Due':'21/12/2026'}]}\n"));
	assert_true(
		refuses_json("{'variables':{'items':[{'a':'3/12/2026'},{'a':'21/12/2026'}]}}\n"));
}

static void only_the_jobs_of_this_profile_count(void **state)
{
	use("variables: {a: " US "}");
	assert_true(refuses_json(
		"{'variables':{'a':'3/12/2026'}}\n{'variables':{'a':'21/12/2026'}}\n"));
	assert_false(refuses_json("{'variables':{'a':'3/12/2026'}}\n"
				  "{'profile':'uk','variables':{'a':'21/12/2026'}}\n"));
	assert_true(refuses_json("{'specversion':'1.0','data':{'variables':{'a':'3/12/2026'}}}\n"
				 "{'variables':{'a':'21/12/2026'}}\n"));
	assert_string_not_equal(refusal("id,profile,a\n1,,3/12/2026\n2,,21/12/2026\n"), "");
	assert_string_equal(refusal("id,profile,a\n1,,3/12/2026\n2,uk,21/12/2026\n"), "");
}

static void a_profile_need_not_describe_its_input(void **state)
{
	use("variables: {due: " US "}");
	assert_false(profile_describes_input(profile));
	assert_string_not_equal(refusal("id,Due\n1,3/12/2026\n2,21/12/2026\n"), "");
}

static void an_amount_is_read_in_the_currency_of_its_row(void **state)
{
	use("input: {id: id}, variables: {a: {type: money, currency_from: c, format: '1,234.56'}}");
	assert_string_not_equal(refusal("id;a;c\n1;R 1.500;ZAR\n2;800,50;EUR\n"), "");
	assert_string_equal(refusal("id;a;c\n1;1,500;USD\n2;800,50;EUR\n3;R 12.50;ZAR\n"), "");
}

static void each_file_is_judged_alone(void **state)
{
	use("input: {id: id}, variables: {a: " US "}");
	assert_string_equal(
		refusal_of((const char *[]){"id,a\n1,3/12/2026\n", "id,a\n2,21/12/2026\n"}, 2), "");
	assert_string_not_equal(refusal_of((const char *[]){"id,a\n1,12/28/2026\n",
							    "id,a\n2,21/12/2026\n3,3/12/2026\n"},
					   2),
				"");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(a_file_in_the_other_format_is_refused),
		T(a_file_with_only_a_bad_row_is_not),
		T(the_error_has_the_invalid_row_and_both_readings),
		T(grouped_rows_count_like_others),
		T(json_counts_except_for_its_numbers),
		T(only_the_jobs_of_this_profile_count),
		T(a_profile_need_not_describe_its_input),
		T(an_amount_is_read_in_the_currency_of_its_row),
		T(each_file_is_judged_alone),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
