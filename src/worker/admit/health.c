/*
 * worker/admit/health.c - keeps the routes and failure streaks of each model, and raises its alert.
 */
#include "health.h"

#include "base/os/clock.h"
#include "base/os/log.h"
#include "base/os/speedup.h"
#include "llm/retry.h"
#include "loop/cap.h"

#include <sys/param.h>
#include <sys/queue.h>

enum {
	STREAK_JOBS = 10,
	PROBE_BURST = 10,	  /* probes that a route may send back to back */
	PROBE_EVERY_MS = 10000,	  /* the probe interval after a burst */
	POSTPONED_MS = 500,	  /* until a probe that could not be sent is tried again */
	PAUSE_MAX_MS = 60 * 1000, /* between probes, and between trials of untried jobs */
	REPEAT_PAUSE_MAX_MS = 15 * 60 * 1000, /* between trials of jobs that have failed before */
	RETRY_AFTER_MAX_MS = 60 * 60 * 1000,
	IDLE_MS = 60 * 1000, /* a healthy route is freed after this idle time */
	BATCH_BYTES_MAX = 4096,
	/* Consecutive probe failures that mark a route as down. See n_probes_until_down(). */
	BILLED_PROBES = 2,
	UNBILLED_PROBES = 3,
	RATE_LIMITED_PROBES = 6,
};

/* An untried job makes a better trial, because a job that has failed may itself be the cause. */
enum trial_kind { TRIAL_UNTRIED, TRIAL_REPEAT, N_TRIAL_KINDS };

/* The jobs that have failed since a model last responded to a real call (not a probe) in one
 * role. */
struct streak {
	int n_jobs;
	enum response_class class; /* of the last one */
	int http_status;
	char detail[FAILURE_DETAIL_BYTES]; /* the common prefix of their error messages */
	size_t n_detail_bytes;
	int n_trials[N_TRIAL_KINDS];
	int64_t trial_mono_ms[N_TRIAL_KINDS]; /* when the next one is due */
	bool trial_has_failed;
};

/* The health of one configured model. */
struct circuit {
	struct health *health;
	struct service *service;
	LIST_HEAD(, route) routes;
	struct streak streak[N_ROLES];
	int64_t answered_ms[N_ROLES]; /* Unix time of the last real response */
	int n_in_flight[N_ROLES];
	bool is_unavailable; /* its alert is raised */
	struct err alert;    /* its line in health_alerts() */
};

struct route {
	LIST_ENTRY(route) link;
	struct circuit *circuit;
	struct arena *arena;
	struct route_parameters {
		uint8_t profile_sha[SHA_BYTES];
		int64_t role, want, cap_class;
	} parameters;
	int64_t hash; /* of the parameters, for parking keys */
	struct probe probe;
	struct timer *timer; /* until the next probe */

	/* Probes are numbered from 1. A failure is diagnosed by a probe that was sent after it. */
	int64_t sent_no, wanted_no, answered_no, failed_no;
	int n_failed; /* in a row */
	bool is_down;
	int64_t paced_mono_ms, used_mono_ms;

	/* The batch of the last job that needed a probe. It is empty if that job had none. */
	struct buf payer;
	/* That batch has reached its budget, so the probe waits for another job. */
	bool lacks_payer;
};

struct health {
	struct services *services;
	const struct health_events *events;
	void *owner;
	struct circuit *circuit; /* one for each of services->model */
	int n_circuit;
};

static struct circuit *circuit_of(const struct health *health, const struct service *service)
{
	return &health->circuit[service - health->services->model];
}

/* ---- routes ---- */

/* Output token caps differ between jobs. Caps that round up to the same power of two share a route,
 * whose probe uses the highest cap that failed. A cap above the usual one never shares its route,
 * so a server that rejects one long call does not block the other jobs. */
