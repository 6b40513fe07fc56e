/* tests/unit/test_jobfile.c - reading jobs from files of JSON lines and from CSV. */
#include "cmd/shared/jobfile.h"
#include "golden.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include <unistd.h>

#include "base/buf.h"

#define BOM "\xEF\xBB\xBF"

static const struct jobfile_options by_name = {.format = NULL};

/*
 * Writes one line into @got for each result: "LINE|text" for a job, "LINE!error" for an error. The
 * explanations go into the golden file, under @input.
 */
static void read_all(FILE *f, const char *name, const struct jobfile_options *options,
		     struct str input, struct buf *got)
{
	struct jobfile *j = jobfile_open(f, name, options);
	struct jobfile_line line;
	enum jobfile_result what;

	while ((what = jobfile_next(j, &line)) == JOBFILE_JOB || what == JOBFILE_INVALID) {
		buf_printf(got, "%lld", (long long)line.line_no);
		if (what == JOBFILE_JOB) {
			buf_puts(got, "|");
			buf_str(got, line.text);
		} else {
			buf_printf(got, "!%s", line.error);
			golden_add_str(input, str_c(line.why.text));
		}
		buf_puts(got, "\n");
	}
	if (what == JOBFILE_IO_ERROR)
		buf_printf(got, "unread: %s\n", line.why.text);
	else
		assert_int_equal(jobfile_next(j, &line), JOBFILE_END);
	jobfile_close(j);
}

static void assert_read(const char *name, const struct jobfile_options *options, const char *text,
			size_t n, const char *want)
{
	FILE *f = fmemopen((void *)(uintptr_t)text, n, "r");
	struct buf got = BUF(1 << 20);

	assert_non_null(f);
	read_all(f, name, options, (struct str){text, n}, &got);
	fclose(f);
	buf_putc(&got, '\0');
	assert_string_equal(got.p, want);
	buf_release(&got);
}
#define ASSERT_JSONL(text, want) assert_read("-", &by_name, (text), sizeof(text) - 1, (want))
#define ASSERT_CSV(text, want) assert_read("x.csv", &by_name, (text), sizeof(text) - 1, (want))

static void assert_mapped(const char *const *map, int n_map, const char *text, const char *want)
{
	const struct jobfile_options options = {.map = map, .n_map = n_map};

	assert_read("x.csv", &options, text, strlen(text), want);
}

/* ---- JSON lines ---- */

static void lines_end_with_lf_crlf_or_the_file(void **state)
{
	ASSERT_JSONL("a\r\nb\n\n \t\r\nc", "1|a\n2|b\n5|c\n");
	ASSERT_JSONL("a\n", "1|a\n");
	ASSERT_JSONL("a\n  ", "1|a\n");
}

static void only_a_leading_byte_order_mark_is_dropped(void **state)
{
	ASSERT_JSONL(BOM "a\nx" BOM "y\n", "1|a\n2|x" BOM "y\n");
	ASSERT_CSV(BOM "id,a\n1,x" BOM "y\n",
		   "2|{\"id\":\"1\",\"variables\":{\"a\":\"x" BOM "y\"}}\n");
}

static void a_line_over_1_mib_is_an_error_and_the_next_is_read(void **state)
{
	size_t n = 3 << 20;
	char *text = malloc(n + 2);

	memset(text, 'x', n);
	memcpy(text + n, "\nb", 2);
	assert_read("x.jsonl", &by_name, text, n + 2, "1!too_large\n2|b\n");
	memset(text, ' ', n); /* the truncated part may contain the job */
	text[n - 1] = 'x';
	assert_read("x.jsonl", &by_name, text, n + 2, "1!too_large\n2|b\n");
	free(text);
}

/* ---- CSV ---- */

