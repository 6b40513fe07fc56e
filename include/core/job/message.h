/*
 * core/job/message.h - extracts the job from a Kafka record.
 *
 * A record contains plain JSON, or a CloudEvent 1.0 in one of two modes. In structured mode the
 * value is an object with `specversion`, and the job is its `data`. In binary mode the attributes
 * are headers named ce_*, and the value is the job. The mode is detected from the content rather
 * than the content type, so kcat can send any of them. Structured mode ignores all headers except
 * `traceparent`.
 *
 * The value may also have Schema Registry's framing, Kafka Connect's envelope, or both.
 */
#ifndef JOB_MESSAGE_H
#define JOB_MESSAGE_H

#include "base/schema/field.h"

/* Why a message becomes a dead letter, in the order in which the reasons are tested. */
#define DEAD_REASONS(X)                                                                            \
	X(null)	     /* no value: a tombstone */                                                   \
	X(empty)     /* only whitespace */                                                         \
	X(too_large) /* in bytes, or in the values or levels of its JSON */                        \
	X(not_utf8)                                                                                \
	X(not_json)                                                                                \
	X(duplicate_key)                                                                           \
	X(wrong_type)                                                                              \
	X(missing_field) /* also a variable that a hard check of the profile needs */              \
	X(unknown_field)                                                                           \
	X(out_of_range) /* length, number, enum, time, or a regular expression in a job */         \
	X(unknown_profile)                                                                         \
	X(retired_profile) /* its profile version was retired */                                   \
	X(limits_loosened) /* a limit of the job exceeds its profile's */                          \
	X(conflict)	   /* the job exists with different content */                             \
	X(poison)	   /* it crashed the worker three times; not parsed */

#define X(name) DEAD_##name,
enum dead_reason { DEAD_REASONS(X) N_DEAD_REASONS, DEAD_NONE = N_DEAD_REASONS };
#undef X
extern const char *const dead_names[]; /* NULL at the end */

enum {
	JOB_BYTES_MAX = 8 << 20,     /* of a job as it is sent */
	MESSAGE_BYTES_MAX = 1 << 20, /* of a job without its sources, and of a decision */
	/* Of a job with all that `submit`, revisions and rounds add to it, and so of a record. */
	PAYLOAD_BYTES_MAX = 10 << 20,
	/* Other CloudEvents attributes are copied into every event of the job, so they are
	 * limited. */
	ATTRIBUTES_MAX = 64,
	ATTRIBUTES_BYTES_MAX = 16 << 10, /* as JSON */
};

struct header {
	struct str key;
	struct str value; /* absent = null */
};

/* A record as received; everything is borrowed. */
struct mapping; /* mapping/mapping.h */

struct record {
	struct str topic;
	int32_t partition;
	int64_t offset;
	struct str key, value; /* absent = null */
	const struct header *header;
	int n_header;
	int64_t timestamp_ms; /* Unix time; 0 or less: unknown */
	/* A worker takes in an event of a mapped topic once for each mapping. NULL: none. */
	const struct mapping *mapping;
};

/* Deep-copies a record into @a. */
const struct record *record_copy(struct arena *a, const struct record *);

/* A parsed record. Its strings live as long as the record, `doc` and the arena. */
struct message {
	struct str value;	 /* the record's value without framing and envelope: JSON */
	struct json *doc;	 /* json_free() it; NULL after a failure */
	const struct json *body; /* the job: doc itself, or its `data` */
	struct str source, id;	 /* from the CloudEvent; absent if it has none */
	/* The other attributes, as a JSON object with sorted keys. Absent: there are none. */
	struct str attributes;
	struct str traceparent; /* of W3C Trace Context; absent if there is no valid one */
};

/* Returns DEAD_NONE, or a dead letter reason with the details in *err. */
[[nodiscard]] enum dead_reason message_read(struct arena *a, const struct record *,
					    struct message *out, struct err *err);

/* Returns DEAD_too_large if a job that was sent with @n_bytes is over the limit, or else DEAD_NONE.
 * One that @is_pinned to a profile version may have the few members more that `submit` adds. */
[[nodiscard]] enum dead_reason message_check_size(size_t n_bytes, bool is_pinned, struct err *err);

/* Whether @body has a value for an optional member. null, "", [] and {} mean that it has none. */
bool message_has(const struct json *body, const char *key);

/* Reads a message's @body (node_of_json()) into the struct at @base, with the rules for untrusted
 * input in base/schema/field.h. Values are allocated in @a. Errors are as for message_read(); the
 * valid members are filled in even on failure. */
[[nodiscard]] enum dead_reason message_read_members(struct arena *a, const struct field_row *rows,
						    const struct node *body, void *base,
						    struct err *err);

/* struct str: a job number of 1 to 19 digits. Messages carry it as a string, because many JSON
 * parsers round large integers. */
extern const struct field_type as_job_no;

/* Returns @s if it is a valid W3C Trace Context traceparent (version 00), otherwise absent. */
struct str traceparent_read(struct str s);
/* Returns the record's first header with such a value, or NULL. */
const struct header *record_traceparent(const struct record *);

/* Returns a copy of @message in @a with new values for the NULL-terminated @keys. An absent value
 * removes its member. A message that cannot be parsed is returned unchanged. */
struct str message_with_members(struct arena *a, struct str message, const char *const *keys,
				const struct str *json_values);
/* Returns a copy of the valid job @message in @a, with its revision replaced. */
struct str message_with_revision(struct arena *a, struct str message, int64_t revision);

#endif
