/*
 * worker/admit/health.c - keeps the routes and the error rate of each model, and raises its alert.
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
	PROBE_BURST = 10,	  /* probes that a route may send back to back */
	PROBE_EVERY_MS = 10000,	  /* the probe interval after a burst */
	POSTPONED_MS = 500,	  /* until a probe that could not be sent is tried again */
	PAUSE_MAX_MS = 60 * 1000, /* between probes */
	RETRY_AFTER_MAX_MS = 60 * 60 * 1000,
	IDLE_MS = 60 * 1000, /* a healthy route is freed after this idle time */
	BATCH_BYTES_MAX = 4096,
	/* Consecutive probe failures that mark a route as down. See n_probes_until_down(). */
	BILLED_PROBES = 2,
	UNBILLED_PROBES = 3,
	RATE_LIMITED_PROBES = 6,
	FAILED_TRIALS_MAX = 3, /* of a batch, while other batches are served */
	/* How long errors are remembered. A call's first failure is unconfirmed, because the
	 * request may have caused it. */
	UNCONFIRMED_ERROR_MS = 60 * 1000,
	CONFIRMED_ERROR_MS = 5 * 60 * 1000,
	RECENT_CALLS = 256, /* the error rate gives earlier ones less weight */
};

/* The health of one configured model. */
struct circuit {
	struct health *health;
	struct service *service;
	LIST_HEAD(, route) routes;
	struct streaks streaks[N_ROLES];
	/* Its results since its errors began. They count until errors_until_mono_ms. */
	double n_errors, n_results;
	int64_t errors_until_mono_ms;
	int64_t busy_until_mono_ms; /* it has recently applied a rate limit that passed */
	int64_t most_tokens;	    /* reserved by the largest call that it has answered */
	bool is_unavailable;	    /* its alert is raised */
	struct err alert;	    /* its line in health_alerts() */
};

struct route {
	LIST_ENTRY(route) link;
	struct circuit *circuit;
	struct arena *arena;
	struct route_parameters {
		uint8_t profile_sha[SHA_BYTES];
		int64_t role, want, cap_class, tier;
	} parameters;
	int64_t hash; /* of the parameters, for parking keys */
	struct probe probe;
	struct model model;  /* the probe's; a job's `batch_api` can change the configured tier */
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

static struct streaks *streaks_of(const struct health *health, const struct service *service,
				  const struct request *request)
{
	return &circuit_of(health, service)->streaks[request->call->role];
}

/* ---- the error rate ---- */

static void count_results(struct circuit *circuit, int n)
{
	circuit->n_results += n;
	if (circuit->n_results < RECENT_CALLS)
		return;
	circuit->n_errors /= 2;
	circuit->n_results /= 2;
}

static void count_errors(struct circuit *circuit, int n, int64_t remember_ms)
{
	const int64_t now_ms = clock_mono_ms();

	if (now_ms >= circuit->errors_until_mono_ms)
		circuit->n_errors = circuit->n_results = 0;
	circuit->errors_until_mono_ms =
		MAX(circuit->errors_until_mono_ms, now_ms + speedup_ms(remember_ms));
	circuit->n_errors += n;
	count_results(circuit, n);
}

/* One error is left out, because it may be that of the job that asks. */
static double error_rate(const struct circuit *circuit)
{
	if (clock_mono_ms() >= circuit->errors_until_mono_ms || circuit->n_errors <= 1)
		return 0;
	return (circuit->n_errors - 1) / circuit->n_results;
}

double health_error_rate(const struct health *health, const struct service *service)
{
	return error_rate(circuit_of(health, service));
}

static void note_rate_limit(struct circuit *circuit)
{
	circuit->busy_until_mono_ms = clock_mono_ms() + speedup_ms(CONFIRMED_ERROR_MS);
}

bool health_explains_rate_limit(const struct health *health, const struct service *service,
				const struct request *request)
{
	const struct circuit *circuit = circuit_of(health, service);
	const bool is_outsized =
		circuit->most_tokens && request->call->reserve_tokens > 2 * circuit->most_tokens;

	return clock_mono_ms() < circuit->busy_until_mono_ms && !is_outsized;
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
					      .cap_class = cap_class_of(request),
					      .tier = request->call->model->tier};

	memcpy(parameters.profile_sha, request->profile->sha, SHA_BYTES);
	return parameters;
}