static int64_t cap_class_of(const struct request *request)
{
	const struct call *call = request->call;
	const int64_t usual = cap_first(request->profile, call->role, call->model);
	int64_t tokens = 1;

	while (tokens < call->max_output_tokens)
		tokens *= 2;
	return call->max_output_tokens <= usual && usual < tokens ? usual : tokens;
}

static struct route_parameters parameters_of(const struct request *request)
{
	struct route_parameters parameters = {.role = request->call->role,
					      .want = request->call->want,
					      .cap_class = cap_class_of(request)};

	memcpy(parameters.profile_sha, request->profile->sha, SHA_BYTES);
	return parameters;
}

static void write_probe(struct route *route, const struct request *request)
{
	route->probe = probe_of(route->arena, request->profile, request->call);
	route->probe.call.model = route->circuit->service->model; /* it outlives the job */
}

static struct route *route_find(const struct circuit *circuit, const struct request *request)
{
	struct route *route;

	if (LIST_EMPTY(&circuit->routes))
		return NULL;
	const struct route_parameters parameters = parameters_of(request);
	LIST_FOREACH(route, &circuit->routes, link)
		if (memcmp(&route->parameters, &parameters, sizeof(parameters)) == 0)
			return route;
	return NULL;
}

static void probe_due(void *owner)
{
	struct route *route = owner;
	const struct health *health = route->circuit->health;

	health->events->probe_due(health->owner, route);
}

/* Creates the route if it does not exist. The request's batch pays for its next probe. */
static struct route *route_of(struct circuit *circuit, const struct request *request)
{
	struct route *route = route_find(circuit, request);

	if (!route) {
		struct arena *a = arena_new();
		uint8_t sha[SHA_BYTES];

		route = arena_alloc(a, sizeof(*route));
		*route = (struct route){
			.circuit = circuit,
			.arena = a,
			.parameters = parameters_of(request),
			.payer = BUF(BATCH_BYTES_MAX),
			.timer = timer_new(circuit->health->services->reactor, probe_due, route)};
		sha256((struct str){(const char *)&route->parameters, sizeof(route->parameters)},
		       sha);
		memcpy(&route->hash, sha, sizeof(route->hash));
		write_probe(route, request);
		LIST_INSERT_HEAD(&circuit->routes, route, link);
	}
	buf_clear(&route->payer);
	buf_str(&route->payer, request->batch);
	if (route->lacks_payer)
		timer_start(route->timer, 0, 0);
	route->lacks_payer = false;
	return route;
}

static void route_free(struct route *route)
{
	timer_close(route->timer);
	buf_release(&route->payer);
	LIST_REMOVE(route, link);
	arena_free(route->arena);
}

static struct streak *streak_of(const struct route *route)
{
	return &route->circuit->streak[route->parameters.role];
}

static bool is_probing(const struct route *route)
{
	return route->wanted_no > route->answered_no;
}

static bool is_long(const struct streak *streak)
{
	return streak->n_jobs >= STREAK_JOBS;
}

/* ---- alerts: one per model, however many of its routes fail ---- */

static void raise_alert(const struct route *route, const char *why, enum response_class class,
			int http_status, struct str detail)
{
	struct circuit *circuit = route->circuit;
	const struct health *health = circuit->health;
	const struct model *model = circuit->service->model;

	if (circuit->is_unavailable)
		return;
	circuit->is_unavailable = true;
	struct arena *a = arena_new();
	const struct str setting = probe_setting(a, &route->probe, class, http_status);
	const bool is_key = class == RESPONSE_credentials || http_status == HTTP_FORBIDDEN;
	(void)err_set(&circuit->alert, ST_DOWN, "%s: %.*s (%s); check %s",
		      is_key ? "key refused" : "model down", STR_ARG(model->name),
		      response_class_names[class], setting.p);
	if (!health->events->unavailable(health->owner, model, class, setting))
		log_error("model_unavailable", L_STRN("model", model->name),
			  L_STRN("id", model->id), L_STRN("provider", model->provider),
			  L_STR("role", role_names[route->parameters.role]), L_STR("reason", why),
			  L_STR("class", response_class_names[class]),
			  L_INT("http_status", http_status), L_STRN("provider_message", detail),
			  L_STRN("setting", setting));
	arena_free(a);
}

