/*
 * tests/unit/io/config/test_settings.c - reading settings from flags, the environment and the file,
 * and the messages for their errors.
 */
#include "core/job/llm_api.h"
#include "core/loop/prompt.h"
#include "golden.h"
#include "io/config/model.h"
#include "settings_fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* ---- sources ---- */

static void an_empty_file_gives_the_defaults(void **state)
{
	assert_int_equal(read_text(""), 0);
	assert_string_equal(settings.kafka_brokers, "localhost:9092");
	assert_int_equal(settings.n_job_topic, 1);
	assert_string_equal(settings.job_topic[0], "draftmill.jobs");
	assert_int_equal(settings.n_kafka_option, 0);
	assert_int_equal(settings.max_in_flight, 2000);
	assert_int_equal(settings.lease_timeout_ms, 10000);
	assert_int_equal(settings.n_provider, 0);
	assert_int_equal(settings.n_model, 0);
	assert_string_equal(settings.directory, folder);
}

static void the_sample_file_is_fine(void **state)
{
	errors[0] = '\0';
	assert_true(settings_read(a, "config/draftmill.yaml", NULL, 0, &settings,
				  &(struct diagnostics){.report = keep_error}));
	assert_string_equal(errors, "");
	const struct model *critic = settings_model(&settings, STR_OF("critiquing"));
	assert_non_null(critic);
	assert_int_equal(critic->price[0].in, 100000); /* 0.10 USD */
	assert_int_equal(critic->price[0].cached, 10000);
	assert_int_equal(critic->price[0].out, 500000);
	assert_int_equal(critic->temperature_milli, TEMPERATURE_UNSET);
}

static void flag_over_environment_over_file_over_default(void **state)
{
	static const char text[] = "kafka:\n  brokers: of-the-file\n";
	const struct flag flag = {"kafka.brokers", "of-the-flag"};

	read_text(text);
	assert_string_equal(settings.kafka_brokers, "of-the-file");
	setenv("DRAFTMILL_KAFKA_BROKERS", "of-the-environment", 1);
	read_text(text);
	assert_string_equal(settings.kafka_brokers, "of-the-environment");
	read_text_with(text, &flag, 1);
	assert_string_equal(settings.kafka_brokers, "of-the-flag");
	unsetenv("DRAFTMILL_KAFKA_BROKERS");
}

static void DRAFTMILL_CONFIG_names_the_file(void **state)
{
	struct diagnostics f = {.report = keep_error};

	errors[0] = '\0';
	write_file("s.yaml", "worker:\n  max_in_flight: 7\n");
	setenv("DRAFTMILL_CONFIG", path, 1);
	assert_true(settings_read(a, NULL, NULL, 0, &settings, &f));
	assert_int_equal(settings.max_in_flight, 7);
	assert_false(settings_read(a, "/nowhere.yaml", NULL, 0, &settings, &f));
	golden_add("--config /nowhere.yaml", errors);
	unsetenv("DRAFTMILL_CONFIG");
}

/* A broken file may have named providers, so their variables are not reported as unknown. */
static void a_broken_file_is_one_error(void **state)
{
	setenv("DRAFTMILL_PROVIDERS_MINE_BASE_URL", "https://x", 1);
	assert_int_equal(read_text("providers:\n  mine: {\n"), 1);
	assert_null(strstr(errors, "DRAFTMILL_PROVIDERS"));
	unsetenv("DRAFTMILL_PROVIDERS_MINE_BASE_URL");
}

static void the_environment_sets_a_key_of_a_named_provider(void **state)
{
	setenv("DRAFTMILL_PROVIDERS_OPENAI_BASE_URL", "http://127.0.0.1:8080/v1/", 1);
	assert_int_equal(read_text(a_model), 0);
	assert_string_equal(settings.provider[0].base_url, "http://127.0.0.1:8080/v1");
	assert_int_equal(read_text(""), 1);
	golden_add("DRAFTMILL_PROVIDERS_OPENAI_BASE_URL without that provider", errors);
	unsetenv("DRAFTMILL_PROVIDERS_OPENAI_BASE_URL");
}

