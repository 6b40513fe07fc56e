/* tests/unit/io/llm/test_api.c - code shared by all API formats, and OpenAI responses. */
#include "common.h"
#include "golden.h"
#include "io/llm/api/api.h"
#include "io/llm/retry.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

static const int64_t RECEIVED_MS = 1000000000000; /* Sun, 09 Sep 2001 01:46:40 GMT */

static const struct llm_api *openai(void)
{
	return llm_api_named(STR_OF("openai"));
}

/* --- format lookup and shared code --- */

static void formats_and_classes_are_found_by_name(void **state)
{
	assert_string_equal(openai()->name, "openai");
	assert_null(llm_api_named(STR_OF("openai2")));
	for (int i = 0; i < N_RESPONSE_CLASSES; i++)
		assert_int_equal(response_class_read(str_c(response_class_names[i])), i);
	assert_string_equal(response_class_names[RESPONSE_broken_off], "broken_off");
	assert_int_equal(response_class_read(STR_OF("broken")), N_RESPONSE_CLASSES);
	assert_true(response_maybe_billed(RESPONSE_unreadable));
	assert_false(response_maybe_billed(RESPONSE_rate_limited));
	assert_true(response_is_answer(RESPONSE_blocked));
	assert_false(response_is_answer(RESPONSE_rate_limited));
}

static bool is_model(const char *asked, const char *answered)
{
	const struct model m = {.id = str_c(asked)};

	return model_is(&m, str_c(answered));
}

static void a_dated_id_is_the_same_model(void **state)
{
	assert_true(is_model("gpt-5.4", "gpt-5.4"));
	assert_true(is_model("gpt-5.4", "gpt-5.4-2026-03-05"));
	assert_true(is_model("claude-haiku-4-5", "claude-haiku-4-5@20251001"));
	assert_true(is_model("gemini-3.8-flash", "models/gemini-3.8-flash-001"));
	assert_true(is_model("openai/gpt-5.4", "gpt-5.4"));
	assert_false(is_model("gpt-5.4", "gpt-5.4-mini"));
	assert_false(is_model("gpt-5", "gpt-5.4"));
	assert_false(is_model("gemini-2.5-flash", "gemini-3.5-flash-lite"));
	assert_false(is_model("gemini-3", "gemini-3-5-flash"));
	assert_false(is_model("claude-haiku-4", "claude-haiku-4-5"));
	assert_false(is_model("claude-haiku-4", "claude-haiku-4-5-20251001"));
	assert_false(is_model("gpt-5.4", "gpt-5"));
	assert_false(is_model("gpt-5.4", NULL));
	assert_false(is_model(NULL, NULL));
}

static void a_header_is_found_by_its_whole_name(void **state)
{
	struct str headers = STR("content-type: a\nretry-after: 3\nx-request-id:r1\n");

	assert_str(http_header(headers, "content-type"), "a");
	assert_str(http_header(headers, "x-request-id"), "r1");
	assert_null(http_header(headers, "retry").p);
	assert_null(http_header(headers, "request-id").p);
	assert_null(http_header((struct str){NULL, 0}, "date").p);
	assert_str(http_header(STR_OF("date: last line"), "date"), "last line");
}

static int64_t retry_after(const char *value)
{
	char headers[128];

	snprintf(headers, sizeof(headers), "retry-after: %s\n", value);
	return http_retry_after_ms(str_c(headers), RECEIVED_MS);
}

static void retry_after_is_read_as_seconds_or_date(void **state)
{
	assert_int_equal(retry_after("7"), 7000);
	assert_int_equal(retry_after("007"), 7000);
	assert_int_equal(retry_after("34.07"), 34070);
	assert_int_equal(retry_after("0.5"), 500);
	assert_int_equal(retry_after("1.2345"), 1234);
	assert_int_equal(retry_after("604800"), 7 * 86400 * INT64_C(1000));
	assert_int_equal(retry_after("Sun, 09 Sep 2001 01:46:50 GMT"), 10000);
	assert_int_equal(retry_after("9\nretry-after-ms: 250.5"), 250);
	assert_int_equal(retry_after("9\nretry-after-ms: -1"), 9000);
	assert_int_equal(retry_after("Mon, 10 Sep 2001 01:46:40 GMT"), 86400000);
}

