/*
 * worker/run/call.c - takes a job's open call to a model or a tool through all its attempts.
 *
 * The happy path of an attempt:
 *
 *  1. call_admit() gets a permit, and stores the request with an intent to send it. Usually the
 *     step that opened the call has done both.
 *  2. call_send() sends the request once that intent is committed.
 *  3. call_replied() closes the permit and feeds the response to the loop.
 *
 * Failure modes:
 *
 *  - The lease, the API key or the budget runs out while the intent is being stored. Another row
 *    withdraws the intent.
 *  - The attempt fails. A row closes the intent, and a probe may determine the cause (health.h). If
 *    the request is the cause, the loop gets the failure after a few attempts; see retry_blame().
 *    If the model is the cause, the attempt's time is not charged, and the job retries or is
 *    parked. Otherwise only the job's first slow failure is exempt, because one call that hangs can
 *    take all the time that the job has.
 *  - The request is too large. The loop gets that failure without another attempt, unless a probe
 *    shows that the output cap alone is too large. Then the job waits for better settings.
 *  - The worker dies. The worker that takes over the job charges an open intent, because the call
 *    may have been sent. That is why an intent is stored only when its call can be sent
 *    immediately.
 */
#include "private.h"

#include "base/os/clock.h"
#include "base/os/failpoint.h"
#include "base/os/log.h"
#include "io/llm/redact.h"

#include <stdlib.h>
#include <sys/param.h>

enum { TIMER_SLACK_MS = 100 }; /* a timeout may come this much early */
enum { SLOW_PERCENT = 5 };     /* of the time until the call's deadline */

/* ---- attempt rows ---- */

static struct attempt_row attempt_of(const char *reason)
{
	return (struct attempt_row){
		.reason = str_c(reason), .http_status = ROW_NULL, .latency_ms = ROW_NULL};
}

/* A failure is stored before its cause is known. So the next intent records the time that has been
 * charged since the last step, for a worker that resumes the job. It has a detail only if the job
 * has used its exemption. */
static struct attempt_row intent_of(const struct run *r)
{
	const int64_t charged_ms = r->active_ms - loop_history(r->loop)->active_ms;
	struct attempt_row intent = attempt_of(ATTEMPT_INTENT);

	if (charged_ms > 0)
		intent.latency_ms = charged_ms;
	if (r->has_exempt_failure)
		intent.detail = STR_OF("an earlier failure was exempt from the time limit");
	return intent;
}

static void set_attempt(struct run *r, struct attempt_row row)
{
	row.job_no = r->job_no;
	row.step_no = r->out.step_no + 1;
	row.call_no = r->request.call->no;
	row.attempt_no = ++r->call.attempt_no;
	row.worker_id = trail_worker_id(r->runs->config.trail);
	row.at_ms = clock_unix_ms();
	row_seal(&attempt_table, &row, r->job->salt, row.seal);
	r->call.attempt = row;
}

/* Adds the committed row to the hash chain. Returns why the job must stop, or STOP_NONE. */
static enum stop_reason attempt_stored(struct run *r, const struct run_event *event)
{
	if (event->stored == STORED_REJECTED) {
		log_error("attempt_rejected", L_JOB(&r->row),
			  L_STR("sqlstate", event->detail->sqlstate),
			  L_STR("message", event->detail->text));
		return STOP_poison;
	}
	fold_add(&r->chain.attempts, &attempt_table, &r->call.attempt);
	run_request_stored(r);
	run_report_absence(r);
	if (r->state == RUN_STORING_FAILURE)
		observe(r->runs->config.observers, failure_stored, &r->row, &r->call.attempt);
	return admit_stop_reason(&r->request);
}

/* ---- before an attempt ---- */

/* Returns @otherwise unless the verdict is to park or to stop. */
static enum run_state apply_verdict(struct run *r, struct verdict verdict, enum run_state otherwise)
{
	if (verdict.kind == VERDICT_PARK)
		return run_park(r, verdict.key);
	return verdict.kind == VERDICT_STOP ? step_stop(r, verdict.stop) : otherwise;
}

static enum run_state fail_as_too_large(struct run *r)
{
	return step_feed(r, &(struct loop_input){.type = INPUT_call_failed,
						 .at_ms = clock_unix_ms(),
						 .active_ms = r->active_ms,
						 .call_no = r->request.call->no,
						 .response = {.class = RESPONSE_too_large,
							      .usage = {.in = -1, .out = -1},
							      .retry_after_ms = -1}});
}

enum run_state call_admit(struct run *r, const struct run_event *event)
{
	if (r->call.was_too_large)
		return fail_as_too_large(r);

	const struct verdict verdict = admit(&r->permit);

