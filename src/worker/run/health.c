/*
 * worker/run/health.c - a circuit breaker: detects that a model is unavailable, and parks its jobs
 * until it recovers. Each worker does this independently.
 *
 * A model is unavailable in one of two ways:
 *
 *  - It fails a probe. All calls with the same parameters share one `struct route` and its probes.
 *    The probe is repeated until it succeeds, and no job is charged for it.
 *  - Probes succeed, but ten jobs have failed in a row (`struct streak`). Only a successful real
 *    call ends a streak, so one job is occasionally sent as a trial.
 *
 * Jobs are parked under the key of their route. The worker skips the parked jobs whose keys
 * runs_blocked_keys() lists.
 */
#include "private.h"

#include "base/os/clock.h"
#include "base/os/log.h"
#include "base/os/speedup.h"
#include "llm/probe.h"
#include "loop/cap.h"

#include <sys/param.h>

enum {
	STREAK_JOBS = 10,
	PROBE_BURST = 10,	  /* probes that a route may send back to back */
	PROBE_EVERY_MS = 10000,	  /* the probe interval after a burst */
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

struct route {
	LIST_ENTRY(route) link;
	struct runs *runs;
	struct arena *arena;
	struct service *service;
	uint8_t profile_sha[SHA_BYTES];
	enum want want;
	int64_t cap_class;
	struct probe probe;
	struct park_key key[N_TRIAL_KINDS]; /* the parking keys of its jobs */

	/* Probes are numbered from 1. A failure is diagnosed by a probe that was sent after it. */
	int64_t sent_no, wanted_no, answered_no, failed_no;
	int n_failed; /* in a row */
	bool is_down;
	int64_t paced_mono_ms, used_mono_ms;

	/* The batch of the last job that needed a probe. It is empty if that job had none. */
	struct buf payer;
	/* That batch has reached its budget, so the probe waits for another job. */
	bool lacks_payer;

	/* The current probe waits for its timer, a slot, budget, and finally its response. */
	struct reservation reservation;
	bool has_slot;
	struct timer *timer;
	struct limit_wait *wait;
	struct transfer *transfer;
	int key_no; /* which key of the credential it was sent with */
};

static reactor_fn queue_probe;

/* ---- routes ---- */

/* Output token caps differ between jobs. Caps that round up to the same power of two share a route,
 * whose probe uses the highest cap that failed. A cap above the usual one never shares its route,
 * so a server that rejects one long call does not block the other jobs. */
static int64_t cap_class_of(const struct run *r, const struct call *call)
{
	const int64_t usual =
		call->role == ROLE_TOOL ? 0 : cap_first(r->profile, call->role, call->model);
	int64_t tokens = 1;

	while (tokens < call->max_output_tokens)
		tokens *= 2;
	return call->max_output_tokens <= usual && usual < tokens ? usual : tokens;
}

static void write_probe(struct route *route, const struct run *r, const struct call *call)
{
	route->probe = probe_of(route->arena, r->profile, call);
	route->probe.model = runs_current_model(r->runs, call->model); /* it outlives the job */
}

static struct route *route_find(const struct run *r, const struct service *service,
				const struct call *call)
{
	struct route *route;

	LIST_FOREACH(route, &r->runs->routes, link)
		if (route->service == service && route->probe.role == call->role &&
		    route->want == call->want && route->cap_class == cap_class_of(r, call) &&
		    memcmp(route->profile_sha, r->profile->sha, SHA_BYTES) == 0)
			return route;
	return NULL;
}

/* Creates the route if it does not exist. */
static struct route *route_of(const struct run *r, struct service *service, const struct call *call)
{
	struct route *route = route_find(r, service, call);