static void columns_become_job_members_or_variables(void **state)
{
	ASSERT_CSV(
		"plan,id,source,revision,profile,task,language,stakes,not_after,batch,tenant,data_subject,name\n"
		"P,1,s,2,p,t,ja,high,n,b,te,su,N\n",
		"2|{\"id\":\"1\",\"profile\":\"p\",\"task\":\"t\",\"language\":\"ja\","
		"\"stakes\":\"high\",\"not_after\":\"n\",\"batch\":\"b\",\"tenant\":\"te\",\"data_subject\":\"su\","
		"\"variables\":{\"plan\":\"P\",\"source\":\"s\",\"revision\":\"2\",\"name\":\"N\"}}\n");
}

static void numbers_and_dates_are_text_as_written(void **state)
{
	ASSERT_CSV(
		"ref,phone,code,date,flag,none\n\"00042\",+81312345678,1E5,2024-03-01,true, null\n",
		"2|{\"variables\":{\"ref\":\"00042\",\"phone\":\"+81312345678\",\"code\":\"1E5\",\"date\":\"2024-03-01\","
		"\"flag\":\"true\",\"none\":\" null\"}}\n");
}

static void an_empty_cell_is_left_out(void **state)
{
	ASSERT_CSV("stakes,x,id,revision,y\n,,,,z\n",
		   "2|{\"id\":\"\",\"variables\":{\"y\":\"z\"}}\n");
}

/* A value that is not a number stays a string, which validation then rejects. */
static void a_revision_is_the_only_number(void **state)
{
	assert_mapped((const char *const[]){"revision=revision"}, 1, "id,revision\n1,07\n1,7\n",
		      "2|{\"id\":\"1\",\"revision\":\"07\",\"variables\":{}}\n"
		      "3|{\"id\":\"1\",\"revision\":7,\"variables\":{}}\n");
}

static void a_map_gives_a_column_another_name_or_several(void **state)
{
	const char *const map[] = {"id=No. 1", "number=No. 1", "topic=subject", "a=b=c"};

	assert_mapped(
		map, 4, "No. 1,subject,x,b=c\n7,Hello,y,z\n",
		"2|{\"id\":\"7\",\"variables\":{\"number\":\"7\",\"topic\":\"Hello\",\"x\":\"y\",\"a\":\"z\"}}\n");
}

static void a_malformed_row_is_rejected_individually(void **state)
{
	ASSERT_CSV("id,x\n1\n2,a,b\n3,c\"d\n4,e\n",
		   "2!ragged\n"
		   "3!ragged\n"
		   "4!stray_quote\n"
		   "5|{\"id\":\"4\",\"variables\":{\"x\":\"e\"}}\n");
}

/*
 * Excel and LibreOffice add delimiters after the last field and below the last row. A line "sep="
 * is a hint for Excel only.
 */
static void padding_from_spreadsheets_is_ignored(void **state)
{
	ASSERT_CSV("id,x,,\n1,a,,\n2,b\n3,c,,,,,\n,,,\n,\n\"\"\n4,d,,e\n",
		   "2|{\"id\":\"1\",\"variables\":{\"x\":\"a\"}}\n"
		   "3|{\"id\":\"2\",\"variables\":{\"x\":\"b\"}}\n"
		   "4|{\"id\":\"3\",\"variables\":{\"x\":\"c\"}}\n"
		   "8!ragged\n");
	ASSERT_CSV("sep=,\r\nid,x\r\n1,a\r\n", "3|{\"id\":\"1\",\"variables\":{\"x\":\"a\"}}\n");
}

static void a_row_over_1_mib_is_an_error_and_the_next_is_read(void **state)
{
	size_t n = 2 << 20;
	char *text = malloc(n + 20);

	memcpy(text, "x\n", 2);
	memset(text + 2, 'x', n);
	memcpy(text + 2 + n, "\nb\n", 3);
	assert_read("x.csv", &by_name, text, n + 5,
		    "2!too_large\n3|{\"variables\":{\"x\":\"b\"}}\n");
	free(text);
}

