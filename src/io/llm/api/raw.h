/*
 * io/llm/api/raw.h - finds the values in a JSON text without parsing or validating it.
 *
 * A result of a batch API wraps a live response. It must keep its bytes, and its id must be found
 * even if the response is cut, very large or not valid JSON, which rules out base/json/json.h.
 *
 * A raw value is a part of the text. One that is cut extends to the end of the text.
 */
#ifndef LLM_API_RAW_H
#define LLM_API_RAW_H

#include "base/core/arena.h"

/* Returns the rest of @value for raw_next(); absent unless it starts with @bracket. */
struct str raw_open(struct str value, const char *bracket);
/* Splits the next item, key or member value off *rest. Returns false at the closing bracket. */
bool raw_next(struct str *rest, struct str *value);
/* Returns the first member named @key; absent if there is none, or if it is null. */
struct str raw_get(struct str object, const char *key);
/* Whether @text is one object whose strings and brackets are all closed. */
bool raw_is_object(struct str text);

/* Decodes a string into @a; absent if @value is anything else, invalid or empty. */
struct str raw_string(struct arena *a, struct str value);
/* Returns a member that is an integer from 0 to 2^40, or else -1. */
int64_t raw_count(struct str object, const char *key);

#endif
