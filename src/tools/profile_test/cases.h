/*
 * tools/profile_test/cases.h - the cases of a test, and their file critic-test.yaml.
 */
#ifndef TOOLS_PROFILE_TEST_CASES_H
#define TOOLS_PROFILE_TEST_CASES_H

#include "io/config/critic_test.h"
#include "io/context.h"

struct test_cases {
	struct critic_test_case *text;
	int n_text;
	int n_clean; /* the texts that are no copies; with --from, they come first */
};

/* Whether the critic gets this case. A corrected text is only the base of its copies. */
bool test_asks_about(const struct critic_test_case *);
int test_n_asked(const struct test_cases *);

/* Reads the profile's file. Returns false after printing the errors. */
bool test_read_cases(struct context *, const struct profile *, struct test_cases *out);

/* Fails unless test_save_cases() could create the file. Call it before anything is paid for. */
void test_check_saving(struct context *, const char *path);
void test_save_cases(struct context *, const struct profile *, const struct test_cases *,
		     const char *path);

/* Returns a copy of @text in @a, as a draft of @profile without calculations. */
struct draft test_copy_draft(struct arena *a, const struct profile *, const struct answer *text);

#endif
