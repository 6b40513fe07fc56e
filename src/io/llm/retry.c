/*
 * io/llm/retry.c - classifies failures by their possible cause, and decides whether and when to
 * retry. It keeps no state.
 */
#include "io/llm/retry.h"

#include "base/os/speedup.h"
#include "core/job/cost.h"
#include "core/loop/step.h"

#include <math.h>
#include <sys/param.h>

enum {
	WAIT_FIRST_MS = 500,
	WAIT_LAST_MS = 60 * 60 * 1000,
	SHORT_WAITS = 15, /* number of retries whose delay stays under LONG_WAIT_MS */
	RETRY_AFTER_MAX_MS = 24 * 60 * 60 * 1000,
	RESET_WAIT_MAX_MS = 10 * 60 * 1000, /* then a retry checks whether the header was right */
	FLEX_FIRST_MS = 30 * 1000,
	FLEX_LAST_MS = 15 * 60 * 1000,
	PAUSE_FIRST_MS = 1000,
	BILLED_FACTOR = 4,
	/* Some failures are normal with a busy provider and do not justify a probe. */
	USUAL_FAILURES = 1,
	USUAL_RATE_LIMITS = 5,
	LASTING_RATE_LIMITS = 10, /* their backoffs add up to about two minutes */
	/* Even a healthy model drops the occasional probe, and a busy one applies rate limits. */
	BILLED_PROBES = 2,
	UNBILLED_PROBES = 3,
	RATE_LIMITED_PROBES = 6,
	UNPROBED_FAILURES_MAX = 6, /* their backoffs add up to about 15 s */
};

static const double USUAL_ERROR_RATE = 0.009, OUTAGE_ERROR_RATE = 0.1;
/* The first job to meet an outage has no error rate to go by. A 5xx is rarely the request's doing
 * and costs nothing, so it is weighed as if an outage had begun. */
static const double ASSUMED_5XX_RATE = 0.09;
static const double LOG_P_VALUE_MIN = -6; /* one good request in a million is given up on */

bool retry_is_setup_error(enum response_class class)
{
	return class == RESPONSE_credentials || class == RESPONSE_rejected ||
	       class == RESPONSE_too_large;
}

/* Whether the same failure would follow any short wait, whatever the request is. */
static bool is_lasting(const struct response *response)
{
	return response->class == RESPONSE_credentials || response->retry_after_ms > LONG_WAIT_MS;
}

bool retry_may_be_request_error(enum response_class class)
{
	return class == RESPONSE_rejected || retry_is_server_error(class);
}

bool retry_may_blame_cap(const struct call *call)
{
	return cost_estimate_tokens(call->model, call->prompt_bytes) < call->max_output_tokens;
}

bool retry_is_server_error(enum response_class class)
{
	return class == RESPONSE_server_error || class == RESPONSE_unreadable ||
	       class == RESPONSE_broken_off;
}

bool retry_outlasts_rate_limit(const struct response *response, int n_rate_limits)
{
	return response->class == RESPONSE_rate_limited && n_rate_limits >= LASTING_RATE_LIMITS &&
	       response->retry_after_ms <= LONG_WAIT_MS;
}

bool retry_rate_is_outage(double error_rate)
{
	return error_rate >= OUTAGE_ERROR_RATE;
}

bool retry_blame(struct blame *blame, enum response_class class, double error_rate)
{
	const double least = class == RESPONSE_server_error ? ASSUMED_5XX_RATE : USUAL_ERROR_RATE;

	blame->n_failures++;
	blame->log_p_value += log10(fmax(error_rate, least));
	return blame->log_p_value < LOG_P_VALUE_MIN;
}

bool retry_wants_probe(const struct response *response, int n_failed)
{
	if (retry_may_be_request_error(response->class) || is_lasting(response))
		return true;
	return n_failed >
	       (response->class == RESPONSE_rate_limited ? USUAL_RATE_LIMITS : USUAL_FAILURES);
}

