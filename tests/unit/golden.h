/*
 * tests/unit/golden.h - golden files, the only place where the tests check wording. A test
 * whose text differs runs to its end, fails, and leaves the new file behind for `make golden`, as
 * scripts/support/accept-golden describes.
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

#define GOLDEN_ADVICE "if that is intended, run `make golden` to accept the new text"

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

/* Compares a whole document, such as a report, with its own file. The test fails at its end. */
void assert_golden_file(const char *golden_path, struct str got);

/*
 * For runner.c. A test that fails or is skipped does not reach golden_end_test(), so it leaves
 * nothing behind. golden_end_test() returns whether the test's texts match, and
 * golden_end_program() whether the sections follow @tests, which ends with NULL.
 */
void golden_begin_program(void);
void golden_begin_test(const char *name);
bool golden_end_test(void);
bool golden_end_program(const char *const *tests);

#endif
