/*
 * io/llm/retry.h - the one policy for calls that fail: whether to retry, when, and when to give up.
 *
 * The worker and `try` use probes to tell a bad request from an outage, and the worker outlasts the
 * outage. `judge` and `profile test` send no probes, and ask retry_without_probes(). All times are
 * in milliseconds.
 */
#ifndef LLM_RETRY_H
#define LLM_RETRY_H

#include "io/llm/api/api.h"

enum {
	FLEX_REFUSALS_MAX = 5,	  /* per call; then the fallback model is used */
	LONG_WAIT_MS = 60 * 1000, /* a job that must wait longer is parked */
	/* `try` cannot park a job, and ends if no call is answered for this long. */
	RATE_LIMIT_PATIENCE_MS = 5 * 60 * 1000,
};

/* Whether a person must change the settings, the account or the request if this failure repeats. */
bool retry_is_setup_error(enum response_class);

/* A request that is too large is never sent again, and says nothing about the model. But if most of
 * it is the output cap, the account may never allow that cap, which a probe can show. */
struct call;
bool retry_may_blame_cap(const struct call *);

/* Whether the request's content can cause this failure. Only a probe can confirm that it did. */
bool retry_may_be_request_error(enum response_class);

/* Whether it is one of those failures, but more often caused by the server. */
bool retry_is_server_error(enum response_class);
/* Whether this response, the call's @n_rate_limits-th rate limit, has outlasted the per-minute
 * limits so far that the request may be too large for them. */
bool retry_outlasts_rate_limit(const struct response *, int n_rate_limits);

/* The evidence that a request is bad. A zeroed one is empty. */
struct blame {
	int n_failures;
	double log_p_value; /* log10 of the probability that a good request fails as often */
};
/* Adds a failure that happened while the model's error rate was @error_rate, from 0 to 1. Returns
 * whether to give up: after 3 failures if the rate is usual (6 for a 5xx), and after 20 at 50%. */
bool retry_blame(struct blame *, enum response_class, double error_rate);
/* Whether a model with this error rate is having a partial outage. */
bool retry_rate_is_outage(double error_rate);

/* Whether to send a probe after this response, which is the call's @n_failed-th failure. */
bool retry_wants_probe(const struct response *, int n_failed);
/* The delay before that probe. */
int64_t retry_probe_delay_ms(const struct response *);
/* The number of consecutive probes that must fail like this before the model counts as down. */
int retry_probes_until_down(const struct response *);

/* The least delay before a retry: Retry-After, or else the reset of the exhausted rate limit. Not
 * positive if there is neither. A reset is only an estimate, so it decides nothing else. */
int64_t retry_floor_ms(const struct response *);

/* Backoff after a call's @n_failed-th failure. It doubles from half a second to a minute, stays
 * there for several minutes, and then doubles up to an hour. The upper half is jitter, derived from
 * @random. @retry_after_ms is the provider's minimum delay, or -1. */
int64_t retry_wait_ms(int n_failed, int64_t retry_after_ms, uint32_t random);

/* The failures of one call. A zeroed one has none. */
struct retry_state {
	int n_failed;
	struct blame blame; /* of the failures that no probe has explained */
	bool is_suspect;    /* the request may have caused the last failure */
};

/* The backoff after a failure that only `is_suspect` reflects so far. @is_interactive: a person is
 * waiting for a few calls, which cannot be parked. */
int64_t retry_backoff_ms(const struct retry_state *, const struct response *, bool is_interactive,
			 uint32_t random);

/* Counts a failure, and returns the backoff, or -1 to give up. A bad request gets as many attempts
 * as in the worker. Where the worker would wait for the model, this gives up after about 15 s, or
 * at once if no short wait can help. */
int64_t retry_without_probes(struct retry_state *, const struct response *, uint32_t random);

/* Backoff after the flex tier's @n_refused-th rejection. It doubles from 30 s to 15 minutes. */
int64_t retry_flex_wait_ms(int n_refused, int64_t retry_after_ms, uint32_t random);

/* The pause after @n_failed consecutive failed probes or trial calls. It doubles from one second to
 * @most_ms. If failures may be billed, it quadruples instead, up to four times @most_ms. */
int64_t retry_pause_ms(int n_failed, enum response_class, int64_t most_ms);

#endif