static void clear_alert_if_healthy(struct circuit *circuit)
{
	const struct route *route;

	if (!circuit->is_unavailable)
		return;
	LIST_FOREACH(route, &circuit->routes, link)
		if (route->is_down || is_long(streak_of(route)))
			return;
	circuit->is_unavailable = false;
	limit_slow_start(circuit->service->limit);
	log_info("model_recovered", L_STRN("model", circuit->service->model->name));
}

bool health_is_unavailable(const struct health *health, const struct service *service)
{
	return circuit_of(health, service)->is_unavailable;
}

void health_alerts(const struct health *health, struct buf *lines)
{
	for (int i = 0; i < health->n_circuit; i++)
		if (health->circuit[i].is_unavailable)
			buf_printf(lines, "%s\n", health->circuit[i].alert.text);
}

/* ---- probes ---- */

/* Sends the next probe after @delay_ms, or later if the route has used up its burst. */
static void schedule_probe(struct route *route, int64_t delay_ms)
{
	const int64_t now_ms = clock_mono_ms(), every_ms = speedup_ms(PROBE_EVERY_MS);

	if (route->paced_mono_ms < now_ms)
		route->paced_mono_ms = now_ms;
	route->paced_mono_ms += every_ms;
	const int64_t paced_ms = route->paced_mono_ms - PROBE_BURST * every_ms - now_ms;
	timer_start(route->timer, MAX(paced_ms, delay_ms), 0);
}

static int64_t request_probe(struct route *route, int64_t delay_ms)
{
	if (!is_probing(route))
		schedule_probe(route, delay_ms);
	route->wanted_no = route->sent_no + 1;
	return route->wanted_no;
}

const struct probe *route_probe(const struct route *route)
{
	return &route->probe;
}

struct str route_payer(const struct route *route)
{
	return route->payer.n ? buf_view(&route->payer) : str_c(NULL);
}

void route_probe_postponed(struct route *route, bool lacks_payer)
{
	route->lacks_payer = lacks_payer;
	if (!lacks_payer)
		timer_start(route->timer, POSTPONED_MS, 0);
}

void route_probe_sent(struct route *route)
{
	route->sent_no++;
}

static void probe_answered(struct route *route)
{
	struct streak *streak = streak_of(route);

	route->answered_no = route->sent_no;
	route->used_mono_ms = clock_mono_ms();
	route->n_failed = 0;
	if (route->is_down) {
		route->is_down = false;
		*streak = (struct streak){0}; /* the outage explains those failures */
		clear_alert_if_healthy(route->circuit);
	} else if (streak->trial_has_failed) {
		raise_alert(
			route,
			"ten jobs failed in a row; `draftmill show --full JOB` has each response",
			streak->class, streak->http_status,
			(struct str){streak->detail, streak->n_detail_bytes});
	}
	if (is_probing(route))
		schedule_probe(route, 0);
}

/* Even a healthy model drops the occasional request, and a busy one applies rate limits. */
static int n_probes_until_down(const struct response *response)
{
	if (response->class == RESPONSE_rejected || response->class == RESPONSE_credentials ||
	    response->retry_after_ms > LONG_WAIT_MS)
		return 1;
	if (response->class == RESPONSE_rate_limited)
		return RATE_LIMITED_PROBES;
	return response_maybe_billed(response->class) ? BILLED_PROBES : UNBILLED_PROBES;
}

