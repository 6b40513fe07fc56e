/*
 * cmd/profile/test.h - `draftmill profile test`: plays the sample jobs of profiles (config/sample.h), under each arm of those that have arms, and tells what went otherwise than expected.
 */
#ifndef CMD_PROFILE_TEST_H
#define CMD_PROFILE_TEST_H

#include "config/profiles.h"

struct profile_test {
	const struct profiles *profiles;
	struct str name;   /* absent: all */
	struct buf *junit; /* gets the report as JUnit's XML; NULL: none */
	bool live;	   /* ask the real critic instead, see cmd/profile/blind.h */
};

/* Prints to stdout a line for each profile, and each difference. Returns an exit status: 0 all as expected, 1 one was not, 65 samples cannot be
 * read, or a profile that was named has none. */
int profile_test_run(const struct profile_test *);

#endif
