/*
 * llm/probe.h - a probe is a request with the parameters of a real call and a short fixed prompt.
 * If it succeeds, the URL, API key, model, schema, thinking level and output limit are all valid.
 * The worker and `check config` send the same probes.
 */
#ifndef LLM_PROBE_H
#define LLM_PROBE_H

#include "llm/credential.h"
#include "loop/step.h"

struct probe {
	const struct model *model; /* borrowed */
	enum role role;
	int64_t max_output_tokens;
	struct str body; /* request body; identical for identical parameters */
	int64_t reserve_tokens;
	int64_t timeout_ms; /* the model's, unless the caller lowers it */
};

/* Builds the probe for a call under this profile. Its body is allocated in @a. */
struct probe probe_of(struct arena *a, const struct profile *, const struct call *);

/* Sends the probe; see client_post(). */
struct transfer *probe_post(const struct probe *, struct client *, const struct endpoint *,
			    client_done *, void *owner);

/* Upper bound on the probe's cost. */
int64_t probe_bound_micro_usd(const struct probe *);
/* Actual cost. A response that may be billed but reports no usage is charged the upper bound. */
int64_t probe_cost_micro_usd(const struct probe *, const struct response *);

/* Names the settings to check after a failure, in @a. @http_status is 0 if there was no
 * response. */
struct str probe_setting(struct arena *a, const struct probe *, enum response_class,
			 int http_status);

#endif