static void OPENAI_BASE_URL_is_the_default_of_openai(void **state)
{
	read_text(a_model);
	assert_null(settings.provider[0].base_url); /* the API has its own default */
	setenv("OPENAI_BASE_URL", "https://gateway.example/v1", 1);
	read_text(a_model);
	assert_string_equal(settings.provider[0].base_url, "https://gateway.example/v1");
	read_text("providers:\n  openai:\n    base_url: https://file.example/v1\n");
	assert_string_equal(settings.provider[0].base_url, "https://file.example/v1");
	read_text("providers:\n  other:\n    key: env:K\n");
	assert_null(settings.provider[0].base_url);
}

static void any_property_of_librdkafka_can_be_given(void **state)
{
	const struct flag flag = {"kafka.options.session.timeout.ms", "4000"};

	setenv("DRAFTMILL_KAFKA_OPTIONS_SASL_PASSWORD", "secret", 1);
	assert_int_equal(
		read_text_with("kafka:\n  options:\n    session.timeout.ms: 3000\n", &flag, 1), 0);
	assert_int_equal(settings.n_kafka_option, 2);
	assert_string_equal(settings.kafka_option[0].key, "session.timeout.ms");
	assert_string_equal(settings.kafka_option[0].value, "4000");
	assert_string_equal(settings.kafka_option[1].key, "sasl.password");
	assert_string_equal(settings.kafka_option[1].value, "secret");

	assert_int_equal(read_text("kafka:\n  options:\n    sesion.timeout.ms: 3\n"), 1);
	assert_non_null(strstr(errors, "s.yaml:3: kafka.options.sesion.timeout.ms: "));
	assert_non_null(strstr(errors, "session.timeout.ms")); /* the rest is librdkafka's text */
	assert_error("kafka:\n  options:\n    group.id: g\n", 3, "kafka.options.group.id");
	unsetenv("DRAFTMILL_KAFKA_OPTIONS_SASL_PASSWORD");
}

static void paths_are_relative_to_the_file_or_the_working_directory(void **state)
{
	const struct flag flag = {"worker.state_dir", "mine/state"};
	char state_dir[96];

	snprintf(state_dir, sizeof(state_dir), "%s/of/state", folder);
	read_text("worker:\n  state_dir: of/state\n");
	assert_string_equal(settings.state_dir, state_dir);
	read_text("worker:\n  state_dir: /var/state\n");
	assert_string_equal(settings.state_dir, "/var/state");
	read_text_with("", &flag, 1);
	assert_string_equal(settings.state_dir, "mine/state");
}

static void assert_key(const char *value, enum key_kind kind, const char *word)
{
	char text[200];

	snprintf(text, sizeof(text), "providers:\n  p:\n    key: %s\n", value);
	assert_int_equal(read_text(text), 0);
	assert_int_equal(settings.provider[0].key.kind, kind);
	assert_string_equal(settings.provider[0].key.word[0], word);
}

static void a_key_says_where_the_credential_comes_from(void **state)
{
	const struct flag flag = {"providers.p.key", "env:MINE"};
	char file[96];

	snprintf(file, sizeof(file), "%s/secret/key", folder);
	assert_key("env:TEST_KEY", KEY_ENV, "TEST_KEY");
	assert_key("file:secret/key", KEY_FILE, file);
	assert_key("file:/run/key", KEY_FILE, "/run/key");
	assert_key("[vault, read, \"a, b\"]", KEY_COMMAND, "vault");
	assert_string_equal(settings.provider[0].key.word[2], "a, b");
	assert_null(settings.provider[0].key.word[3]);
	read_text_with("providers:\n  p:\n    key: [vault, read]\n", &flag, 1);
	assert_int_equal(settings.provider[0].key.kind, KEY_ENV);
	assert_int_equal(settings.provider[0].key.n_word, 1);
}

static void a_credential_in_the_place_of_a_key_is_refused_and_not_shown(void **state)
{
	static const char *const values[] = {"sk-secret",  "secret,word", "env:sk-secret",
					     "Env:SECRET", "\"env:\"",	  "\"file:\""};
	char text[100];

	for (size_t i = 0; i < sizeof(values) / sizeof(*values); i++) {
		snprintf(text, sizeof(text), "providers:\n  p:\n    key: %s\n", values[i]);
		assert_error(text, 3, "providers.p.key");
		assert_null(strcasestr(errors, "secret"));
	}
}