/* A long Retry-After may apply to only one request, and no delay repairs an account. */
int64_t retry_probe_delay_ms(const struct response *response)
{
	return is_lasting(response) ? 0 : MAX(response->retry_after_ms, 0);
}

int retry_probes_until_down(const struct response *response)
{
	if (retry_is_setup_error(response->class) || is_lasting(response))
		return 1;
	if (response->class == RESPONSE_rate_limited)
		return RATE_LIMITED_PROBES;
	return response_maybe_billed(response->class) ? BILLED_PROBES : UNBILLED_PROBES;
}

static int64_t backoff_ms(int64_t ms, int factor, int n_times, int64_t most_ms)
{
	while (n_times-- > 0 && ms < most_ms)
		ms *= factor;
	return MIN(ms, most_ms);
}

static int64_t jittered_ms(int64_t ceiling_ms, int64_t retry_after_ms, uint32_t random)
{
	const int64_t half_ms = speedup_ms(ceiling_ms / 2);
	const int64_t floor_ms = MIN(retry_after_ms, RETRY_AFTER_MAX_MS);
	/* Many calls get the same Retry-After at the same time, so spread out their retries. */
	const int64_t spread_ms = MIN(floor_ms, LONG_WAIT_MS) / 2;

	return MAX(floor_ms, half_ms) + random % MAX(spread_ms, half_ms);
}

int64_t retry_floor_ms(const struct response *response)
{
	if (response->retry_after_ms >= 0 || response->class != RESPONSE_rate_limited)
		return response->retry_after_ms;
	return MIN(response->reset_ms, RESET_WAIT_MAX_MS);
}

int64_t retry_wait_ms(int n_failed, int64_t retry_after_ms, uint32_t random)
{
	const int64_t short_ms = backoff_ms(WAIT_FIRST_MS, 2, n_failed - 1, LONG_WAIT_MS);

	return jittered_ms(backoff_ms(short_ms, 2, n_failed - SHORT_WAITS, WAIT_LAST_MS),
			   retry_after_ms, random);
}

int64_t retry_backoff_ms(const struct retry_state *state, const struct response *response,
			 bool is_interactive, uint32_t random)
{
	const int64_t floor_ms = retry_floor_ms(response);
	const int n_failed =
		1 + (retry_may_be_request_error(response->class) ? state->blame.n_failures
								 : state->n_failed);

	/* A few calls need no jitter on top of the provider's delay. */
	if (is_interactive && response->class == RESPONSE_rate_limited)
		return MAX(floor_ms, MIN(retry_wait_ms(n_failed, -1, random), LONG_WAIT_MS));

	const int64_t wait_ms = retry_wait_ms(n_failed, floor_ms, random);

	/* The blame is kept in memory, so the waits between suspect failures must be short. */
	return state->is_suspect ? MIN(wait_ms, LONG_WAIT_MS) : wait_ms;
}

int64_t retry_without_probes(struct retry_state *state, const struct response *response,
			     uint32_t random)
{
	state->is_suspect = retry_may_be_request_error(response->class);

	const int64_t wait_ms = retry_backoff_ms(state, response, true, random);

	if (is_lasting(response) || response->class == RESPONSE_too_large ||
	    ++state->n_failed == UNPROBED_FAILURES_MAX ||
	    (state->is_suspect && retry_blame(&state->blame, response->class, 0)))
		return -1;
	return MIN(wait_ms, LONG_WAIT_MS);
}

int64_t retry_flex_wait_ms(int n_refused, int64_t retry_after_ms, uint32_t random)
{
	return jittered_ms(backoff_ms(FLEX_FIRST_MS, 2, n_refused - 1, FLEX_LAST_MS),
			   retry_after_ms, random);
}

int64_t retry_pause_ms(int n_failed, enum response_class class, int64_t most_ms)
{
	if (response_maybe_billed(class))
		return speedup_ms(backoff_ms(PAUSE_FIRST_MS, BILLED_FACTOR, n_failed - 1,
					     BILLED_FACTOR * most_ms));
	return speedup_ms(backoff_ms(PAUSE_FIRST_MS, 2, n_failed - 1, most_ms));
}
