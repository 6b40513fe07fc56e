/*
 * config/settings_types.h - setting types in addition to those in base/field.h.
 */
#ifndef CONFIG_SETTINGS_TYPES_H
#define CONFIG_SETTINGS_TYPES_H

#include "base/field.h"

#define VARIABLE_PREFIX "DRAFTMILL_"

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

/* Returns the variable that sets @key: DRAFTMILL_KAFKA_TOPIC_PREFIX for kafka.topic_prefix. */
struct str settings_variable(struct arena *, struct str key);

/* Returns the key below kafka.options that @variable sets, or the absent string. */
struct str settings_option_key(struct arena *, struct str variable);

/* Returns where @key of @map was given, as "FILE:LINE", for errors that are detected later.
 * NULL: the key is absent, or its source has no name. */
const char *settings_location(struct arena *a, const struct node *map, const char *key);

#endif
