/*
 * cmd/check_config/models.c - checks the keys that the profiles need, and probes their models.
 * Probes go one after the other, because a small server would queue them.
 */
#include "check_config.h"

#include "base/memory.h"
#include "loop/cap.h"
#include "model/probe.h"

enum { FLEX_PROBE_MS = 10000 }; /* a model without the tier says so at once */

struct prober {
	const struct settings *settings;
	struct faults *faults;
	struct arena *arena;
	struct reactor *reactor;
	struct client *models;
	struct probe_bill bill;

	struct credential *credential; /* of the current provider */
	struct endpoint endpoint;      /* of the current model */
	struct probe *sent;	       /* to that model; the last one may be under way */
	int n_sent, cap_sent;
	bool has_failed; /* then the model gets no further probe */
};

static void probe_ended(void *owner, enum sent sent, const struct http_reply *http,
			int64_t latency_ms, const char *why)
{
	struct prober *p = owner;
	const struct probe *probe = &p->sent[p->n_sent - 1];
	const int http_status = sent == SENT_WHOLE ? http->status : 0;
	const struct reply reply = client_read_reply(p->arena, probe->model, p->credential,
						     &p->endpoint, sent, http, why);

	reactor_stop(p->reactor);
	p->bill.n_probes++;
	p->bill.micro_usd += probe_cost_micro_usd(probe, &reply);
	const bool is_flex = probe->model->tier == TIER_FLEX;
	if (wire_flex_is_full(probe->model, reply.class) ||
	    (is_flex && reply.class == REPLY_broken_off))
		return;
	if (is_flex &&
	    (reply.class == REPLY_rejected || (reply_is_answer(reply.class) && !reply.is_flex))) {
		faults_add(
			p->faults, NULL,
			"models.%.*s.tier: %.*s has no flex tier (%.*s); give standard",
			STR_ARG(probe->model->name), STR_ARG(probe->model->id),
			STR_ARG(reply.detail.p ? reply.detail : STR_OF("another tier answered")));
		return;
	}
	p->has_failed = !reply_is_answer(reply.class);
	if (!p->has_failed)
		return;
	const struct str how = http_status ? arena_printf(p->arena, "HTTP %d", http_status)
					   : str_c(p->endpoint.url);
	faults_add(p->faults, NULL, "models.%.*s: a probe as %s failed (%s, %s): %.*s; check %s",
		   STR_ARG(probe->model->name), role_names[probe->role],
		   reply_class_names[reply.class], how.p, STR_ARG(reply.detail),
		   probe_setting(p->arena, probe, reply.class, http_status).p);
}

/* Sends the call's probe and waits for it, unless an equal one was sent. */
static void probe_call(struct prober *p, const struct profile *profile, const struct call *call)
{
	struct probe probe = probe_of(p->arena, profile, call);

	if (call->model->tier == TIER_FLEX)
		probe.timeout_ms = FLEX_PROBE_MS;
	for (int i = 0; i < p->n_sent; i++)
		if (p->has_failed || str_eq(p->sent[i].body, probe.body))
			return;
	mem_grow(p->sent, p->n_sent, p->cap_sent);
	p->sent[p->n_sent++] = probe;
	credential_put(p->credential, &p->endpoint);
	probe_post(&probe, p->models, &p->endpoint, probe_ended, p);
	reactor_run(p->reactor);
}

static struct call first_call(const struct profile *profile, enum role role, const struct model *m)
{
	return (struct call){.role = role,
			     .want = form_want(role),
			     .model = m,
			     .max_output_tokens = cap_first(profile, role, m)};
}

static void probe_role(struct prober *p, const struct profile *profile, enum role role,
		       const struct model *m)
{
	struct call call = first_call(profile, role, m);

	probe_call(p, profile, &call);
	call.want = role == ROLE_REFINER ? WANT_EDITS : WANT_COMPARISON;
	if (role == ROLE_REFINER || (role == ROLE_CRITIC && profile->candidates > 1))
		probe_call(p, profile, &call);
}

/* The flex tier may take minutes. So the standard tier tests the row, and one probe the tier. */
static void probe_model(struct prober *p, const struct profiles *profiles, const struct model *m)
{
	const struct profile *profile, *last_profile = NULL;
	struct model standard = *m;
	struct call last_call;

	standard.tier = TIER_STANDARD;
	p->n_sent = 0;
	p->has_failed = false;
	for (int i = 0; (profile = profiles_at(profiles, i)); i++)
		for (int role = 0; role < profile_n_roles(profile); role++)
			if (settings_may_ask(p->settings, &profile->model[role], m)) {
				probe_role(p, profile, (enum role)role, &standard);
				last_profile = profile;
				last_call = first_call(profile, (enum role)role, m);
			}
	if (last_profile && m->tier == TIER_FLEX)
		probe_call(p, last_profile, &last_call);
}

static enum status check_provider(struct prober *p, const struct profiles *profiles,
				  const struct provider *provider, bool offline, struct err *err)
{
	for (int i = 0; i < p->settings->n_model; i++) {
		const struct model *model = &p->settings->model[i];
		enum status status = ST_OK;

		if (!str_eq(model->provider, provider->name) || !profiles_use(profiles, model))
			continue;
		if (provider_endpoint(provider, p->arena, model, &p->endpoint, err) != ST_OK)
			return ST_INVALID;
		if (offline)
			status = credential_look(provider, err);
		else if (!p->credential)
			status = credential_open(NULL, provider, true, &p->credential, err);
		if (status != ST_OK) {
			err_at(err, "providers.%.*s: ", STR_ARG(provider->name));
			return status;
		}
		if (!offline)
			probe_model(p, profiles, model);
	}
	return ST_OK;
}

struct probe_bill check_config_models(const struct settings *settings,
				      const struct profiles *profiles, bool offline,
				      struct faults *faults)
{
	struct prober p = {.settings = settings,
			   .faults = faults,
			   .arena = arena_new(),
			   .reactor = reactor_new()};
	struct err err;

	p.models = client_open(p.reactor, 1);
	for (int i = 0; i < settings->n_provider; i++) {
		if (check_provider(&p, profiles, &settings->provider[i], offline, &err) != ST_OK)
			faults_add(faults, NULL, "%s", err.text);
		credential_close(p.credential);
		p.credential = NULL;
	}
	free(p.sent);
	client_free(p.models);
	reactor_free(p.reactor);
	arena_free(p.arena);
	return p.bill;
}
