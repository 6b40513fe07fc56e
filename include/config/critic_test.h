/*
 * config/critic_test.h - critic test cases: clean drafts, and copies with a seeded defect.
 * They are defined in critic-test.yaml in a profile's directory; see
 * `draftmill help critic-test` for the keys.
 */
#ifndef CONFIG_CRITIC_TEST_H
#define CONFIG_CRITIC_TEST_H

#include "config/profiles.h"
#include "loop/history.h"

#define CRITIC_TEST_FILE "critic-test.yaml"

struct critic_test_case {
	const char *location; /* "FILE:LINE" */
	const struct job *job;
	struct draft draft;
	struct str category; /* of the defect; absent for a clean draft */
	int clean;	     /* index of the clean case, which may be this one */
};

extern const struct field_row critic_test_rows[];

/* Reads a profile's test cases into @a. Each clean case is followed by its seeded copies.
 * Returns false if errors were reported. */
bool critic_test_read(struct arena *a, const struct profiles *, const struct profile *,
		      const struct critic_test_case **out, int *n, struct diagnostics *) MUST_CHECK;

#endif