static void an_invalid_retry_after_is_ignored(void **state)
{
	static const char *const nothing[] = {
		"0",
		"0.0",
		"-1",
		"",
		"soon",
		"1.",
		".5",
		"1.5s",
		"1e3",
		"604801",
		"99999999999999999999999999",
		"3, 4",
		"Sun, 09 Sep 2001 01:46:40 GMT", /* now */
		"Sun, 09 Sep 2001 01:46:30 GMT", /* ten seconds ago */
		"Sun, 31 Sep 2001 01:46:50 GMT",
		"Sun, 09 Spe 2001 01:46:50 GMT",
		"Sun, 09 anF 2001 01:46:50 GMT",
		"Sun, 09 Sep 2001 01:46:50 CET",
		"Sun, 09 Sep 2021 01:46:50 GMT",
		"Sunday, 09-Sep-01 01:46:50 GMT",
	};

	for (size_t i = 0; i < sizeof(nothing) / sizeof(nothing[0]); i++)
		assert_int_equal(retry_after(nothing[i]), -1);
	assert_int_equal(http_retry_after_ms(STR_OF("date: x\n"), RECEIVED_MS), -1);
}

#define EXHAUSTED(reset) "x-ratelimit-remaining: 0\nx-ratelimit-reset: " reset "\n"
#define LIMIT(kind, limit, remaining, reset)                                                       \
	"x-ratelimit-limit-" kind ": " limit "\nx-ratelimit-remaining-" kind ": " remaining        \
	"\nx-ratelimit-reset-" kind ": " reset "\n"
#define AN_HOUR_AHEAD "date: Sun, 09 Sep 2001 02:46:40 GMT\n"

static void the_reset_is_that_of_the_exhausted_limit(void **state)
{
	static const struct {
		const char *headers;
		int64_t answered_ms, limited_ms;
	} cases[] = {
		{EXHAUSTED("6m0s"), 360000, 360000},
		{EXHAUSTED("20ms"), 20, 20},
		{EXHAUSTED("1h2m59.56s"), 3779560, 3779560},
		{EXHAUSTED("11.5"), 11500, 11500},
		{EXHAUSTED("1000000030"), 30000, 30000},
		{EXHAUSTED("1000000000250"), 250, 250},
		{EXHAUSTED("2001-09-09T01:46:50Z"), 10000, 10000},
		{EXHAUSTED("Sun, 09 Sep 2001 01:46:50 GMT"), 10000, 10000},
		{AN_HOUR_AHEAD EXHAUSTED("1000003630"), 30000, 30000},
		{AN_HOUR_AHEAD "anthropic-ratelimit-input-tokens-remaining: 0\n"
			       "anthropic-ratelimit-input-tokens-reset: 2001-09-09T02:46:45Z\n"
			       "anthropic-ratelimit-requests-remaining: 7\n"
			       "anthropic-ratelimit-requests-reset: 2001-09-09T02:47:30Z\n",
		 5000, 5000},
		{LIMIT("requests", "60", "0", "1s") LIMIT("tokens", "9000", "10", "50s"), 1000,
		 1000},
		{LIMIT("requests", "60", "0", "1s") LIMIT("tokens", "9000", "0", "50s"), 50000,
		 50000},
		{LIMIT("requests", "60", "1", "59s") LIMIT("tokens", "9000", "10", "50s"), -1,
		 50000},
		{LIMIT("requests", "60", "1", "59s") LIMIT("tokens", "9000", "8000", "5s"), -1, -1},
		{LIMIT("tokens", "-1", "-1", "0"), -1, -1},
		{"x-rate-limit-reset-tokens: 55\nx-ratelimit-remaining-requests: 9\n", -1, 55000},
		{"ratelimit-remaining: 0\nratelimit-reset: 7\n", 7000, 7000},
		{"ratelimit: limit=100, remaining=0, reset=5\n", 5000, 5000},
		{"ratelimit: \"day\";r=9;t=8000, \"minute\"; r=0; t=30\n", 30000, 30000},
		{"x-password-reset: 5\nx-ratelimit-limit: 5\n", -1, -1},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		const struct str headers = str_c(cases[i].headers);

		assert_int_equal(http_reset_ms(headers, RECEIVED_MS, false), cases[i].answered_ms);
		assert_int_equal(http_reset_ms(headers, RECEIVED_MS, true), cases[i].limited_ms);
	}
	assert_int_equal(retry_after("Sun, 09 Sep 2001 02:46:50 GMT\n" AN_HOUR_AHEAD), 10000);
}

