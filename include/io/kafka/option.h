/*
 * io/kafka/option.h - checks the librdkafka properties in kafka.options, and suggests fixes for
 * librdkafka's errors. The names are those of librdkafka's CONFIGURATION.md.
 */
#ifndef KAFKA_OPTION_H
#define KAFKA_OPTION_H

#include "base/core/arena.h"
#include "base/core/err.h"

/* Any property, except those that draftmill must set itself. */
struct kafka_option {
	const char *key, *value;
};

/* Returns ST_INVALID if draftmill reserves the property, if librdkafka rejects the property or its
 * value, or if it triggers a fatal bug in the linked librdkafka. */
enum status kafka_option_check(const struct kafka_option *, struct err *err);

/* Whether the property's value is a password or private key. These must be kept out of command
 * lines and files that others can read. */
bool kafka_option_is_secret(const char *key);

/* Makes all clients of the process log in with the SASL/OAUTHBEARER tokens that @argv prints. It is
 * borrowed and ends with NULL; NULL means no command. Call this before opening a client. Opening
 * the first one then waits for the command, and returns ST_DOWN if it fails. */
void kafka_token_command(const char *const *argv);

/* Returns the names of all properties, in @a. */
const char *const *kafka_option_names(struct arena *a, int *n);

/* A known bug of librdkafka that an option triggers. */
struct kafka_bug {
	const char *key, *part; /* the option, and a substring of its value */
	int fixed_in;		/* version, as 0xMMmmrrff */
	bool is_fatal;		/* false: only some brokers trigger it */
	const char *text, *fix;
};

/* Returns the bug that the option triggers in librdkafka @version, or NULL. */
const struct kafka_bug *kafka_bug_of(const struct kafka_option *, int version);
/* Returns whether the option triggers a bug of the linked librdkafka, and describes it in @out. */
bool kafka_option_bug(const struct kafka_option *, struct err *out);

/* For a record that was not confirmed in time. librdkafka silently retries while a topic has too
 * few in-sync replicas, so that looks like an outage. */
#define KAFKA_UNCONFIRMED_HINT                                                                     \
	"check that the brokers are up and that the topic has enough replicas in sync for its "    \
	"min.insync.replicas"

/* Returns a hint for a librdkafka error message about authentication, TLS, addresses, ACLs,
 * replicas or message size, or "" if there is none. */
const char *kafka_error_hint(const char *text);

#endif