	if (verdict.kind == VERDICT_BATCH)
		return batch_call_send(r);
	if (verdict.kind != VERDICT_GO)
		return apply_verdict(r, verdict, RUN_ADMITTING);
	run_prepare_live_request(r);
	set_attempt(r, intent_of(r));
	return RUN_STORING_INTENT;
}

enum run_state call_screen(struct run *r, const struct run_event *event)
{
	return apply_verdict(r, admit_screen(&r->permit), r->state);
}

enum run_state call_stop_if_unwanted(struct run *r, const struct run_event *event)
{
	const enum stop_reason stop = admit_stop_reason(&r->request);

	return stop == STOP_NONE ? r->state : step_stop(r, stop);
}

enum run_state call_intent_stored(struct run *r, const struct run_event *event)
{
	const enum stop_reason stop = attempt_stored(r, event);

	return stop == STOP_NONE ? call_send(r, event) : step_stop(r, stop);
}

enum run_state call_withdrawn(struct run *r, const struct run_event *event)
{
	const enum stop_reason stop = attempt_stored(r, event);

	return stop == STOP_NONE ? call_admit(r, event) : step_stop(r, stop);
}

/* ---- sending ---- */

static int64_t timeout_ms(const struct run *r)
{
	const struct call *call = r->request.call;
	const int64_t left_ms = call->end_ms - r->active_ms;

	if (call->model->tier == TIER_FLEX)
		return model_timeout_ms(call->model);
	return MAX(MIN(left_ms, call->timeout_ms), 1);
}

enum run_state call_send(struct run *r, const struct run_event *event)
{
	const struct runs_config *config = &r->runs->config;

	if (!permit_confirm(&r->permit)) {
		run_drop_request(r);
		set_attempt(r, attempt_of(ATTEMPT_WITHDRAWN));
		return RUN_WITHDRAWING;
	}
	observe(config->observers, attempt_began, &r->row, r->request.call, buf_view(&r->body));
	r->request.header = tracer_header(config->tracer, r->arena, &r->row, r->request.call->no);
	if (!r->first_sent_ms)
		r->first_sent_ms = clock_unix_ms();
	r->call.sent_mono_ms = clock_mono_ms();
	r->call.active_before_ms = r->active_ms;
	permit_send(&r->permit, &r->body, timeout_ms(r));
	return RUN_CALLING;
}

/* ---- the reply ---- */

/* A provider's error message is truncated to this length. */
enum { FAILURE_DETAIL_BYTES = 300 };

static void report_failure(const struct run *r, const struct response *response, int status)
{
	const struct runs_config *config = &r->runs->config;
	const struct call *call = r->request.call;

	if (config->hooks->attempt_failed && !r->call.has_new_key)
		config->hooks->attempt_failed(
			config->owner, r->job_no, call->model, response, status,
			redact_error_body(r->arena, r->permit.service->credential,
					  &r->call.last.http));
}

/* A request that is larger than the account's tokens per minute may get nothing but rate limits. */
static bool may_be_request_error(const struct run *r, const struct response *response)
{
	const struct model *model = r->request.call->model;

	if (model_is_tool(model) || llm_api_flex_is_full(model, response->class))
		return false;
	return retry_may_be_request_error(response->class) ||
	       (retry_outlasts_rate_limit(response, r->request.health.n_rate_limits) &&
		!health_explains_rate_limit(r->runs->gates.health, r->permit.service, &r->request));
}

void call_note_error(struct run *r, const struct attempt_row *failure)
{
	const struct call *call = loop_open(r->loop);

	r->last_error = (struct call_error){.class = arena_str(r->arena, failure->reason),
					    .call_no = call->no,
					    .role = call->role,
					    .model = call->model->id,
					    .http_status = failure->http_status,
					    .message = arena_str(r->arena, failure->detail)};
}

/* Counts the failure, and makes the row that closes the attempt's intent. */
static enum run_state store_failure(struct run *r, int status)
{
	const struct response *response = &r->call.last.response;
	struct attempt_row failure = attempt_of(response_class_names[response->class]);

	r->call.retry.n_failed++;
	batch_call_count_failure(r, response->class, status);
	failure.http_status = status ? status : ROW_NULL;
	failure.latency_ms = r->call.last.latency_ms;
	if (response->detail.p)
		failure.detail = str_cut(response->detail, FAILURE_DETAIL_BYTES);
	set_attempt(r, failure);
	call_note_error(r, &failure);
	return RUN_STORING_FAILURE;
}

/* A trial cannot park a job, so it waits out a rate limit in memory, until its owner gives up. */
static bool waits_in_memory(const struct run *r)
{
	return r->runs->config.is_trial && r->call.last.response.class == RESPONSE_rate_limited;
}

