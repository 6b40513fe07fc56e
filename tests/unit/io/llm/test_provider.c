/*
 * tests/unit/io/llm/test_provider.c - a provider's settings become the URL and the headers of its
 * requests.
 */
#include "golden.h"
#include "settings_fixture.h"

#include "core/loop/step.h"

#include <stdio.h>

static enum status endpoint(const char *text, struct endpoint *out, struct err *err)
{
	assert_int_equal(read_text(text), 0);
	return provider_endpoint(settings_provider(&settings, settings.model->provider), a,
				 settings.model, out, err);
}

static void an_endpoint_has_url_and_header(void **state)
{
	struct endpoint e;
	struct err err;

	assert_int_equal(endpoint(a_model, &e, &err), ST_OK);
	assert_string_equal(e.url, "https://api.openai.com/v1/chat/completions");
	assert_string_equal(e.key_header, "Authorization: Bearer {key}");
	assert_null(e.key.p);
	assert_null(e.header[0]);
	assert_null(e.ca_file);
}

static bool responds_as_vendor(const char *provider)
{
	const struct http_response http = {.status = 200, .body = STR("{}"), .whole = true};
	char text[600];
	struct endpoint e;
	struct err err;

	snprintf(text, sizeof(text), "providers:\n  openai: %s\n%s", provider,
		 strstr(a_model, "models:"));
	assert_int_equal(endpoint(text, &e, &err), ST_OK);
	return client_read_response(a, &(struct call){.model = settings.model}, NULL, &e,
				    SENT_WHOLE, &http, NULL)
		.is_from_vendor;
}

static void only_the_apis_own_address_is_the_vendors(void **state)
{
	assert_true(responds_as_vendor("{key: 'env:KEY'}"));
	assert_true(responds_as_vendor("{base_url: 'https://api.openai.com/v1'}"));
	assert_false(responds_as_vendor("{base_url: 'https://gateway.example/v1'}"));
}

static void an_api_has_its_own_address_and_headers(void **state)
{
	char text[600];
	struct endpoint e;
	struct err err;

	snprintf(text, sizeof(text), "%s    api: anthropic\n", a_model);
	assert_int_equal(endpoint(text, &e, &err), ST_OK);
	assert_string_equal(e.url, "https://api.anthropic.com/v1/messages");
	assert_string_equal(e.key_header, "x-api-key: {key}");
	assert_string_equal(e.header[0], "anthropic-version: 2023-06-01");
	assert_null(e.header[1]);
	assert_int_equal(
		endpoint(
			"providers:\n  p:\n    key: env:TEST_KEY\nmodels:\n  m:\n    id: tuned/m 1:x\n"
			"    provider: p\n    api: gemini\n    prices:\n      - {valid_from: "
			"2026-01-01, input_usd_per_mtok: 1, output_usd_per_mtok: 1}\n",
			&e, &err),
		ST_OK);
	assert_string_equal(e.url, "https://generativelanguage.googleapis.com/v1beta/models/"
				   "tuned%2Fm%201:x:generateContent");
	assert_string_equal(e.key_header, "x-goog-api-key: {key}");
	assert_null(e.header[0]);
}

static void gemini_streams_from_another_path(void **state)
{
	struct endpoint e;
	struct err err;

	assert_int_equal(
		endpoint(
			"providers:\n  p: {base_url: 'https://g', path: '/{model}:generateContent?v=1'}\n"
			"models:\n  m: {id: m, provider: p, api: gemini, stream: true, prices: [{valid_from: "
			"2026-01-01, input_usd_per_mtok: 1, output_usd_per_mtok: 1}]}\n",
			&e, &err),
		ST_OK);
	assert_string_equal(e.url, "https://g/m:streamGenerateContent?v=1&alt=sse");
}

static void a_gateways_header_takes_the_place_of_the_apis(void **state)
{
	char text[600];
	struct endpoint e;
	struct err err;

	snprintf(text, sizeof(text),
		 "providers:\n  openai:\n    auth_header: \"api-key: {key}\"\n%s",
		 strstr(a_model, "models:"));
	assert_int_equal(endpoint(text, &e, &err), ST_OK);
	assert_string_equal(e.key_header, "api-key: {key}");
}

static void a_path_may_have_a_query(void **state)
{
	char text[600];
	struct endpoint e;
	struct err err;

	snprintf(text, sizeof(text),
		 "providers:\n  openai:\n    path: /of/{model}/chat?api-version=1\n%s",
		 strstr(a_model, "models:"));
	assert_int_equal(endpoint(text, &e, &err), ST_OK);
	assert_string_equal(e.url, "https://api.openai.com/v1/of/m-1/chat?api-version=1");
}

static void a_wrong_entry_is_reported(void **state)
{
	static const char *const cases[] = {
		"proxy: http://me:secret@p:1",
		"proxy: p:3128",
		"proxy: ftp://p:3128",
		"path: v1",
		"path: /v1?a=b c",
		"auth_header: api-key",
		"auth_header: \"api-key: secret\"",
		"auth_header: \"{key}: x\"",
		"auth_header: \": {key}\"",
		"proxy_key: [sh, -c, secret]",
		"headers: [X-Team]",
	};
	char text[600];

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		snprintf(text, sizeof(text), "providers:\n  openai:\n    %s\n%s", cases[i],
			 strstr(a_model, "models:"));
		assert_int_equal(read_text(text), 1);
		assert_non_null(strstr(errors, "s.yaml:3: providers.openai."));
		golden_add(cases[i], errors);
		assert_null(strstr(errors, "secret"));
	}
}

/* A command that calls no model needs neither file. */
static void a_missing_file_is_reported_when_it_is_needed(void **state)
{
	static const char *const keys[] = {"ca_file", "client_cert"};
	char text[600];
	struct endpoint e;
	struct err err;

	for (size_t i = 0; i < sizeof(keys) / sizeof(keys[0]); i++) {
		snprintf(text, sizeof(text), "providers:\n  openai:\n    %s: none.pem\n%s", keys[i],
			 strstr(a_model, "models:"));
		assert_int_equal(endpoint(text, &e, &err), ST_INVALID);
		snprintf(text, sizeof(text), ":3: providers.openai.%s: ", keys[i]);
		assert_non_null(strstr(err.text, text));
		golden_add(arena_printf(a, "%s: none.pem", keys[i]).p, err.text);
	}
}

/* A stored job keeps its models, so it can outlive their provider. */
static void a_removed_provider_is_named(void **state)
{
	const struct model model = {.name = STR("drafting"), .provider = STR("old")};
	struct endpoint e;
	struct err err;

	assert_int_equal(provider_endpoint(NULL, a, &model, &e, &err), ST_INVALID);
	golden_add(__func__, err.text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(an_endpoint_has_url_and_header),
		TEST(only_the_apis_own_address_is_the_vendors),
		TEST(an_api_has_its_own_address_and_headers),
		TEST(gemini_streams_from_another_path),
		TEST(a_gateways_header_takes_the_place_of_the_apis),
		TEST(a_path_may_have_a_query),
		TEST(a_wrong_entry_is_reported),
		TEST(a_missing_file_is_reported_when_it_is_needed),
		TEST(a_removed_provider_is_named),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
