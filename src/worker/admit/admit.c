/*
 * worker/admit/admit.c - the gates that every request passes, and the permit that it gets.
 *
 * The first gate that holds a request decides what happens to it. A waiting request holds nothing,
 * and after its wait it starts again at the first gate. It takes the slot, the money and the memory
 * together, after the last gate, so no two requests can block each other with what they hold.
 */
#include "worker/admit/admit.h"

#include "base/core/array.h"
#include "base/os/clock.h"
#include "core/job/cost.h"
#include "health.h"
#include "worker/admit/lane.h"

#include <string.h>

/* A request that waits for the process is checked again after this delay. */
enum { RECHECK_MS = 500 };
/* A token is about 4 bytes. A job keeps the same text as a response, as a draft and in two
 * events. */
enum { KEPT_BYTES_PER_TOKEN = 16 };

static const struct verdict go = {.kind = VERDICT_GO}, wait = {.kind = VERDICT_WAIT};

static struct verdict park(struct park_key key)
{
	return (struct verdict){.kind = VERDICT_PARK, .key = key};
}

/* ---- the job is erased, replaced, canceled or expired ---- */

enum stop_reason admit_stop_reason(const struct request *request)
{
	if (request->is_erased)
		return STOP_canceled;
	if (request->is_replaced)
		return STOP_superseded;
	if (request->is_canceled || (request->lane && lane_state(request) == BATCH_CANCELED))
		return STOP_canceled;
	if (request->not_after_ms && clock_unix_ms() >= request->not_after_ms)
		return STOP_expired;
	return STOP_NONE;
}

static bool is_wanted(struct permit *p)
{
	return admit_stop_reason(p->request) == STOP_NONE;
}

static struct verdict stop(struct permit *p)
{
	return (struct verdict){.kind = VERDICT_STOP, .stop = admit_stop_reason(p->request)};
}

/* ---- its batch is paused, or has its share of the worker ---- */

static bool has_turn(struct permit *p)
{
	const struct request *request = p->request;

	return !request->lane || (request->is_admitted && lane_state(request) == BATCH_RUNNING);
}

static struct verdict park_in_lane(struct permit *p)
{
	return park(lane_key(p->request));
}

/* ---- the worker lacks a model or a tool of its profile ---- */

static bool is_configured(struct permit *p)
{
	return !p->request->blocked_version.p;
}

static struct verdict park_for_settings(struct permit *p)
{
	return park(
		(struct park_key){.reason = PARK_settings, .name = p->request->blocked_version});
}

/* ---- the worker was started without an API key ---- */

/* All models of the profile count, so that no draft is bought for a job that cannot finish. */
static const char *missing_key(const struct permit *p)
{
	const struct profile *profile = p->request->profile;
	const struct service *service = p->service;

	for (int role = 0; profile && role < N_ROLES; role++)
		if (profile_has_role(profile, role) && !(service && service->missing_key))
			service = service_of(p->gates->services, &profile->model[role]);
	return service ? service->missing_key : nullptr;
}

static bool has_keys(struct permit *p)
{
	return !missing_key(p);
}

static struct verdict park_for_key(struct permit *p)
{
	return park((struct park_key){.reason = PARK_api_key, .name = str_c(missing_key(p))});
}

/* ---- it would take an untested output_schema into a provider batch ---- */

/* A provider batch would report a refused schema only hours later, and for every row. */
static bool has_tested_schema(struct permit *p)
{
	const struct request *request = p->request;

	return !request->is_batched || !format_is_typed(request->profile, request->call->want) ||
	       health_has_probed(p->gates->health, p->service, request);
}

static struct verdict park_for_probe(struct permit *p)
{
	struct park_key key;

	if (!spend_fits(p->gates->spend, p->bill) && spend_refuses(p->gates->spend, p->bill, &key))
		return park(key); /* nobody could pay for the probe */
	return park(health_await_probe(p->gates->health, p->service, p->request));
}

