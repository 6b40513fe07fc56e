/*
 * config/settings.h - the configuration of a process. One table (settings_table.c) gives every key its type, default, unit and text; the sample
 * file, the README and --help are checked against it. Sources, strongest first: flag --a.b=V, environment DRAFTMILL_A_B, file, default.
 *
 * Besides the table's scalar keys there are three open sections: `providers.NAME`, `models.NAME` (capability and price rows) and
 * `kafka.options` (any librdkafka property). Secrets never stand in the file: a provider names where its key comes from.
 *
 * Beside the file stand the folders profiles/, prompts/ and tools/.
 */
#ifndef CONFIG_SETTINGS_H
#define CONFIG_SETTINGS_H

#include "base/fault.h"
#include "base/yaml.h"
#include "kafka/consumer.h"
#include "kafka/topics.h"
#include "loop/profile.h"
#include "model/provider.h"

struct settings {
	struct arena *arena;
	const char *path;      /* of the file; NULL: defaults alone */
	const char *directory; /* of the file: relative paths in it start there */
	int64_t modified_ms;   /* of the file when it was read, Unix time */

	const char *kafka_brokers, *kafka_group, *kafka_topic_prefix;
	const char *const *job_topic; /* full names, prefix put before them */
	int n_job_topic;
	const struct kafka_option *kafka_option;
	int n_kafka_option;

	const char *database_conninfo;
	const char *const *password_command; /* NULL at its end; NULL: none */
	int n_password_command;

	int64_t in_flight; /* jobs in memory */
	int64_t lease_ms, drain_ms;
	int64_t day_micro_usd;	/* the fleet's cap; 0: none */
	const char *state_dir;	/* for crash notes */
	const char *web_listen; /* IP:PORT; NULL: off */
	const char *log_level;
	struct str judge_model; /* the name of a row; `judge` checks it */

	const struct provider *provider;
	int n_provider;
	const struct model *model;
	int n_model;
};

struct flag { /* of the command line: --a.b=V or --a.b V */
	const char *key, *value;
};

/* Reads file, environment and flags; everything lives in @a. False: there are faults, and *out is good for its path alone; unknown
 * keys come with a suggestion. @path NULL: DRAFTMILL_CONFIG, else config/draftmill.yaml here,
 * in /etc/draftmill or as installed, else none.
 * The environment sets keys of providers and models that the file or a flag names. */
bool settings_read(struct arena *a, const char *path, const struct flag *flag, int n_flag,
		   struct settings *out, struct faults *) MUST_CHECK;

/* One line of documentation a key: for --help, the README and the sample file. NULL past the end. @fallback NULL: it must be given;
 * "": there is none, it may be left out. @unit "": none. */
struct setting_doc {
	const char *key, *type, *fallback, *unit, *text;
};
const struct setting_doc *setting_doc_at(int i);

/* Returns what kafka/topics.h needs of the settings. It lives in their arena. */
const struct topics *settings_topics(const struct settings *);
/* The topic's place among the job topics, from 0. An unknown one counts as the last. */
int settings_topic_rank(const struct settings *, struct str topic);

const struct model *settings_model(const struct settings *, struct str name); /* NULL: none */
/* The fallback of the row that a profile names; NULL: it has none. */
const struct model *settings_fallback(const struct settings *, const struct model *named);
/* Whether @row is that row or its fallback. */
bool settings_may_ask(const struct settings *, const struct model *named, const struct model *row);
const struct provider *settings_provider(const struct settings *, struct str name); /* NULL: none */

#endif
