/*
 * worker/admit/health.c - decides from routes, streaks and errors whether a model is available.
 *
 * The happy path: a call finds no route that is down and no long streak, and passes. Routes are
 * created only for calls that need a probe.
 *
 * Failure modes:
 *
 *  - The model is down. A failed call asks for a probe, the probes fail, and the route goes down.
 *    The alert is raised, and the route's jobs are parked until a probe is answered.
 *  - The server refuses a profile's output_schema. Its probe is answered only without the schema,
 *    so the failures count as an outage that has ended, and later requests leave the schema out.
 *  - One request is bad. Its probe is answered, so the failure is held against the request.
 *  - Many requests fail although probes are answered. Their streak becomes long, and only trials
 *    are sent. judge_streak() then raises the alert, has the batch paused, or lets the jobs end.
 *  - A filter blocks ten jobs in a row. They go to review, and the others wait for a probe. If that
 *    is blocked too, the alert is raised, and those stay parked until a probe or a trial gets
 *    through. The route stays up, because it would otherwise allow no trial.
 */
#include "health.h"

#include "base/os/clock.h"
#include "base/os/log.h"
#include "base/os/speedup.h"
#include "error_rate.h"
#include "io/llm/retry.h"

#include <sys/param.h>

enum {
	FAILED_TRIALS_MAX = 3, /* before a streak is held against its jobs */
	/* For this long, timeouts are taken for an outage although probes are answered. */
	TIMEOUT_PATIENCE_MS = 15 * 60 * 1000,
	/* How long errors are remembered. A call's first failure is unconfirmed, because the
	 * request may have caused it. */
	UNCONFIRMED_ERROR_MS = 60 * 1000,
	CONFIRMED_ERROR_MS = 5 * 60 * 1000,
};

/* The health of one configured model. */
struct circuit {
	struct health *health;
	struct service *service;
	struct routes routes;
	struct streaks streaks[N_CALLERS];
	struct error_rate errors;
	int64_t busy_until_mono_ms; /* it has recently applied a rate limit that passed */
	int64_t most_tokens;	    /* reserved by the largest call that it has answered */
	bool has_batch_api_outage;
	bool is_unavailable;  /* its alert is raised */
	bool is_key_rejected; /* that is the cause of the alert */
	struct err alert;     /* its line in health_alerts() */
};

