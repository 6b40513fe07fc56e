/*
 * io/config/settings.c - defines the settings, and looks up their topics, providers and models.
 *
 * settings_file.c reads them. Model keys are defined in model.c, those of mappings in mapping.c,
 * and special value types in settings_types.c.
 */
#include "io/config/settings.h"

#include "base/number/decimal.h"
#include "base/time/duration.h"
#include "io/config/mapping.h"
#include "io/config/model.h"
#include "io/config/settings_types.h"

enum { NAMED_MAX = 200 }; /* providers, models, mappings or Kafka options */

static const char *const log_levels[] = {"debug", "info", "warn", "error", nullptr};

/* clang-format off */
#define SETTING(member) MEMBER(struct settings, member)
#define PROVIDER(member) MEMBER(struct provider, member)

static const struct field_row kafka_rows[] = {
	{"brokers", &as_string, "Comma-separated list of bootstrap brokers, each as HOST:PORT.",
	 SETTING(kafka_brokers), .fallback = "localhost:9092"},
	{"token_command", &as_string,
	 "Program and arguments to run, without a shell, that print a SASL/OAUTHBEARER token. It "
	 "runs again before the token expires.",
	 LIST(struct settings, token_command, n_token_command), .min_items = 1, .has_commas = true},
	{"group", &as_string, "Consumer group shared by all workers.",
	 SETTING(kafka_group), .fallback = "draftmill"},
	{"topic_prefix", &as_string, "Prefix added to every topic name.",
	 SETTING(kafka_topic_prefix), .fallback = "draftmill.", .may_be_empty = true},
	{"job_topics", &as_string,
	 "Topics to consume jobs from, without the prefix, highest priority first.",
	 LIST(struct settings, job_topic, n_job_topic), .fallback = "[jobs]", .min_items = 1,
	 .has_commas = true},
	{"mappings", &as_mapping,
	 "Topics whose own events become jobs, keyed by a name that you choose, which also names "
	 "their daily batches. See config/manual/mappings.md.",
	 LIST(struct settings, mapping, n_mapping), .is_named = true, .max_items = NAMED_MAX,
	 .rows = mapping_rows},
	{"options", &as_kafka_option,
	 "Additional librdkafka configuration properties. Set passwords in the environment.",
	 LIST(struct settings, kafka_option, n_kafka_option), .is_named = true,
	 .max_items = NAMED_MAX},
	{0},
};

static const struct field_row database_rows[] = {
	{"conninfo", &as_conninfo,
	 "PostgreSQL connection string, without a password. Omitted parameters are taken from "
	 "PGHOST, PGPASSFILE and the other libpq variables.",
	 SETTING(database_conninfo), .fallback = "dbname=draftmill user=draftmill_worker",
	 .may_be_empty = true},
	{"password_command", &as_string,
	 "Program and arguments to run, without a shell, before each connection. The first line of "
	 "its output is used as the password.",
	 LIST(struct settings, password_command, n_password_command), .min_items = 1,
	 .has_commas = true},
	{0},
};

static const struct field_row worker_rows[] = {
	{"max_in_flight", &as_integer,
	 "Maximum number of jobs in memory. Small batches may exceed it by one eighth. "
	 "Under `draftmill local`, the default is 32.",
	 SETTING(max_in_flight), .fallback = "2000", RANGE(1, 20000), .unit = "jobs"},
	{"lease_timeout_ms", &as_integer,
	 "A worker that misses its heartbeats for this long is considered dead.",
	 SETTING(lease_timeout_ms), .fallback = "10000", RANGE(1000, 600000), .unit = "ms"},
	{"drain_timeout_ms", &as_integer, "Maximum time to wait for calls in flight after SIGTERM.",
	 SETTING(drain_timeout_ms), .fallback = "30000", RANGE(0, DAY_MS), .unit = "ms"},
	{"state_dir", &as_path,
	 "Private directory in which a worker records the job that it ran when it crashed.",
	 SETTING(state_dir), .fallback = "~/.local/state/draftmill"},
	{0},
};

