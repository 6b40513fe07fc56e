/*
 * tests/bench/bench_rows.c - reads every row of a file as JSON and counts them, for
 * tests/bench/workbook. It makes no jobs, so its time is that of the row reader alone.
 */
#include "mailing/files/rowfile.h"

#include <stdio.h>

int main(int argc, char **argv)
{
	const struct rowfile_options options = {.is_export = true};
	struct rowfile *file = rowfile_open(argc > 1 ? argv[1] : "-", &options);
	struct file_row row;
	enum row_result result;
	long long n = 0;

	while ((result = rowfile_next(file, &row)) == ROW_READ)
		n++;
	if (result == ROW_END)
		printf("%lld rows\n", n);
	else
		printf("row %lld: %s\n", (long long)row.no, row.why.text);
	rowfile_close(file);
	return result != ROW_END;
}
