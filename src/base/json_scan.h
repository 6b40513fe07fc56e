/*
 * base/json_scan.h - parsed JSON values, and the parser. Other modules use base/json.h.
 */
#ifndef BASE_JSON_SCAN_H
#define BASE_JSON_SCAN_H

#include "base/json.h"

struct json {
	enum json_kind kind;
	size_t n_children;
	struct json_child *child; /* the items or members, in document order */
	union {
		struct str text;		  /* of a scalar; unescaped and NUL-terminated */
		const struct json_child **by_key; /* the members of an object, sorted */
	};
};

struct json_child {
	struct str key; /* unescaped and NUL-terminated; absent in an array */
	size_t key_at;	/* byte offset of its opening quote */
	struct json value;
};

/* Parses @text into *out, allocating in @a. With @n, more text may follow the value, and *n is set
 * to the number of bytes consumed. On error, @err has the 0-based byte offset. */
enum json_error json_scan(struct arena *a, struct str text, size_t max_values, bool any_number,
			  struct json *out, size_t *n, struct err *err) MUST_CHECK;

/* Counts the leading bytes of @s that need no escaping in a JSON string: everything except quotes,
 * backslashes and control characters. */
size_t json_literal_bytes(struct str s);

#endif