struct health {
	struct services *services;
	const struct health_events *events;
	void *owner;
	struct circuit *circuit; /* one for each of services->model */
	int n_circuit;
	bool ignores_streaks;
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

/* ---- errors and rate limits ---- */

double health_error_rate(const struct health *health, const struct service *service)
{
	return error_rate_of(&circuit_of(health, service)->errors);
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

static void probe_due(void *owner)
{
	struct route *route = owner;
	const struct health *health = route->circuit->health;

	health->events->probe_due(health->owner, route);
}

/* Creates the route if it does not exist. The request's batch pays for its next probe. */
static struct route *route_of(struct circuit *circuit, const struct request *request)
{
	struct route *route = routes_find(&circuit->routes, request);

	if (!route) {
		route = routes_add(&circuit->routes, circuit->service, request, probe_due);
		route->circuit = circuit;
	}
	route_set_payer(route, request->batch);
	return route;
}

/* ---- alerts: one per model, however many of its routes fail ---- */

/* Names the setting with the model's API key, and its environment variable if it has one. */
static struct str key_setting(struct arena *a, const struct circuit *circuit)
{
	const struct str name = circuit->service->model->provider;
	const struct provider *provider =
		settings_provider(circuit->health->services->settings, name);
	const struct str setting = arena_printf(a, "providers.%.*s.key", STR_ARG(name));

	return provider->key.kind == KEY_ENV
		       ? arena_printf(a, "%s (%s)", setting.p, provider->key.word[0])
		       : setting;
}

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
	circuit->is_key_rejected = probe_blames_key(class, http_status);
	struct arena *a = arena_new();
	const struct str key = circuit->is_key_rejected ? key_setting(a, circuit) : str_c(nullptr);
	const struct str setting =
		key.p ? key : probe_setting(a, &route->probe, class, http_status, detail);
	const bool is_key = class == RESPONSE_credentials ||
			    (http_status == HTTP_FORBIDDEN && !response_is_safety_stop(class));
	(void)err_set(&circuit->alert, ST_DOWN, "%s: %.*s (%s); check %s",
		      is_key ? "key refused" : "model down", STR_ARG(model->name),
		      response_class_names[class], setting.p);
	if (!health->events->unavailable(health->owner, model, class, setting))
		log_error("model_unavailable", L_STRN("model", model->name),
			  L_STRN("id", model->id), L_STRN("provider", model->provider),
			  L_STR("role", role_names[route->parameters.role]), L_STR("reason", why),
			  L_STR("class", response_class_names[class]),
			  L_INT("http_status", http_status), L_STRN("provider_message", detail),
			  L_STRN("setting", setting), L_STRN("rejected_key", key));
	arena_free(a);
}

static void clear_alert_if_healthy(struct circuit *circuit)
{
	const struct route *route;
	const struct streak *streak;

	if (!circuit->is_unavailable || circuit->has_batch_api_outage)
		return;
	LIST_FOREACH(route, &circuit->routes, link)
		if (route->is_down)
			return;
	for (int role = 0; role < N_CALLERS; role++) {
		if (streaks_are_blocked(&circuit->streaks[role]))
			return;
		LIST_FOREACH(streak, &circuit->streaks[role].all, link)
			if (streak_suspects_model(&circuit->streaks[role], streak))
				return;
	}
	circuit->is_unavailable = circuit->is_key_rejected = false;
	limit_slow_start(circuit->service->limit);
	log_info("model_recovered", L_STRN("model", circuit->service->model->name));
}

static void raise_batch_api_alert(struct circuit *circuit, struct str error)
{
	const struct model *model = circuit->service->model;

	if (circuit->is_unavailable)
		return;
	circuit->is_unavailable = true;
	struct arena *a = arena_new();
	const struct str setting =
		arena_printf(a, "models.%.*s (id, batch_id, batch_api) and providers.%.*s",
			     STR_ARG(model->name), STR_ARG(model->provider));
	(void)err_set(&circuit->alert, ST_DOWN, "model down: %.*s (batch API: %.*s); check %s",
		      STR_ARG(model->name), STR_ARG(error), setting.p);
	log_error("model_unavailable", L_STRN("model", model->name), L_STRN("id", model->id),
		  L_STRN("provider", model->provider),
		  L_STR("reason", "provider batches are failing"),
		  L_STRN("provider_message", error), L_STRN("setting", setting));
	arena_free(a);
}

/* Returns the rest of the first line that begins with @name and a tab, or the absent string. */
static struct str outage_of(struct str lines, struct str name)
{
	struct str line, first;

