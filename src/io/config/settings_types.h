/*
 * io/config/settings_types.h - the special types of settings, and the steps that read the settings.
 */
#ifndef CONFIG_SETTINGS_TYPES_H
#define CONFIG_SETTINGS_TYPES_H

#include "io/config/settings.h"

#define KAFKA_OPTIONS "kafka.options."

/* ---- settings_types.c ---- */

extern const struct field_type as_path;		/* const char *, relative to its file */
extern const struct field_type as_url;		/* const char *, without a trailing slash */
extern const struct field_type as_address;	/* const char *; NULL for "" */
extern const struct field_type as_time_zone;	/* const char * */
extern const struct field_type as_cap;		/* int64_t, like as_decimal; 0 for "off" */
extern const struct field_type as_conninfo;	/* const char * */
extern const struct field_type as_key_source;	/* struct key_source */
extern const struct field_type as_kafka_option; /* struct kafka_option */
extern const struct field_type as_provider;	/* struct provider */
extern const struct field_type as_named_model;	/* struct model */

/* Reads the key of @node as the name of a provider, a model or a mapping. */
bool settings_read_name(struct field_reader *, const struct node *node, struct str *name);

/* Returns where @key of @map was given, as "FILE:LINE", for errors that are detected later.
 * NULL: the key is absent, or its source has no name. */
const char *settings_location(struct arena *a, const struct node *map, const char *key);

/* ---- settings_override.c ---- */

#define SIMULATOR_VARIABLE "DRAFTMILL_SIMULATOR" /* has settings.simulator_url */

/* Applies the environment variables and then the flags to the file's tree. May report errors. */
void settings_override(struct field_reader *, struct node *root, const struct flag *, int n_flag);

/* Unless the tree names a server, applies the variables that `draftmill local` has written below
 * local_directory. It is all or nothing, so that no command mixes a local server with another one.
 * May set simulator_url. */
enum servers settings_use_local_servers(struct field_reader *, struct node *root,
					struct settings *);

/* Points all providers at the simulator, without their keys, and says so in each model's ID. */
void settings_simulate(struct arena *, struct node *root, const char *url);

/* Returns the variable that sets @key: DRAFTMILL_KAFKA_TOPIC_PREFIX for kafka.topic_prefix. */
struct str settings_variable(struct arena *, struct str key);

/* ---- settings_rules.c: these report errors across keys ---- */

/* Accepts settings in which other keys were invalid. */
void settings_check_models(struct field_reader *, const struct node *root, const struct settings *);
/* Sets the members of each model that follow from its provider. */
void settings_complete_models(struct settings *);
/* Checks the judge, the topics and the mappings of settings that are otherwise valid. */
void settings_check_rules(struct field_reader *, const struct node *root, const struct settings *);
/* Also fills in the relay's default port and `tls`. */
void settings_complete_smtp(struct field_reader *, const struct node *root, struct smtp_settings *);

#endif