	if (route)
		return route;
	struct runs *runs = r->runs;
	struct arena *a = arena_new();
	route = arena_alloc(a, sizeof(*route));
	*route = (struct route){.runs = runs,
				.arena = a,
				.service = service,
				.want = call->want,
				.payer = BUF(BATCH_BYTES_MAX),
				.cap_class = cap_class_of(r, call),
				.timer = timer_new(runs->config.reactor, queue_probe, route)};
	write_probe(route, r, call);
	memcpy(route->profile_sha, r->profile->sha, SHA_BYTES);
	for (int kind = 0; kind < N_TRIAL_KINDS; kind++) {
		struct park_key *key = &route->key[kind];
		uint8_t sha[SHA_BYTES];

		sha256(arena_printf(a, "%d/%d/%lld/%d/%s", call->role, call->want,
				    (long long)route->cap_class, kind,
				    arena_hex(a, route->profile_sha, SHA_BYTES).p),
		       sha);
		*key = (struct park_key){.reason = PARK_model,
					 .name = arena_str(a, call->model->name)};
		memcpy(&key->variant, sha, sizeof(key->variant));
	}
	LIST_INSERT_HEAD(&runs->routes, route, link);
	return route;
}

static void route_free(struct route *route)
{
	timer_close(route->timer);
	limit_cancel(route->wait);
	client_drop(route->transfer);
	spend_drop(&route->reservation);
	buf_release(&route->payer);
	if (route->has_slot)
		limit_release_unused(route->service->limit, 0);
	LIST_REMOVE(route, link);
	arena_free(route->arena);
}

static struct streak *streak_of(const struct route *route)
{
	return &route->service->streak[route->probe.role];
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
	const struct runs_config *config = &route->runs->config;
	const struct model *model = route->probe.model;