static void an_invalid_reset_is_ignored(void **state)
{
	static const char *const nothing[] = {
		EXHAUSTED(""),
		EXHAUSTED("0s"),
		EXHAUSTED("-5s"),
		EXHAUSTED("soon"),
		EXHAUSTED("5sm"),
		EXHAUSTED("1m30"),
		EXHAUSTED("169h"),
		EXHAUSTED("99999999999999h"),
		EXHAUSTED("999999999"),
		EXHAUSTED("99999999999999999999999"),
		EXHAUSTED("2001-09-09T01:46:30Z"),
		EXHAUSTED("9999-01-01T00:00:00Z"),
	};

	for (size_t i = 0; i < sizeof(nothing) / sizeof(nothing[0]); i++)
		assert_int_equal(http_reset_ms(str_c(nothing[i]), RECEIVED_MS, true), -1);
}

/* --- OpenAI responses --- */

static struct response read_http(struct arena *a, int status, const char *headers, struct str body,
				 bool whole)
{
	struct http_response http = {status, str_c(headers), body, whole};
	struct response response;

	openai()->response(&http, RECEIVED_MS, a, &response);
	return response;
}

static struct response read_ok(struct arena *a, const char *body)
{
	return read_http(a, 200, "", str_c(body), true);
}

/* A response with one choice: its message and finish_reason as JSON. */
static struct response read_choice(struct arena *a, const char *message, const char *finish_reason)
{
	struct str body = arena_printf(a, "{\"choices\":[{\"message\":%s,\"finish_reason\":%s}]}",
				       message, finish_reason);

	return read_ok(a, body.p);
}

static void a_whole_good_response_is_complete(void **state)
{
	struct response r = read_http(
		*state, 200, "x-request-id: req_1\n",
		STR_OF("{\"id\":\"chatcmpl-1\",\"model\":\"m-1-2026\",\"choices\":[{\"index\":0,"
		       "\"message\":{\"role\":\"assistant\",\"content\":\"Dear \\u3042\",\"refusal\":null},"
		       "\"finish_reason\":\"stop\"}],\"usage\":{\"prompt_tokens\":900,"
		       "\"completion_tokens\":80,\"prompt_tokens_details\":{\"cached_tokens\":640},"
		       "\"completion_tokens_details\":{\"reasoning_tokens\":30}}}"),
		true);

	assert_int_equal(r.class, RESPONSE_complete);
	assert_str(r.text, "Dear \xE3\x81\x82");
	assert_str(r.model, "m-1-2026");
	assert_str(r.request_id, "req_1");
	assert_str(r.finish_reason, "stop");
	assert_int_equal(r.usage.in, 900);
	assert_int_equal(r.usage.cached, 640);
	assert_int_equal(r.usage.out, 80);
	assert_int_equal(r.retry_after_ms, -1);
	assert_null(r.detail.p);
}

static void without_a_header_the_body_names_the_request(void **state)
{
	assert_str(read_ok(*state, "{\"id\":\"chatcmpl-1\"}").request_id, "chatcmpl-1");
	assert_null(read_ok(*state, "{}").request_id.p);
}

static void the_finish_reason_decides(void **state)
{
	static const char *const unknown[] = {"\"tool_calls\"", "\"paused\"", "\"STOP\"",
					      "\"\"",		"null",	      "3"};
	const char *text = "{\"content\":\"Dear\"}";
	struct response r = read_choice(*state, text, "\"length\"");

	assert_int_equal(r.class, RESPONSE_truncated);
	assert_str(r.text, "Dear");
	assert_int_equal(read_choice(*state, text, "\"stop\"").class, RESPONSE_complete);
	for (size_t i = 0; i < sizeof(unknown) / sizeof(unknown[0]); i++) {
		r = read_choice(*state, text, unknown[i]);
		assert_int_equal(r.class, RESPONSE_unfinished);
		assert_null(r.text.p);
		golden_add_str(str_c(unknown[i]), r.detail);
	}
	r = read_choice(*state, text, "\"content_filter\"");
	assert_int_equal(r.class, RESPONSE_blocked);
	assert_null(r.text.p);
	assert_int_equal(
		read_ok(*state, "{\"choices\":[{\"message\":{\"content\":\"Dear\"}}]}").class,
		RESPONSE_unfinished);
}

