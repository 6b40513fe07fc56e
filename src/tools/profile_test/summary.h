/*
 * tools/profile_test/summary.h - the result of one profile's test.
 */
#ifndef TOOLS_PROFILE_TEST_SUMMARY_H
#define TOOLS_PROFILE_TEST_SUMMARY_H

#include "critique.h"
#include "decisions.h"
#include "tools/profile_test/profile_test.h"

struct test_result {
	struct context *ctx;
	const struct profile_test_options *options;
	struct profile profile;		 /* a copy, which has the critic under test */
	struct test_sample sample;	 /* empty without --from */
	struct test_decisions decisions; /* empty without --batch */
	struct test_cases cases;
	struct test_budget budget;
	struct finding *finding; /* of each case */
};

/* Prints the result, and returns the exit status. */
int test_summarize(const struct test_result *);

#endif