static void probe_failed(struct route *route, const struct response *response, int http_status)
{
	int64_t pause_ms = retry_pause_ms(++route->n_failed, response->class, PAUSE_MAX_MS);

	if (response->class != RESPONSE_rate_limited)
		route->failed_no = route->sent_no;
	if (route->n_failed >= n_probes_until_down(response)) {
		route->is_down = true;
		raise_alert(route, "probes are failing", response->class, http_status,
			    response->detail);
	}
	pause_ms = MAX(pause_ms, response->retry_after_ms);
	schedule_probe(route, MIN(pause_ms, RETRY_AFTER_MAX_MS));
}

void route_probe_ended(struct route *route, const struct response *response, int http_status,
		       bool has_new_key)
{
	/* A full flex tier is not an outage, nor evidence that the request is bad. */
	const bool has_no_capacity = llm_api_flex_is_full(route->probe.call.model, response->class);

	if (has_no_capacity)
		route->failed_no = route->sent_no;
	if (response_is_answer(response->class) || has_no_capacity)
		probe_answered(route);
	else if (has_new_key)
		schedule_probe(route, 0);
	else
		probe_failed(route, response, http_status);
}

int64_t health_request_probe(struct health *health, struct service *service,
			     const struct request *request, int64_t delay_ms)
{
	struct route *route = route_of(circuit_of(health, service), request);

	if (request->call->max_output_tokens > route->probe.call.max_output_tokens)
		write_probe(route, request);
	return request_probe(route, delay_ms);
}

enum failure_cause health_failure_cause(struct health *health, struct service *service,
					const struct request *request, int64_t probe_no)
{
	const struct route *route = route_of(circuit_of(health, service), request);

	if (route->answered_no < probe_no)
		return CAUSE_UNKNOWN;
	return route->failed_no >= probe_no ? CAUSE_MODEL : CAUSE_REQUEST;
}

/* ---- failure streaks ---- */

static void schedule_trial(struct streak *streak, enum trial_kind kind)
{
	const int64_t max_ms = kind == TRIAL_REPEAT ? REPEAT_PAUSE_MAX_MS : PAUSE_MAX_MS;

	streak->trial_mono_ms[kind] =
		clock_mono_ms() + retry_pause_ms(++streak->n_trials[kind], streak->class, max_ms);
}

/* A provider's message may quote job content, which must not be logged, so the alert shows only the
 * prefix that the responses to all ten jobs have in common. */
static void keep_common_prefix(struct streak *streak, struct str detail)
{
	size_t n = 0;

	for (; n < detail.n && n < sizeof(streak->detail); n++) {
		if (streak->n_jobs == 0)
			streak->detail[n] = detail.p[n];
		else if (n == streak->n_detail_bytes || streak->detail[n] != detail.p[n])
			break;
	}
	streak->n_detail_bytes = str_cut(detail, n).n;
}

void health_failed(struct health *health, struct service *service, struct request *request,
		   const struct response *response, int http_status)
{
	struct circuit *circuit = circuit_of(health, service);
	struct streak *streak = &circuit->streak[request->call->role];
	struct call_health *own = &request->health;

	if (!own->suspect_since_ms)
		own->suspect_since_ms = clock_unix_ms();
	if (is_long(streak)) {
		streak->trial_has_failed |= own->is_trial;
		return;
	}
	/* A real response since the job's first failure has ended the streak that it belonged
	 * to. */
	if (own->is_in_streak || own->suspect_since_ms <= circuit->answered_ms[request->call->role])
		return;
	own->is_in_streak = true;
	keep_common_prefix(streak, response->detail);
	streak->class = response->class;
	streak->http_status = http_status;
	if (++streak->n_jobs == STREAK_JOBS) {
		schedule_trial(streak, TRIAL_UNTRIED);
		schedule_trial(streak, TRIAL_REPEAT);
	}
}

void health_answered(struct health *health, struct service *service, const struct request *request)
{
	struct circuit *circuit = circuit_of(health, service);
	struct route *route = route_find(circuit, request);

	circuit->streak[request->call->role] = (struct streak){0};
	circuit->answered_ms[request->call->role] = clock_unix_ms();
	if (route && !route->is_down) {
		route->n_failed = 0;
		route->used_mono_ms = clock_mono_ms();
	}
	clear_alert_if_healthy(circuit);
}