static void write_probe(struct route *route, const struct request *request)
{
	route->probe = probe_of(route->arena, request->profile, request->call);
	route->model = *route->circuit->service->model; /* it outlives the job */
	route->model.tier = request->call->model->tier;
	route->probe.call.model = &route->model;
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

static bool is_probing(const struct route *route)
{
	return route->wanted_no > route->answered_no;
}

/* ---- alerts: one per model, however many of its routes fail ---- */

/* @detail is logged, so it must come from a probe, whose prompt is fixed. */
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
	const struct streak *streak;

	if (!circuit->is_unavailable)
		return;
	LIST_FOREACH(route, &circuit->routes, link)
		if (route->is_down)
			return;
	for (int role = 0; role < N_ROLES; role++)
		LIST_FOREACH(streak, &circuit->streaks[role].all, link)
			if (streak_suspects_model(&circuit->streaks[role], streak))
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

/* The streak's trial has failed, and yet a probe was answered. If the model serves other batches
 * reliably, the cause is the batch. */
static void judge_streak(const struct route *route, struct streaks *streaks, struct streak *streak)
{
	const struct health *health = route->circuit->health;
	struct failures *f = &streak->failures;

	if (streak_suspects_model(streaks, streak)) {
		if (!streaks->of_batches.n_in_flight)
			raise_alert(
				route,
				"ten jobs failed in a row; `draftmill show --full JOB` has each "
				"response",
				f->class, f->http_status, str_c(NULL));
	} else if (retry_rate_is_outage(error_rate(route->circuit))) {
		f->n_failed_trials = 0;
	} else if (f->n_failed_trials >= FAILED_TRIALS_MAX) {
		if (streak->batch.n)
			health->events->batch_fails(health->owner, streak->batch, f->class);
		else /* there is no batch to pause, so these jobs end one by one */
			streaks_forget(streaks, streak->batch);
	}
}

static void probe_answered(struct route *route)
{
	struct streaks *streaks = &route->circuit->streaks[route->parameters.role];
	struct streak *streak;

	route->answered_no = route->sent_no;
	route->used_mono_ms = clock_mono_ms();
	route->n_failed = 0;
	count_results(route->circuit, 1);
	LIST_FOREACH(streak, &streaks->all, link) {
		if (route->is_down) /* the outage explains those failures */
			streak->failures = (struct failures){0};
		else if (streak->failures.awaits_probe && streak->failures.n_failed_trials)
			judge_streak(route, streaks, streak);
		streak->failures.awaits_probe = false;
	}
	route->is_down = false;
	clear_alert_if_healthy(route->circuit);
	if (is_probing(route))
		schedule_probe(route, 0);
}

/* Even a healthy model drops the occasional request, and a busy one applies rate limits. */
static int n_probes_until_down(const struct response *response)
{
	if (response->class == RESPONSE_rejected || response->class == RESPONSE_too_large ||
	    response->class == RESPONSE_credentials || response->retry_after_ms > LONG_WAIT_MS)
		return 1;
	if (response->class == RESPONSE_rate_limited)
		return RATE_LIMITED_PROBES;
	return response_maybe_billed(response->class) ? BILLED_PROBES : UNBILLED_PROBES;
}

static void probe_failed(struct route *route, const struct response *response, int http_status)
{
	int64_t pause_ms = retry_pause_ms(++route->n_failed, response->class, PAUSE_MAX_MS);

	if (response->class == RESPONSE_rate_limited) {
		note_rate_limit(route->circuit);
	} else {
		route->failed_no = route->sent_no;
		count_errors(route->circuit, 1, CONFIRMED_ERROR_MS);
	}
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

/* ---- the results of real calls ---- */

void health_count_in_flight(struct health *health, struct service *service,
			    const struct request *request, int change)
{
	streaks_count_in_flight(streaks_of(health, service, request), request->batch, change);
}

void health_failed(struct health *health, struct service *service, struct request *request,
		   const struct response *response, int http_status, bool is_out_of_time)
{
	struct streaks *streaks = streaks_of(health, service, request);
	struct call_health *own = &request->health;

	/* Retries are not counted, or a few bad jobs would keep the error rate high. */
	if (!own->suspect_since_ms && retry_is_server_error(response->class) && !is_out_of_time &&
	    !streaks_holding(streaks, request->batch))
		count_errors(circuit_of(health, service), 1, UNCONFIRMED_ERROR_MS);
	if (!own->suspect_since_ms)
		own->suspect_since_ms = clock_unix_ms();
	own->n_suspect++;
	streaks_failed(streaks, request, response, http_status);
}

void health_answered(struct health *health, struct service *service, const struct request *request)
{
	struct circuit *circuit = circuit_of(health, service);
	struct route *route = route_find(circuit, request);

	/* The same request has now succeeded, so the model caused its failures. */
	if (request->health.n_suspect)
		count_errors(circuit, request->health.n_suspect, CONFIRMED_ERROR_MS);
	if (request->health.n_rate_limits)
		note_rate_limit(circuit);
	count_results(circuit, 1);
	circuit->most_tokens = MAX(circuit->most_tokens, request->call->reserve_tokens);
	streaks_answered(streaks_of(health, service, request), request->batch);
	if (route && !route->is_down) {
		route->n_failed = 0;
		route->used_mono_ms = clock_mono_ms();
	}
	clear_alert_if_healthy(circuit);
}

void health_forget_batch(struct health *health, struct str batch)
{
	for (int i = 0; i < health->n_circuit; i++) {
		for (int role = 0; role < N_ROLES; role++)
			streaks_forget(&health->circuit[i].streaks[role], batch);
		clear_alert_if_healthy(&health->circuit[i]);
	}
}

/* ---- admission ---- */

static bool route_blocks(const struct route *route)
{
	return route->is_down || !route->answered_no;
}

static struct park_key route_key(const struct route *route)
{
	return (struct park_key){.reason = PARK_model,
				 .name = route->circuit->service->model->name,
				 .variant = route->hash};
}

/* The next trial waits for the probe that follows the last one. */
static bool streak_blocks(const struct circuit *circuit, int role, const struct streak *streak,
			  enum trial_kind kind)
{
	const struct route *route;

	LIST_FOREACH(route, &circuit->routes, link)
		if (streak->failures.awaits_probe && route->parameters.role == role &&
		    is_probing(route) && !route->is_down && !route->lacks_payer)
			return true;
	return !streak_trial_is_due(streak, kind);
}

static struct park_key streak_key(const struct circuit *circuit, int role,
				  const struct streak *streak, enum trial_kind kind)
{
	const int64_t variant = role * N_TRIAL_KINDS + (int)kind;

	return (struct park_key){.reason = PARK_model,
				 .batch = streak->batch,
				 .name = circuit->service->model->name,
				 .variant = streak->batch.p ? variant : ~variant};
}

bool health_is_ok(struct health *health, struct service *service, const struct request *request)
{
	const struct route *route = route_find(circuit_of(health, service), request);

	return service->credential && !request->health.needs_probe && !(route && route->is_down) &&
	       (request->health.is_trial ||
		!streaks_holding(streaks_of(health, service, request), request->batch));
}

bool health_refuses(struct health *health, struct service *service, struct request *request,
		    struct park_key *key)
{
	struct circuit *circuit = circuit_of(health, service);
	struct route *route = route_of(circuit, request);
	struct streak *streak =
		streaks_holding(streaks_of(health, service, request), request->batch);
	struct call_health *own = &request->health;
	const enum trial_kind kind = own->suspect_since_ms ? TRIAL_REPEAT : TRIAL_UNTRIED;
	const int role = (int)request->call->role;

	if (!route->wanted_no)
		request_probe(route, 0);
	if (route_blocks(route)) {
		*key = route_key(route);
		return true;
	}
	if (streak && streak_blocks(circuit, role, streak, kind)) {
		*key = streak_key(circuit, role, streak, kind);
		return true;
	}
	own->needs_probe = false;
	own->is_trial = streak != NULL;
	if (streak)
		streak_schedule_trial(streak, kind);
	return false;
}

static void add_streak_keys(const struct circuit *circuit, int role, struct park_keys *keys)
{
	const struct streak *streak;

	LIST_FOREACH(streak, &circuit->streaks[role].all, link)
		for (enum trial_kind kind = 0; kind < N_TRIAL_KINDS; kind++)
			if (streak->failures.long_since_ms &&
			    streak_blocks(circuit, role, streak, kind))
				park_keys_add(keys, streak_key(circuit, role, streak, kind));
}

void health_blocked_keys(const struct health *health, struct park_keys *keys)
{
	const struct route *route;

	for (int i = 0; i < health->n_circuit; i++) {
		LIST_FOREACH(route, &health->circuit[i].routes, link)
			if (route_blocks(route) && !route->lacks_payer)
				park_keys_add(keys, route_key(route));
		for (int role = 0; role < N_ROLES; role++)
			add_streak_keys(&health->circuit[i], role, keys);
	}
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
	for (int i = 0; i < n; i++) {
		health->circuit[i] =
			(struct circuit){.health = health, .service = &services->model[i]};
		for (int role = 0; role < N_ROLES; role++)
			streaks_init(&health->circuit[i].streaks[role]);
	}
	return health;
}

static void sweep(struct circuit *circuit, bool is_final)
{
	for (struct route *route = LIST_FIRST(&circuit->routes), *next; route; route = next) {
		next = LIST_NEXT(route, link);
		if (is_final ||
		    (!is_probing(route) && clock_mono_ms() - route->used_mono_ms > IDLE_MS))
			route_free(route);
	}
	for (int role = 0; role < N_ROLES; role++)
		streaks_sweep(&circuit->streaks[role], is_final);
}

void health_sweep(struct health *health)
{
	for (int i = 0; i < health->n_circuit; i++)
		sweep(&health->circuit[i], false);
}

void health_free(struct health *health)
{
	for (int i = 0; i < health->n_circuit; i++)
		sweep(&health->circuit[i], true);
}
