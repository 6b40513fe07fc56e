/*
 * tests/unit/io/config/test_profiles_schema.c - loading a profile's `output_schema`.
 */
#include "core/check/schema.h"
#include "note_fixture.h"

static void assert_schema(const char *more, const char *json)
{
	struct profiles *profiles = open_note(more);
	const struct profile *profile = profiles_at(profiles, 0);
	const struct profile *stored =
		profile_read(a, profile->json, &(struct diagnostics){.report = keep_error});

	assert_string_equal(profile->schema->json.p, json);
	assert_string_equal(stored->schema->json.p, json);
	profiles_free(profiles);
}

static void a_schema_in_yaml_means_what_it_seems_to(void **state)
{
	assert_schema("output_schema: {enum: [yes, no, 1.50, 007, ~, null, True, '1', 'null']}",
		      "{\"enum\":[\"yes\",\"no\",1.50,\"007\",null,null,true,\"1\",\"null\"]}");
	assert_schema("output_schema: {type: [string, null], enum: [1.50, null], description: 5}",
		      "{\"type\":[\"string\",\"null\"],\"enum\":[\"1.50\",null],"
		      "\"description\":\"5\"}");
	assert_schema(
		"output_schema: {required: [123], properties: {on: {type: 'null'}, 123: {}, "
		"title: true, type: {const: {title: 5}}}}",
		"{\"required\":[\"123\"],\"properties\":{\"on\":{\"type\":\"null\"},\"123\":{},"
		"\"title\":true,\"type\":{\"const\":{\"title\":5}}}}");
}

static void assert_schema_error(const char *more, const char *part)
{
	write_note(more);
	assert_int_equal(count_errors(), 1);
	if (!strstr(errors, part))
		fail_msg("%s: %s", more, errors);
}

static void errors_of_a_schema_have_file_line_and_keyword(void **state)
{
	assert_schema_error("output_schema:\n  properties:\n    a.b:\n      maxLength: '5'\n",
			    "note.yaml:11: output_schema: properties[\"a.b\"].maxLength: must be");
	assert_schema_error("fields: [a]\noutput_schema: {type: string}", "with `fields`");
	assert_schema_error("output_schema: ../s.json", "NAME.json");
	assert_schema_error("output_schema: s.json", "profiles/s.json");
	run("printf '{\\n\\t\"anyOf\": [\\n\\t\\t{\"if\": {}}]}' >profiles/s.json");
	assert_schema_error("output_schema: s.json", "s.json:3: output_schema: anyOf[0].if: this");
	run("printf '{\"type\": \"string\",}' >profiles/s.json");
	assert_schema_error("output_schema: s.json", "s.json: output_schema: ");
	run(": >profiles/s.json");
	assert_schema_error("output_schema: s.json", "s.json: output_schema: ");
}

static void a_schema_file_is_watched_and_only_its_content_counts(void **state)
{
	struct diagnostics f = {.report = keep_error};
	struct profiles *profiles = open_note("output_schema: {title: é}");
	const struct profile *first = profiles_at(profiles, 0);

	run("mkdir profiles/s && printf '\\357\\273\\277{\\r\\n \"title\": \"é\"}' >profiles/s/s.json");
	write_note("output_schema: ./s/s.json");
	for (int round = 0; round < 2; round++) {
		assert_false(profiles_refresh(profiles, &f));
		assert_true(profiles_refresh(profiles, &f));
		assert_int_equal(f.n, 0);
		assert_ptr_equal(profiles_at(profiles, 0), first);
		run("printf '{\"title\":\"é\"}' | iconv -f UTF-8 -t UTF-16 >profiles/s/s.json");
	}
	run("echo '{\"title\": \"b\"}' >profiles/s/s.json");
	assert_false(profiles_refresh(profiles, &f));
	assert_true(profiles_refresh(profiles, &f));
	assert_string_equal(profiles_at(profiles, 0)->schema->title.p, "b");
	profiles_free(profiles);
}

static void an_arm_replaces_a_schema_as_a_whole(void **state)
{
	run("echo '{\"type\": \"integer\"}' >profiles/s.json");

	struct profiles *profiles =
		open_note("output_schema: {type: string, maxLength: 5}\narms:\n"
			  "- {name: a, share: 1, output_schema: {type: string}}\n"
			  "- {name: b, share: 1, output_schema: s.json}\n"
			  "- {name: c, share: 1, fields: [body]}\n");

	assert_string_equal(profiles_at(profiles, 0)->schema->json.p, "{\"type\":\"string\"}");
	assert_int_equal(profiles_at(profiles, 1)->schema->types, SCHEMA_INTEGER);
	assert_null(profiles_at(profiles, 2)->schema);
	profiles_free(profiles);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(a_schema_in_yaml_means_what_it_seems_to),
		TEST(errors_of_a_schema_have_file_line_and_keyword),
		TEST(a_schema_file_is_watched_and_only_its_content_counts),
		TEST(an_arm_replaces_a_schema_as_a_whole),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
