/*
 * tests/unit/golden.h - compares a text with a file in tests/data/. After an intended change, run
 * the test with GOLDEN=1 to rewrite its files, and review the diff.
 */
#ifndef TESTS_GOLDEN_H
#define TESTS_GOLDEN_H

#include "base/os/file.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

static inline void assert_golden_file(struct arena *a, const char *path, struct str got)
{
	struct str want;
	struct err err;

	if (getenv("GOLDEN")) {
		FILE *file = fopen(path, "w");

		assert_non_null(file);
		fwrite(got.p, 1, got.n, file);
		fclose(file);
	}
	if (file_read(a, path, &want, &err) != ST_OK)
		fail_msg("%s", err.text);
	else if (!str_eq(got, want))
		fail_msg("%s differs from:\n%.*s", path, STR_ARG(got));
}

#endif