static void topics_are_a_list_with_the_prefix_put_before(void **state)
{
	const struct flag flag[] = {{"kafka.job_topics", "urgent, jobs"},
				    {"kafka.job_topics", "[urgent, jobs]"}}; /* as in the file */

	read_text("kafka:\n  topic_prefix: t.\n  job_topics:\n    - a\n    - b\n");
	assert_int_equal(settings.n_job_topic, 2);
	assert_string_equal(settings.job_topic[1], "t.b");
	for (int i = 0; i < 2; i++) {
		read_text_with("", &flag[i], 1);
		assert_string_equal(settings.job_topic[0], "draftmill.urgent");
		assert_string_equal(settings.job_topic[1], "draftmill.jobs");
	}
}

/* ---- errors ---- */

/* A worker that read its own dead letters as jobs would write new ones forever. */
static void a_topic_has_one_use(void **state)
{

	const struct flag dead_letters = {"kafka.job_topics", "jobs,jobs.dlq"};
	const struct flag results = {"kafka.job_topics", "results"};
	const struct flag twice = {"kafka.job_topics", "jobs,jobs"};

	assert_int_equal(read_text_with("kafka:\n  topic_prefix: t.\n", &dead_letters, 1), 1);
	golden_add("--kafka.job_topics jobs,jobs.dlq", errors);
	assert_int_equal(read_text_with("", &results, 1), 1);
	assert_int_equal(read_text_with("", &twice, 1), 1);
	golden_add("--kafka.job_topics jobs,jobs", errors);
	assert_error("kafka:\n  job_topics: [decisions]\n", 2, "kafka.job_topics");
}

static void a_topic_has_a_name_that_kafka_takes(void **state)
{
	assert_error("kafka:\n  topic_prefix: mail/\n", 2, "kafka.topic_prefix");
	assert_error("kafka:\n  job_topics: [urgent jobs]\n", 2, "kafka.job_topics");
}

/* "Leave it out" would lift the cap. */
static void a_key_without_its_indent_is_sent_to_its_section(void **state)
{
	assert_error("spend:\ndaily_cap_usd: 5\n", 2, "daily_cap_usd");
}

static void the_judge_is_one_of_the_models(void **state)
{
	assert_error(arena_printf(a, "judge:\n  model: draftng\n%s", a_model).p, 2, "judge.model");
}

static void a_secret_of_the_broker_comes_from_the_environment_alone(void **state)
{
	const struct flag flag = {"kafka.options.ssl.key.password", "hush"};

	assert_error("kafka:\n  options:\n    sasl.password: hush\n", 3,
		     "kafka.options.sasl.password");
	assert_null(strstr(errors, "hush"));
	assert_int_equal(read_text_with("", &flag, 1), 1);
	assert_null(strstr(errors, "hush"));
	setenv("DRAFTMILL_KAFKA_OPTIONS_SASL_PASSWORD", "other", 1); /* the file is still invalid */
	assert_int_equal(read_text("kafka:\n  options:\n    sasl.password: hush\n"), 1);
	unsetenv("DRAFTMILL_KAFKA_OPTIONS_SASL_PASSWORD");
}

static void a_variable_does_not_hide_a_section_that_is_no_map(void **state)
{
	setenv("DRAFTMILL_DATABASE_CONNINFO", "dbname=x", 1);
	assert_error("database: postgres://me:hush@host\n", 1, "database");
	assert_null(strstr(errors, "hush"));
	assert_int_equal(read_text("database:\n"), 0);
	unsetenv("DRAFTMILL_DATABASE_CONNINFO");
}

/* A script may have left the variable empty by mistake. */
static void an_empty_address_is_refused(void **state)
{
	setenv("DRAFTMILL_KAFKA_BROKERS", "", 1);
	assert_int_equal(read_text(""), 1);
	golden_add("DRAFTMILL_KAFKA_BROKERS=", errors);
	unsetenv("DRAFTMILL_KAFKA_BROKERS");
	assert_error("kafka:\n  group: \"\"\n", 2, "kafka.group");
}

static void unknown_keys_come_with_place_and_suggestion(void **state)
{
	const struct flag flag = {"worker.max_in_fligth", "5"};

	assert_error("log:\n  level: info\nkafka:\n  broker: x\n", 4, "kafka.broker");
	assert_error("kafak:\n  x: 1\n", 1, "kafak");
	assert_error("providers:\n  local:\n    base_ulr: https://x\n", 3,
		     "providers.local.base_ulr");
	assert_int_equal(read_text_with("", &flag, 1), 1);
	golden_add("--worker.max_in_fligth 5", errors);
	setenv("DRAFTMILL_KAFKA_BROKER", "x", 1);
	assert_int_equal(read_text(""), 1);
	golden_add("DRAFTMILL_KAFKA_BROKER=x", errors);
	unsetenv("DRAFTMILL_KAFKA_BROKER");
}

