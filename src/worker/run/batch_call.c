/*
 * worker/run/batch_call.c - a job's side of a call that goes through a provider's batch API.
 *
 * The job stores its request and is parked, in one commit. worker/batch/collector.c sends the
 * request with many others, stores the result and makes the job due. The worker that adopts the job
 * then treats the result as the reply to an attempt that it has just made.
 *
 * A row that was not run is simply sent again. After a row that the provider rejects, or after a
 * few that fail, the call goes live, where a probe can tell whether the request is the cause. It
 * also goes live after an unreadable row, which includes any response without the call's nonce,
 * because only a live refusal is known to be this job's.
 *
 * An error that hits every row never gets here; see sql/routines/core/provider_batches.sql.
 */
#include "private.h"

#include "base/os/clock.h"
#include "core/job/cost.h"
#include "io/config/model.h"
#include "io/llm/redact.h"

enum { FAILURES_MAX = 3 };

/* Returns the Unix time from which a provider batch might miss the deadline, or ROW_NULL. */
static int64_t live_at_ms(const struct run *r)
{
	return r->job->not_after_ms ? job_waits_until_ms(r->job, DISCOUNT_BATCH) : ROW_NULL;
}

bool batch_call_is_possible(const struct run *r)
{
	const struct call *call = r->request.call;

	if (!r->job->batch_api || !call ||
	    (call->role != ROLE_GENERATOR && call->role != ROLE_REFINER))
		return false;
	const struct service *service = service_of(r->runs->gates.services, call->model);
	return service && model_discount(service->model) == DISCOUNT_BATCH &&
	       r->call.n_batch_failures < FAILURES_MAX &&
	       job_can_wait(r->job, DISCOUNT_BATCH, clock_unix_ms());
}

void batch_call_count_failure(struct run *r, enum response_class class, int64_t http_status)
{
	/* The model or the access to it can go away in the middle of a provider batch. */
	const bool is_about_model = http_status == HTTP_NOT_FOUND || http_status == HTTP_FORBIDDEN;

	if ((class == RESPONSE_rejected && !is_about_model) || class == RESPONSE_unreadable)
		r->call.n_batch_failures = FAILURES_MAX;
	else if (class < N_RESPONSE_CLASSES && class != RESPONSE_unsent)
		r->call.n_batch_failures++;
}

enum run_state batch_call_wait(struct run *r)
{
	struct park_key key = lane_key(&r->request);

	key.reason = PARK_batch_api;
	return run_park(r, key);
}

enum run_state batch_call_send(struct run *r)
{
	const struct call *call = r->request.call;
	struct model *model = arena_array(r->arena, struct model, N_ROLES);

	*model = model_for_batch(call->model, r->permit.service->model->batch_id);
	model->may_be_logged = r->permit.service->model->may_be_logged;
	run_prepare_request(r, model);

	const enum run_state state = batch_call_wait(r);
	r->parking.call = (struct batch_request){
		.rows = r->request_rows,
		.step_no = r->out.step_no + 1,
		.attempt_no = r->call.attempt_no + 1,
		.provider = model->provider,
		.model = role_models_json(r->arena, model),
		.body = buf_view(&r->body),
		.bound_micro_usd = cost_at_batch_price(r->permit.bill.micro_usd),
		.live_at_ms = live_at_ms(r)};
	return state;
}

static struct response read_reply(struct run *r, const struct reply *reply)
{
	const struct service *service = service_of(r->runs->gates.services, r->request.call->model);
	const struct endpoint batch = {.url = "batch",
				       .is_vendors = service && service->endpoint.is_vendors};

	return client_read_response(r->arena, r->request.call,
				    service ? service->credential : nullptr, &batch, reply->sent,
				    &reply->http, reply->why);
}

struct response batch_call_read(struct run *r, const struct batch_call *stored, struct reply *reply)
{
	const bool is_lost = str_is(stored->result, "lost");

	*reply = (struct reply){.sent = is_lost ? SENT_MAYBE : SENT_NOTHING,
				.latency_ms = stored->waited_ms,
				.why = stored->detail.p ? stored->detail.p : ""};
	if (str_is(stored->result, "response")) {
		reply->sent = SENT_WHOLE;
		reply->http = stored->http;
	}
	struct response response = read_reply(r, reply);

	/* Version 0.1.0 stored rows without looking at them, and they are paid for. */
	if (loop_is_for_another_call(r->loop, &response)) {
		reply->http.body = redact_all(r->arena, reply->http.body);
		response = read_reply(r, reply);
	}
	if (response.class == RESPONSE_unreadable)
		response.detail =
			arena_printf(r->arena, "its row in provider batch %.*s: %.*s",
				     STR_ARG(stored->provider_batch), STR_ARG(response.detail));
	response.provider_batch = arena_str(r->arena, stored->provider_batch);
	return response;
}
