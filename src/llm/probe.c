/*
 * llm/probe.c - builds and prices a probe, and names the settings to check when one fails.
 * The worker module decides when to send one.
 */
#include "llm/probe.h"

#include "base/os/clock.h"
#include "loop/cost.h"
#include "loop/format.h"
#include "loop/prompt.h"

/* Some servers accept json_object mode only if the prompt contains the word JSON. */
#define PROBE_SYSTEM "This is a connection test. Respond as briefly as possible."
#define PROBE_USER "Respond with the shortest valid JSON object."

struct probe probe_of(struct arena *a, const struct profile *profile, const struct call *call)
{
	const struct model *model = call->model;
	struct probe probe = {
		.model = model, .role = call->role, .max_output_tokens = call->max_output_tokens};
	struct prompt prompt = PROMPT;
	struct buf body = BUF(REQUEST_BYTES_MAX);

	buf_puts(&prompt.system, PROBE_SYSTEM);
	buf_puts(&prompt.user, PROBE_USER);
	prompt.want = call->want;
	format_schema(profile, call->role, call->want, false, model, &prompt.schema);
	model->api->request(model, &prompt, probe.max_output_tokens, &body);
	prompt_release(&prompt);
	probe.timeout_ms = model_timeout_ms(model);
	probe.body = arena_take(a, &body);
	probe.reserve_tokens =
		cost_reserve_tokens(model, (int64_t)probe.body.n, probe.max_output_tokens);
	return probe;
}

struct transfer *probe_post(const struct probe *probe, struct client *client,
			    const struct endpoint *endpoint, client_done *done, void *owner)
{
	struct buf body = BUF(REQUEST_BYTES_MAX);

	buf_str(&body, probe->body);
	return client_post(client, endpoint, &body, probe->timeout_ms, done, owner);
}

int64_t probe_bound_micro_usd(const struct probe *probe)
{
	return cost_bound_micro_usd(probe->model, (int64_t)probe->body.n, probe->max_output_tokens,
				    clock_unix_ms());
}

int64_t probe_cost_micro_usd(const struct probe *probe, const struct response *response)
{
	const int64_t cost = cost_response_micro_usd(NULL, probe->model, response, clock_unix_ms());

	if (!response_maybe_billed(response->class))
		return 0;
	return cost < 0 ? probe_bound_micro_usd(probe) : cost;
}

struct str probe_setting(struct arena *a, const struct probe *probe, enum response_class class,
			 int http_status)
{
	const struct model *model = probe->model;

	if (http_status == HTTP_UNAUTHORIZED || http_status == HTTP_FORBIDDEN)
		return arena_printf(a, "providers.%.*s.key", STR_ARG(model->provider));
	if (http_status == HTTP_PAYMENT_REQUIRED || http_status == HTTP_TOO_MANY_REQUESTS)
		return arena_printf(a, "the credit and the quota of providers.%.*s.key",
				    STR_ARG(model->provider));
	if (http_status == HTTP_NOT_FOUND)
		return arena_printf(a, "models.%.*s.id and providers.%.*s.base_url",
				    STR_ARG(model->name), STR_ARG(model->provider));
	if (class == RESPONSE_broken_off)
		return arena_printf(a,
				    "models.%.*s.timeout_ms and the profile's limits.max_active_ms",
				    STR_ARG(model->name));
	if (class != RESPONSE_rejected)
		return arena_printf(a, "providers.%.*s and whether its server is up",
				    STR_ARG(model->provider));
	return arena_printf(
		a,
		"models.%.*s (id %.*s, schema_mode %s, thinking %.*s, sampling %s, %s"
		"asked for %lld tokens) and providers.%.*s.key",
		STR_ARG(model->name), STR_ARG(model->id), schema_mode_names[model->schema_mode],
		STR_ARG(model->thinking.p ? model->thinking : STR_OF("unset")),
		sampling_names[model->sampling], model->tier == TIER_FLEX ? "tier flex, " : "",
		(long long)probe->max_output_tokens, STR_ARG(model->provider));
}
