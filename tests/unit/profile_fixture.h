/* tests/unit/profile_fixture.h - a profile from a few keys in YAML. */
#ifndef TESTS_PROFILE_FIXTURE_H
#define TESTS_PROFILE_FIXTURE_H

#include "../lib/loop_case.h"
#include "base/schema/yaml.h"
#include "io/config/profile_keys.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

/* Reads the keys of a profile file, and then the stored form that they produce, as a worker would.
 * Returns the first error, or "" after it has set *out. */
static inline const char *profile_from_yaml(struct arena *a, const char *yaml,
					    const struct profile **out)
{
	static const struct node_source source = {.name = "p.yaml"};
	const struct profile *base = case_profile(a, case_file(a, "tests/data/profile.json"));
	const struct str text =
		arena_printf(a, "{models: {generator: g}, limits: {max_cost_usd: 1}, %s}", yaml);
	struct diagnostics errors = {0};
	struct field_reader r = {.a = a, .errors = &errors};
	struct node *root;
	struct err err;

	assert_int_equal(yaml_read(a, &source, text, &root, &err), ST_OK);
	struct profile_keys *keys = profile_read_keys(&r, root);

	if (keys->profile.send)
		profile_read_layout(&r, root, NULL, &keys->profile);
	keys->profile.name = base->name;
	keys->profile.max_output_tokens[ROLE_CRITIC] = base->max_output_tokens[ROLE_CRITIC];
	memcpy(keys->profile.model, base->model, sizeof(base->model));
	memcpy(keys->profile.prompt, base->prompt, sizeof(base->prompt));
	memcpy(keys->profile.repair_prompt, base->repair_prompt, sizeof(base->repair_prompt));
	memcpy(keys->profile.rubric, base->rubric, sizeof(base->rubric));
	if (!errors.n && profile_check_rules(&r, root, &keys->profile) &&
	    profile_write_version(&r, root, keys))
		*out = profile_read(a, keys->profile.json, &errors);
	return errors.n ? arena_str(a, str_c(errors.first.text)).p : "";
}

#endif