static void no_text_has_the_class_of_its_finish_reason(void **state)
{
	static const char *const empty[] = {"{\"content\":\"\"}", "{\"content\":\" \\n\"}",
					    "{\"content\":null}", "{}"};

	for (int i = 0; i < 4; i++) {
		assert_int_equal(read_choice(*state, empty[i], "\"stop\"").class,
				 RESPONSE_complete);
		assert_int_equal(read_choice(*state, empty[i], "\"length\"").class,
				 RESPONSE_truncated);
	}
	assert_str(read_choice(*state, "{}", "\"length\"").text, "");
}

static void a_refusal_keeps_the_models_message(void **state)
{
	struct response r =
		read_choice(*state, "{\"content\":null,\"refusal\":\"I cannot.\"}", "\"stop\"");

	assert_int_equal(r.class, RESPONSE_refused);
	assert_str(r.detail, "I cannot.");
	r = read_choice(*state, "{\"content\":\"Dear\",\"refusal\":\"I cannot.\"}", "\"length\"");
	assert_int_equal(r.class, RESPONSE_refused);
	r = read_choice(*state, "{\"content\":\"Dear\",\"refusal\":\"\"}", "\"stop\"");
	assert_int_equal(r.class, RESPONSE_complete);
}

static void a_200_of_another_shape_is_unreadable(void **state)
{
	static const char *const bodies[] = {
		"",
		"<html>",
		"[]",
		"null",
		"7",
		"{}",
		"{\"choices\":null}",
		"{\"choices\":{}}",
		"{\"choices\":[]}",
		"{\"choices\":[7]}",
		"{\"choices\":[{\"finish_reason\":\"stop\"}]}",
		"{\"choices\":[{\"message\":\"Dear\",\"finish_reason\":\"stop\"}]}",
		"{\"choices\":[{\"message\":{\"content\":{\"text\":\"Dear\"}},\"finish_reason\":\"stop\"}]}",
		"{\"choices\":[{\"message\":{\"content\":\"a\",\"content\":\"b\"},\"finish_reason\":\"stop\"}]}",
		"{\"choices\":[{\"message\":{\"content\":\"a\"},\"finish_reason\":\"stop\"}]} {}",
		"{\"choices\":[{\"message\":{\"content\":\"a\"},\"finish_reason\":\"stop\"}],\"error\":{\"message\":\"overloaded\"}}",
	};

	for (size_t i = 0; i < sizeof(bodies) / sizeof(bodies[0]); i++) {
		struct response r = read_ok(*state, bodies[i]);
		assert_int_equal(r.class, RESPONSE_unreadable);
		assert_non_null(r.detail.p);
		assert_null(r.text.p);
	}
	assert_str(read_ok(*state, bodies[15]).detail, "overloaded");
}

static void a_truncated_body_is_unreadable_even_if_it_parses(void **state)
{
	struct str body =
		STR("{\"choices\":[{\"message\":{\"content\":\"a\"},\"finish_reason\":\"stop\"}]}");

	assert_int_equal(read_http(*state, 200, "", body, true).class, RESPONSE_complete);
	assert_int_equal(read_http(*state, 200, "", body, false).class, RESPONSE_unreadable);
}

static void a_429_waits_for_retry_after_or_else_the_reset(void **state)
{
	const struct str body = STR("{}");
	struct response r = read_http(*state, 429, "retry-after: 2\n" EXHAUSTED("50s"), body, true);

	assert_int_equal(r.retry_after_ms, 2000);
	assert_int_equal(r.reset_ms, 2000);
	r = read_http(*state, 429, EXHAUSTED("100h"), body, true);
	assert_int_equal(r.retry_after_ms, -1);
	assert_int_equal(retry_floor_ms(&r), 10 * 60 * 1000);
	r = read_http(*state, 413, EXHAUSTED("50s"), body, true);
	assert_int_equal(r.reset_ms, -1);
}

