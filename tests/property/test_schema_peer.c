/*
 * tests/property/test_schema_peer.c - compares the validator with Python's jsonschema on the cases
 * of schema_cases.py, and tests what schema_arrange() guarantees. SEED=n selects other cases.
 */
#include "core/check/schema.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

static const struct json_node *root_of(struct arena *a, struct str json)
{
	struct json_tree tree;
	struct err err;

	assert_true(json_tree_read(a, json, &tree, &err));
	return tree.root;
}

/* Only null members may be missing, and none from a valid value. */
static bool is_kept(const struct json_node *old, const struct json_node *new, bool is_valid)
{
	if (!new)
		return !is_valid && old->kind == JSON_NULL && old->key.p;
	JSON_FOR_CHILDREN(child, old) {
		const struct json_step step = {child->key, child->index};

		if (!is_kept(child, json_node_step(new, step), is_valid))
			return false;
	}
	return old->kind == new->kind && str_eq(old->text, new->text) &&
	       new->n_child <= old->n_child;
}

/* Returns the guarantee that the value breaks, or NULL. */
static const char *flaw_of(struct arena *a, const struct schema *schema,
			   const struct json_node *value, bool is_valid)
{
	const struct schema_violations found = schema_violations_of(a, schema, value);
	const struct json_node *arranged = root_of(a, schema_arrange(a, schema, value));

	if (schema_accepts(schema, value) != is_valid)
		return "the verdicts differ";
	if ((found.n == 0) != is_valid || (found.distance == 0) != is_valid)
		return "the violations contradict the verdict";
	if (!is_kept(value, arranged, is_valid))
		return "arranging changes the value";
	if (!str_eq(schema_arrange(a, schema, arranged), arranged->json))
		return "arranging is not idempotent";
	return NULL;
}

static void try_case(struct arena *a, const struct json_node *all, int n_tried[2])
{
	const struct str json = json_node_get(all, STR_OF("schema"))->json;
	struct str place;
	struct err err;
	const struct schema *schema = schema_compile(a, json, &place, &err);

	if (!schema &&
	    (json_node_get(all, STR_OF("valid"))->n_child || !strstr(err.text, "no value")))
		fail_msg("%.*s: %s: %s", STR_ARG(json), place.p, err.text);
	for (int is_valid = 0; schema && is_valid <= 1; is_valid++) {
		const struct json_node *list =
			json_node_get(all, str_c(is_valid ? "valid" : "invalid"));

		JSON_FOR_CHILDREN(value, list) {
			const char *flaw = flaw_of(a, schema, root_of(a, value->json), is_valid);

			if (flaw)
				fail_msg("%s: %.*s\n%.*s", flaw, STR_ARG(value->json),
					 STR_ARG(json));
			n_tried[is_valid]++;
		}
	}
}

static void the_verdicts_are_those_of_the_peer(void **state)
{
	/* NOLINTNEXTLINE(cert-env33-c): the command is a constant. */
	FILE *cases = popen(".venv/bin/python tests/property/schema_cases.py", "r");
	char *line = NULL;
	size_t size = 0;
	int n_tried[2] = {0};

	assert_non_null(cases);
	while (getline(&line, &size, cases) > 0) {
		struct arena *a = arena_new();

		try_case(a, root_of(a, str_c(line)), n_tried);
		arena_free(a);
	}
	free(line);
	assert_int_equal(pclose(cases), 0);
	assert_in_range(n_tried[false], 1500, 4500);
	assert_in_range(n_tried[true], 1500, 4500);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(the_verdicts_are_those_of_the_peer)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
