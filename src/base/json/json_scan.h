/*
 * base/json/json_scan.h - json-c's parser behind our guard. Other modules use base/json/json.h.
 */
#ifndef BASE_JSON_SCAN_H
#define BASE_JSON_SCAN_H

#include "base/json/json.h"

/* json-c has a type with the name of our function json_bool(). */
#define json_bool json_c_bool
#include <json-c/json.h>
#undef json_bool

enum { JSON_MAX_DEPTH = 64 };

/* Parses @text into *out, where NULL stands for null. With @n, more text may follow the value, and
 * *n is set to the number of bytes consumed. On error, @err has the 0-based byte offset. */
[[nodiscard]] enum json_error json_scan(struct str text, int max_values, bool any_number,
					struct json_object **out, size_t *n, struct err *err);

/* Counts the leading bytes of @s that need no escaping in a JSON string: everything except quotes,
 * backslashes and control characters. */
size_t json_literal_bytes(struct str s);

#endif
