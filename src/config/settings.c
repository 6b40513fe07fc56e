/*
 * config/settings.c - defines the settings and loads them from the file, environment and flags.
 *
 * The file is parsed into a tree whose nodes record their source. Environment variables and then
 * flags override nodes. base/field.h reads the result, and finally the keys are cross-checked.
 * Model keys are defined in model.c, and special value types in settings_types.c.
 */
#include "config/settings.h"

#include "base/decimal.h"
#include "base/os/file.h"
#include "base/suggest.h"
#include "base/yaml.h"
#include "config/mapping.h"
#include "config/model.h"
#include "config/settings_types.h"
#include "loop/job.h"

#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

enum { NAMED_MAX = 200 }; /* providers, models, mappings or Kafka options */

static const char *const log_levels[] = {"debug", "info", "warn", "error", NULL};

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
	 "their daily batches. See config/mappings.md.",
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
	 "Maximum number of jobs in memory. Small batches may exceed it by one eighth.",
	 SETTING(max_in_flight), .fallback = "2000", RANGE(1, 20000), .unit = "jobs"},
	{"lease_timeout_ms", &as_integer,
	 "A worker that misses its heartbeats for this long is considered dead.",
	 SETTING(lease_timeout_ms), .fallback = "10000", RANGE(1000, 600000), .unit = "ms"},
	{"drain_timeout_ms", &as_integer, "Maximum time to wait for calls in flight after SIGTERM.",
	 SETTING(drain_timeout_ms), .fallback = "30000", RANGE(0, ONE_DAY_MS), .unit = "ms"},
	{"state_dir", &as_path, "Private directory for crash notes.",
	 SETTING(state_dir), .fallback = "~/.local/state/draftmill"},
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
	 "What one review costs you. `report` and the dashboard use it to compare the loop with "
	 "one-shot mode.",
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
	{"model", &as_line, "Model used by `draftmill judge`. Must be defined in `models`.",
	 SETTING(judge_model), .fallback = "drafting-anthropic"},
	{0},
};