static void the_status_determines_the_error_class(void **state)
{
	static const struct {
		int status;
		enum response_class class;
	} cases[] = {{0, RESPONSE_broken_off},	   {429, RESPONSE_rate_limited},
		     {500, RESPONSE_server_error}, {503, RESPONSE_overloaded},
		     {529, RESPONSE_overloaded},   {502, RESPONSE_server_error},
		     {408, RESPONSE_broken_off},   {499, RESPONSE_broken_off},
		     {504, RESPONSE_broken_off},   {524, RESPONSE_broken_off},
		     {409, RESPONSE_server_error}, {402, RESPONSE_credentials},
		     {401, RESPONSE_credentials},  {403, RESPONSE_rejected},
		     {400, RESPONSE_rejected},	   {404, RESPONSE_rejected},
		     {413, RESPONSE_too_large},	   {422, RESPONSE_rejected},
		     {204, RESPONSE_rejected},	   {301, RESPONSE_credentials},
		     {307, RESPONSE_credentials},  {405, RESPONSE_credentials},
		     {412, RESPONSE_credentials}};
	struct str good =
		STR("{\"choices\":[{\"message\":{\"content\":\"a\"},\"finish_reason\":\"stop\"}]}");

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct response r =
			read_http(*state, cases[i].status, "retry-after: 3\n", good, true);
		assert_int_equal(r.class, cases[i].class);
		assert_int_equal(r.retry_after_ms, r.class == RESPONSE_too_large ? -1 : 3000);
		assert_null(r.text.p);
	}
}

static struct str detail_of(struct arena *a, int status, const char *body)
{
	return read_http(a, status, "", str_c(body), true).detail;
}

static void an_error_keeps_the_providers_message(void **state)
{
	struct response r = read_http(
		*state, 429, "",
		STR_OF("{\"error\":{\"message\":\"You exceeded your quota.\",\"type\":"
		       "\"insufficient_quota\",\"param\":null,\"code\":\"insufficient_quota\"}}"),
		true);

	/* The quota is used up; waiting does not help. */
	assert_int_equal(r.class, RESPONSE_credentials);
	assert_str(r.detail, "insufficient_quota: You exceeded your quota.");
	assert_str(detail_of(*state, 400,
			     "{\"error\":{\"message\":\"m\",\"type\":\"t\",\"code\":null}}"),
		   "t: m");
	assert_str(detail_of(*state, 400, "{\"error\":\"just words\"}"), "just words");
	assert_str(detail_of(*state, 400, "{\"object\":\"error\",\"message\":\"m\"}"), "m");
	assert_str(detail_of(*state, 400, "{\"error\":{\"type\":\"t\"}}"), "t");
	assert_null(detail_of(*state, 502, "<html>Bad gateway</html>").p);
	assert_null(detail_of(*state, 500, "{}").p);
}

static void long_words_are_cut_between_characters(void **state)
{
	struct buf body = BUF(4000);

	buf_puts(&body, "{\"error\":\"x");
	for (int i = 0; i < 400; i++)
		buf_puts(&body, "\xE3\x81\x82"); /* 3 bytes: the 300th byte is inside one */
	buf_puts(&body, "\"}");
	struct str detail = detail_of(*state, 500, body.p);
	assert_int_equal(detail.n, 1 + 99 * 3);
	buf_release(&body);
}

static struct usage usage_of(struct arena *a, const char *usage)
{
	return read_ok(a, arena_printf(a, "{\"usage\":%s}", usage).p).usage;
}

