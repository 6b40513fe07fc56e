/*
 * tools/profile_test/seed.h - test cases from rows.
 */
#ifndef TOOLS_PROFILE_TEST_SEED_H
#define TOOLS_PROFILE_TEST_SEED_H

#include "budget.h"

#define SWAP_CATEGORY "swapped values"

/* Drafts the rows, and seeds defects into copies of the drafts. */
struct test_cases test_make_cases(struct test_budget *, struct test_sample *);

#endif