static void a_malformed_file_yields_no_jobs(void **state)
{
	ASSERT_CSV("id,x\n1,a\n2,\"b\n3,c\n", "3!refused\n");
	ASSERT_CSV("id,x\n1,a\n2,\x83\n", "3!refused\n");
	ASSERT_CSV("id,x\n1,\"a\"b\n", "2!refused\n");
}

static void an_invalid_header_is_rejected(void **state)
{
	const char *const unknown[] = {"id=nmae"}, *const met[] = {"name=id"};

	ASSERT_CSV("\n", "2!refused\n");
	ASSERT_CSV("id,,x\n", "1!refused\n");
	ASSERT_CSV("id,x,id\n", "1!refused\n");
	ASSERT_CSV("id;task\n1;x\n", "1!refused\n");
	ASSERT_CSV("id\ttask\n1\tx\n", "1!refused\n");
	ASSERT_CSV("id,a\"b\n", "1!refused\n");
	ASSERT_CSV("id,tags\n", "1!refused\n");
	assert_mapped(unknown, 1, "name\nx\n", "1!refused\n");
	assert_mapped(met, 1, "id,name\n1,x\n", "1!refused\n");
	ASSERT_CSV("id,x\n", "");
}

static void a_header_of_too_many_columns_is_rejected(void **state)
{
	struct buf text = BUF(1 << 20);

	for (int i = 0; i <= 5000; i++)
		buf_printf(&text, "%sc%d", i ? "," : "", i);
	assert_read("x.csv", &by_name, text.p, text.n, "1!refused\n");
	buf_release(&text);
}

/* ---- choosing the format ---- */

static void the_file_name_gives_the_default_format(void **state)
{
	static const char text[] = "id\tx,y\n1\t2,3\n";
	static const char tabs[] = "2|{\"id\":\"1\",\"variables\":{\"x,y\":\"2,3\"}}\n";
	static const char commas[] = "2|{\"variables\":{\"id\\tx\":\"1\\t2\",\"y\":\"3\"}}\n";
	static const char lines[] = "1|id\tx,y\n2|1\t2,3\n";
	const struct jobfile_options csv = {.format = "csv"}, jsonl = {.format = "jsonl"},
				     tab = {.format = "csv", .delimiter = "tab"},
				     comma = {.delimiter = ","};
	const size_t n = sizeof(text) - 1;

	assert_read("jobs.tsv", &by_name, text, n, tabs);
	assert_read("JOBS.CSV", &by_name, text, n, commas);
	assert_read("jobs.jsonl", &by_name, text, n, lines);
	assert_read("jobs", &by_name, text, n, lines);
	assert_read("-", &by_name, text, n, lines);
	assert_read("-", &csv, text, n, commas);
	assert_read("-", &tab, text, n, tabs);
	assert_read("jobs.csv", &jsonl, text, n, lines);
	assert_read("jobs.tsv", &comma, text, n, commas);
}

static void assert_form_error(struct jobfile_options options, const char *flag)
{
	const char *const name[] = {"a.jsonl", "b.csv"};
	struct err err;

	assert_int_equal(jobfile_check(&options, name, 2, &err), ST_INVALID);
	assert_non_null(strstr(err.text, flag));
	golden_add(flag, err.text);
}

static void invalid_options_are_rejected(void **state)
{
	const char *const map[] = {"name"}, *const nothing[] = {"=name"}, *const column[] = {"a="};
	const char *const jsonl[] = {"-"};
	struct jobfile_options options = {.encoding = "CP932"};
	struct err err;

	assert_form_error((struct jobfile_options){.format = "xlsx"}, "--format");
	assert_form_error((struct jobfile_options){.delimiter = ""}, "--delimiter");
	assert_form_error((struct jobfile_options){.delimiter = "\""}, "--delimiter");
	assert_form_error((struct jobfile_options){.delimiter = ",;"}, "--delimiter");
	assert_form_error((struct jobfile_options){.delimiter = "\xE3\x80\x81"}, "--delimiter");
	assert_form_error((struct jobfile_options){.encoding = "utf-nine"}, "--encoding");
	assert_form_error((struct jobfile_options){.map = map, .n_map = 1}, "--map");
	assert_form_error((struct jobfile_options){.map = nothing, .n_map = 1}, "--map");
	assert_form_error((struct jobfile_options){.map = column, .n_map = 1}, "--map");
	assert_int_equal(jobfile_check(&options, jsonl, 1, &err), ST_INVALID);
	golden_add("--encoding for JSON lines", err.text);
	options.format = "csv";
	assert_int_equal(jobfile_check(&options, jsonl, 1, &err), ST_OK);
}