static const struct field_row smtp_rows[] = {
	{"url", &as_string,
	 "The relay, as smtp://HOST:PORT for STARTTLS or smtps://HOST:PORT for implicit TLS. The "
	 "default ports are 587 and 465.",
	 SETTING(smtp.url)},
	{"user", &as_string, "User name for the relay's login.",
	 SETTING(smtp.user)},
	{"password", &as_key_source,
	 "Source of that user's password. It is read again for each connection.",
	 SETTING(smtp.password)},
	{"tls", &as_bool,
	 "Whether the relay must offer TLS with a valid certificate. It can be false only without "
	 "a login, and defaults to false only for such a relay on localhost.",
	 SETTING(smtp.tls)},
	{"ca_file", &as_path, "File of CA certificates to trust instead of the system's.",
	 SETTING(smtp.ca_file)},
	{"helo_name", &as_string,
	 "Name that draftmill gives in EHLO. Defaults to the host's fully qualified name or, if it "
	 "has none, to its address, such as [192.0.2.1].",
	 SETTING(smtp.helo_name)},
	{"max_per_second", &as_decimal,
	 "Maximum rate of all senders together. There is no limit by default.",
	 SETTING(smtp.max_per_second), .scale = 1000, RANGE(1, 1000000000), .unit = "emails"},
	{"test_domains", &as_string,
	 "Domains that may get test copies. Defaults to that of the profile's `send.from`.",
	 LIST(struct settings, smtp.test_domain, smtp.n_test_domain), .has_commas = true,
	 .min_items = 1},
	{0},
};

static const struct field_row spend_rows[] = {
	{"daily_cap_usd", &as_cap,
	 "Maximum total spending of all workers per day.",
	 SETTING(daily_cap_micro_usd), .fallback = "100", .scale = ONE_USD,
	 RANGE(1, 1000000000 * ONE_USD), .unit = "USD"},
	{0},
};

static const struct field_row ui_rows[] = {
	{"operators", &as_string,
	 "Names of the users who may run batches and see all jobs. Everyone else only reviews.",
	 LIST(struct settings, ui_operator, n_ui_operator), .has_commas = true},
	{"operator_conninfo", &as_conninfo,
	 "Connection string with the operator's login, which only those users' requests use.",
	 SETTING(ui_operator_conninfo)},
	{0},
};

static const struct field_row reviews_rows[] = {
	{"cost_usd", &as_decimal,
	 "What one review costs you. Reports and `profile test` use it in their estimates.",
	 SETTING(review_cost_micro_usd), .fallback = "1.50", .scale = ONE_USD,
	 RANGE(0, 1000 * ONE_USD), .unit = "USD"},
	{0},
};

static const struct field_row metrics_rows[] = {
	{"listen", &as_address,
	 "Address on which a worker serves /metrics, /healthz and /readyz, without authentication. "
	 "An empty string disables these endpoints.",
	 SETTING(metrics_listen), .fallback = "127.0.0.1:9464", .may_be_empty = true},
	{0},
};

static const struct field_row log_rows[] = {
	{"level", &as_string, "Minimum severity of logged messages.",
	 SETTING(log_level), .fallback = "info", .choices = log_levels},
	{0},
};

static const struct field_row judge_rows[] = {
	{"model", &as_line,
	 "Model used by `draftmill judge`. Must be defined in `models`. If unset, it is the first "
	 "model of another family at a provider that all the judged jobs used.",
	 SETTING(judge_model)},
	{0},
};

static const struct field_row provider_rows[] = {
	{"base_url", &as_url,
	 "Base URL of the API. Defaults to the API's official endpoint or, for the provider "
	 "`openai`, to OPENAI_BASE_URL if that is set. An http:// URL sends prompts and the API "
	 "key unencrypted, so `check config` warns about it unless the host is localhost.",
	 PROVIDER(base_url)},
	{"key", &as_key_source,
	 "Source of the API key. A file is reread when it changes, and a command is rerun before "
	 "its token expires.",
	 PROVIDER(key)},
	{"batch_endpoint", &as_string,
	 "The `endpoint` that a provider batch names in the openai API. Defaults to "
	 "/v1/chat/completions.",
	 PROVIDER(batch_endpoint)},
	{"auth_header", &as_string,
	 "Header that carries the API key, such as \"api-key: {key}\". The default depends on the "
	 "API.",
	 PROVIDER(auth_header)},
	{"path", &as_string,
	 "Request path appended to base_url. May contain {model} and a query string. The default "
	 "depends on the API.",
	 PROVIDER(path)},
	{"headers", &as_string,
	 "Additional request headers, each as \"Name: value\". Do not put secrets here.",
	 LIST(struct provider, header, n_header), .min_items = 1, .has_commas = true},
	{"ca_file", &as_path, "File of CA certificates to trust instead of the system's.",
	 PROVIDER(ca_file)},
	{"client_cert", &as_path,
	 "PEM file containing the TLS client certificate and its private key.",
	 PROVIDER(client_cert)},
	{"proxy", &as_string,
	 "Proxy URL, as http://HOST:PORT. If unset, the environment variables https_proxy and "
	 "no_proxy apply. Requests to localhost never use a proxy.",
	 PROVIDER(proxy)},
	{"proxy_key", &as_key_source,
	 "Source of the proxy credentials, as USER:PASSWORD. Commands are not supported.",
	 PROVIDER(proxy_key)},
	{0},
};