static void values_of_a_wrong_type_are_shown(void **state)
{
	assert_error("worker:\n  max_in_flight: many\n", 2, "worker.max_in_flight");
	assert_error("worker:\n  max_in_flight: 0\n", 2, "worker.max_in_flight");
	assert_error("log:\n  level: loud\n", 2, "log.level");
	assert_error("kafka:\n  brokers: [a, b]\n", 2, "kafka.brokers");
	assert_error("worker:\n  lease_timeout_ms:\n", 2, "worker.lease_timeout_ms");
	assert_error("kafka: here\n", 1, "kafka");
	assert_error("- a\n", 1, NULL);
	assert_error("models:\n  gpt-5.4:\n    id: x\n", 2, "models.gpt-5.4");
}

static void the_web_address_is_an_ip_and_a_port_or_off(void **state)
{
	static const char *const bad[] = {":9464",     "localhost:9464",  "::1:9464",
					  "127.0.0.1", "127.0.0.1:65536", "256.0.0.1:1"};
	char text[100];

	assert_int_equal(read_text(""), 0);
	assert_string_equal(settings.metrics_listen, "127.0.0.1:9464");
	assert_int_equal(read_text("metrics:\n  listen: \"\"\n"), 0);
	assert_null(settings.metrics_listen);
	assert_int_equal(read_text("metrics:\n  listen: \"[::1]:0\"\n"), 0);
	assert_string_equal(settings.metrics_listen, "[::1]:0");
	for (size_t i = 0; i < sizeof(bad) / sizeof(*bad); i++) {
		snprintf(text, sizeof(text), "metrics:\n  listen: \"%s\"\n", bad[i]);
		assert_int_equal(read_text(text), 1);
	}
	assert_error("metrics:\n  listen: here\n", 2, "metrics.listen");
}

static void credentials_in_a_url_are_refused_and_not_shown(void **state)
{
	assert_error("database: postgres://me:hunter2@x/y\n", 1, "database");
	assert_null(strstr(errors, "hunter2"));
	assert_error("providers:\n  p:\n    base_url: https://me:hunter2@x.example/v1\n", 3,
		     "providers.p.base_url");
	assert_null(strstr(errors, "hunter2"));
}

static void plain_http_is_for_this_machine(void **state)
{
	assert_int_equal(read_text("providers:\n  p:\n    base_url: http://127.0.0.1:1/v1\n"), 0);
	assert_int_equal(read_text("providers:\n  p:\n    base_url: http://[::1]:1/v1\n"), 0);
	assert_int_equal(read_text("providers:\n  p:\n    base_url: ftp://x.example/v1\n"), 1);
	assert_int_equal(read_text("providers:\n  p:\n    base_url: ftp://x.example/v1\n"), 1);
}

static void a_url_without_a_host_is_not_taken_for_another(void **state)
{
	static const char *const url[] = {"http:///v1", "https:///v1", "https://", "http://:80/v1"};
	char text[100];

	for (size_t i = 0; i < sizeof(url) / sizeof(*url); i++) {
		snprintf(text, sizeof(text), "providers:\n  p:\n    base_url: %s\n", url[i]);
		assert_error(text, 3, "providers.p.base_url");
	}
}

static void a_model_has_a_known_provider_an_id_and_a_price(void **state)
{
	assert_errors("providers:\n  openai: {}\nmodels:\n  m:\n    provider: opanai\n", 3);
}

static int read_model_keys(const char *keys)
{
	const int n_errors = read_text(arena_printf(a, "%s%s", a_model, keys).p);

	if (n_errors)
		golden_add(keys, errors);
	return n_errors;
}

static void a_row_asks_for_no_more_than_its_model_takes(void **state)
{
	assert_int_equal(read_model_keys("    temperature: 0\n    retirement_date: 2027-11-17\n"),
			 0);
	assert_int_equal(settings.model[0].temperature_milli, 0);
	assert_int_equal(settings.model[0].retirement_ms,
			 INT64_C(1826409600000)); /* date -d 2027-11-17Z +%s */
	assert_int_equal(read_model_keys("    api: gemini\n    max_tokens_field: max_tokens\n"), 1);
	assert_int_equal(read_model_keys("    api: gemini\n    thinking: 1024\n"), 0);
	assert_true(str_is(settings.model[0].thinking, "1024"));
	assert_int_equal(read_model_keys("    api: openai\n    thinking: 1024\n"), 1);
	assert_int_equal(read_model_keys("    api: vertex\n"), 1);
}

