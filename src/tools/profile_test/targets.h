/*
 * tools/profile_test/targets.h - the kinds of defects that a model is asked to seed: the profile's
 * categories, and then the constraints that a draft can violate.
 */
#ifndef TOOLS_PROFILE_TEST_TARGETS_H
#define TOOLS_PROFILE_TEST_TARGETS_H

#include "core/job/profile.h"

int test_n_targets(const struct profile *);

/* Returns a target's number in struct call, which counts all constraints. */
int test_call_target(const struct profile *, int target);

/* These return the category under which the defects of a target are reported, in @a. */
struct str test_target_name(struct arena *a, const struct profile *, int target);
struct str test_call_target_name(struct arena *a, const struct profile *, int call_target);

/* Whether a defect of this category is in what a text says, rather than in its wording. */
bool test_is_content(struct str category);

#endif
