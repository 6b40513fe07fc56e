/* tests/unit/test_check_json.c - the `json` check. */
#include "check_fixture.h"

#define JSON "\"type\": \"json\""

static void the_text_is_exactly_one_json_value(void **state)
{
	assert_check_passes(JSON, "\n{\"items\": [19.99, 12345678901234567890123]}\n");
	assert_check_fails(JSON, "```json\n{}\n```", "not one JSON value: no JSON value at byte 0",
			   NULL);
	assert_check_fails(
		JSON, "{\"a\": 1, \"a\": 2}",
		"not one JSON value: at byte 9 a second key of one object has the name 'a'", NULL);
	assert_check_fails(JSON, "\"\\u0000\"",
			   "not one JSON value: \\u0000 is not allowed at byte 1", NULL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {T(the_text_is_exactly_one_json_value)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