/* ---- extra_body ---- */

/* Returns the JSON of `store` in a request of the only model, or "" if it has none. */
static struct json *request_of(const struct model *model)
{
	struct prompt prompt = {BUF(100), BUF(100), WANT_DRAFT, BUF(100)};
	struct buf body = BUF(4000);
	struct json *root;

	model->api->request(model, &prompt, 64, &body);
	assert_int_equal(json_read(buf_view(&body), &root, NULL), JSON_OK);
	buf_release(&body);
	return root;
}

static const char *store_in_request(void)
{
	struct json *root = request_of(&settings.model[0]);
	const struct json *store = json_get(root, "store");
	const char *text = !store ? "" : json_bool(store) ? "true" : "false";

	json_free(root);
	return text;
}

static void only_a_vendor_s_own_endpoint_is_asked_not_to_store(void **state)
{
	static const struct {
		const char *url, *keys, *store;
	} cases[] = {
		{NULL, "", "false"},
		{NULL, "    api: gemini\n", "false"},
		{NULL, "    api: anthropic\n", ""},
		{NULL, "    extra_body: {metadata: {store: Berlin}}\n", "false"},
		{NULL, "    extra_body: {store: false}\n", "false"},
		{NULL, "    extra_body: {store: true}\n", "true"},
		{"https://api.openai.com/v1/", "", "false"},
		{"https://acme.openai.azure.com/openai/v1", "", ""},
		{"https://aiplatform.googleapis.com/v1", "    api: gemini\n", ""},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		if (cases[i].url)
			setenv("OPENAI_BASE_URL", cases[i].url, 1);
		assert_int_equal(read_model_keys(cases[i].keys), 0);
		assert_string_equal(store_in_request(), cases[i].store);
	}
}

static const char *tier_in_request(const struct model *model)
{
	struct json *root = request_of(model);
	const bool is_gemini = strcmp(model->api->name, "gemini") == 0;
	const struct json *tier = json_get(root, is_gemini ? "serviceTier" : "service_tier");
	const char *text = tier ? arena_str(a, json_str(tier)).p : "";

	json_free(root);
	return text;
}

static void only_a_vendor_s_own_endpoint_is_asked_for_the_standard_tier(void **state)
{
	static const struct {
		const char *url, *keys, *tier;
	} cases[] = {
		{NULL, "", "default"},
		{NULL, "    api: gemini\n", "standard"},
		{NULL, "    api: anthropic\n", "standard_only"},
		{NULL, "    tier: account\n", ""},
		{NULL, "    api: gemini\n    tier: account\n", ""},
		{NULL, "    api: anthropic\n    tier: account\n", ""},
		{NULL, "    api: gemini\n    tier: flex\n", "flex"},
		{"https://api.openai.com/v1/", "", "default"},
		{"https://eu.api.openai.com/v1", "", "default"},
		{"https://api.openai.com.example/v1", "", ""},
		{"https://acme.openai.azure.com/openai/v1", "", ""},
		{"http://localhost:11434/v1", "", ""},
		{"https://gateway/to.api.openai.com/v1", "", ""},
		{"https://generativelanguage.googleapis.com/v1beta/openai", "", ""},
		{"https://aiplatform.googleapis.com/v1", "    api: gemini\n", ""},
		{"https://gateway.example/v1", "    api: anthropic\n", ""},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		if (cases[i].url)
			setenv("OPENAI_BASE_URL", cases[i].url, 1);
		assert_int_equal(read_model_keys(cases[i].keys), 0);
		assert_string_equal(tier_in_request(&settings.model[0]), cases[i].tier);

		const struct model batched = model_for_batch(&settings.model[0], str_c(NULL));

		assert_string_equal(tier_in_request(&batched), "");
	}
}

