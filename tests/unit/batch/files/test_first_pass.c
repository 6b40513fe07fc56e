/*
 * tests/unit/batch/files/test_first_pass.c - when a CSV file that is opened again is spared its
 * first pass.
 */
#include "batch/files/rowfile.h"

#include "jobfile_fixture.h"

static const char invoices[] = "id,amount\n1,10\n2,20\nTotal,30\n";

static void append(int fd, const char *text)
{
	assert_int_equal(write(fd, text, strlen(text)), strlen(text));
}

static int file_with(const char *text)
{
	const int fd = memfd_create("export", 0);

	append(fd, text);
	return fd;
}

/* Returns how many rows are valid, or -1 if the file is rejected. */
static int count_rows(int fd, const struct rowfile_options *options)
{
	struct rowfile *file = rowfile_open(arena_printf(a, "/dev/fd/%d", fd).p, options);
	struct file_row row;
	enum row_result got;
	int n = 0;

	while ((got = rowfile_next(file, &row)) == ROW_READ || got == ROW_INVALID)
		n += got == ROW_READ;
	rowfile_close(file);
	return got == ROW_REFUSED && !n ? -1 : n;
}

static void the_findings_are_reused(void **state)
{
	struct first_pass kept = {0};
	const struct rowfile_options options = {.first_pass = &kept};
	const int with_total = file_with(invoices);
	const int with_short_rows = file_with("id,name,city,note\n1,a,b\n2,a,b\n3,a,b,c\n");

	for (int i = 0; i < 2; i++)
		assert_int_equal(count_rows(with_short_rows, &options), 3);
	for (int i = 0; i < 2; i++)
		assert_int_equal(count_rows(with_total, &options), 2);
	kept.footer_no--; /* another pass would undo this */
	assert_int_equal(count_rows(with_total, &options), 1);
	close(with_total);
	close(with_short_rows);
}

static void a_changed_file_is_checked_again(void **state)
{
	struct first_pass kept = {0};
	const struct rowfile_options options = {.first_pass = &kept};
	const int fd = file_with(invoices);

	assert_int_equal(count_rows(fd, &options), 2);
	append(fd, "3,40\n");
	assert_int_equal(count_rows(fd, &options), 3);
	append(fd, "4,\"never closed\n");
	for (int i = 0; i < 2; i++)
		assert_int_equal(count_rows(fd, &options), -1);
	close(fd);
}

static void a_file_that_is_read_differently_is_checked_again(void **state)
{
	struct first_pass kept = {0};
	struct rowfile_options options = {.encoding = "windows-1252", .first_pass = &kept};
	const int latin = file_with("id,name\n1,Ann\n2,Jos\xE9\n");
	const int wrapped = file_with("id,amount\n1,10\n2,20\n=\"Total\",30\n");

	assert_int_equal(count_rows(latin, &options), 2);
	options.encoding = NULL;
	assert_int_equal(count_rows(latin, &options), -1);
	assert_int_equal(count_rows(wrapped, &options), 2);
	assert_int_equal(kept.footer_no, 0);
	options.is_export = true;
	assert_int_equal(count_rows(wrapped, &options), 2);
	assert_int_equal(kept.footer_no, 4);
	close(latin);
	close(wrapped);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(the_findings_are_reused),
		T(a_changed_file_is_checked_again),
		T(a_file_that_is_read_differently_is_checked_again),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
