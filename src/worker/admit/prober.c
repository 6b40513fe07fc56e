/*
 * worker/admit/prober.c - takes a probe through the gates, sends it, and reports to its route.
 */
#include "prober.h"

#include "base/core/memory.h"
#include "base/os/log.h"
#include "core/loop/prompt.h"

struct prober {
	struct gates *gates;
	probe_ended_fn *ended;
	void *owner;
	LIST_HEAD(, probing) all;
};

/* One probe, from the time it is due until it has ended or is postponed. */
struct probing {
	LIST_ENTRY(probing) link;
	struct prober *prober;
	struct arena *arena;
	struct route *route;
	struct probe probe; /* as the route had it when it was due */
	enum probe_stage stage;
	struct request request;
	struct permit permit;
};

static void probing_free(struct probing *p)
{
	permit_close(&p->permit, nullptr);
	LIST_REMOVE(p, link);
	arena_free(p->arena);
}

static void postpone(struct probing *p, bool lacks_payer)
{
	route_probe_postponed(p->route, lacks_payer);
	probing_free(p);
}

static reactor_fn ask_gates;

static void replied(void *owner, const struct reply *reply)
{
	struct probing *p = owner;
	const struct prober *prober = p->prober;
	const struct call *call = &p->probe.call;
	struct metrics *metrics = prober->gates->metrics;
	const struct response response = permit_read(&p->permit, p->arena, reply);
	const int64_t cost = permit_close(&p->permit, &response);

	metrics_add(metrics, probe_cost_usd_total, cost, metrics_model(metrics, call->model));
	log_info("probe", L_STRN("model", call->model->name), L_STR("role", role_names[call->role]),
		 L_STR("class", response_class_names[response.class]),
		 L_INT("http_status", reply->http.status),
		 L_STRN("provider_message", response.detail), L_USD("cost_usd", cost));
	p->stage = probe_advance(&p->probe, p->stage, response.class, reply->http.status);
	if (p->stage == PROBE_SCHEMA_REFUSED)
		health_schema_refused(p->route, response.detail);
	else if (p->stage == PROBE_ENDED)
		health_probe_ended(p->route, &response, reply->http.status,
				   permit_renew_key(&p->permit, reply));
	prober->ended(prober->owner, p->request.batch, call->model->id, cost);
	if (p->stage < PROBE_ENDED)
		ask_gates(p);
	else
		probing_free(p);
}

static void send_probe(void *owner)
{
	struct probing *p = owner;
	/* A call with a higher cap has failed meanwhile, and this probe could not vouch for it. */
	const bool is_outdated =
		p->route->probe.call.max_output_tokens > p->probe.call.max_output_tokens;
	struct buf body = BUF(REQUEST_BYTES_MAX);

	if (is_outdated || !permit_confirm(&p->permit)) {
		postpone(p, false);
		return;
	}
	route_probe_sent(p->route);
	buf_str(&body, probe_body(&p->probe, p->stage));
	permit_send(&p->permit, &body, p->probe.call.timeout_ms);
}

static void ask_gates(void *owner)
{
	struct probing *p = owner;
	const struct verdict verdict = admit(&p->permit);

	if (verdict.kind == VERDICT_GO)
		permit_commit(&p->permit, send_probe);
	else if (verdict.kind != VERDICT_WAIT)
		postpone(p, verdict.key.reason == PARK_budget);
}

void prober_start(struct prober *prober, struct route *route)
{
	static const struct permit_events events = {.wake = ask_gates, .replied = replied};
	struct arena *a = arena_new();
	struct probing *p = arena_alloc(a, sizeof(*p));
	struct err err;

	*p = (struct probing){
		.prober = prober,
		.arena = a,
		.route = route,
		.probe = route->probe,
		.stage = service_refuses_schema(route->service, route->parameters.profile_sha)
				 ? PROBE_FALLBACK
				 : PROBE_FIRST,
		.request = {.call = &p->probe.call, .batch = arena_str(a, route_payer(route))}};
	LIST_INSERT_HEAD(&prober->all, p, link);
	permit_init(&p->permit, prober->gates, &p->request, &events, p);

	/* The model has no API key yet if no profile used it at startup. A running worker must not
	 * block on a credential command, because its lease could expire. */
	if (service_connect(service_of(prober->gates->services, p->probe.call.model), false,
			    &err) == ST_OK)
		ask_gates(p);
	else
		replied(p, &(struct reply){.sent = SENT_DENIED, .why = err.text});
}

struct prober *prober_new(struct gates *gates, probe_ended_fn *ended, void *owner)
{
	struct prober *prober = mem_new(struct prober);

	*prober = (struct prober){.gates = gates, .ended = ended, .owner = owner};
	return prober;
}

void prober_free(struct prober *prober)
{
	while (!LIST_EMPTY(&prober->all))
		probing_free(LIST_FIRST(&prober->all));
	free(prober);
}