static void a_regional_host_of_openai_raises_every_price(void **state)
{
	static const struct {
		const char *url, *keys;
		int64_t percent;
	} cases[] = {
		{"https://eu.api.openai.com/v1", "", 110},
		{"https://us.api.openai.com/v1/", "    tier: flex\n", 110},
		{"https://JP.api.openai.com:443/v1", "", 110},
		{"https://eu.api.openai.com/v1", "    us_price_percent: 120\n", 120},
		{"https://eu.api.openai.com/v1", "    us_price_percent: 100\n", 100},
		{"https://api.openai.com/v1", "    us_price_percent: 120\n", 100},
		{"https://mtls.api.openai.com/v1", "", 100},
		{"https://eu.api.openai.com.example/v1", "", 100},
		{"https://gateway.example/eu.api.openai.com/v1", "", 100},
	};

	assert_int_equal(read_model_keys(""), 0);
	const struct price listed = settings.model[0].price[0];

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		setenv("OPENAI_BASE_URL", cases[i].url, 1);
		assert_int_equal(read_model_keys(cases[i].keys), 0);
		const struct model roles[N_ROLES] = {[ROLE_GENERATOR] = settings.model[0]};
		const struct model *stored =
			&role_models_read(a, role_models_json(a, roles))[ROLE_GENERATOR];
		const int64_t percent = cases[i].percent;

		assert_int_equal(stored->price->in * 100, listed.in * percent);
		assert_int_equal(stored->price->cached * 100, listed.cached * percent);
		assert_int_equal(stored->price->cache_write * 100, listed.cache_write * percent);
		assert_int_equal(stored->price->out * 100, listed.out * percent);
		assert_int_equal(stored->us_price_percent, 0);
	}
}

static void assert_extra_body(const char *yaml, const char *json)
{
	assert_int_equal(read_model_keys(arena_printf(a, "    extra_body: %s\n", yaml).p), 0);
	assert_string_equal(settings.model[0].extra_body.p, json);
}

static void extra_body_keeps_the_types_of_yaml(void **state)
{
	assert_extra_body("{a: false, b: \"false\", c: '20', d: 20, e: 0.90, f: -1E3, g: 1.2.3}",
			  "{\"a\":false,\"b\":\"false\",\"c\":\"20\",\"d\":20,\"e\":0.90,"
			  "\"f\":-1e3,\"g\":\"1.2.3\"}");
	assert_extra_body("{a: null, b: , c: ~, d: 'null', e: '', f: False, g: Low, h: 'no'}",
			  "{\"a\":null,\"b\":null,\"c\":null,\"d\":\"null\",\"e\":\"\","
			  "\"f\":false,\"g\":\"Low\",\"h\":\"no\"}");
	assert_extra_body("{z: {n: [1, 'a\"', {}, []]}, 50256: -100}",
			  "{\"50256\":-100,\"z\":{\"n\":[1,\"a\\\"\",{},[]]}}");
	assert_extra_body("\n      a: |-\n        20", "{\"a\":\"20\"}");
	assert_int_equal(read_model_keys("    extra_body: {}\n"), 0);
	assert_null(settings.model[0].extra_body.p);
}

static void an_invalid_extra_body_is_refused(void **state)
{
	static const char *const cases[] = {"{a: {b: off}}",
					    "{a: [.5]}",
					    "{a: 010}",
					    "{a: 1e999}",
					    "{a: 1, a: 2}",
					    "[a]",
					    "20",
					    "top_k=20",
					    "{n: 1}",
					    "{tools: null}",
					    "{functions: []}",
					    "{service_tier: priority}",
					    "{max_tokens: 9}",
					    "{n_predict: -1}",
					    "{generation_config: {}}\n    api: gemini",
					    "{thinking: {}}\n    api: anthropic"};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		assert_int_equal(
			read_model_keys(arena_printf(a, "    extra_body: %s\n", cases[i]).p), 1);
	assert_int_equal(
		read_text(arena_printf(a, "%s    extra_body: {a: x%070000d}\n", a_model, 0).p), 1);
	assert_extra_body("{thinking: {type: disabled}}", "{\"thinking\":{\"type\":\"disabled\"}}");
}

static void a_variable_replaces_extra_body_with_json(void **state)
{
	static const char name[] = "DRAFTMILL_MODELS_DRAFTING_EXTRA_BODY";

	setenv(name, "{\"c\": \"20\", \"b\": [false, null, 0.9]}", 1);
	assert_extra_body("{a: 1}", "{\"b\":[false,null,0.9],\"c\":\"20\"}");
	setenv(name, "{\"stream\": true}", 1);
	assert_int_equal(read_model_keys("    extra_body: {a: 1}\n"), 1);
	setenv(name, "{\"b\": 1, \"b\": 2}", 1);
	assert_int_equal(read_model_keys("    extra_body: {a: 2}\n"), 1);
	unsetenv(name);
}

