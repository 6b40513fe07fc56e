/*
 * config/settings.h - the settings of a process. They are read once, at its start.
 *
 * The table in settings.c gives each key its type, default and sentence. The sources are, from the
 * strongest: the flag --a.b, the variable DRAFTMILL_A_B, the file, the default. The file holds no
 * secret; it says where each one comes from. The folders profiles/, prompts/ and tools/ lie
 * beside it.
 */
#ifndef CONFIG_SETTINGS_H
#define CONFIG_SETTINGS_H

#include "base/field.h"
#include "kafka/consumer.h"
#include "kafka/topics.h"
#include "llm/provider.h"
#include "loop/profile.h"

struct settings {
	struct arena *arena;
	const char *path;      /* of the file; NULL: there is none */
	const char *directory; /* of the file */
	int64_t modified_ms;   /* when the file was last changed, in Unix time */

	/* The rows of settings.c describe the other members. */
	const char *kafka_brokers, *kafka_group, *kafka_topic_prefix;
	const char *const *job_topic; /* with the prefix */
	int n_job_topic;
	const struct kafka_option *kafka_option;
	int n_kafka_option;

	const char *database_conninfo;
	const char *const *password_command; /* it ends with NULL; NULL: there is none */
	int n_password_command;

	int64_t max_in_flight, lease_timeout_ms, drain_timeout_ms;
	const char *state_dir;
	int64_t daily_cap_micro_usd; /* 0: no cap */
	const char *metrics_listen;  /* NULL: off */
	const char *log_level;
	struct str judge_model;

	const struct provider *provider;
	int n_provider;
	const struct model *model;
	int n_model;
};

extern const struct field_row settings_rows[];

/* An option of the command line: --KEY=VALUE or --KEY VALUE. */
struct flag {
	const char *key, *value;
};

/*
 * Reads the file, the environment and the flags into @a. If @path is NULL, the file is
 * DRAFTMILL_CONFIG, config/draftmill.yaml, the one in /etc/draftmill, or the installed one.
 * A variable can set keys only of the providers and models that the file names.
 * Returns false if it has added errors. Then only `path` is valid in *out.
 */
bool settings_read(struct arena *a, const char *path, const struct flag *flag, int n_flag,
		   struct settings *out, struct diagnostics *) MUST_CHECK;

/* Reads any YAML file of the configuration into @a. It borrows @path. NULL: it added an error. */
struct node *settings_read_yaml(struct arena *a, const char *path, struct diagnostics *);

/* Returns what kafka/topics.h needs of the settings. It lives in their arena. */
const struct topics *settings_topics(const struct settings *);

/* Returns the topic's place among the job topics, from 0. An unknown one counts as the last. */
int settings_topic_rank(const struct settings *, struct str topic);

/* These three return NULL if there is none. @named is a model of a profile. */
const struct provider *settings_provider(const struct settings *, struct str name);
const struct model *settings_model(const struct settings *, struct str name);
const struct model *settings_fallback(const struct settings *, const struct model *named);

/* Whether @model is the settings' model of that name, or its fallback. */
bool settings_may_call(const struct settings *, const struct model *named,
		       const struct model *model);

#endif
