/*
 * core/job/kafka_connect.h - reads what Confluent's serializers and Kafka Connect put around JSON.
 *
 * Schema Registry's framing is a zero byte and a schema id of four bytes. Connect's envelope is
 * {"schema": ..., "payload": ...}, where the schema names the logical type of each encoded value.
 * Errors never quote the record.
 */
#ifndef JOB_KAFKA_CONNECT_H
#define JOB_KAFKA_CONNECT_H

#include "core/job/message.h"

#define BASE64_ALPHABET "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"

/* A value and its Connect schema, which is NULL if there is none. */
struct typed_json {
	const struct json *value, *schema;
};

struct unwrapped {
	struct json *doc; /* json_free() it, also after a failure */
	struct typed_json payload;
	struct str text; /* the payload as it was sent; absent if it was in an envelope */
};

/* Parses a record's value, with or without framing and envelope. Errors are detected in the order
 * of DEAD_REASONS, and only the text of DEAD_duplicate_key quotes the record. */
[[nodiscard]] enum dead_reason connect_unwrap(struct str value, size_t max_bytes,
					      struct unwrapped *out, struct err *err);

/* Returns a member of an object, or the item of an array whose index @name is. Its value is NULL
 * if there is none. */
struct typed_json connect_child(struct typed_json parent, const char *name);

/* Writes a value with its dates, times and decimals decoded. Fails if one of them is invalid, or
 * has an encoding that cannot be decoded. */
[[nodiscard]] bool connect_put(struct json_out *, const char *key, struct typed_json,
			       struct err *err);

#endif