/* Tells the circuit breaker about a live attempt, and sets the backoff. */
static enum run_state failed(struct run *r, const struct reply *reply)
{
	struct run_call *c = &r->call;
	const struct response *response = &c->last.response;
	const int status = reply->http.status;

	c->has_new_key = permit_renew_key(&r->permit, reply);
	report_failure(r, response, status);
	r->request.health.n_rate_limits += response->class == RESPONSE_rate_limited;
	c->retry.is_suspect = may_be_request_error(r, response);
	if (c->retry.is_suspect)
		health_failed(r->runs->gates.health, r->permit.service, &r->request, response,
			      status, r->active_ms + TIMER_SLACK_MS >= r->request.call->end_ms);
	r->request.health.is_trial = false;
	c->retry_mono_ms =
		clock_mono_ms() +
		retry_backoff_ms(&c->retry, response, r->runs->config.is_trial, arc4random());
	return store_failure(r, status);
}

/* Warns only once, because every response to a model alias reports a different id. */
static void warn_model_mismatch(struct service *s, const struct response *response)
{
	if (s->has_logged_mismatch || !response->model.n || model_is(s->model, response->model))
		return;
	s->has_logged_mismatch = true;
	log_warn("model_mismatch", L_STRN("requested_model", s->model->id),
		 L_STRN("response_model", response->model));
}

/* Records how the attempt ended, and returns whether it answers the call. */
static bool note_reply(struct run *r, const struct reply *reply, const struct response *response)
{
	struct run_call *c = &r->call;
	const bool is_answer = response_is_answer(response->class);

	c->n_maybe_billed += !is_answer && response_maybe_billed(response->class);
	c->last = (struct loop_input){.type = is_answer ? INPUT_responded : INPUT_call_failed,
				      .at_ms = clock_unix_ms(),
				      .active_ms = r->active_ms,
				      .call_no = r->request.call->no,
				      .response = *response,
				      .latency_ms = reply->latency_ms,
				      .n_maybe_billed = c->n_maybe_billed};
	if (reply->sent == SENT_WHOLE) { /* the bytes are kept until a step has stored them */
		const struct service *service =
			service_of(r->runs->gates.services, r->request.call->model);

		buf_clear(&r->response);
		credential_put_masked(service ? service->credential : nullptr, reply->http.body,
				      is_answer, &r->response);
		c->last.http = reply->http;
		c->last.http.headers = arena_str(r->arena, reply->http.headers);
		c->last.http.body = buf_view(&r->response);
	}
	const struct observed_attempt attempt = {.job = r->job,
						 .call = r->request.call,
						 .ending = &c->last,
						 .is_batched = r->request.is_batched};

	observe(r->runs->config.observers, attempt_ended, &r->row, &attempt);
	return is_answer;
}

/* A live response came back on the call's own connection, so it is this job's even without a nonce.
 * But a gateway can mix up responses, and then another call's nonce gives that away. */
static struct response read_live(struct run *r, struct reply *reply)
{
	const struct runs_config *config = &r->runs->config;
	struct response response = permit_read(&r->permit, r->arena, reply);

	if (config->hooks->replied)
		config->hooks->replied(
			config->owner, r->job_no, &response,
			redact_error_body(r->arena, r->permit.service->credential, &reply->http));
	if (r->request.call->role == ROLE_TOOL || !loop_is_for_another_call(r->loop, &response))
		return response;
	reply->http.body = redact_text(r->arena, reply->http.body);
	response = permit_read(&r->permit, r->arena, reply);
	response.text = STR_OF(""); /* or the note in its place could pass for a critique */
	response.is_for_another_call = true;
	return response;
}

enum run_state call_replied(struct run *r, const struct run_event *event)
{
	struct reply reply = *event->reply;

	r->active_ms = run_active_ms(r);
	run_begin_processing(r);
	failpoint("response", r->job->id);
	const struct response response = read_live(r, &reply);
	run_end_processing(r);
	permit_close(&r->permit, &response);

	if (!note_reply(r, &reply, &response))
		return failed(r, &reply);
	if (r->request.call->role != ROLE_TOOL) {
		warn_model_mismatch(r->permit.service, &response);
		health_answered(r->runs->gates.health, r->permit.service, &r->request, &response,
				reply.http.status);
	}
	return step_feed(r, &r->call.last);
}

enum run_state call_collected(struct run *r, const struct batch_call *stored)
{
	struct reply reply;

	r->request.is_batched = true;
	run_begin_processing(r);
	failpoint("response", r->job->id);
	const struct response response = batch_call_read(r, stored, &reply);
	run_end_processing(r);
	if (note_reply(r, &reply, &response))
		return step_feed(r, &r->call.last);
	return store_failure(r, reply.http.status);
}

