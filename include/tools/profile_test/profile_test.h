/*
 * tools/profile_test/profile_test.h - measures how many defects a profile's real critic catches,
 * and how many unchanged drafts it flags.
 */
#ifndef TOOLS_PROFILE_TEST_PROFILE_TEST_H
#define TOOLS_PROFILE_TEST_PROFILE_TEST_H

#include "io/context.h"

enum { TEST_ROWS_DEFAULT = 20, TEST_DECISIONS_DEFAULT = 100, TEST_SAMPLE_MAX = 1000 };

/* With neither `from` nor `batch`, the cases are those in the profile's critic-test.yaml. */
struct profile_test_options {
	const char *profile; /* NULL: all, or the only one that `from` or `batch` can mean */
	const char *from;    /* the path of an export, whose rows are drafted */
	const char *batch;   /* whose texts people have judged */
	const char *critic;  /* a model of the settings; NULL: the profile's own */
	int64_t n_wanted;    /* rows, or texts of the batch */
	int64_t budget_micro_usd;
	bool saves; /* the cases, as critic-test.yaml */
	bool is_verbose;
};

/* Prints the plan and then the result of each profile's test, because a test takes minutes. Returns
 * the exit status, or calls context_fail(). */
int profile_test_run(struct context *, const struct profile_test_options *);

#endif
