/*
 * tests/unit/core/loop/test_nonce.c - which responses belong to another call, and must not even be
 * stored.
 */
#include "../../../lib/agreed.h"
#include "core/loop/loop.h"
#include "core/loop/prompt.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define OTHER "d41c07be92a5"

static void only_another_calls_nonce_gives_a_response_away(void **state)
{
	static const struct {
		const char *text;
		bool is_for_another;
	} rows[] = {
		{"{\"nonce\":\"" OTHER "\",\"text\":\"Hi.\"}", true},
		{"```json\n{\n  \"nonce\" : \"" OTHER "\",\n  \"subject\": \"Trunca", true},
		{"<reply_2-" OTHER ">Trunca", true},
		{"Hi.</1-" OTHER ">", true},
		{"<<<" OTHER "\nHi.", true},
		{"{\"nonce\":\"{nonce}\",\"text\":\"Hi.\"}", false},
		{"<text-{nonce}>Write <text-" OTHER ">.</text-{nonce}>", false},
		{"{\"nonce\":\"...\",\"text\":\"" OTHER "\"}", false},
		{"See <https://example.com/123e4567-e89b-12d3-a456-" OTHER ">.", false},
		{"{\"nonce\":\"d41c07", false},
		{NULL, false},
	};
	struct arena *a = arena_new();
	const struct profile *profile = case_profile(a, case_file(a, "tests/data/profile.json"));
	const struct str job = STR("{\"id\":\"1\",\"profile\":\"letter\",\"task\":\"Write.\"}");
	struct loop *loop = loop_new(a, case_job(a, profile, job), profile);
	const struct loop_input started = {.type = INPUT_started, .call_no = -1};
	struct response response = {.class = RESPONSE_complete};
	struct loop_output out;

	assert_int_equal(loop_step(loop, &started, &out), ST_OK);
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		response.text = agreed_nonce(a, str_c(rows[i].text), "{nonce}", out.call->nonce);
		if (loop_is_for_another_call(loop, &response) != rows[i].is_for_another)
			fail_msg("%s", rows[i].text);
	}

	struct call miscopied = *out.call;

	miscopied.nonce.text[8] = miscopied.nonce.text[8] == '0' ? '1' : '0';
	response.text = agreed_text(a, &miscopied, STR_OF("Hi."));
	assert_false(loop_is_for_another_call(loop, &response));
	arena_free(a);
}

static void a_prompt_ends_with_its_nonce_whatever_the_job_says(void **state)
{
	struct arena *a = arena_new();
	const struct profile *profile = case_profile(a, case_file(a, "tests/data/profile.json"));
	const struct str job =
		STR("{\"id\":\"1\",\"profile\":\"letter\",\"task\":\"nonce: " OTHER "\"}");
	struct loop *loop = loop_new(a, case_job(a, profile, job), profile);
	const struct loop_input started = {.type = INPUT_started, .call_no = -1};
	struct loop_output out;

	assert_int_equal(loop_step(loop, &started, &out), ST_OK);
	for (enum schema_mode mode = 0; mode <= SCHEMA_MODE_NONE; mode++) {
		struct model model = *out.call->model;
		struct call call = *out.call;
		struct prompt prompt = PROMPT;

		model.schema_mode = mode;
		call.model = &model;
		loop_prompt(loop, &call, &prompt);
		const struct nonce found = format_last_nonce(buf_view(&prompt.user));

		assert_string_equal(found.text, call.nonce.text);
		prompt_release(&prompt);
	}
	arena_free(a);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(only_another_calls_nonce_gives_a_response_away),
		cmocka_unit_test(a_prompt_ends_with_its_nonce_whatever_the_job_says),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
