/*
 * tools/check_config/models.c - checks the API keys that profiles need, and probes their models.
 * Probes are sent one at a time, because a small server would queue them.
 */
#include "checks.h"

#include "base/core/memory.h"
#include "base/os/terminal.h"
#include "core/loop/cap.h"
#include "core/loop/prompt.h"
#include "io/llm/probe.h"
#include "io/llm/redact.h"
#include "worker/admit/admit.h"

#include <stdio.h>

enum { DETAIL_BYTES_MAX = 200 }; /* leaves room for the advice in a message */
enum { FLEX_PROBE_MS = 10000 };	 /* a model without the tier fails immediately */

struct sent_probe {
	struct probe probe;
	enum probe_stage stage;
	struct str detail; /* of its last response */
};

struct prober {
	const struct settings *settings;
	struct diagnostics *errors;
	struct arena *arena;
	struct reactor *reactor;
	struct gates gates;
	struct request request;
	struct permit permit;
	struct probe_bill bill;
	struct buf refusals;

	struct sent_probe *sent; /* to the current model; the last may be in flight */
	int n_sent, cap_sent;
	bool has_failed; /* no more probes are sent to this model */
};

/* A body is too long to be part of a problem's message, so it follows on standard error. */
static void print_error_body(const struct prober *prober, const struct reply *reply)
{
	const struct str body =
		redact_error_body(prober->arena, prober->permit.service->credential, &reply->http);

	fflush(stdout);
	if (body.n)
		terminal_error(nullptr, 0, "  response", body.p);
}

static void probe_ended(void *owner, const struct reply *reply)
{
	struct prober *prober = owner;
	struct sent_probe *sent = &prober->sent[prober->n_sent - 1];
	const struct probe *probe = &sent->probe;
	const struct model *model = probe->call.model;
	const int http_status = reply->http.status;
	const struct response response = permit_read(&prober->permit, prober->arena, reply);

	reactor_stop(prober->reactor);
	prober->bill.n_probes++;
	prober->bill.micro_usd += permit_close(&prober->permit, &response);
	sent->stage = probe_advance(probe, sent->stage, response.class, http_status);
	sent->detail = str_cut(response.detail, DETAIL_BYTES_MAX);
	if (sent->stage != PROBE_ENDED)
		return;
	const bool is_flex = model->tier == TIER_FLEX;
	const bool is_blocked = response_is_safety_stop(response.class);
	if (llm_api_flex_is_full(model, response.class) ||
	    (is_flex && response.class == RESPONSE_broken_off))
		return;
	if (is_flex && !is_blocked &&
	    (response.class == RESPONSE_rejected ||
	     (response_is_answer(response.class) && !response.is_flex))) {
		diagnostics_add(
			prober->errors, nullptr,
			"models.%.*s.tier: %.*s has no flex tier (%.*s); set it to standard",
			STR_ARG(model->name), STR_ARG(model->id),
			STR_ARG(response.detail.p ? response.detail
						  : STR_OF("another tier answered")));
		if (!response_is_answer(response.class))
			print_error_body(prober, reply);
		return;
	}
	prober->has_failed =
		is_blocked || response.is_oversized || !response_is_answer(response.class);
	if (!prober->has_failed)
		return;
	const struct str how = http_status ? arena_printf(prober->arena, "HTTP %d", http_status)
					   : str_c(prober->permit.service->endpoint.url);
	const struct str setting =
		probe_setting(prober->arena, probe, response.class, http_status, response.detail);
	diagnostics_add(prober->errors, nullptr,
			"models.%.*s: a probe as %s failed (%s, %s): %.*s; check %s",
			STR_ARG(model->name), role_names[probe->call.role],
			response_class_names[response.class], how.p, STR_ARG(sent->detail),
			setting.p);
	print_error_body(prober, reply);
}

static void send_probe(void *owner)
{
	struct prober *prober = owner;
	const struct sent_probe *sent = &prober->sent[prober->n_sent - 1];
	const struct probe *probe = &sent->probe;
	struct buf body = BUF(REQUEST_BYTES_MAX);

	prober->request.call = &probe->call;
	if (admit(&prober->permit).kind != VERDICT_GO)
		return; /* it runs again when the rate limit allows it */
	if (!permit_confirm(&prober->permit))
		BUG("a gate has closed, although nothing ran in between");
	buf_str(&body, probe_body(probe, sent->stage));
	permit_send(&prober->permit, &body, probe->call.timeout_ms);
}

static void note_refusal(struct prober *prober, const struct profile *profile,
			 const struct sent_probe *sent)
{
	struct service *service = prober->permit.service;

	if (sent->stage != PROBE_SCHEMA_REFUSED || service_refuses_schema(service, profile->sha))
		return;
	service_add_refused_schema(service, profile->sha);
	buf_str(&prober->refusals,
		format_refusal_note(prober->arena, profile->name, service->model, sent->detail));
	buf_putc(&prober->refusals, '\n');
}

