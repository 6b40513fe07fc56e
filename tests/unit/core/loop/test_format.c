/*
 * tests/unit/core/loop/test_format.c - the nonce of a call, and the schema of each response.
 */
#include "common.h"
#include "core/loop/format.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static const struct str categories[] = {STR("fact"), STR("敬体"), STR("a \"b\"")};

static const enum schema_mode modes[] = {SCHEMA_MODE_JSON_SCHEMA, SCHEMA_MODE_OPENAPI};
enum { N_MODES_WITH_SCHEMA = sizeof(modes) / sizeof(modes[0]) };

static struct profile profile_of(struct arena *a, enum critique_kind kind)
{
	struct profile p = {.critique = kind,
			    .pass_score = 85,
			    .score_max = 10,
			    .severity_threshold = 3,
			    .category = categories,
			    .n_category = 3};

	return p;
}

static struct json *schema_for(const struct profile *p, enum role role, enum want want,
			       enum schema_mode mode)
{
	struct buf text = BUF(10000);
	struct json *schema;
	struct err err;

	format_schema(p, role, want, false, &(struct model){.schema_mode = mode}, &text);
	if (json_read(buf_view(&text), &schema, &err) != JSON_OK)
		fail_msg("%s", err.text);
	buf_release(&text);
	return schema;
}

static struct json *schema_of(const struct profile *p, enum schema_mode mode)
{
	return schema_for(p, ROLE_CRITIC, WANT_CRITIQUE, mode);
}

static bool is_required(const struct json *schema, struct str name)
{
	const struct json *required = json_get(schema, "required");

	for (size_t i = 0; i < json_size(required); i++)
		if (str_eq(json_str(json_item(required, i)), name))
			return true;
	return false;
}

/* No member is optional or unknown, and all servers support every keyword. */
static void assert_strict(const struct json *schema, enum schema_mode mode)
{
	const struct json *properties = json_get(schema, "properties"), *value;
	static const char *const keywords[] = {
		"type", "properties", "required", "additionalProperties", "items", "enum", NULL};
	bool closed = true;
	struct str key;

	for (size_t i = 0; json_member(schema, i, &key, &value); i++)
		assert_true(str_among(key, keywords) >= 0 ||
			    (mode == SCHEMA_MODE_OPENAPI && str_is(key, "nullable")));
	if (mode == SCHEMA_MODE_OPENAPI) /* it has no lists of types */
		assert_int_equal(json_kind(json_get(schema, "type")), JSON_STRING);
	if (json_get(schema, "items"))
		assert_strict(json_get(schema, "items"), mode);
	if (!properties)
		return;
	assert_int_equal(json_get_bool(schema, "additionalProperties", &closed),
			 mode != SCHEMA_MODE_OPENAPI);
	assert_int_equal(closed, mode == SCHEMA_MODE_OPENAPI);
	assert_int_equal(json_size(json_get(schema, "required")), json_size(properties));
	for (size_t i = 0; json_member(properties, i, &key, &value); i++) {
		assert_true(is_required(schema, key));
		assert_strict(value, mode);
	}
}

static void assert_order(const struct json *schema, const char *const *order)
{
	const struct json *properties = json_get(schema, "properties"), *value;
	struct str key;
	size_t i = 0;

	for (; order[i]; i++) {
		assert_true(json_member(properties, i, &key, &value));
		if (!str_is(key, order[i]))
			fail_msg("%.*s, not %s", STR_ARG(key), order[i]);
	}
	assert_int_equal(json_size(properties), i);
}

static void schemas_are_strict_and_put_evidence_first(void **state)
{
	static const char *const scored[] = {"nonce", "ratings", "issues", "reasons",
					     "score", "verdict", NULL};

	const struct profile p = profile_of(*state, CRITIQUE_JSON);
	for (int d = 0; d < N_MODES_WITH_SCHEMA; d++) {
		struct json *schema = schema_of(&p, modes[d]);
		assert_strict(schema, modes[d]);
		assert_order(schema, scored);
		json_free(schema);
	}
}

static void a_figure_is_derived_before_it_is_judged(void **state)
{
	const struct profile p = profile_of(*state, CRITIQUE_PLAIN_ISSUES);

	for (int d = 0; d < N_MODES_WITH_SCHEMA; d++) {
		struct buf text = BUF(10000);
		struct json *schema;
		struct err err;

		format_schema(&p, ROLE_CRITIC, WANT_CRITIQUE, true,
			      &(struct model){.schema_mode = modes[d]}, &text);
		assert_int_equal(json_read(arena_take(*state, &text), &schema, &err), JSON_OK);
		assert_strict(schema, modes[d]);
		assert_order(schema, (const char *const[]){"nonce", "figures", "ratings", "issues",
							   "reasons", "score", "verdict", NULL});
		assert_order(json_get(json_get(json_get(schema, "properties"), "figures"), "items"),
			     (const char *const[]){"figure", "derivation", "supported", NULL});
		json_free(schema);
	}
}

