/*
 * io/llm/redact.h - removes the text from the body of a response that may belong to another job.
 *
 * Erasure finds a person's data by job, so such a text must never be stored. A note with the
 * SHA-256 of the whole body takes its place. All functions allocate their result in @a.
 */
#ifndef LLM_REDACT_H
#define LLM_REDACT_H

#include "base/core/arena.h"
#include "io/llm/credential.h"

/* Keeps only numbers, ids and codes, so that the result still has the usage, the model, the finish
 * reason and the error code of @body in any API's format. */
struct str redact_text(struct arena *a, struct str body);

/* Keeps nothing. With the status 200, the result is an unreadable response. */
struct str redact_all(struct arena *a, struct str body);

/* Returns the body of an unusable response for display, as UTF-8 of about 3,000 bytes at most. It
 * may quote the job, so it must not be logged, and must be escaped for a terminal. Absent if it is
 * empty or quotes the key. The credential may be NULL. */
struct str redact_error_body(struct arena *a, const struct credential *,
			     const struct http_response *http);

#endif
