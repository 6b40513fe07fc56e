/*
 * worker/admit/route.c - finds a request's route, and paces and counts its probes.
 */
#include "route.h"

#include "base/os/clock.h"
#include "base/os/speedup.h"
#include "core/loop/cap.h"
#include "io/llm/retry.h"

#include <sys/param.h>

enum {
	PROBE_BURST = 10,	  /* probes that a route may send back to back */
	PROBE_EVERY_MS = 10000,	  /* the probe interval after a burst */
	POSTPONED_MS = 500,	  /* until a probe that could not be sent is tried again */
	PAUSE_MAX_MS = 60 * 1000, /* between probes */
	RETRY_AFTER_MAX_MS = 60 * 60 * 1000,
	IDLE_MS = 60 * 1000, /* a healthy route is freed after this idle time */
	BATCH_BYTES_MAX = 4096,
};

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
	route->model = *route->service->model; /* it outlives the job */
	route->model.tier = request->call->model->tier;
	route->probe.call.model = &route->model;
}

struct route *routes_find(const struct routes *routes, const struct request *request)
{
	struct route *route;

	if (LIST_EMPTY(routes))
		return nullptr;
	const struct route_parameters parameters = parameters_of(request);
	LIST_FOREACH(route, routes, link)
		if (memcmp(&route->parameters, &parameters, sizeof(parameters)) == 0)
			return route;
	return nullptr;
}

struct route *routes_add(struct routes *routes, const struct service *service,
			 const struct request *request, reactor_fn *probe_due)
{
	struct arena *a = arena_new();
	struct route *route = arena_alloc(a, sizeof(*route));
	uint8_t sha[SHA_BYTES];

	*route = (struct route){.service = service,
				.arena = a,
				.parameters = parameters_of(request),
				.profile_name = arena_str(a, request->profile->name),
				.payer = BUF(BATCH_BYTES_MAX),
				.timer = timer_new(service->all->reactor, probe_due, route)};
	sha256((struct str){(const char *)&route->parameters, sizeof(route->parameters)}, sha);
	memcpy(&route->hash, sha, sizeof(route->hash));
	write_probe(route, request);
	LIST_INSERT_HEAD(routes, route, link);
	return route;
}

static void route_free(struct route *route)
{
	timer_close(route->timer);
	buf_release(&route->payer);
	LIST_REMOVE(route, link);
	arena_free(route->arena);
}

void routes_sweep(struct routes *routes, bool is_final)
{
	for (struct route *route = LIST_FIRST(routes), *next; route; route = next) {
		next = LIST_NEXT(route, link);
		if (is_final || (!route->is_permanent && !route_is_probing(route) &&
				 clock_mono_ms() - route->used_mono_ms > IDLE_MS))
			route_free(route);
	}
}

void route_keep(struct route *route)
{
	route->used_mono_ms = clock_mono_ms();
}

bool route_blocks(const struct route *route)
{
	return route->is_down || !route->answered_no;
}

struct park_key route_key(const struct route *route)
{
	return (struct park_key){
		.reason = PARK_model, .name = route->service->model->name, .variant = route->hash};
}

/* ---- asking for a probe ---- */

void route_set_payer(struct route *route, struct str batch)
{
	buf_clear(&route->payer);
	buf_str(&route->payer, batch);
	if (route->lacks_payer)
		timer_start(route->timer, 0, 0);
	route->lacks_payer = false;
}

struct str route_payer(const struct route *route)
{
	return route->payer.n ? buf_view(&route->payer) : str_c(nullptr);
}

void route_cover(struct route *route, const struct request *request)
{
	if (request->call->max_output_tokens > route->probe.call.max_output_tokens)
		write_probe(route, request);
}

bool route_is_probing(const struct route *route)
{
	return route->wanted_no > route->answered_no;
}

void route_schedule_probe(struct route *route, int64_t delay_ms)
{
	const int64_t now_ms = clock_mono_ms(), every_ms = speedup_ms(PROBE_EVERY_MS);

	if (route->paced_mono_ms < now_ms)
		route->paced_mono_ms = now_ms;
	route->paced_mono_ms += every_ms;
	const int64_t paced_ms = route->paced_mono_ms - PROBE_BURST * every_ms - now_ms;
	timer_start(route->timer, MAX(paced_ms, delay_ms), 0);
}

int64_t route_request_probe(struct route *route, int64_t delay_ms)
{
	if (!route_is_probing(route))
		route_schedule_probe(route, delay_ms);
	route->wanted_no = route->sent_no + 1;
	return route->wanted_no;
}

/* ---- what became of it ---- */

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

void route_probe_answered(struct route *route)
{
	route->answered_no = route->sent_no;
	route->used_mono_ms = clock_mono_ms();
	route->n_failed = 0;
	route->is_down = false;
	if (route_is_probing(route))
		route_schedule_probe(route, 0);
}

bool route_probe_failed(struct route *route, const struct response *response)
{
	const int64_t pause_ms = retry_pause_ms(++route->n_failed, response->class, PAUSE_MAX_MS);
	const bool is_down = route->n_failed >= retry_probes_until_down(response);

	if (response->class != RESPONSE_rate_limited)
		route->failed_no = route->sent_no;
	route->is_down |= is_down;
	route_schedule_probe(route,
			     MIN(MAX(pause_ms, response->retry_after_ms), RETRY_AFTER_MAX_MS));
	return is_down;
}

void route_call_answered(struct route *route)
{
	if (route->is_down)
		return;
	route->n_failed = 0;
	route->used_mono_ms = clock_mono_ms();
}
