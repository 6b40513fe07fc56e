/*
 * io/config/settings.h - process settings, read once at startup.
 *
 * The table in settings.c defines each key's type, default and description. The order of precedence
 * is the flag --a.b, the environment variable DRAFTMILL_A_B, the file, and the default. The file
 * contains references to secrets, never their values. Its directory also contains profiles/, and
 * may contain prompts/ and tools/.
 */
#ifndef CONFIG_SETTINGS_H
#define CONFIG_SETTINGS_H

#include "base/schema/field.h"
#include "core/job/profile.h"
#include "io/kafka/consumer.h"
#include "io/kafka/topics.h"
#include "io/llm/provider.h"
#include "mapping/mapping.h"

#define SETTINGS_PROJECT "draftmill.yaml"	 /* in a project's directory */
#define SETTINGS_SHIPPED "config/draftmill.yaml" /* in settings_data_directory() */

struct job;

/* Where kafka.brokers and database.conninfo come from. */
enum servers {
	SERVERS_DEFAULT, /* neither is set */
	SERVERS_NAMED,	 /* the file, the environment or a flag sets at least one of them */
	SERVERS_LOCAL,	 /* neither is set, but `draftmill local` has run in local_directory */
};

/* The relay of `draftmill send`. */
struct smtp_settings {
	const char *url;  /* smtp://HOST[:PORT] or smtps://HOST[:PORT]; NULL: no relay is set */
	const char *user; /* NULL: no login */
	struct key_source password;
	const char *ca_file;	  /* NULL: the system's certificates */
	const char *helo_name;	  /* in ASCII; NULL: the host's own */
	bool tls;		  /* always true with a login */
	int64_t max_per_second;	  /* in thousandths, for all senders together; 0: no limit */
	const char **test_domain; /* in ASCII; none: that of each email's sender */
	int n_test_domain;
	bool is_forbidden; /* because the models are simulated */
};

struct settings {
	struct arena *arena;
	const char *path;      /* of the file; NULL: there is none */
	const char *directory; /* of the file */
	/* The user's own profiles in ~/.config, if profiles/ is read-only; otherwise NULL. */
	const char *user_profiles;
	int64_t modified_ms; /* when the file was last changed, in Unix time */
	bool is_project;     /* the file was found in the working directory */
	enum servers servers;
	/* Where `draftmill local` keeps .draftmill/: next to a project's or a named file, and
	 * otherwise in the working directory. */
	const char *local_directory;
	/* The simulator that stands in for all providers; NULL: the models are real. It is not a
	 * setting. Only scripts/local/services.sh sets it, for a database that sends no emails. */
	const char *simulator_url;

	/* The rows of settings.c describe the other members. */
	const char *kafka_brokers, *kafka_group, *kafka_topic_prefix;
	/* The n_job_topic job topics with the prefix, followed by the mapped topics, each once. */
	const char *const *job_topic;
	const char *const *mapped_topic; /* the second part of that array */
	int n_job_topic, n_mapped_topic;
	const struct mapping *mapping;
	int n_mapping;
	const struct kafka_option *kafka_option;
	int n_kafka_option;
	const char *const *token_command; /* NULL-terminated; NULL if unset */
	int n_token_command;

	const char *database_conninfo;
	const char *const *password_command; /* NULL-terminated; NULL if unset */
	int n_password_command;

	struct smtp_settings smtp;

	int64_t max_in_flight, lease_timeout_ms, drain_timeout_ms;
	const char *state_dir;
	const char *time_zone;	     /* a name that zone_find() knows */
	int64_t daily_cap_micro_usd; /* 0: no cap */
	int64_t review_cost_micro_usd;
	int64_t retention_days; /* -1: not set */

	const char *ui_operator_conninfo; /* may be NULL */
	const char **ui_operator;
	int n_ui_operator;
	const char *metrics_listen; /* NULL: off */
	const char *log_level;
	struct str judge_model;

	const struct provider *provider;
	int n_provider;
	const struct model *model;
	int n_model;
};

extern const struct field_row settings_rows[];

/* A command-line option: --KEY=VALUE or --KEY VALUE. */
struct flag {
	const char *key, *value;
};

/* As the path for settings_read(), selects the shipped file. */
extern const char settings_shipped[];

/*
 * Reads the file, the environment and the flags into @a. If @path is NULL, the file is
 * DRAFTMILL_CONFIG, draftmill.yaml in the working directory, config/draftmill.yaml in the program's
 * source tree, the one in /etc/draftmill, or the installed one. A file that the user has not named
 * must pass file_read_trusted().
 * Environment variables can only configure providers and models that the file defines.
 * Returns false after reporting errors, in which case only `path` is valid in *out.
 */
[[nodiscard]] bool settings_read(struct arena *a, const char *path, const struct flag *flag,
				 int n_flag, struct settings *out, struct diagnostics *);

/* Returns the absolute path of the directory that contains the shipped config/: the top of the
 * source tree for a program that runs from its build/, and otherwise PREFIX/share/draftmill. */
const char *settings_data_directory(struct arena *a);

/* Returns the path of @name, such as "tools", next to the settings file or, if it exists only
 * there, in the shipped config/. */
const char *settings_own_or_shipped(struct arena *a, const struct settings *, const char *name);

/* Returns the path of a profile without ".yaml", which is also the directory of its sample jobs and
 * its critic test. A profile in user_profiles hides one of the same name in profiles/. */
const char *settings_profile_path(struct arena *a, const struct settings *, struct str name);

/* Returns the path of a file that a profile names, or NULL unless @name is a file with @suffix next
 * to the profiles or in a folder among them. Only those are watched for changes. */
const char *settings_profile_file(struct arena *a, const struct settings *, struct str name,
				  const char *suffix);

/* Parses a YAML configuration file into @a, borrowing @path. Returns NULL on error. */
struct node *settings_read_yaml(struct arena *a, const char *path, struct diagnostics *);

/* Returns the configuration for kafka/topics.h, allocated in the settings' arena. */
const struct topics *settings_topics(const struct settings *);

/* Returns the topic's zero-based index among the job topics. An unknown topic ranks last. */
int settings_topic_rank(const struct settings *, struct str topic);

/* Returns the mapping of which @batch is a daily batch, or NULL. */
const struct mapping *settings_batch_mapping(const struct settings *, struct str batch);
/* Whether the job claims the source or a daily batch of a mapping, which a job on a job topic may
 * not do. If so, *err says which. */
bool settings_reserve(const struct settings *, const struct job *, struct err *err);

/* These three return NULL if there is none. @named is a model of a profile. */
const struct provider *settings_provider(const struct settings *, struct str name);
const struct model *settings_model(const struct settings *, struct str name);
const struct model *settings_fallback(const struct settings *, const struct model *named);

/* Whether @model is the settings' model of that name, or its fallback. */
bool settings_may_call(const struct settings *, const struct model *named,
		       const struct model *model);

#endif