	if (route->service->is_unavailable)
		return;
	route->service->is_unavailable = true;
	struct arena *a = arena_new();
	const struct str setting = probe_setting(a, &route->probe, class, http_status);
	const bool is_key = class == RESPONSE_credentials || http_status == HTTP_FORBIDDEN;
	(void)err_set(&route->service->alert, ST_DOWN, "%s: %.*s (%s); check %s",
		      is_key ? "key refused" : "model down", STR_ARG(model->name),
		      response_class_names[class], setting.p);
	if (config->hooks->model_unavailable)
		config->hooks->model_unavailable(config->owner, model, class, setting);
	else
		log_error("model_unavailable", L_STRN("model", model->name),
			  L_STRN("id", model->id), L_STRN("provider", model->provider),
			  L_STR("role", role_names[route->probe.role]), L_STR("reason", why),
			  L_STR("class", response_class_names[class]),
			  L_INT("http_status", http_status), L_STRN("provider_message", detail),
			  L_STRN("setting", setting));
	arena_free(a);
}

static void clear_alert_if_healthy(struct runs *runs, struct service *service)
{
	const struct route *route;

	if (!service->is_unavailable)
		return;
	LIST_FOREACH(route, &runs->routes, link)
		if (route->service == service && (route->is_down || is_long(streak_of(route))))
			return;
	service->is_unavailable = false;
	limit_slow_start(service->limit);
	log_info("model_recovered", L_STRN("model", service->model->name));
}

void runs_alerts(const struct runs *runs, struct buf *lines)
{
	const struct service *service;

	TAILQ_FOREACH(service, &runs->services, link)
		if (service->is_unavailable)
			buf_printf(lines, "%s\n", service->alert.text);
}

/* ---- probes ---- */

static void set_payer(struct route *route, const struct run *r)
{
	buf_clear(&route->payer);
	buf_str(&route->payer, r->job->batch);
	if (route->lacks_payer)
		timer_start(route->timer, 0, 0);
	route->lacks_payer = false;
}

static struct bill bill_of(const struct route *route)
{
	return (struct bill){.batch = route->payer.n ? buf_view(&route->payer) : str_c(NULL),
			     .micro_usd = probe_bound_micro_usd(&route->probe)};
}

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

static void probe_answered(struct route *route)
{
	struct streak *streak = streak_of(route);

	route->answered_no = route->sent_no;
	route->used_mono_ms = clock_mono_ms();
	route->n_failed = 0;
	if (route->is_down) {
		route->is_down = false;
		*streak = (struct streak){0}; /* the outage explains those failures */
		clear_alert_if_healthy(route->runs, route->service);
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

static void probe_ended(void *owner, enum sent sent, const struct http_response *http,
			int64_t latency_ms, const char *why)
{
	struct route *route = owner;
	const struct probe *probe = &route->probe;
	struct service *service = route->service;
	struct metrics *metrics = route->runs->config.metrics;
	struct arena *a = arena_new();
	const int http_status = sent == SENT_WHOLE ? http->status : 0;
	const struct response response = client_read_response(a, probe->model, service->credential,
							      &service->endpoint, sent, http, why);
	const int64_t cost = probe_cost_micro_usd(probe, &response);

	route->transfer = NULL;
	route->has_slot = false;
	spend_settle(&route->reservation, cost);
	limit_release(service->limit, probe->reserve_tokens, &response);
	metrics_add(metrics, probes_total, 1, metrics_model(metrics, probe->model), response.class);
	metrics_add(metrics, probe_cost_usd_total, cost, metrics_model(metrics, probe->model));
	log_info("probe", L_STRN("model", probe->model->name),
		 L_STR("role", role_names[probe->role]),
		 L_STR("class", response_class_names[response.class]),
		 L_INT("http_status", http_status), L_STRN("provider_message", response.detail),
		 L_USD("cost_usd", cost));
	/* A full flex tier is not an outage, nor evidence that the request is bad. */
	const bool has_no_capacity = llm_api_flex_is_full(probe->model, response.class);
	if (has_no_capacity)
		route->failed_no = route->sent_no;
	if (response_is_answer(response.class) || has_no_capacity)
		probe_answered(route);
	else if (http_status == HTTP_UNAUTHORIZED &&
		 credential_rejected(service->credential, route->key_no))
		schedule_probe(route, 0); /* with the new key */
	else
		probe_failed(route, &response, http_status);
	arena_free(a);
	calls_apply_health(route->runs);
}

static void postpone_probe(struct route *route)
{
	spend_drop(&route->reservation);
	route->has_slot = false;
	limit_release_unused(route->service->limit, route->probe.reserve_tokens);
	timer_start(route->timer, RECHECK_MS, 0);
}

static void send_probe(void *owner)
{
	struct route *route = owner;
	struct service *service = route->service;
	const bool has_grown = bill_of(route).micro_usd > route->reservation.micro_usd;

	if (has_grown || !call_may_send(route->runs, service) ||
	    !spend_start(route->runs->config.spend, &route->reservation)) {
		postpone_probe(route);
		return;
	}
	route->sent_no++;
	route->key_no = credential_apply(service->credential, &service->endpoint);
	route->transfer = probe_post(&route->probe, route->runs->config.client, &service->endpoint,
				     probe_ended, route);
}

static void reserve_probe(void *owner)
{
	struct route *route = owner;
	struct spend *spend = route->runs->config.spend;
	struct err err;

	route->wait = NULL;
	route->has_slot = true;
	if (service_open(route->runs, route->service, &err) != ST_OK) {
		probe_ended(route, SENT_DENIED, NULL, 0, err.text);
	} else if (!call_may_send(route->runs, route->service) ||
		   !spend_fits(spend, bill_of(route))) {
		postpone_probe(route);
	} else {
		spend_reserve(spend, bill_of(route), &route->reservation);
		spend_when_stored(spend, &route->reservation, send_probe, route);
	}
}

static void queue_probe(void *owner)
{
	struct route *route = owner;
	struct spend *spend = route->runs->config.spend;
	struct park_key key;
	const bool is_refused = spend_refuses(spend, bill_of(route), &key);

	if (is_refused && key.reason == PARK_budget)
		route->lacks_payer = true;
	else if (is_refused)
		timer_start(route->timer, RECHECK_MS, 0);
	else if (!spend_fits(spend, bill_of(route)))
		spend_wait(spend, bill_of(route), true, &route->reservation, queue_probe, route);
	else
		route->wait = limit_wait(route->service->limit, NULL, route->probe.reserve_tokens,
					 reserve_probe, route);
}

int64_t health_request_probe(const struct run_call *c, int64_t delay_ms)
{
	struct route *route = route_of(c->run, c->service, &c->call);

	if (c->call.max_output_tokens > route->probe.max_output_tokens)
		write_probe(route, c->run, &c->call);
	set_payer(route, c->run);
	return request_probe(route, delay_ms);
}

enum failure_cause health_failure_cause(const struct run_call *c)
{
	struct route *route = route_of(c->run, c->service, &c->call);

	set_payer(route, c->run);
	if (route->answered_no < c->probe_no)
		return CAUSE_UNKNOWN;
	return route->failed_no >= c->probe_no ? CAUSE_MODEL : CAUSE_REQUEST;
}

/* ---- failure streaks ---- */

static enum trial_kind trial_kind_of(const struct run *r)
{
	return r->attempt_stats.suspect_since_ms ? TRIAL_REPEAT : TRIAL_UNTRIED;
}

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

void health_failed(struct run_call *c, const struct response *response, int http_status)
{
	struct streak *streak = &c->service->streak[c->call.role];
	const struct run *r = c->run;

	if (is_long(streak)) {
		streak->trial_has_failed |= r->is_trial;
		return;
	}
	/* A real response since the job's first failure has ended the streak that it belonged
	 * to. */
	if (c->is_in_streak ||
	    r->attempt_stats.suspect_since_ms <= c->service->answered_ms[c->call.role])
		return;
	c->is_in_streak = true;
	keep_common_prefix(streak, response->detail);
	streak->class = response->class;
	streak->http_status = http_status;
	if (++streak->n_jobs == STREAK_JOBS) {
		schedule_trial(streak, TRIAL_UNTRIED);
		schedule_trial(streak, TRIAL_REPEAT);
	}
}

void health_answered(const struct run_call *c)
{
	struct route *route = route_find(c->run, c->service, &c->call);

	c->service->streak[c->call.role] = (struct streak){0};
	c->service->answered_ms[c->call.role] = clock_unix_ms();
	if (route && !route->is_down) {
		route->n_failed = 0;
		route->used_mono_ms = clock_mono_ms();
	}
	clear_alert_if_healthy(c->run->runs, c->service);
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
	return is_probing(route) || route->service->n_in_flight[route->probe.role] > 0 ||
	       clock_mono_ms() < streak->trial_mono_ms[kind];
}

bool health_is_ok(const struct run *r, const struct service *service, const struct call *call)
{
	if (call->role == ROLE_TOOL)
		return true;
	const struct route *route = route_find(r, service, call);
	return service->credential && !(route && route->is_down) &&
	       (r->is_trial || !is_long(&service->streak[call->role]));
}

const struct park_key *health_admit(struct run *r, const struct call *call)
{
	struct route *route = route_of(r, service_of(r->runs, call->model), call);
	const enum trial_kind kind = trial_kind_of(r);

	set_payer(route, r);
	if (!route->wanted_no)
		request_probe(route, 0);
	if (blocks(route, kind))
		return &route->key[kind];
	r->is_trial = is_long(streak_of(route));
	if (r->is_trial)
		schedule_trial(streak_of(route), kind);
	return NULL;
}

void runs_blocked_keys(const struct runs *runs, struct park_keys *keys)
{
	const struct route *route;

	spend_blocked_keys(runs->config.spend, keys);
	LIST_FOREACH(route, &runs->routes, link)
		for (int kind = 0; kind < N_TRIAL_KINDS; kind++)
			if (!route->lacks_payer && blocks(route, (enum trial_kind)kind))
				park_keys_add(keys, route->key[kind]);
	bindings_blocked_keys(runs, keys);
}

void health_sweep(struct runs *runs)
{
	for (struct route *route = LIST_FIRST(&runs->routes), *next; route; route = next) {
		next = LIST_NEXT(route, link);
		if (!is_probing(route) && !is_long(streak_of(route)) &&
		    clock_mono_ms() - route->used_mono_ms > IDLE_MS)
			route_free(route);
	}
}

void health_free(struct runs *runs)
{
	while (!LIST_EMPTY(&runs->routes))
		route_free(LIST_FIRST(&runs->routes));
}