static void invalid_usage_is_unknown(void **state)
{
	static const char *const nonsense[] = {"-1",   "1.5",		"\"12a\"", "\"\"",
					       "null", "1099511627777", "true"};
	struct usage u;

	for (size_t i = 0; i < sizeof(nonsense) / sizeof(nonsense[0]); i++) {
		u = usage_of(*state,
			     arena_printf(*state, "{\"prompt_tokens\":%s,\"completion_tokens\":%s}",
					  nonsense[i], nonsense[i])
				     .p);
		assert_int_equal(u.in, -1);
		assert_int_equal(u.cached, 0);
		assert_int_equal(u.out, -1);
	}
	u = usage_of(*state, "{\"prompt_tokens\":1099511627776,\"completion_tokens\":0}");
	assert_int_equal(u.in, INT64_C(1) << 40);
	assert_int_equal(u.out, 0);
	u = usage_of(*state, "{\"prompt_tokens\":\"12\",\"completion_tokens\":\"3\"}");
	assert_int_equal(u.in, 12); /* some gateways send numbers as strings */
	assert_int_equal(u.out, 3);
	assert_int_equal(usage_of(*state, "[]").in, -1);
	assert_int_equal(read_ok(*state, "{}").usage.in, -1);
	/* More cached tokens than input tokens: the input count does not include them. */
	u = usage_of(*state, "{\"prompt_tokens\":5,\"completion_tokens\":1,"
			     "\"prompt_tokens_details\":{\"cached_tokens\":6}}");
	assert_int_equal(u.in, 11);
	assert_int_equal(u.cached, 6);
	/* More cache writes than input tokens: usage is unknown, because writes cost extra. */
	u = usage_of(*state, "{\"prompt_tokens\":5,\"completion_tokens\":1,"
			     "\"prompt_tokens_details\":{\"cached_tokens\":2,"
			     "\"cache_write_tokens\":4}}");
	assert_int_equal(u.in, -1);
}

/* Mutations of a valid body, and random bytes, must all be classified without a crash. */
static void arbitrary_bytes_do_not_crash_the_parser(void **state)
{
	static const char good[] =
		"{\"id\":\"i\",\"model\":\"m\",\"choices\":[{\"message\":{\"content\":\"\\u3042 \xE3\x81\x82\","
		"\"refusal\":null},\"finish_reason\":\"stop\"}],\"usage\":{\"prompt_tokens\":9,"
		"\"completion_tokens\":8}}";
	uint64_t seed = 20261130;
	int n_complete = 0;

	for (int round = 0; round < 4000; round++) {
		struct arena *a = arena_new();
		char body[sizeof(good)];
		size_t n = sizeof(good) - 1;
		memcpy(body, good, sizeof(good));
		for (int k = round % 4; k >= 0; k--) {
			seed = seed * UINT64_C(6364136223846793005) + 1442695040888963407;
			size_t at = (size_t)(seed >> 33) % n;
			if (round % 5 == 0)
				n = at + 1;
			else
				body[at] = (char)(seed >> 25);
		}
		struct http_response http = {200, {body, n}, {body, n}, true};
		struct response response;
		openai()->response(&http, RECEIVED_MS, a, &response);
		assert_in_range(response.class, 0, N_RESPONSE_CLASSES - 1);
		n_complete += response.class == RESPONSE_complete;
		arena_free(a);
	}
	assert_in_range(n_complete, 1, 3999);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(formats_and_classes_are_found_by_name),
		cmocka_unit_test(a_dated_id_is_the_same_model),
		cmocka_unit_test(a_header_is_found_by_its_whole_name),
		cmocka_unit_test(retry_after_is_read_as_seconds_or_date),
		cmocka_unit_test(an_invalid_retry_after_is_ignored),
		cmocka_unit_test(the_reset_is_that_of_the_exhausted_limit),
		cmocka_unit_test(an_invalid_reset_is_ignored),
		ARENA_TEST(a_whole_good_response_is_complete),
		ARENA_TEST(without_a_header_the_body_names_the_request),
		ARENA_TEST(the_finish_reason_decides),
		ARENA_TEST(no_text_has_the_class_of_its_finish_reason),
		ARENA_TEST(a_refusal_keeps_the_models_message),
		ARENA_TEST(a_200_of_another_shape_is_unreadable),
		ARENA_TEST(a_truncated_body_is_unreadable_even_if_it_parses),
		ARENA_TEST(a_429_waits_for_retry_after_or_else_the_reset),
		ARENA_TEST(the_status_determines_the_error_class),
		ARENA_TEST(an_error_keeps_the_providers_message),
		ARENA_TEST(long_words_are_cut_between_characters),
		ARENA_TEST(invalid_usage_is_unknown),
		cmocka_unit_test(arbitrary_bytes_do_not_crash_the_parser),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
