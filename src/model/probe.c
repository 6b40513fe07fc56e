/*
 * model/probe.c - writes a probe, reads how a request ended, and names the setting at fault.
 * run_health.c and preflight_models.c decide when a probe is sent.
 */
#include "model/probe.h"

#include "base/os/clock.h"
#include "base/text.h"
#include "loop/cost.h"
#include "loop/form.h"
#include "loop/prompt.h"

/* Some servers accept the mode json_object only if the prompt has the word JSON. */
#define PROBE_SYSTEM "This is a connection test. Reply as briefly as you can."
#define PROBE_USER "Reply with the shortest JSON object that is allowed."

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
	form_schema(profile, call->role, call->want, model, &prompt.schema);
	model->wire->request(model, &prompt, probe.max_output_tokens, &body);
	prompt_release(&prompt);
	probe.timeout_ms = model_timeout_ms(model);
	probe.body = arena_take(a, &body);
	probe.reserve_tokens =
		reserve_tokens(model, (int64_t)probe.body.n, probe.max_output_tokens);
	return probe;
}

struct transfer *probe_post(const struct probe *probe, struct client *models,
			    const struct endpoint *endpoint, client_done *done, void *owner)
{
	struct buf body = BUF(REQUEST_BYTES_MAX);

	buf_str(&body, probe->body);
	return client_post(models, endpoint, &body, probe->timeout_ms, done, owner);
}

int64_t probe_bound_micro_usd(const struct probe *probe)
{
	return bound_micro_usd(probe->model, (int64_t)probe->body.n, probe->max_output_tokens,
			       clock_unix_ms());
}

int64_t probe_cost_micro_usd(const struct probe *probe, const struct reply *reply)
{
	const int64_t cost = reply_micro_usd(NULL, probe->model, reply, clock_unix_ms());

	if (!reply_maybe_billed(reply->class))
		return 0;
	return cost < 0 ? probe_bound_micro_usd(probe) : cost;
}

struct str probe_setting(struct arena *a, const struct probe *probe, enum reply_class class,
			 int http_status)
{
	const struct model *m = probe->model;

	if (http_status == HTTP_UNAUTHORIZED || http_status == HTTP_FORBIDDEN)
		return arena_printf(a, "providers.%.*s.key", STR_ARG(m->provider));
	if (http_status == HTTP_PAYMENT_REQUIRED || http_status == HTTP_TOO_MANY_REQUESTS)
		return arena_printf(a, "the credit and the quota of providers.%.*s.key",
				    STR_ARG(m->provider));
	if (http_status == HTTP_NOT_FOUND)
		return arena_printf(a, "models.%.*s.id and providers.%.*s.base_url",
				    STR_ARG(m->name), STR_ARG(m->provider));
	if (class == REPLY_broken_off)
		return arena_printf(a, "models.%.*s.timeout_ms and the profile's limits.active_ms",
				    STR_ARG(m->name));
	if (class != REPLY_rejected)
		return arena_printf(a, "providers.%.*s and whether its server is up",
				    STR_ARG(m->provider));
	return arena_printf(a,
			    "models.%.*s (id %.*s, schema_mode %s, thinking %.*s, sampling %s, %s"
			    "asked for %lld tokens) and providers.%.*s.key",
			    STR_ARG(m->name), STR_ARG(m->id), schema_mode_names[m->schema_mode],
			    STR_ARG(m->thinking.p ? m->thinking : STR_OF("unset")),
			    sampling_names[m->sampling], m->tier == TIER_FLEX ? "tier flex, " : "",
			    (long long)probe->max_output_tokens, STR_ARG(m->provider));
}

struct reply attempt_reply(struct arena *a, const struct model *model,
			   const struct credential *credential, const struct endpoint *endpoint,
			   enum sent sent, const struct http_reply *http, const char *why)
{
	struct reply reply = {.usage = {.in = -1, .out = -1}, .retry_after_ms = -1};

	if (sent != SENT_WHOLE) {
		reply.class = sent == SENT_NOTHING   ? REPLY_unsent
			      : sent == SENT_REFUSED ? REPLY_credentials
						     : REPLY_broken_off;
		reply.detail = text_to_utf8(a, arena_str(a, str_c(why)));
		return reply;
	}
	model->wire->reply(http, clock_unix_ms(), a, &reply);
	if (reply.detail.p && credential && credential_is_quoted(credential, reply.detail))
		reply.detail = STR_OF("(it quotes the key)");
	if (http->status == HTTP_NOT_FOUND)
		reply.detail = arena_printf(a, "%s: %.*s", endpoint->url, STR_ARG(reply.detail));
	return reply;
}