static const struct field_row provider_rows[] = {
	{"base_url", &as_url,
	 "Base URL of the API. Must use https, except on localhost. Defaults to the API's official "
	 "endpoint or, for the provider `openai`, to OPENAI_BASE_URL if that is set.",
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
	 "Time zone in which days begin for the daily cap, daily batches and `export`. Reports and "
	 "the web UI stay in UTC. The worker that started last sets it for all workers.",
	 SETTING(time_zone), .fallback = "UTC"},
	{"kafka", &as_map, "Kafka connection and topics.",
	 .rows = kafka_rows},
	{"database", &as_map, "PostgreSQL connection for the audit trail.",
	 .rows = database_rows},
	{"worker", &as_map, "Settings for each `draftmill worker` process.",
	 .rows = worker_rows},
	{"spend", &as_map, "Spending limits.",
	 .rows = spend_rows},
	{"retention_days", &as_integer,
	 "Age at which `draftmill prune` erases a job's texts and variables. Nothing is erased "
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

/* ---- the file ---- */

static const char local_path[] = "config/draftmill.yaml";
static const char system_path[] = "/etc/draftmill/draftmill.yaml";
static const char installed_path[] = DRAFTMILL_DATADIR "/config/draftmill.yaml";

/* Returns the settings file of the source tree, for a program that runs from its build/. */
static const char *source_tree_path(struct arena *a)
{
	char program[PATH_MAX];

	if (!realpath("/proc/self/exe", program))
		return local_path;
	return file_path(a, dirname(dirname(program)), local_path);
}

/* Returns NULL if there is no file. */
static const char *find_file(struct arena *a, const char *path)
{
	const char *const defaults[] = {local_path, source_tree_path(a), system_path,
					installed_path};

	if (!path)
		path = getenv("DRAFTMILL_CONFIG");
	for (size_t i = 0; !path && i < sizeof(defaults) / sizeof(*defaults); i++)
		if (access(defaults[i], F_OK) == 0)
			path = defaults[i];
	return path;
}

/* Returns NULL if the user can add profiles to the settings' own directory. */
static const char *user_profiles_of(struct arena *a, const char *directory)
{
	const char *config_home = getenv("XDG_CONFIG_HOME");

	if (access(file_path(a, directory, "profiles"), W_OK) == 0 || errno == ENOENT)
		return NULL;
	if (!config_home || config_home[0] != '/')
		config_home = file_path(a, file_home(), ".config");
	return file_path(a, config_home, "draftmill/profiles");
}

const char *settings_profile_path(struct arena *a, const struct settings *s, struct str name)
{
	if (s->user_profiles &&
	    access(arena_printf(a, "%s/%.*s.yaml", s->user_profiles, STR_ARG(name)).p, F_OK) == 0)
		return arena_printf(a, "%s/%.*s", s->user_profiles, STR_ARG(name)).p;
	return arena_printf(a, "%s/profiles/%.*s", s->directory, STR_ARG(name)).p;
}

/* Returns the file's directory or, if there is no file, the default parent of profiles/. */
static const char *folder_of(struct arena *a, const char *path)
{
	if (!path)
		path = access("config", F_OK) == 0 ? local_path : installed_path;
	const char *slash = strrchr(path, '/');
	return slash ? arena_str(a, (struct str){path, (size_t)(slash - path)}).p : ".";
}

struct node *settings_read_yaml(struct arena *a, const char *path, struct diagnostics *errors)
{
	struct node_source *source = arena_alloc(a, sizeof(*source));
	struct node *root;
	struct str text;
	struct err err;

	*source = (struct node_source){.name = path, .folder = folder_of(a, path)};
	if (file_read(a, path, &text, &err) == ST_OK &&
	    yaml_read(a, source, text, &root, &err) == ST_OK)
		return root;
	diagnostics_add(errors, NULL, "%s", err.text);
	return NULL;
}

/* ---- variables and flags ---- */

/* The search for the key that a variable sets. */
struct search {
	struct arena *a;
	const struct node *root;
	struct suggest variable;
	struct str key; /* absent if no key matches */
	const struct field_row *row;
};

static void try_key(struct search *s, struct str key, const struct field_row *row)
{
	const struct str variable = settings_variable(s->a, key);

	suggest_offer(&s->variable, variable);
	if (str_eq(variable, s->variable.wanted)) {
		s->key = key;
		s->row = row;
	}
}

/* A row below `providers` or `models` expands to one key per name in the tree. */
static void try_row(void *owner, const char *key, const struct field_row *row)
{
	struct search *s = owner;
	struct str rest = str_c(key), section;

	if (row->rows || row->is_named || str_has(rest, "[]"))
		return;
	(void)str_part(&rest, ".NAME.", &section);
	if (!rest.p) {
		try_key(s, arena_str(s->a, section), row);
		return;
	}
	const struct node *names = node_get(s->root, section);
	for (const struct node *name = names ? names->child : NULL; name; name = name->next)
		try_key(s,
			arena_printf(s->a, "%.*s.%.*s.%s", STR_ARG(section), STR_ARG(name->key),
				     rest.p),
			row);
}

static struct search search_key(struct arena *a, const struct node *root, struct str variable)
{
	struct search s = {.a = a, .root = root, .variable = {.wanted = variable}};

	field_walk(settings_rows, "", try_row, &s);
	return s;
}

/* A value that is overridden must still be valid. Otherwise a password could stay in the file. */
static void check_overridden(struct field_reader *r, const struct field_row *row,
			     const struct node *node)
{
	static const struct field_row option = {"options", &as_kafka_option, .offset = 0};
	union {
		struct settings settings;
		struct provider provider;
		struct model model;
	} unused;

	if (!row && str_is(node->parent->key, option.key))
		row = &option;
	if (row)
		field_read_value(r, row, node, &unused);
}

/* Sets a key such as "worker.max_in_flight". It splits the key at two dots at most, because the
 * names below kafka.options have dots of their own. */
static void set_key(struct field_reader *r, struct node *root, struct str key, const char *value,
		    struct node_source from)
{
	enum { DOTS_MAX = 2 };
	struct arena *a = r->a;
	const struct field_row *row = search_key(a, root, settings_variable(a, key)).row;
	struct node_source *source = arena_alloc(a, sizeof(*source));
	struct node *map = root;
	struct str section;

	/* An accidentally empty variable must not remove a value set in the file. */
	if (!*value && row && !row->fallback && !row->required)
		return;
	*source = from;
	key = arena_str(a, key);
	for (int i = 0; i < DOTS_MAX && str_has(key, ".") && str_part(&key, ".", &section); i++) {
		const struct node *given = node_get(map, section);

		if (given && given->kind != NODE_MAP && given->kind != NODE_NULL)
			field_reject(r, given, NULL,
				     "it is not a map, so %s cannot set a key in it; "
				     "change one of them",
				     source->name);
		node_merge(a, map, arena_str(a, section),
			   &(struct node){.kind = NODE_MAP, .source = source});
		map = node_get(map, section);
	}
	const struct node *old = node_get(map, key);
	if (old && (old->text.n > 0 || old->child))
		check_overridden(r, row, old);
	node_merge(a, map, key,
		   &(struct node){.kind = NODE_WORD, .text = str_c(value), .source = source});
}

static void read_environment(struct field_reader *r, struct node *root)
{
	struct arena *a = r->a;
	const struct node *openai = node_get(node_get(root, STR_OF("providers")), STR_OF("openai"));
	const char *openai_url = getenv("OPENAI_BASE_URL");

	if (openai && openai_url && !node_get(openai, STR_OF("base_url")))
		set_key(r, root, STR_OF("providers.openai.base_url"), openai_url,
			(struct node_source){.name = "environment variable OPENAI_BASE_URL"});

	for (char **entry = environ; *entry; entry++) {
		struct str value = str_c(*entry), variable;

		if (!str_part(&value, "=", &variable) || !value.p ||
		    !str_starts(variable, VARIABLE_PREFIX) ||
		    str_is(variable, "DRAFTMILL_CONFIG") ||
		    str_starts(variable, "DRAFTMILL_FAILPOINT"))
			continue;
		const char *location =
			arena_printf(a, "environment variable %.*s", STR_ARG(variable)).p;
		const struct search found = search_key(a, root, variable);
		const struct str key = found.key.p ? found.key : settings_option_key(a, variable);

		if (key.p)
			set_key(r, root, key, value.p,
				(struct node_source){.name = location, .is_private = true});
		else if (found.variable.best.p)
			diagnostics_add(r->errors, location, "unknown; did you mean %s",
					found.variable.best.p);
		else
			diagnostics_add(r->errors, location, "unknown; unset it");
	}
}

/* ---- cross-key validation ---- */

static void check_model(struct field_reader *r, const struct settings *s, const struct model *model,
			const struct node *node)
{
	const struct model *fallback = settings_model(s, model->fallback);
	struct suggest meant = {.wanted = model->provider};

	if (model->fallback.p && model->tier != TIER_FLEX)
		field_reject(r, node, "fallback",
			     "only a model with `tier: flex` falls back; leave it out");
	else if (model->fallback.p && (!fallback || fallback->tier != TIER_STANDARD))
		field_reject(r, node, "fallback", "expected a model whose tier is standard");

	if (model->batch_id.p && !model->batch_api)
		field_reject(r, node, "batch_id", "has no effect without `batch_api: true`");

	if (!model->provider.n || settings_provider(s, model->provider))
		return;
	for (int i = 0; i < s->n_provider; i++)
		suggest_offer(&meant, s->provider[i].name);
	field_reject(r, node, "provider", "there is no provider \"%.*s\"; %s%.*s",
		     STR_ARG(model->provider),
		     meant.best.p ? "did you mean " : "name one of `providers`",
		     STR_ARG(meant.best));
}

/* The default model may be undefined, because only `draftmill judge` needs it. */
static void check_judge(struct field_reader *r, const struct settings *s, const struct node *root)
{
	struct suggest meant = {.wanted = s->judge_model};

	if (!s->judge_model.n || str_is(s->judge_model, judge_rows[0].fallback) ||
	    settings_model(s, s->judge_model))
		return;
	for (int i = 0; i < s->n_model; i++)
		suggest_offer(&meant, s->model[i].name);
	field_reject(r, root, "judge.model", "there is no model \"%.*s\"; %s%.*s",
		     STR_ARG(s->judge_model),
		     meant.best.p ? "did you mean " : "name one of `models`", STR_ARG(meant.best));
}

static void check_topic_name(struct field_reader *r, const struct node *root, const char *key,
			     const char *name)
{
	static const char legal[] =
		"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";

	if (name[strspn(name, legal)])
		field_reject(r, root, key, "invalid topic name; use only a-z A-Z 0-9 . _ -");
}

/* A worker that consumed its own dead letters would dead-letter them again, forever. */
static void check_topics(struct field_reader *r, const struct settings *s, const struct node *root)
{
	int n_topic;
	const struct topic_need *topic = topics_needed(settings_topics(s), &n_topic);

	/* The job topics come first, and the decisions topic comes last. */
	for (int i = 0; i < s->n_job_topic; i++) {
		const char *why = "is written by the workers themselves; leave it out, and send "
				  "what is to be read again to a topic of jobs";
		int same = i + 1;

		while (same < n_topic &&
		       (topic[same].is_mapped || strcmp(topic[i].name, topic[same].name) != 0))
			same++;
		if (same < s->n_job_topic)
			why = "is listed twice; remove one";
		else if (same == n_topic - 1)
			why = "is the topic of decisions; leave it out";
		if (same < n_topic)
			field_reject(r, root, "kafka.job_topics", "%s %s", topic[i].name, why);
	}
}

/* Two mappings with one source would take each other's ids for duplicates. */
static void check_mapping(struct field_reader *r, const struct settings *s,
			  const struct mapping *mapping, const struct node *node)
{
	int n_own;
	const struct topic_need *topic = topics_needed(settings_topics(s), &n_own);

	check_topic_name(r, node, "topic", mapping->topic);
	for (int i = 0; i < n_own; i++)
		if (!topic[i].is_mapped && strcmp(topic[i].name, mapping->topic) == 0)
			field_reject(r, node, "topic",
				     "%s is one of draftmill's own topics; name the topic of your "
				     "events",
				     mapping->topic);
	for (const struct mapping *other = s->mapping; other < mapping; other++) {
		if (strcmp(other->topic, mapping->topic) == 0)
			field_reject(r, node, "topic",
				     "the mapping %s reads it too; a topic can have only one",
				     other->name.p);
		if (str_eq(other->source, mapping->source))
			field_reject(
				r, node, "source",
				"the mapping %s has it too, so their ids would collide; choose "
				"another",
				other->name.p);
	}
}

bool settings_read(struct arena *a, const char *path, const struct flag *flag, int n_flag,
		   struct settings *out, struct diagnostics *errors)
{
	struct field_reader r = {.a = a, .errors = errors};
	const int n_before = errors->n;

	path = find_file(a, path);
	*out = (struct settings){.arena = a,
				 .path = path,
				 .retention_days = -1,
				 .directory = folder_of(a, path),
				 .modified_ms = path ? file_modified_ms(path) : 0};
	out->user_profiles = user_profiles_of(a, out->directory);
	struct node *root =
		path ? settings_read_yaml(a, path, errors) : node_new(a, NODE_MAP, str_c(NULL));
	if (!root)
		return false;
	if (root->kind != NODE_MAP)
		return field_reject(&r, root, NULL, "expected a map with keys such as `kafka:`");
	read_environment(&r, root);
	for (int i = 0; i < n_flag; i++)
		set_key(&r, root, str_c(flag[i].key), flag[i].value,
			(struct node_source){.name = arena_printf(a, "flag --%s", flag[i].key).p});

	field_read(&r, settings_rows, root, out);
	for (int i = 0; i < out->n_model; i++)
		check_model(&r, out, &out->model[i],
			    node_item(node_get(root, STR_OF("models")), i));
	if (errors->n > n_before)
		return false;

	check_judge(&r, out, root);
	check_topic_name(&r, root, "kafka.topic_prefix", out->kafka_topic_prefix);
	const char **topic = arena_array(a, const char *, out->n_job_topic + out->n_mapping);
	for (int i = 0; i < out->n_job_topic; i++) {
		check_topic_name(&r, root, "kafka.job_topics", out->job_topic[i]);
		topic[i] = arena_printf(a, "%s%s", out->kafka_topic_prefix, out->job_topic[i]).p;
	}
	for (int i = 0; i < out->n_mapping; i++)
		topic[out->n_job_topic + i] = out->mapping[i].topic;
	out->job_topic = topic;
	out->mapped_topic = topic + out->n_job_topic;
	check_topics(&r, out, root);
	const struct node *mappings = node_get(node_get(root, STR_OF("kafka")), STR_OF("mappings"));
	for (int i = 0; i < out->n_mapping; i++)
		check_mapping(&r, out, &out->mapping[i], node_item(mappings, i));
	return errors->n == n_before;
}

/* ---- lookups ---- */

const struct topics *settings_topics(const struct settings *s)
{
	struct topics *topics = arena_alloc(s->arena, sizeof(*topics));

	*topics = (struct topics){.arena = s->arena,
				  .prefix = s->kafka_topic_prefix,
				  .job_topic = s->job_topic,
				  .n_job_topic = s->n_job_topic,
				  .mapped_topic = s->mapped_topic,
				  .n_mapped_topic = s->n_mapping,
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

const struct mapping *settings_mapping(const struct settings *s, struct str topic)
{
	for (int i = 0; i < s->n_mapping; i++)
		if (str_is(topic, s->mapping[i].topic))
			return &s->mapping[i];
	return NULL;
}

/* Whether @batch is NAME-YYYY-MM-DD or NAME-YYYY-MM-DD.N; see sql/routines/daily_batches.sql. */
static bool is_daily_batch(const struct mapping *mapping, struct str batch)
{
	static const char form[] = "-0000-00-00.";
	const size_t n_date = strlen(form) - 1;

	if (batch.n < mapping->name.n + n_date || !str_starts(batch, mapping->name.p))
		return false;
	for (size_t i = 0; i < batch.n - mapping->name.n; i++) {
		const char c = batch.p[mapping->name.n + i], wanted = i <= n_date ? form[i] : '0';

		if (wanted == '0' ? c < '0' || c > '9' : c != wanted)
			return false;
	}
	return true;
}

bool settings_reserve(const struct settings *s, const struct job *job, struct err *err)
{
	for (int i = 0; i < s->n_mapping && !job->replaces; i++) {
		const struct mapping *mapping = &s->mapping[i];
		const char *member = str_eq(job->source, mapping->source)  ? "source"
				     : is_daily_batch(mapping, job->batch) ? "batch"
									   : NULL;

		if (member)
			return ERR_SET(err, true,
				       "%s: is reserved for the events of topic %s "
				       "(kafka.mappings.%s); choose another",
				       member, mapping->topic, mapping->name.p);
	}
	return false;
}

const struct model *settings_model(const struct settings *s, struct str name)
{
	return str_row(name, s->model, s->n_model);
}

const struct model *settings_fallback(const struct settings *s, const struct model *named)
{
	const struct model *row = settings_model(s, named->name);

	return row && row->fallback.n ? settings_model(s, row->fallback) : NULL;
}

bool settings_may_call(const struct settings *s, const struct model *named, const struct model *row)
{
	return str_eq(named->name, row->name) || settings_fallback(s, named) == row;
}

const struct provider *settings_provider(const struct settings *s, struct str name)
{
	return str_row(name, s->provider, s->n_provider);
}