const struct field_row settings_rows[] = {
	{"time_zone", &as_time_zone,
	 "Time zone in which days begin. It decides `today` in filters, formulas, prompts and "
	 "templates, and the days of the daily cap, daily batches and `export`. Reports and the "
	 "web UI stay in UTC. Give `submit` and all workers the same one. The worker that started "
	 "last sets it for the cap and for daily batches.",
	 SETTING(time_zone), .fallback = "UTC"},
	{"kafka", &as_map, "Kafka connection and topics.",
	 .rows = kafka_rows},
	{"database", &as_map, "PostgreSQL connection for the audit trail.",
	 .rows = database_rows},
	{"worker", &as_map, "Settings for each `draftmill worker` process.",
	 .rows = worker_rows},
	{"smtp", &as_map, "The SMTP relay of `draftmill send`. See config/manual/sending.md.",
	 .rows = smtp_rows},
	{"spend", &as_map, "Spending limits.",
	 .rows = spend_rows},
	{"retention_days", &as_integer,
	 "Age at which `draftmill prune` erases a job's drafts and variables. Nothing is erased "
	 "unless you run that command.",
	 SETTING(retention_days), RANGE(0, 36500), .unit = "days"},
	{"reviews", &as_map, "Human reviews.",
	 .rows = reviews_rows},
	{"ui", &as_map, "The web UI.",
	 .rows = ui_rows},
	{"metrics", &as_map, "Metrics and health endpoints.",
	 .rows = metrics_rows},
	{"log", &as_map, "Logging to standard error.",
	 .rows = log_rows},
	{"judge", &as_map, "Quality grading by an independent model.",
	 .rows = judge_rows},
	{"providers", &as_provider, "LLM API endpoints, keyed by a name that you choose.",
	 LIST(struct settings, provider, n_provider), .is_named = true, .max_items = NAMED_MAX,
	 .rows = provider_rows},
	{"models", &as_named_model,
	 "Models, keyed by a name that you choose. Profiles refer to these names.",
	 LIST(struct settings, model, n_model), .is_named = true, .max_items = NAMED_MAX,
	 .rows = model_rows},
	{0},
};
/* clang-format on */

/* ---- lookups ---- */

const struct topics *settings_topics(const struct settings *s)
{
	struct topics *topics = arena_alloc(s->arena, sizeof(*topics));

	*topics = (struct topics){.arena = s->arena,
				  .prefix = s->kafka_topic_prefix,
				  .job_topic = s->job_topic,
				  .n_job_topic = s->n_job_topic,
				  .mapped_topic = s->mapped_topic,
				  .n_mapped_topic = s->n_mapped_topic,
				  .brokers = s->kafka_brokers,
				  .group = s->kafka_group,
				  .option = s->kafka_option,
				  .n_option = s->n_kafka_option};
	return topics;
}

int settings_topic_rank(const struct settings *s, struct str topic)
{
	int rank = 0;

	while (rank < s->n_job_topic - 1 && !str_is(topic, s->job_topic[rank]))
		rank++;
	return rank;
}

const struct model *settings_model(const struct settings *s, struct str name)
{
	return str_row(name, s->model, s->n_model);
}

const struct model *settings_fallback(const struct settings *s, const struct model *named)
{
	const struct model *row = settings_model(s, named->name);

	return row && row->fallback.n ? settings_model(s, row->fallback) : nullptr;
}

bool settings_may_call(const struct settings *s, const struct model *named, const struct model *row)
{
	return str_eq(named->name, row->name) || settings_fallback(s, named) == row;
}

const struct provider *settings_provider(const struct settings *s, struct str name)
{
	return str_row(name, s->provider, s->n_provider);
}