	while (str_part(&lines, "\n", &line))
		if (str_part(&line, "\t", &first) && str_eq(first, name))
			return line;
	return str_c(nullptr);
}

void health_set_batch_api_outages(struct health *health, struct str lines)
{
	for (int i = 0; i < health->n_circuit; i++) {
		struct circuit *circuit = &health->circuit[i];
		const struct str error = outage_of(lines, circuit->service->model->name);
		const bool had_outage = circuit->has_batch_api_outage;

		circuit->has_batch_api_outage = error.p != nullptr;
		if (error.p)
			raise_batch_api_alert(circuit, error);
		else if (had_outage)
			clear_alert_if_healthy(circuit);
	}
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

void health_rejected_keys(const struct health *health, struct buf *lines)
{
	struct arena *a = arena_new();

	for (int i = 0; i < health->n_circuit; i++)
		if (health->circuit[i].is_key_rejected)
			buf_printf(lines, "%s\n", key_setting(a, &health->circuit[i]).p);
	arena_free(a);
}

/* ---- probes ---- */

/* Whether the same jobs keep timing out, and no other job is left that could show whether the model
 * works. Waiting for one could keep them parked forever. */
static bool has_only_slow_jobs(const struct failures *f)
{
	return f->n_timeouts >= FAILED_TRIALS_MAX &&
	       clock_unix_ms() - f->long_since_ms >= speedup_ms(TIMEOUT_PATIENCE_MS);
}

/* The streak's trial has failed, and yet a probe was answered. If the model serves other batches
 * reliably, the cause is the batch. A pause lets a person fix its requests, but a job that is
 * merely too slow belongs in review. */
static void judge_streak(const struct route *route, struct streaks *streaks, struct streak *streak)
{
	const struct health *health = route->circuit->health;
	struct failures *f = &streak->failures;

	if (streak_suspects_model(streaks, streak)) {
		if (has_only_slow_jobs(f))
			streaks_dismiss(streaks, streak);
		else if (!streaks->of_batches.n_in_flight)
			raise_alert(
				route,
				"ten jobs failed in a row; `draftmill show --full JOB` has each "
				"response",
				f->class, f->http_status, str_c(nullptr));
	} else if (retry_rate_is_outage(error_rate_of(&route->circuit->errors))) {
		f->n_failed_trials = 0;
	} else if (f->n_failed_trials >= FAILED_TRIALS_MAX) {
		if (streak->batch.n && !f->has_timed_out)
			health->events->batch_fails(health->owner, streak->batch, f->class);
		else
			streaks_dismiss(streaks, streak);
	}
}

static void probe_answered(struct route *route)
{
	struct streaks *streaks = &route->circuit->streaks[route->parameters.role];
	struct streak *streak;

	error_rate_add_success(&route->circuit->errors);
	LIST_FOREACH(streak, &streaks->all, link) {
		if (route->is_down) /* the outage explains those failures */
			streak->failures = (struct failures){0};
		else if (streak->failures.awaits_probe && streak->failures.n_failed_trials)
			judge_streak(route, streaks, streak);
		streak->failures.awaits_probe = false;
	}
	route_probe_answered(route);
	clear_alert_if_healthy(route->circuit);
}

static void probe_failed(struct route *route, const struct response *response, int http_status)
{
	if (response->class == RESPONSE_rate_limited)
		note_rate_limit(route->circuit);
	else
		error_rate_add_errors(&route->circuit->errors, 1, CONFIRMED_ERROR_MS);
	if (route_probe_failed(route, response))
		raise_alert(route, "probes are failing", response->class, http_status,
			    response->detail);
}

void health_probe_ended(struct route *route, const struct response *response, int http_status,
			bool has_new_key)
{
	/* A full flex tier is not an outage, nor evidence that the request is bad. */
	const bool has_no_capacity = llm_api_flex_is_full(route->probe.call.model, response->class);

	if (has_no_capacity)
		route->failed_no = route->sent_no;
	if (response_is_answer(response->class))
		streaks_probe_answered(&route->circuit->streaks[route->parameters.role],
				       response_is_safety_stop(response->class));
	if (response_is_answer(response->class) || has_no_capacity)
		probe_answered(route);
	else if (has_new_key)
		route_schedule_probe(route, 0);
	else
		probe_failed(route, response, http_status);
}

void health_schema_refused(struct route *route, struct str message)
{
	const struct health *health = route->circuit->health;
	struct service *service = route->circuit->service;

	route->failed_no = route->sent_no;
	route->is_down = true; /* so the failures until now are held against no job */
	probe_answered(route);
	if (service_refuses_schema(service, route->parameters.profile_sha))
		return; /* the probe of another route was first */
	service_add_refused_schema(service, route->parameters.profile_sha);
	if (!health->events->schema_refused(health->owner,
					    format_refusal_note(route->arena, route->profile_name,
								service->model, message)))
		log_warn("schema_refused", L_STRN("profile", route->profile_name),
			 L_STRN("model", service->model->name), L_STRN("provider_message", message),
			 L_STR("hint", "its requests go without output_schema; outputs are still "
				       "validated"));
}

/* Raises the alert, and repeats the probe, while a filter blocks both jobs and probes. A call in
 * flight may still get through, because blocks arrive faster than responses. */
static void watch_filter(struct route *route)
{
	struct streaks *streaks = &route->circuit->streaks[route->parameters.role];
	struct failures *f = &streaks->blocked.failures;

	if (!streaks_are_blocked(streaks))
		return;
	route_keep(route);
	if (f->n_probes && !streaks->blocked.n_in_flight)
		raise_alert(route, "a filter blocked ten jobs in a row, and then the probe",
			    f->class, f->http_status, str_c(nullptr));
	if (!f->awaits_probe && clock_mono_ms() >= f->probe_mono_ms) {
		f->awaits_probe = true;
		route_request_probe(route, 0);
	}
}

int64_t health_request_probe(struct health *health, struct service *service,
			     const struct request *request, int64_t delay_ms)
{
	struct route *route = route_of(circuit_of(health, service), request);

	route_cover(route, request);
	return route_request_probe(route, delay_ms);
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

void health_sent(struct health *health, struct service *service, struct request *request)
{
	streaks_sent(streaks_of(health, service, request), request);
}

void health_ended(struct health *health, struct service *service, const struct request *request)
{
	streaks_ended(streaks_of(health, service, request), request);
}

void health_failed(struct health *health, struct service *service, struct request *request,
		   const struct response *response, int http_status, bool is_out_of_time)
{
	struct streaks *streaks = streaks_of(health, service, request);
	struct call_health *own = &request->health;

	/* Retries are not counted, or a few bad jobs would keep the error rate high. */
	if (!own->suspect_since_ms && retry_is_server_error(response->class) && !is_out_of_time &&
	    !streaks_holding(streaks, request->batch))
		error_rate_add_errors(&circuit_of(health, service)->errors, 1,
				      UNCONFIRMED_ERROR_MS);
	if (!own->suspect_since_ms)
		own->suspect_since_ms = clock_unix_ms();
	own->n_suspect++;
	if (!health->ignores_streaks)
		streaks_failed(streaks, request, response, http_status);
}

/* Counts an answer for or against the filter. When a streak becomes long, a probe shows whether the
 * filter blocks everything. When a job ends it, one shows whether a guardrail blocks all probes. */
static bool filter_needs_probe(struct streaks *streaks, struct request *request,
			       const struct response *response, int http_status)
{
	if (response_is_safety_stop(response->class))
		return streaks_count_block(streaks, request, response, http_status);
	return streaks_passed_filter(streaks, request);
}

void health_answered(struct health *health, struct service *service, struct request *request,
		     const struct response *response, int http_status)
{
	struct circuit *circuit = circuit_of(health, service);
	struct streaks *streaks = streaks_of(health, service, request);
	struct route *route = routes_find(&circuit->routes, request);

	/* The same request has now succeeded, so the model caused its failures. */
	if (request->health.n_suspect)
		error_rate_add_errors(&circuit->errors, request->health.n_suspect,
				      CONFIRMED_ERROR_MS);
	if (request->health.n_rate_limits)
		note_rate_limit(circuit);
	error_rate_add_success(&circuit->errors);
	circuit->most_tokens = MAX(circuit->most_tokens, request->call->reserve_tokens);
	streaks_answered(streaks, request);
	if (!health->ignores_streaks && filter_needs_probe(streaks, request, response, http_status))
		health_request_probe(health, service, request, 0);
	if (route)
		route_call_answered(route);
	clear_alert_if_healthy(circuit);
}

void health_forget_batch(struct health *health, struct str batch)
{
	for (int i = 0; i < health->n_circuit; i++) {
		for (int role = 0; role < N_CALLERS; role++)
			streaks_forget(&health->circuit[i].streaks[role], batch);
		clear_alert_if_healthy(&health->circuit[i]);
	}
}

/* ---- admission ---- */

/* The next trial waits for the probe that follows the last one. */
static bool streak_blocks(const struct circuit *circuit, int role, const struct streak *streak,
			  enum trial_kind kind)
{
	const struct route *route;

	LIST_FOREACH(route, &circuit->routes, link)
		if (streak->failures.awaits_probe && route->parameters.role == role &&
		    route_is_probing(route) && !route->is_down && !route->lacks_payer)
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
	const struct route *route = routes_find(&circuit_of(health, service)->routes, request);

	return service->credential && !request->health.needs_probe && !(route && route->is_down) &&
	       (request->health.is_trial ||
		!streaks_holding(streaks_of(health, service, request), request->batch));
}

bool health_refuses(struct health *health, struct service *service, struct request *request,
		    struct park_key *key)
{
	struct circuit *circuit = circuit_of(health, service);
	struct route *route = route_of(circuit, request);
	struct streaks *streaks = streaks_of(health, service, request);
	struct streak *streak = streaks_holding(streaks, request->batch);
	struct call_health *own = &request->health;
	const enum trial_kind kind = streak_trial_kind(streaks, streak, request);
	const int role = (int)request->call->role;

	if (streak && kind == TRIAL_UNTRIED)
		streak->failures.n_timeouts = 0;
	if (!route->wanted_no)
		route_request_probe(route, 0);
	if (route_blocks(route)) {
		*key = route_key(route);
		return true;
	}
	if (streak && streak_blocks(circuit, role, streak, kind)) {
		*key = streak_key(circuit, role, streak, kind);
		return true;
	}
	own->needs_probe = false;
	own->is_trial = streak != nullptr;
	if (streak)
		streak_schedule_trial(streaks, streak, kind);
	return false;
}

bool health_has_probed(struct health *health, struct service *service,
		       const struct request *request)
{
	const struct route *route = routes_find(&circuit_of(health, service)->routes, request);

	return route && route->answered_no;
}

struct park_key health_await_probe(struct health *health, struct service *service,
				   const struct request *request)
{
	struct route *route = route_of(circuit_of(health, service), request);

	route->is_permanent = true;
	if (!route->wanted_no)
		route_request_probe(route, 0);
	return route_key(route);
}

static void add_streak_keys(const struct circuit *circuit, int role, const struct streak *streak,
			    struct park_keys *keys)
{
	for (enum trial_kind kind = 0; kind < N_TRIAL_KINDS; kind++)
		if (streak->failures.long_since_ms && streak_blocks(circuit, role, streak, kind))
			park_keys_add(keys, streak_key(circuit, role, streak, kind));
}

void health_blocked_keys(const struct health *health, struct park_keys *keys)
{
	const struct route *route;
	const struct streak *streak;

	for (int i = 0; i < health->n_circuit; i++) {
		const struct circuit *circuit = &health->circuit[i];

		LIST_FOREACH(route, &circuit->routes, link)
			if (route_blocks(route) && !route->lacks_payer)
				park_keys_add(keys, route_key(route));
		for (int role = 0; role < N_CALLERS; role++) {
			LIST_FOREACH(streak, &circuit->streaks[role].all, link)
				add_streak_keys(circuit, role, streak, keys);
			add_streak_keys(circuit, role, &circuit->streaks[role].blocked, keys);
		}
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
		for (int role = 0; role < N_CALLERS; role++)
			streaks_init(&health->circuit[i].streaks[role]);
	}
	return health;
}

void health_ignore_streaks(struct health *health)
{
	health->ignores_streaks = true;
}

static void sweep(struct circuit *circuit, bool is_final)
{
	routes_sweep(&circuit->routes, is_final);
	for (int role = 0; role < N_CALLERS; role++)
		streaks_sweep(&circuit->streaks[role], is_final);
}

void health_sweep(struct health *health)
{
	struct route *route;

	for (int i = 0; i < health->n_circuit; i++) {
		LIST_FOREACH(route, &health->circuit[i].routes, link)
			watch_filter(route);
		sweep(&health->circuit[i], false);
	}
}

void health_free(struct health *health)
{
	for (int i = 0; i < health->n_circuit; i++)
		sweep(&health->circuit[i], true);
}