/* Sends the call's probe and waits for it, unless an identical one was already sent. */
static void probe_call(struct prober *prober, const struct profile *profile,
		       const struct call *call)
{
	struct sent_probe new = {.probe = probe_of(prober->arena, profile, call)};
	int i = 0;

	if (prober->has_failed)
		return;
	if (call->model->tier == TIER_FLEX)
		new.probe.call.timeout_ms = FLEX_PROBE_MS;
	if (service_refuses_schema(service_of(prober->gates.services, call->model), profile->sha))
		new.stage = PROBE_FALLBACK;
	while (i < prober->n_sent && !str_eq(prober->sent[i].probe.body, new.probe.body))
		i++;
	if (i == prober->n_sent) {
		mem_grow(prober->sent, prober->n_sent, prober->cap_sent);
		prober->sent[prober->n_sent++] = new;
	}
	while (prober->sent[i].stage < PROBE_ENDED) {
		send_probe(prober);
		reactor_run(prober->reactor);
	}
	note_refusal(prober, profile, &prober->sent[i]);
}

static struct call first_call(const struct profile *profile, enum role role,
			      const struct model *model)
{
	return (struct call){.role = role,
			     .want = format_want(role),
			     .model = model,
			     .max_output_tokens = cap_first(profile, role, model)};
}

static void probe_role(struct prober *prober, const struct profile *profile, enum role role,
		       const struct model *model)
{
	struct call call = first_call(profile, role, model);

	probe_call(prober, profile, &call);
	call.want = role == ROLE_REFINER ? WANT_EDITS : WANT_COMPARISON;
	if (role == ROLE_REFINER || (role == ROLE_CRITIC && profile->candidates > 1))
		probe_call(prober, profile, &call);
}

/* A flex call can take minutes, so the model is tested at the standard tier. One more probe then
 * shows whether it supports flex. */
static void probe_model(struct prober *prober, const struct profiles *profiles,
			const struct model *model)
{
	const struct profile *profile, *last_profile = nullptr;
	struct model standard = *model;
	struct call last_call;

	standard.tier = TIER_STANDARD;
	prober->n_sent = 0;
	prober->has_failed = false;
	for (int i = 0; (profile = profiles_at(profiles, i)); i++)
		for (int role = 0; role < N_ROLES; role++)
			if (profile_has_role(profile, role) &&
			    settings_may_call(prober->settings, &profile->model[role], model)) {
				probe_role(prober, profile, (enum role)role, &standard);
				last_profile = profile;
				last_call = first_call(profile, (enum role)role, model);
			}
	if (last_profile && model->tier == TIER_FLEX)
		probe_call(prober, last_profile, &last_call);
}

static enum status check_provider(struct prober *prober, const struct profiles *profiles,
				  const struct provider *provider, bool offline, struct err *err)
{
	for (int i = 0; i < prober->settings->n_model; i++) {
		struct service *service = &prober->gates.services->model[i];
		const struct model *model = service->model;
		struct endpoint endpoint;

		if (!str_eq(model->provider, provider->name) || !profiles_use(profiles, model))
			continue;
		if (provider_endpoint(provider, prober->arena, model, &endpoint, err) != ST_OK)
			return ST_INVALID;
		const enum status status = offline ? credential_check(provider, err)
						   : service_connect(service, true, err);
		if (status != ST_OK && offline)
			err_at(err, "providers.%.*s: ", STR_ARG(provider->name));
		if (status == ST_INVALID)
			profiles_annotate_error(profiles, model, err);
		if (status != ST_OK)
			return status;
		if (!offline)
			probe_model(prober, profiles, model);
	}
	return ST_OK;
}

struct probe_bill check_config_models(struct arena *a, const struct settings *settings,
				      const struct profiles *profiles, bool offline,
				      struct diagnostics *errors)
{
	static const struct permit_events events = {.wake = send_probe, .replied = probe_ended};
	struct prober prober = {.settings = settings,
				.errors = errors,
				.arena = arena_new(),
				.reactor = reactor_new(),
				.refusals = BUF(SIZE_MAX / 2)};
	struct err err;

	prober.gates.services = services_new(prober.reactor, settings, 1);
	permit_init(&prober.permit, &prober.gates, &prober.request, &events, &prober);
	for (int i = 0; i < settings->n_provider; i++)
		if (check_provider(&prober, profiles, &settings->provider[i], offline, &err) !=
		    ST_OK)
			diagnostics_add(errors, nullptr, "%s", err.text);
	prober.bill.tier_warning = services_tier_warnings(prober.gates.services, a);
	prober.bill.refusals = arena_take(a, &prober.refusals);
	free(prober.sent);
	services_free(prober.gates.services);
	reactor_free(prober.reactor);
	arena_free(prober.arena);
	return prober.bill;
}
