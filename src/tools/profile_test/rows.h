/*
 * tools/profile_test/rows.h - the rows of an export that a test drafts.
 */
#ifndef TOOLS_PROFILE_TEST_ROWS_H
#define TOOLS_PROFILE_TEST_ROWS_H

#include "io/config/critic_test.h"
#include "io/config/job_line.h"
#include "io/context.h"

struct sampled_row {
	struct job_line line;
	struct critic_test_case text; /* its job has no private values */
	struct loop *loop;	      /* only while the row is being drafted */
};

struct test_sample {
	struct sampled_row *row;
	int n_row;
	bool has_more;	 /* a larger --sample would find more */
	bool is_trimmed; /* the budget does not cover the whole sample */
};

/* Draws up to @n valid rows that do not get the standard text. Fails if there is none. */
struct test_sample test_sample_rows(struct context *, const struct profile *, const char *path,
				    int n);

/* Sets the message and the job of *out to those of @line without private values, in @a. */
[[nodiscard]] bool test_strip_job(struct arena *a, const struct profiles *,
				  const struct job_line *line, struct critic_test_case *out,
				  struct err *err);

#endif