/* ---- after a failed attempt ---- */

/* Retries after the backoff, if the job's limits allow it. */
static enum run_state retry(struct run *r)
{
	if (loop_may_retry(r->loop, r->call.n_maybe_billed, r->active_ms) != STOP_NONE)
		return step_feed(r, &r->call.last);
	if (run_backoff_ms(r) > LONG_WAIT_MS && !waits_in_memory(r))
		return run_park(r, (struct park_key){.reason = PARK_retry});
	return RUN_BACKING_OFF;
}

/* Retries without charging the failed attempt's time to the job. */
static enum run_state retry_without_charge(struct run *r)
{
	r->active_ms = r->call.last.active_ms = r->call.active_before_ms;
	return retry(r);
}

bool call_is_slow_failure(const struct run *r, int64_t began_ms, int64_t latency_ms)
{
	return latency_ms * 100 >= SLOW_PERCENT * (loop_open(r->loop)->end_ms - began_ms);
}

/* Holds the failure against the request, as far as the model's error rate does not explain it. */
static enum run_state blame_request(struct run *r)
{
	const double error_rate = health_error_rate(r->runs->gates.health, r->permit.service);

	if (retry_blame(&r->call.retry.blame, r->call.last.response.class, error_rate))
		return step_feed(r, &r->call.last);
	if (retry_rate_is_outage(error_rate))
		return retry_without_charge(r);
	if (r->has_exempt_failure ||
	    !call_is_slow_failure(r, r->call.active_before_ms, r->call.last.latency_ms))
		return retry(r);
	r->has_exempt_failure = true;
	return retry_without_charge(r);
}

enum run_state call_diagnose(struct run *r, const struct run_event *event)
{
	struct run_call *c = &r->call;
	const struct verdict verdict = admit_screen(&r->permit);

	if (verdict.kind != VERDICT_GO)
		return apply_verdict(r, verdict, RUN_DIAGNOSING);
	const enum failure_cause cause = health_failure_cause(
		r->runs->gates.health, r->permit.service, &r->request, c->probe_no);
	if (cause == CAUSE_UNKNOWN)
		return RUN_DIAGNOSING;
	if (c->last.response.class == RESPONSE_too_large)
		return step_feed(r, &c->last);
	if (cause == CAUSE_MODEL || r->request.health.is_trial || !c->retry.is_suspect)
		return retry_without_charge(r);
	return blame_request(r);
}

/* A probe would only use up the allowance of a model that is known to be at its rate limit. */
static bool wants_probe(const struct run *r, const struct response *response)
{
	if (response->class == RESPONSE_too_large)
		return true;
	if (response->class == RESPONSE_rate_limited && response->retry_after_ms <= LONG_WAIT_MS &&
	    health_explains_rate_limit(r->runs->gates.health, r->permit.service, &r->request))
		return false;
	return retry_wants_probe(response, r->call.retry.n_failed);
}

enum run_state call_failure_stored(struct run *r, const struct run_event *event)
{
	struct run_call *c = &r->call;
	const struct call *call = r->request.call;
	const struct response *response = &c->last.response;
	const enum stop_reason stop = attempt_stored(r, event);

	if (stop != STOP_NONE)
		return step_stop(r, stop);
	failpoint("failure", r->job->id);
	if (r->job->not_after_ms &&
	    c->last.at_ms + response->retry_after_ms >= r->job->not_after_ms)
		return step_stop(r, STOP_expired);
	if (response->class == RESPONSE_too_large &&
	    (r->request.is_batched || !retry_may_blame_cap(call)))
		return step_feed(r, &c->last);
	if (r->request.is_batched) { /* the collector backs off for all calls together */
		r->request.is_batched = batch_call_is_possible(r);
		return retry(r);
	}
	if (call->role == ROLE_TOOL)
		return response->class == RESPONSE_unsent ? retry_without_charge(r)
							  : step_feed(r, &c->last);
	if (llm_api_flex_is_full(call->model, response->class)) {
		c->n_overloads++;
		return run_park(r, (struct park_key){.reason = PARK_flex});
	}
	if (c->has_new_key || waits_in_memory(r) || !wants_probe(r, response))
		return retry_without_charge(r);
	/* Two attempts go without a probe between them. Otherwise a load balancer with one broken
	 * server of two would answer every probe and fail every attempt. */
	if (retry_is_server_error(response->class) && c->retry.blame.n_failures == 1)
		return blame_request(r);
	c->probe_no = health_request_probe(r->runs->gates.health, r->permit.service, &r->request,
					   retry_probe_delay_ms(response));
	return call_diagnose(r, event);
}