/* ---- prices ---- */

static int read_prices(const char *rows)
{
	char text[1000];

	snprintf(text, sizeof(text),
		 "providers:\n  p: {}\nmodels:\n  m:\n    id: i\n    provider: p\n    prices:\n%s",
		 rows);
	const int n_errors = read_text(text);

	if (n_errors)
		golden_add(rows, errors);
	return n_errors;
}

static void prices_are_exact_and_hold_from_their_day(void **state)
{
	assert_int_equal(
		read_prices(
			"    - {valid_from: 1970-01-02, input_usd_per_mtok: 0.001, output_usd_per_mtok: 10000}\n"
			"    - {valid_from: 2026-12-01, input_usd_per_mtok: 0.123456, "
			"cached_usd_per_mtok: 0.0028, output_usd_per_mtok: 3.75}\n"),
		0);
	const struct price *price = settings.model[0].price;
	assert_int_equal(settings.model[0].n_price, 2);
	assert_int_equal(price[0].valid_from_ms, INT64_C(86400000));
	assert_int_equal(price[0].in, 1000);
	assert_int_equal(price[0].cached, 1000); /* default: the input price */
	assert_int_equal(price[0].out, INT64_C(10000000000));
	assert_int_equal(price[1].valid_from_ms,
			 INT64_C(1796083200000)); /* date -d 2026-12-01Z +%s */
	assert_int_equal(price[1].in, 123456);
	assert_int_equal(price[1].cached, 2800);
	assert_int_equal(price[1].out, 3750000);
	assert_int_equal(price[0].cache_write, 1250); /* default: 1.25 times the input price */
	assert_int_equal(price[1].cache_write, 123456 + 30864);
	assert_int_equal(read_prices("    - {valid_from: 1970-01-02, input_usd_per_mtok: 2, "
				     "cache_write_usd_per_mtok: 4, output_usd_per_mtok: 10}\n"),
			 0);
	assert_int_equal(settings.model[0].price[0].cache_write, 4000000);
}

static void implausible_prices_are_refused_with_their_unit(void **state)
{
	assert_int_equal(
		read_prices(
			"    - {valid_from: 2026-12-01, input_usd_per_mtok: 0.0000025, output_usd_per_mtok: 1}\n"),
		1);
	assert_int_equal(
		read_prices(
			"    - {valid_from: 2026-12-01, input_usd_per_mtok: 0.000025, output_usd_per_mtok: 1}\n"),
		1);
	assert_int_equal(read_prices("    - {valid_from: 2026-12-01, input_usd_per_mtok: 0, "
				     "output_usd_per_mtok: 10001}\n"),
			 1);
	assert_int_equal(
		read_prices(
			"    - {valid_from: 2026-12-01, input_usd_per_mtok: 1e3, output_usd_per_mtok: -1}\n"),
		2);
}

static void price_rows_are_whole_and_in_order(void **state)
{
	assert_int_equal(read_prices("    - {valid_from: 2026-12-01, input_usd_per_mtok: 1}\n"), 1);
	assert_int_equal(
		read_prices(
			"    - {valid_from: 2026-12-01, input_usd_per_mtok: 1, output_usd_per_mtok: 1}\n"
			"    - {valid_from: 2026-11-30, input_usd_per_mtok: 1, output_usd_per_mtok: 1}\n"),
		1);
	assert_int_equal(
		read_prices(
			"    - {valid_from: soon, input_usd_per_mtok: 1, output_usd_per_mtok: 1}\n"),
		1);
	assert_int_equal(
		read_prices(
			"    - {valid_from: 2026-12-01, input_usd_per_mtokens: 1, output_usd_per_mtok: 1}\n"),
		2);
	assert_int_equal(read_prices("    - 3\n"), 1);
}

/* ---- the table ---- */

static void count_setting(void *owner, const char *key, const struct field_row *row)
{
	int *n_outside_kafka = owner;

	*n_outside_kafka += !row->rows && strncmp(key, "kafka.", 6) != 0;
	assert_true(str_ends(str_c(row->about), STR_OF(".")));
}

static void every_setting_says_what_it_is_for(void **state)
{
	int n_outside_kafka = 0;

	field_walk(settings_rows, "", count_setting, &n_outside_kafka);
	assert_true(n_outside_kafka <= 63); /* keeps the list readable */
}