/* ---- it goes through a provider batch, which reserves its money and has its own limits ---- */

static bool is_live(struct permit *p)
{
	return !p->request->is_batched;
}

static struct verdict leave_to_collector(struct permit *p)
{
	return (struct verdict){.kind = VERDICT_BATCH};
}

/* ---- money ---- */

static bool fits_budget(struct permit *p)
{
	return spend_fits(p->gates->spend, p->bill);
}

static struct verdict park_at_cap(struct permit *p)
{
	struct park_key key;

	return spend_refuses(p->gates->spend, p->bill, &key) ? park(key) : go;
}

/* Requests in flight usually return most of their reservations. Probes and jobs in progress go
 * first, so that the remaining budget buys finished outputs. */
static struct verdict wait_for_budget(struct permit *p)
{
	const bool goes_first = !p->request->lane || p->request->call->no > 0;

	spend_wait(p->gates->spend, p->bill, goes_first, &p->money, p->events->wake, p->owner);
	return wait;
}

/* ---- its model is unavailable ---- */

/* Probes must reach an unavailable model, and a command gives up on one by itself. */
static bool has_circuit_breaker(const struct permit *p)
{
	return p->request->lane && p->service->model;
}

static bool is_healthy(struct permit *p)
{
	return !has_circuit_breaker(p) || health_is_ok(p->gates->health, p->service, p->request);
}

static struct verdict park_or_try_model(struct permit *p)
{
	struct park_key key;

	return health_refuses(p->gates->health, p->service, p->request, &key) ? park(key) : go;
}

/* ---- responses have filled the worker's memory ---- */

static bool fits_memory(struct permit *p)
{
	return !p->request->lane || p->gates->bytes < BYTES_TO_PARK_AT;
}

/* The response counts only with its text, because reasoning tokens are not returned. */
static size_t request_bytes(const struct permit *p)
{
	const struct profile *profile = p->request->profile;
	const struct call *call = p->request->call;

	if (!profile || call->role == ROLE_TOOL)
		return 0;
	return client_transfer_bytes(&p->service->endpoint) + (size_t)call->prompt_bytes +
	       (size_t)profile_output_tokens(profile, call->role) * KEPT_BYTES_PER_TOKEN;
}

/* ---- the process has no lease, no database or no API key ---- */

static bool may_send(struct permit *p)
{
	return (!p->gates->may_send || p->gates->may_send(p->gates->owner)) &&
	       service_is_ready(p->service);
}

static struct verdict wait_for_process(struct permit *p)
{
	p->timer = timer_new(p->gates->services->reactor, p->events->wake, p->owner);
	timer_start(p->timer, RECHECK_MS, 0);
	return wait;
}

/* ---- a command's own budget ---- */

static bool fits_local_budget(struct permit *p)
{
	const struct local_budget *budget = p->gates->local_budget;

	return !budget || p->bill.micro_usd <= budget->micro_usd - budget->spent_micro_usd -
						       budget->reserved_micro_usd;
}

/* The command ends the run once no request in flight can return any money. */
static struct verdict wait_for_local_budget(struct permit *p)
{
	p->gates->local_budget->is_exhausted = p->gates->local_budget->reserved_micro_usd == 0;
	return wait_for_process(p);
}

static void reserve_locally(struct local_budget *budget, int64_t micro_usd)
{
	budget->reserved_micro_usd += micro_usd;
	budget->has_seen_bill = true;
	budget->is_exhausted = false;
	if (micro_usd > budget->largest_bill_micro_usd)
		budget->largest_bill_micro_usd = micro_usd;
}

/* ---- the rate limit ---- */

static void note_slot(struct permit *p)
{
	p->has_slot = true;
	if (p->request->lane)
		lane_count_calls(p->request->lane, 1);
}

static struct token_claim claim_of(const struct request *request)
{
	const struct call *call = request->call;
	struct token_claim claim = {.kind = {.role = call->role, .want = call->want},
				    .max_input = call->reserve_tokens - call->max_output_tokens,
				    .max_output = call->max_output_tokens};

