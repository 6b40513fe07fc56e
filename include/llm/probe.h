/*
 * llm/probe.h - a probe is a request with the parameters of a call and a short fixed text.
 * If the model answers it, then address, key, model, schema, thinking level and cap are right.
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
	struct str body; /* of the request; equal parameters give equal bytes */
	int64_t reserve_tokens;
	int64_t timeout_ms; /* the model's, unless the caller lowers it */
};

/* Makes the probe for a call under this profile. Its body lives in @a. */
struct probe probe_of(struct arena *a, const struct profile *, const struct call *);

/* Sends it as client_post() does. */
struct transfer *probe_post(const struct probe *, struct client *, const struct endpoint *,
			    client_done *, void *owner);

/* The most that it can cost. */
int64_t probe_bound_micro_usd(const struct probe *);
/* What it cost. A response that may be billed but reports no usage counts at the most. */
int64_t probe_cost_micro_usd(const struct probe *, const struct response *);

/* Names the settings to look at after this failure, in @a. @http_status 0: there was none. */
struct str probe_setting(struct arena *a, const struct probe *, enum response_class,
			 int http_status);

#endif
