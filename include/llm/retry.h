/*
 * llm/retry.h - the retry policy: which failures the request may have caused, and backoff delays.
 * All times are in milliseconds.
 */
#ifndef LLM_RETRY_H
#define LLM_RETRY_H

#include "llm/api/api.h"

enum {
	ATTEMPTS_MAX = 3,	  /* failures per call while the model's probes succeed */
	FLEX_REFUSALS_MAX = 5,	  /* per call; then the fallback model is used */
	LONG_WAIT_MS = 60 * 1000, /* a job that must wait longer is parked */
};

/* Whether the request's content can cause this failure. Only a probe can confirm that it did. */
bool retry_may_be_request_error(enum response_class);

/* Whether to send a probe after this response, which is the call's @n_failed-th failure. */
bool retry_wants_probe(const struct response *, int n_failed);

/* Backoff after a call's @n_failed-th failure. It doubles from half a second to a minute, stays
 * there for several minutes, and then doubles up to an hour. The upper half is jitter, derived from
 * @random. @retry_after_ms is the provider's minimum delay, or -1. */
int64_t retry_wait_ms(int n_failed, int64_t retry_after_ms, uint32_t random);

/* Backoff after the flex tier's @n_refused-th rejection. It doubles from 30 s to 15 minutes. */
int64_t retry_flex_wait_ms(int n_refused, int64_t retry_after_ms, uint32_t random);

/* The pause after @n_failed consecutive failed probes or trial calls. It doubles from one second to
 * @most_ms. If failures may be billed, it quadruples instead, up to four times @most_ms. */
int64_t retry_pause_ms(int n_failed, enum response_class, int64_t most_ms);

#endif