	if (request->profile)
		memcpy(claim.kind.profile_sha, request->profile->sha, SHA_BYTES);
	return claim;
}

static bool take_slot(struct permit *p)
{
	if (p->has_slot)
		return true;
	p->claim = claim_of(p->request);
	p->slot_wait_ms = 0;
	if (limit_try_acquire(p->service->limit, &p->claim))
		note_slot(p);
	return p->has_slot;
}

static void slot_granted(void *owner)
{
	struct permit *p = owner;

	p->slot_wait = nullptr;
	p->slot_wait_ms = clock_mono_ms() - p->slot_wait_ms;
	note_slot(p);
	p->events->wake(p->owner);
}

static struct verdict wait_for_slot(struct permit *p)
{
	const struct lane *lane = p->request->lane;

	p->slot_wait_ms = clock_mono_ms();
	p->slot_wait = limit_wait(p->service->limit, lane ? lane_requester(lane) : nullptr,
				  &p->claim, slot_granted, p);
	return wait;
}

/* ---- the gates, in order ---- */

struct gate {
	/* It has no side effect, except that the last gate takes the slot. */
	bool (*is_open)(struct permit *);
	/* Runs if the gate is not open. It may still let the request go. */
	struct verdict (*hold)(struct permit *);
};

static const struct gate all_gates[] = {
	{is_wanted, stop},
	{has_turn, park_in_lane},
	{is_configured, park_for_settings},
	{has_keys, park_for_key},
	{has_tested_schema, park_for_probe},
	{is_live, leave_to_collector},
	{fits_budget, park_at_cap},
	{is_healthy, park_or_try_model},
	/* admit_screen() ends here. */
	{fits_memory, park_in_lane},
	{may_send, wait_for_process},
	{fits_budget, wait_for_budget},
	{fits_local_budget, wait_for_local_budget},
	{take_slot, wait_for_slot},
};
enum { N_SCREENING_GATES = 8, N_GATES = ARRAY_LEN(all_gates) };

static void look_up(struct permit *p)
{
	const struct call *call = p->request->call;

	p->service = service_of(p->gates->services, call->model);
	p->bill = (struct bill){.batch = p->request->batch};
	if (call->role != ROLE_TOOL)
		p->bill.micro_usd = cost_bound_micro_usd(call->model, call->prompt_bytes,
							 call->max_output_tokens, clock_unix_ms());
}

static struct verdict pass_gates(struct permit *p, int n_gates)
{
	struct verdict verdict = go;

	look_up(p);
	for (int i = 0; i < n_gates && verdict.kind == VERDICT_GO; i++)
		if (!all_gates[i].is_open(p))
			verdict = all_gates[i].hold(p);
	return verdict;
}

static void open_permit(struct permit *p)
{
	spend_reserve(p->gates->spend, p->bill, &p->money);
	if (p->gates->local_budget)
		reserve_locally(p->gates->local_budget, p->bill.micro_usd);
	p->bytes = request_bytes(p);
	p->gates->bytes += p->bytes;
	p->state = PERMIT_OPEN;
}

static void return_slot(struct permit *p, const struct response *response)
{
	if (!p->has_slot)
		return;
	p->has_slot = false;
	if (p->request->lane)
		lane_count_calls(p->request->lane, -1);
	if (response)
		limit_release(p->service->limit, &p->claim, response);
	else
		limit_release_unused(p->service->limit, &p->claim, p->state == PERMIT_SENT);
}

struct verdict admit(struct permit *p)
{
	if (p->state >= PERMIT_OPEN || p->slot_wait)
		BUG("a request is admitted twice");
	timer_close(p->timer);
	p->timer = nullptr;

	const struct verdict verdict = pass_gates(p, N_GATES);
	if (verdict.kind == VERDICT_GO) {
		open_permit(p);
		return verdict;
	}
	return_slot(p, nullptr); /* it waited for one, and now an earlier gate holds it */
	p->state = verdict.kind == VERDICT_WAIT ? PERMIT_WAITING : PERMIT_CLOSED;
	return verdict;
}

