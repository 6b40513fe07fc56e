/*
 * config/critic_test.h - the texts of a critic test: clean ones, and copies with a seeded defect.
 * They lie in critic-test.yaml beside a profile's samples. `draftmill help critic-test` lists its
 * keys.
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
	struct str category; /* of its defect; absent: it is clean */
	int clean;	     /* the index of its clean text, or its own */
};

extern const struct field_row critic_test_rows[];

/* Reads all texts of a profile into @a. Seeded copies follow their clean text. False: it added
 * faults. */
bool critic_test_read(struct arena *a, const struct profiles *, const struct profile *,
		      const struct critic_test_case **out, int *n, struct diagnostics *) MUST_CHECK;

#endif