/* ---- pipes and unreadable files ---- */

static void a_pipe_is_read_twice_as_well(void **state)
{
	static const char text[] = "id,x\n1,a\n";
	struct buf got = BUF(1000);
	int end[2];

	assert_int_equal(pipe(end), 0);
	assert_int_equal(write(end[1], text, sizeof(text) - 1), sizeof(text) - 1);
	close(end[1]);
	FILE *f = fdopen(end[0], "r");
	read_all(f, "x.csv", &by_name, str_c(text), &got);
	fclose(f);
	assert_string_equal(buf_view(&got).p, "2|{\"id\":\"1\",\"variables\":{\"x\":\"a\"}}\n");
	buf_release(&got);
}

static void a_read_error_is_not_an_empty_file(void **state)
{
	const char *const name[] = {"x.csv", "x.jsonl"};
	char want[100];

	snprintf(want, sizeof(want), "unread: %s\n", strerror(EISDIR));
	for (int i = 0; i < 2; i++) {
		struct buf got = BUF(1000);
		FILE *f = fopen("/", "r");
		read_all(f, name[i], &by_name, STR_OF("a directory"), &got);
		fclose(f);
		assert_string_equal(buf_view(&got).p, want);
		buf_release(&got);
	}
}

static void the_use_of_each_column_is_reported(void **state)
{
	const char text[] = "name,id,plan,task\n";
	FILE *f = fmemopen((void *)(uintptr_t)text, sizeof(text) - 1, "r");
	struct jobfile *j = jobfile_open(f, "x.csv", &by_name);

	golden_add(text, jobfile_columns(j).p);
	jobfile_close(j);
	rewind(f);
	j = jobfile_open(f, "x.jsonl", &by_name);
	assert_int_equal(jobfile_columns(j).n, 0);
	jobfile_close(j);
	fclose(f);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(lines_end_with_lf_crlf_or_the_file),
		cmocka_unit_test(only_a_leading_byte_order_mark_is_dropped),
		cmocka_unit_test(a_line_over_1_mib_is_an_error_and_the_next_is_read),
		cmocka_unit_test(columns_become_job_members_or_variables),
		cmocka_unit_test(numbers_and_dates_are_text_as_written),
		cmocka_unit_test(an_empty_cell_is_left_out),
		cmocka_unit_test(a_revision_is_the_only_number),
		cmocka_unit_test(a_map_gives_a_column_another_name_or_several),
		cmocka_unit_test(a_malformed_row_is_rejected_individually),
		cmocka_unit_test(padding_from_spreadsheets_is_ignored),
		cmocka_unit_test(a_row_over_1_mib_is_an_error_and_the_next_is_read),
		cmocka_unit_test(a_malformed_file_yields_no_jobs),
		cmocka_unit_test(an_invalid_header_is_rejected),
		cmocka_unit_test(a_header_of_too_many_columns_is_rejected),
		cmocka_unit_test(the_file_name_gives_the_default_format),
		cmocka_unit_test(invalid_options_are_rejected),
		cmocka_unit_test(a_pipe_is_read_twice_as_well),
		cmocka_unit_test(a_read_error_is_not_an_empty_file),
		cmocka_unit_test(the_use_of_each_column_is_reported),
		GOLDEN_TEST,
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