bool admit_if_free(struct permit *p)
{
	if (p->state != PERMIT_CLOSED)
		BUG("a request is admitted twice");
	look_up(p);
	for (int i = 0; i < N_GATES; i++)
		if (!all_gates[i].is_open(p))
			return false;
	open_permit(p);
	return true;
}

struct verdict admit_screen(struct permit *p)
{
	return pass_gates(p, N_SCREENING_GATES);
}

/* ---- the permit ---- */

void permit_init(struct permit *p, struct gates *gates, struct request *request,
		 const struct permit_events *events, void *owner)
{
	*p = (struct permit){.gates = gates, .request = request, .events = events, .owner = owner};
}

void permit_commit(struct permit *p, reactor_fn *committed)
{
	spend_when_stored(p->gates->spend, &p->money, committed, p->owner);
}

bool permit_confirm(struct permit *p)
{
	return has_turn(p) && may_send(p) && spend_start(p->gates->spend, &p->money);
}

void permit_send(struct permit *p, struct buf *body, int64_t timeout_ms)
{
	if (p->money.state != RESERVATION_SENT || p->state != PERMIT_OPEN)
		BUG("a request is sent without a confirmed permit");
	p->state = PERMIT_SENT;
	if (has_circuit_breaker(p))
		health_sent(p->gates->health, p->service, p->request);
	if (p->request->lane)
		metrics_observe(p->gates->metrics, stage_seconds, p->slot_wait_ms, STAGE_slot);
	p->exchange = (struct exchange){.service = p->service,
					.model = p->request->call->model,
					.header = p->request->header,
					.timeout_ms = timeout_ms,
					.max_output_tokens = p->request->call->max_output_tokens,
					.replied = p->events->replied,
					.owner = p->owner};
	p->service->transport->send(&p->exchange, body);
}

struct response permit_read(const struct permit *p, struct arena *a, const struct reply *reply)
{
	const struct call *call = p->request->call;
	const struct service *service = service_of(p->gates->services, call->model);

	return client_read_response(a, call, service->credential, &service->endpoint, reply->sent,
				    &reply->http, reply->why);
}

bool permit_renew_key(const struct permit *p, const struct reply *reply)
{
	return reply->http.status == HTTP_UNAUTHORIZED &&
	       credential_rejected(p->service->credential, p->exchange.key_no);
}

static int64_t charge_micro_usd(const struct permit *p, const struct response *response)
{
	if (p->state != PERMIT_SENT)
		return 0;
	const int64_t cost =
		response ? cost_billed_micro_usd(p->request->profile, p->request->call->model,
						 response, clock_unix_ms())
			 : -1;
	return cost < 0 ? p->money.micro_usd : cost;
}

int64_t permit_close(struct permit *p, const struct response *response)
{
	if (p->state == PERMIT_CLOSED)
		return 0;
	const int64_t charged = charge_micro_usd(p, response);

	if (response && p->state == PERMIT_SENT)
		service_check_tier(p->service, response);
	timer_close(p->timer);
	limit_cancel(p->slot_wait);
	if (p->exchange.in_flight)
		p->service->transport->cancel(&p->exchange);
	if (p->state == PERMIT_SENT && has_circuit_breaker(p))
		health_ended(p->gates->health, p->service, p->request);
	return_slot(p, response);
	if (p->gates->local_budget && p->state >= PERMIT_OPEN) {
		p->gates->local_budget->reserved_micro_usd -= p->money.micro_usd;
		p->gates->local_budget->spent_micro_usd += charged;
	}
	spend_settle(&p->money, charged);
	p->gates->bytes -= p->bytes;

	p->timer = nullptr;
	p->slot_wait = nullptr;
	p->bytes = 0;
	p->state = PERMIT_CLOSED;
	return charged;
}
