/*
 * tools/profile_test/decisions.h - test cases from people's decisions in a batch.
 */
#ifndef TOOLS_PROFILE_TEST_DECISIONS_H
#define TOOLS_PROFILE_TEST_DECISIONS_H

#include "cases.h"

struct test_decisions {
	const char *batch;
	const char *profile;	/* the name under which people have judged the texts */
	const struct json *ids; /* of those texts */

	/* Set by test_load_decisions(). */
	bool has_more; /* a larger --sample would find more */
	int n_left_out;
	struct str left_out; /* the id of the first such text, and the reason */
};

/* If the batch has several profiles, @profile must name one. Otherwise it may be NULL or any, such
 * as an edited copy. */
struct test_decisions test_find_decisions(struct context *, const char *batch, const char *profile);

/* Makes the cases of up to @n_wanted texts. Fails if there is none. */
struct test_cases test_load_decisions(struct context *, const struct profile *,
				      struct test_decisions *, int64_t n_wanted);

#endif