static const struct json *under(const struct json *schema, const char *name)
{
	return json_get(json_get(schema, "properties"), name);
}

static void a_rating_is_required_for_each_category(void **state)
{
	const struct profile p = profile_of(*state, CRITIQUE_JSON);
	static const char *const names[] = {"fact", "敬体", "a \"b\"", NULL};
	struct json *schema = schema_of(&p, SCHEMA_MODE_JSON_SCHEMA);

	assert_order(under(schema, "ratings"), names);
	json_free(schema);
}

static void no_schema_has_bounds(void **state)
{
	static const enum want wants[] = {WANT_DRAFT, WANT_EDITS, WANT_CRITIQUE, WANT_COMPARISON};
	struct profile p = profile_of(*state, CRITIQUE_JSON);

	p.gate = true;
	for (size_t i = 0; i < sizeof(wants) / sizeof(wants[0]); i++) {
		for (int d = 0; d < N_MODES_WITH_SCHEMA; d++) {
			struct json *schema = schema_for(&p, ROLE_GENERATOR, wants[i], modes[d]);
			assert_strict(schema, modes[d]);
			json_free(schema);
		}
	}
}

static void assert_members(const struct profile *p, enum role role, const char *const *name)
{
	struct json *schema = schema_for(p, role, WANT_DRAFT, SCHEMA_MODE_JSON_SCHEMA);

	assert_order(schema, name);
	json_free(schema);
}

static void a_draft_has_a_member_for_each_field(void **state)
{
	static const struct str field[] = {STR("subject"), STR("body")};
	static const struct profile plain, email = {.gate = true, .field = field, .n_field = 2};

	assert_members(&plain, ROLE_GENERATOR,
		       (const char *[]){"nonce", "text", "do_not_send", NULL});
	assert_members(&email, ROLE_REFINER, (const char *[]){"nonce", "subject", "body", NULL});
	assert_members(
		&email, ROLE_GENERATOR,
		(const char *[]){"nonce", "subject", "body", "confidence", "do_not_send", NULL});
}

static void the_nonce_depends_on_salt_and_call(void **state)
{
	const struct job job = {.salt = {1}}, other = {.salt = {1, [JOB_SALT_BYTES - 1] = 1}};

	for (int no = 0; no < 100; no++) {
		const struct nonce nonce = format_nonce(&job, no);

		assert_int_equal(strlen(nonce.text), NONCE_DIGITS);
		assert_in_range(nonce.text[0], 'a', 'f');
		assert_string_equal(nonce.text, format_nonce(&job, no).text);
		assert_string_not_equal(nonce.text, format_nonce(&job, no + 1).text);
		assert_string_not_equal(nonce.text, format_nonce(&other, no).text);
	}
}

static void plain_issues_are_asked_for_as_texts(void **state)
{
	const struct profile p = profile_of(*state, CRITIQUE_PLAIN_ISSUES);
	struct json *schema = schema_of(&p, SCHEMA_MODE_JSON_SCHEMA);
	const struct json *items = json_get(under(schema, "issues"), "items");

	assert_true(str_is(json_str(json_get(items, "type")), "string"));
	json_free(schema);
}

/* Only a profile with citations asks for a source. The rest of the format is unchanged. */
static void a_source_is_asked_for_by_its_profile_alone(void **state)
{
	static const char *const cited[] = {"category",	  "snippet",  "source",
					    "suggestion", "severity", NULL};
	static const char *const plain[] = {"category", "snippet", "suggestion", "severity", NULL};
	struct profile p = profile_of(*state, CRITIQUE_JSON);

	for (int citing = 0; citing < 2; citing++) {
		p.cite_sources = citing;
		for (int d = 0; d < N_MODES_WITH_SCHEMA; d++) {
			struct json *schema = schema_of(&p, modes[d]);
			assert_strict(schema, modes[d]);
			assert_order(json_get(under(schema, "issues"), "items"),
				     citing ? cited : plain);
			json_free(schema);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		ARENA_TEST(schemas_are_strict_and_put_evidence_first),
		ARENA_TEST(a_rating_is_required_for_each_category),
		ARENA_TEST(a_figure_is_derived_before_it_is_judged),
		ARENA_TEST(no_schema_has_bounds),
		ARENA_TEST(a_draft_has_a_member_for_each_field),
		ARENA_TEST(the_nonce_depends_on_salt_and_call),
		ARENA_TEST(plain_issues_are_asked_for_as_texts),
		ARENA_TEST(a_source_is_asked_for_by_its_profile_alone),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