void health_count_in_flight(struct health *health, struct service *service,
			    const struct request *request, int change)
{
	circuit_of(health, service)->n_in_flight[request->call->role] += change;
}

/* ---- admission ---- */

/* Whether the route keeps jobs of this kind parked. */
static bool blocks(const struct route *route, enum trial_kind kind)
{
	const struct streak *streak = streak_of(route);

	if (route->is_down || !route->answered_no)
		return true;
	if (!is_long(streak))
		return false;
	/* A call in flight may still succeed, because errors arrive faster than responses. */
	return is_probing(route) || route->circuit->n_in_flight[route->parameters.role] > 0 ||
	       clock_mono_ms() < streak->trial_mono_ms[kind];
}

static struct park_key key_of(const struct route *route, enum trial_kind kind)
{
	return (struct park_key){.reason = PARK_model,
				 .name = route->circuit->service->model->name,
				 .variant = route->hash ^ kind};
}

bool health_is_ok(struct health *health, struct service *service, const struct request *request)
{
	const struct circuit *circuit = circuit_of(health, service);
	const struct route *route = route_find(circuit, request);

	return service->credential && !request->health.needs_probe && !(route && route->is_down) &&
	       (request->health.is_trial || !is_long(&circuit->streak[request->call->role]));
}

bool health_refuses(struct health *health, struct service *service, struct request *request,
		    struct park_key *key)
{
	struct route *route = route_of(circuit_of(health, service), request);
	struct call_health *own = &request->health;
	const enum trial_kind kind = own->suspect_since_ms ? TRIAL_REPEAT : TRIAL_UNTRIED;

	if (!route->wanted_no)
		request_probe(route, 0);
	*key = key_of(route, kind);
	if (blocks(route, kind))
		return true;
	own->needs_probe = false;
	own->is_trial = is_long(streak_of(route));
	if (own->is_trial)
		schedule_trial(streak_of(route), kind);
	return false;
}

void health_blocked_keys(const struct health *health, struct park_keys *keys)
{
	const struct route *route;

	for (int i = 0; i < health->n_circuit; i++)
		LIST_FOREACH(route, &health->circuit[i].routes, link)
			for (enum trial_kind kind = 0; kind < N_TRIAL_KINDS; kind++)
				if (!route->lacks_payer && blocks(route, kind))
					park_keys_add(keys, key_of(route, kind));
}

/* ---- lifecycle ---- */

struct health *health_new(struct services *services, const struct health_events *events,
			  void *owner)
{
	struct health *health = arena_alloc(services->arena, sizeof(*health));
	const int n = services->settings->n_model;

	*health = (struct health){.services = services,
				  .events = events,
				  .owner = owner,
				  .circuit = arena_array(services->arena, struct circuit, n),
				  .n_circuit = n};
	for (int i = 0; i < n; i++)
		health->circuit[i] =
			(struct circuit){.health = health, .service = &services->model[i]};
	return health;
}

static void sweep_routes(struct circuit *circuit)
{
	for (struct route *route = LIST_FIRST(&circuit->routes), *next; route; route = next) {
		next = LIST_NEXT(route, link);
		if (!is_probing(route) && !is_long(streak_of(route)) &&
		    clock_mono_ms() - route->used_mono_ms > IDLE_MS)
			route_free(route);
	}
}

void health_sweep(struct health *health)
{
	for (int i = 0; i < health->n_circuit; i++)
		sweep_routes(&health->circuit[i]);
}

void health_free(struct health *health)
{
	for (int i = 0; i < health->n_circuit; i++)
		while (!LIST_EMPTY(&health->circuit[i].routes))
			route_free(LIST_FIRST(&health->circuit[i].routes));
}
