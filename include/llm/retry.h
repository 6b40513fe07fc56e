/*
 * llm/retry.h - which failures may be caused by the request, and how long to wait after a failure.
 * All times are milliseconds.
 */
#ifndef LLM_RETRY_H
#define LLM_RETRY_H

#include "llm/api/api.h"

enum {
	ATTEMPTS_MAX = 3,	  /* failures of one call while the model answers its probes */
	FLEX_REFUSALS_MAX = 5,	  /* of one call; then its model's fallback takes over */
	LONG_WAIT_MS = 60 * 1000, /* a job that must wait longer is parked */
};

/* Whether the content of a request can cause this failure. Only a probe can tell if it did. */
bool retry_may_be_request_error(enum response_class);

/* Whether to send a probe after this response, which is the call's @n_failed-th failure. */
bool retry_wants_probe(const struct response *, int n_failed);

/* The wait after a call's @n_failed-th failure. It doubles from half a second to a minute, stays
 * there for some minutes, and then doubles to an hour. Its upper half is jitter, taken from the 32
 * bits of @random. @retry_after_ms is the provider's floor, or -1. */
int64_t retry_wait_ms(int n_failed, int64_t retry_after_ms, uint32_t random);

/* The same after the flex tier's @n_refused-th refusal. It doubles from 30 s to 15 minutes. */
int64_t retry_flex_wait_ms(int n_refused, int64_t retry_after_ms, uint32_t random);

/* The pause after the @n_failed-th probe or trial in a row has failed. It doubles from a second to
 * @most_ms. Where failures may be billed, it grows fourfold and to four times as much. */
int64_t retry_pause_ms(int n_failed, enum response_class, int64_t most_ms);

#endif
