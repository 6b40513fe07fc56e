/*
 * tools/profile_test/targets.c - numbers and names the kinds of defects.
 */
#include "targets.h"

#include "core/loop/format.h"

int test_n_targets(const struct profile *profile)
{
	int n = profile->n_category;

	for (int i = 0; i < profile->n_constraint; i++)
		n += !format_is_referral_rule(profile, &profile->constraint[i]);
	return n;
}

int test_call_target(const struct profile *profile, int target)
{
	for (int i = 0; profile->n_category + i <= target; i++)
		target += format_is_referral_rule(profile, &profile->constraint[i]);
	return target;
}

struct str test_call_target_name(struct arena *a, const struct profile *profile, int target)
{
	if (target < profile->n_category)
		return profile->category[target];
	return arena_printf(a, "constraint %d", target - profile->n_category + 1);
}

struct str test_target_name(struct arena *a, const struct profile *profile, int target)
{
	return test_call_target_name(a, profile, test_call_target(profile, target));
}

bool test_is_content(struct str category)
{
	static const char *const wording[] = {"grammar", "spelling", "punctuation", "tone",
					      "style",	 "clarity",  "structure",   nullptr};

	for (const char *const *name = wording; *name; name++)
		if (str_is(category, *name))
			return false;
	return true;
}
