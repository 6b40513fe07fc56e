/*
 * tests/unit/golden.h - golden files, the only place where the tests check wording. After an
 * intended change, `make golden` runs the tests with GOLDEN=1, which rewrites the files.
 *
 * A test asserts the outcome, and passes the message to golden_add(). When the test returns, its
 * messages are compared with its section of tests/golden/unit/PROGRAM.txt:
 *
 *	== the_name_of_the_test
 *	> an input
 *	| its second line
 *	> another input with the same message
 *	the message
 */
#ifndef TESTS_GOLDEN_H
#define TESTS_GOLDEN_H

#include "base/os/file.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

/*
 * Both copy their arguments, and fail the test if the message is empty. Where the input is not a
 * text, describe it or pass __func__. libc's texts for common errors become <ENOENT> and so on.
 */
void golden_add(const char *input, const char *message);
void golden_add_str(struct str input, struct str message);

/* Returns the first line of @text that contains @part. Fails the test if there is none. */
struct str golden_line(struct str text, const char *part);

/*
 * Replaces @text with @name in later entries, until the next call for that name. Use it for what
 * varies between runs or systems: a temporary path, a port, or the words of a library.
 */
void golden_mask(const char *text, const char *name);

/*
 * For runner.c. A test that fails or is skipped does not reach golden_end_test(), so it keeps its
 * section. golden_end_program() returns whether the sections follow @tests, which ends with NULL.
 */
void golden_begin_program(void);
void golden_begin_test(void);
void golden_end_test(const char *name);
bool golden_end_program(const char *const *tests);

/* Compares a whole document, such as a report, with its own file. */
static inline void assert_golden_file(struct arena *scratch, const char *golden_path,
				      struct str got)
{
	struct str want;
	struct err err;

	if (getenv("GOLDEN")) {
		FILE *file = fopen(golden_path, "w");

		assert_non_null(file);
		fwrite(got.p, 1, got.n, file);
		fclose(file);
	}
	if (file_read(scratch, golden_path, &want, &err) != ST_OK)
		fail_msg("%s", err.text);
	else if (!str_eq(got, want))
		fail_msg("%s differs from:\n%.*s", golden_path, STR_ARG(got));
}

#endif