static void the_daily_cap_is_on_until_it_is_turned_off(void **state)
{
	assert_int_equal(read_text(""), 0);
	assert_int_equal(settings.daily_cap_micro_usd, 100000000);
	assert_int_equal(read_text("spend: {daily_cap_usd: off}\n"), 0);
	assert_int_equal(settings.daily_cap_micro_usd, 0);
	assert_error("spend: {daily_cap_usd: 0}\n", 1, "spend.daily_cap_usd");
}

static void an_empty_variable_lifts_no_cap(void **state)
{
	setenv("DRAFTMILL_SPEND_DAILY_CAP_USD", "", 1);
	assert_int_equal(read_text("spend: {daily_cap_usd: 2.5}\n"), 1);
	unsetenv("DRAFTMILL_SPEND_DAILY_CAP_USD");
	setenv("DRAFTMILL_PROVIDERS_P_PROXY", "", 1);
	assert_int_equal(read_text("providers: {p: {proxy: 'http://p:3128'}}\n"), 0);
	assert_string_equal(settings.provider[0].proxy, "http://p:3128");
	unsetenv("DRAFTMILL_PROVIDERS_P_PROXY");
}

#define MAPPING(keys) "kafka: {mappings: {m: {topic: t, profile: p, " keys "}}}"

static void a_malformed_value_is_reported_with_its_fix(void **state)
{
	static const char *const cases[] = {
		"worker: {state_dir: \"a\\nb\"}",
		"providers: {p: {base_url: \"https://x\\n\"}}",
		"providers: {p: {key: \"env:K\\n\"}}",
		"providers: {p: {base_url: 'https://x/v1?v=1'}}",
		"time_zone: JST",
		MAPPING("id: /id, source: 'eval:1'"),
		MAPPING("id: /id, source: ' '"),
		MAPPING("id: /a~b"),
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		assert_error(cases[i], 1, NULL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(an_empty_file_gives_the_defaults),
		TEST(the_sample_file_is_fine),
		TEST(flag_over_environment_over_file_over_default),
		TEST(DRAFTMILL_CONFIG_names_the_file),
		TEST(the_environment_sets_a_key_of_a_named_provider),
		TEST(a_broken_file_is_one_error),
		TEST(OPENAI_BASE_URL_is_the_default_of_openai),
		TEST(any_property_of_librdkafka_can_be_given),
		TEST(paths_are_relative_to_the_file_or_the_working_directory),
		TEST(a_key_says_where_the_credential_comes_from),
		TEST(a_credential_in_the_place_of_a_key_is_refused_and_not_shown),
		TEST(topics_are_a_list_with_the_prefix_put_before),
		TEST(a_topic_has_one_use),
		TEST(a_topic_has_a_name_that_kafka_takes),
		TEST(a_key_without_its_indent_is_sent_to_its_section),
		TEST(the_judge_is_one_of_the_models),
		TEST(a_secret_of_the_broker_comes_from_the_environment_alone),
		TEST(a_variable_does_not_hide_a_section_that_is_no_map),
		TEST(an_empty_address_is_refused),
		TEST(unknown_keys_come_with_place_and_suggestion),
		TEST(values_of_a_wrong_type_are_shown),
		TEST(the_web_address_is_an_ip_and_a_port_or_off),
		TEST(credentials_in_a_url_are_refused_and_not_shown),
		TEST(plain_http_is_for_this_machine),
		TEST(a_url_without_a_host_is_not_taken_for_another),
		TEST(a_model_has_a_known_provider_an_id_and_a_price),
		TEST(a_row_asks_for_no_more_than_its_model_takes),
		TEST(extra_body_keeps_the_types_of_yaml),
		TEST(only_a_vendor_s_own_endpoint_is_asked_not_to_store),
		TEST(only_a_vendor_s_own_endpoint_is_asked_for_the_standard_tier),
		TEST(a_regional_host_of_openai_raises_every_price),
		TEST(an_invalid_extra_body_is_refused),
		TEST(a_variable_replaces_extra_body_with_json),
		TEST(prices_are_exact_and_hold_from_their_day),
		TEST(implausible_prices_are_refused_with_their_unit),
		TEST(price_rows_are_whole_and_in_order),
		TEST(the_daily_cap_is_on_until_it_is_turned_off),
		TEST(an_empty_variable_lifts_no_cap),
		TEST(every_setting_says_what_it_is_for),
		TEST(a_malformed_value_is_reported_with_its_fix),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
