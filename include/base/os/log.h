/*
 * base/os/log.h - writes each log event as one line of JSON to stderr.
 *
 *	log_info("worker_started", L_INT("worker_id", id));
 *	{"at":"2026-11-30T12:00:00.123Z","level":"info","event":"worker_started","worker_id":7}
 *
 * Values are truncated to 512 bytes. A line that cannot be written immediately is dropped, so
 * logging never blocks. Logging is thread-safe. Never log a prompt, a draft or a secret.
 */
#ifndef BASE_OS_LOG_H
#define BASE_OS_LOG_H

#include "base/core/str.h"

enum log_level { LOG_DEBUG, LOG_INFO, LOG_WARN, LOG_ERROR };

struct log_field {
	const char *key;
	enum { LOG_STRING, LOG_OPTIONAL, LOG_INTEGER, LOG_MICRO_USD } type;
	struct str text;
	int64_t number;
};

/* Build a field from a C string, a struct str, or an integer. */
#define L_STR(k, c) (struct log_field){(k), LOG_STRING, str_c(c), 0}
#define L_STRN(k, s) (struct log_field){(k), LOG_STRING, (s), 0}
#define L_INT(k, n)                                                                                \
	(struct log_field)                                                                         \
	{                                                                                          \
		(k), LOG_INTEGER, {nullptr, 0}, (n)                                                \
	}
/* A struct str that is left out if it is absent. */
#define L_OPTIONAL(k, s) ((struct log_field){(k), LOG_OPTIONAL, (s), 0})
/* An amount in micro-USD, which is logged in dollars. */
#define L_USD(k, n)                                                                                \
	(struct log_field)                                                                         \
	{                                                                                          \
		(k), LOG_MICRO_USD, {nullptr, 0}, (n)                                              \
	}

/* Lines below @level are not written. The default is LOG_INFO. */
void log_set_level(enum log_level level);
bool log_level_read(struct str name, enum log_level *out); /* debug info warn error */

void log_write(enum log_level, const char *event, const struct log_field *field, size_t n_field);

/* The recent warnings of something that retries. Zero it to forget them. Not thread-safe. */
enum { LOG_HISTORY_LINES = 32 };
struct log_history {
	struct logged_line {
		uint64_t hash;
		int64_t quiet_until_mono_ms;
	} line[LOG_HISTORY_LINES];
};
void log_write_if_new(struct log_history *, const char *event, const struct log_field *field,
		      size_t n_field);

/* Writes a complete line, with its newline. Only this function is safe in a signal handler. */
void log_write_line(struct str line);

/* C has no empty arrays, so LOG_AT puts a dummy field first and skips it. */
#define LOG_FIELDS(...)                                                                            \
	(const struct log_field[])                                                                 \
	{                                                                                          \
		__VA_ARGS__                                                                        \
	}
#define LOG_AT(level, event, ...)                                                                  \
	log_write((level), (event), LOG_FIELDS({0}, ##__VA_ARGS__) + 1,                            \
		  sizeof(LOG_FIELDS({0}, ##__VA_ARGS__)) / sizeof(struct log_field) - 1)
#define log_debug(event, ...) LOG_AT(LOG_DEBUG, event, ##__VA_ARGS__)
#define log_info(event, ...) LOG_AT(LOG_INFO, event, ##__VA_ARGS__)
#define log_warn(event, ...) LOG_AT(LOG_WARN, event, ##__VA_ARGS__)
#define log_error(event, ...) LOG_AT(LOG_ERROR, event, ##__VA_ARGS__)
/* Like log_warn(), but repeats an identical line only every five minutes. */
#define log_warn_if_new(history, event, ...)                                                       \
	log_write_if_new((history), (event), LOG_FIELDS(__VA_ARGS__),                              \
			 sizeof(LOG_FIELDS(__VA_ARGS__)) / sizeof(struct log_field))

#endif
