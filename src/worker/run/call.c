/*
 * worker/run/call.c - drives a job's open call to a model or a tool, through all its attempts.
 *
 * The happy path of an attempt:
 *
 *  1. acquire_slot() waits for budget and for a slot in the model's rate limit.
 *  2. store_intent() commits a row that announces the request. Usually the previous step included
 *     the intent, and these two stages are skipped.
 *  3. send_call() sends the request, or starts the tool in its sandbox.
 *  4. attempt_ended() records the cost and feeds the response to the loop.
 *
 * Failure modes:
 *
 *  - The lease, the API key or the budget runs out while the intent is being stored. Another row
 *    withdraws the intent.
 *  - The attempt fails. A row closes the intent, and a probe may determine the cause (health.c). If
 *    the request is the cause, the loop gets the failure after ATTEMPTS_MAX attempts. If the model
 *    is unavailable, the attempt's time is not charged, and the job retries or is parked.
 *  - The worker dies. The worker that takes over the job charges an open intent, because the call
 *    may have been sent. That is why an intent is stored only when its call can be sent
 *    immediately.
 */
#include "private.h"

#include "base/os/clock.h"
#include "base/os/failpoint.h"
#include "base/os/log.h"
#include "llm/probe.h"
#include "loop/cost.h"
#include "loop/tool.h"
#include "worker/sandbox/sandbox.h"

#include <stdlib.h>
#include <sys/param.h>

/* ---- budget ---- */

struct bill run_bill(const struct run *r, const struct call *call)
{
	struct bill bill = {.batch = r->job->batch};

	if (call->role != ROLE_TOOL)
		bill.micro_usd = cost_bound_micro_usd(call->model, call->prompt_bytes,
						      call->max_output_tokens, clock_unix_ms());
	return bill;
}

bool run_park_at_cap(struct run *r, const struct call *call)
{
	struct park_key key;

	if (!spend_refuses(r->runs->config.spend, run_bill(r, call), &key))
		return false;
	run_park(r, key, call_pause_ms(r->call));
	return true;
}

/* Records the cost of the attempt. An unknown cost is charged at its upper bound. */
static void record_cost(struct run *r, const struct call *call, const struct response *response)
{
	const int64_t cost = cost_response_micro_usd(loop_history(r->loop)->profile, call->model,
						     response, clock_unix_ms());

	if (!response_maybe_billed(response->class))
		spend_settle(&r->reservation, cost > 0 ? cost : 0);
	else if (cost >= 0 && response_is_answer(response->class))
		spend_settle(&r->reservation, cost);
	else
		spend_drop(&r->reservation);
}

/* ---- sending ---- */

static client_done attempt_ended;

static void set_in_flight(struct run *r, bool is_in_flight)
{
	r->active_ms = run_active_ms(r);
	r->active_since_mono_ms = clock_mono_ms();
	r->is_in_flight = is_in_flight;
	r->call->service->n_in_flight[r->call->call.role] += is_in_flight ? 1 : -1;
}

static void post(struct run_call *c, int64_t timeout_ms)
{
	struct run *r = c->run;
	struct model model = *c->call.model;
	struct prompt p = PROMPT;
	struct buf body = BUF(REQUEST_BYTES_MAX);

	model.stream = c->service->model->stream; /* a profile's version does not store it */
	loop_prompt(r->loop, &c->call, &p);
	model.api->request(&model, &p, c->call.max_output_tokens, &body);
	prompt_release(&p);
	c->key_no = credential_apply(c->service->credential, &c->service->endpoint);
	c->transfer = client_post(r->runs->config.client, &c->service->endpoint, &body, timeout_ms,
				  attempt_ended, c);
}

/* A tool's response is its output, or the reason why it failed. A tool that could not be started is
 * retried, like a model that cannot be reached. */
static void tool_ended(void *owner, enum status status, struct str output, const struct err *why)
{
	struct run_call *c = owner;
	const struct http_response answer = {.body = status == ST_OK ? output : str_c(why->text),
					     .whole = status == ST_OK};

	c->child = NULL;
	attempt_ended(c, status == ST_DOWN ? SENT_NOTHING : SENT_WHOLE, &answer,
		      clock_mono_ms() - c->run_mono_ms, why ? why->text : "");
}

static void start_tool(struct run_call *c, int64_t timeout_ms)
{
	struct run *r = c->run;

	if (!c->child_options.argv)
		sandbox_child_options(r->arena, r->runs->config.settings, tool_of(c->call.model),
				      &c->child_options);
	c->child_options.input = loop_history(r->loop)->draft[c->call.draft_no].text;
	c->child_options.limit_ms = timeout_ms;
	c->run_mono_ms = clock_mono_ms();
	c->child = child_start(r->runs->config.reactor, &c->child_options, tool_ended, c);
}

static void begin_attempt(struct run_call *c)
{
	struct run *r = c->run;
	const int64_t left_ms = c->call.end_ms - run_active_ms(r);
	int64_t timeout_ms = MAX(MIN(left_ms, c->call.timeout_ms), 1);

	if (c->call.model->tier == TIER_FLEX)
		timeout_ms = model_timeout_ms(c->call.model);
	c->has_open_attempt = true;
	set_in_flight(r, true);
	c->active_before_ms = r->active_ms;
	if (model_is_tool(c->call.model))
		start_tool(c, timeout_ms);
	else
		post(c, timeout_ms);
}

static void call_later(struct run_call *c, reactor_fn *fn, int64_t delay_ms)
{
	timer_close(c->timer);
	c->timer = timer_new(c->run->runs->config.reactor, fn, c);
	timer_start(c->timer, delay_ms, 0);
}

bool call_may_send(struct runs *runs, const struct service *service)
{
	return !runs->stopping && trail_is_up(runs->config.trail) &&
	       runs->config.hooks->may_act(runs->config.owner) &&
	       (service == &runs->tools || credential_ready(service->credential));
}

/* ---- attempt rows ---- */

static void attempt_stored(void *owner, enum stored how, const struct stored_detail *why)
{
	struct run_call *c = owner;
	struct run *r = c->run;

	r->storing = false;
	if (how == STORED_REJECTED) {
		log_error("attempt_rejected", L_INT("job_no", r->job_no),
			  L_STR("sqlstate", why->sqlstate), L_STR("message", why->text));
		r->stop = STOP_poison;
	} else {
		fold_add(&r->chain.attempts, &attempt_table, &c->attempt);
	}
	if (run_is_stopped(r))
		run_handle_stop(r);
	else
		c->when_stored(c);
}

static struct attempt_row attempt_of(const char *why)
{
	return (struct attempt_row){
		.reason = str_c(why), .http_status = ROW_NULL, .latency_ms = ROW_NULL};
}

static void store_attempt(struct run_call *c, struct attempt_row row, reactor_fn *when_stored)
{
	struct run *r = c->run;

	if (r->storing)
		BUG("two writes in flight, although the loop opens one call at a time");
	row.job_no = r->job_no;
	row.step_no = r->out.step_no + 1;
	row.call_no = c->call.no;
	row.attempt_no = ++r->attempt_stats.attempt_no;
	row.worker_id = trail_worker_id(r->runs->config.trail);
	row.at_ms = clock_unix_ms();
	row_seal(&attempt_table, &row, r->job->salt, row.seal);
	c->attempt = row;
	c->when_stored = when_stored;
	r->storing = true;
	trail_attempt(r->runs->config.trail, &c->attempt, attempt_stored, c);
}

static reactor_fn store_intent, acquire_slot;

/* Makes the call wait if its bill does not fit. It releases its slot, because other batches may
 * still have budget. Jobs in progress go first, so that the remaining budget buys finished
 * outputs. */
static bool waits_for_budget(struct run_call *c)
{
	struct run *r = c->run;
	const struct bill bill = run_bill(r, &c->call);

	if (spend_fits(r->runs->config.spend, bill))
		return false;
	if (c->has_slot)
		limit_release_unused(c->service->limit, c->call.reserve_tokens);
	c->has_slot = false;
	lane_count_slot(r, false);
	spend_wait(r->runs->config.spend, bill, c->call.no > 0, &r->reservation, acquire_slot, c);
	return true;
}

/* The intent is stored, but the lease, the API key or the budget may have run out meanwhile. */
static void send_call(void *owner)
{
	struct run_call *c = owner;

	if (run_may_call(c->run) && call_may_send(c->run->runs, c->service) &&
	    spend_start(c->run->runs->config.spend, &c->run->reservation)) {
		begin_attempt(c);
		return;
	}
	spend_drop(&c->run->reservation);
	store_attempt(c, attempt_of(ATTEMPT_WITHDRAWN), store_intent);
}

static void store_intent(void *owner)
{
	struct run_call *c = owner;

	if (run_park_or_end(c->run))
		return;
	if (!call_may_send(c->run->runs, c->service)) {
		call_later(c, store_intent, RECHECK_MS);
	} else if (!waits_for_budget(c)) {
		spend_reserve(c->run->runs->config.spend, run_bill(c->run, &c->call),
			      &c->run->reservation);
		store_attempt(c, attempt_of(ATTEMPT_INTENT), send_call);
	}
}

int64_t call_pause_ms(const struct run_call *c)
{
	const int64_t left_ms = c ? c->retry_mono_ms - clock_mono_ms() : 0;

	return left_ms > 0 ? left_ms : 0;
}

/* Parks the job if its batch, a cap or its model blocks it. If it returns true, the call is
 * dropped. */
static bool park_if_blocked(struct run_call *c)
{
	struct run *r = c->run;

	if (run_park_or_end(r) || run_park_at_cap(r, &c->call))
		return true;
	if (health_is_ok(r, c->service, &c->call))
		return false;
	const struct park_key *key = health_admit(r, &c->call);
	if (key)
		run_park(r, *key, call_pause_ms(c));
	return key != NULL;
}

static void on_slot(void *owner)
{
	struct run_call *c = owner;

	c->wait = NULL;
	if (!run_may_grow(c->run)) { /* a job that may grow needs the slot */
		limit_release_unused(c->service->limit, c->call.reserve_tokens);
		call_later(c, acquire_slot, RECHECK_MS);
		return;
	}
	c->has_slot = true;
	lane_count_slot(c->run, true);
	if (park_if_blocked(c))
		return;
	metrics_observe(c->run->runs->config.metrics, stage_seconds,
			clock_mono_ms() - c->queued_mono_ms, STAGE_slot);
	store_intent(c);
}

static void acquire_slot(void *owner)
{
	struct run_call *c = owner;

	if (c->run->runs->stopping || park_if_blocked(c) || waits_for_budget(c))
		return;
	c->queued_mono_ms = clock_mono_ms();
	if (run_may_grow(c->run))
		c->wait = limit_wait(c->service->limit, lane_requester(c->run),
				     c->call.reserve_tokens, on_slot, c);
	else
		call_later(c, acquire_slot, RECHECK_MS);
}

void call_begin(struct run *r, const struct call *call, bool has_slot)
{
	struct run_call *c = arena_alloc(r->arena, sizeof(*c));

	r->call = c;
	*c = (struct run_call){.run = r,
			       .call = *call,
			       .service = service_of(r->runs, call->model),
			       .has_slot = has_slot};
	if (has_slot) {
		lane_count_slot(r, true);
		metrics_observe(r->runs->config.metrics, stage_seconds, 0, STAGE_slot);
		send_call(c);
	} else {
		acquire_slot(c);
	}
}

void call_drop(struct run *r)
{
	struct run_call *c = r->call;

	spend_drop(&r->reservation);
	if (!c)
		return;
	limit_cancel(c->wait);
	timer_close(c->timer);
	client_drop(c->transfer);
	child_cancel(c->child);
	if (c->transfer || c->child)
		set_in_flight(r, false);
	if (c->has_slot)
		limit_release_unused(c->service->limit,
				     c->has_open_attempt ? 0 : c->call.reserve_tokens);
	lane_count_slot(r, false);
	r->call = NULL;
}

/* ---- after an attempt ---- */

/* Feeds the response, or the last failure, to the loop. */
static void feed(struct run_call *c)
{
	struct run *r = c->run;

	r->attempt_stats = (struct attempt_stats){0};
	r->is_trial = false;
	call_drop(r);
	run_feed(r, &c->last);
}

/* Retries after the backoff, if the job's limits allow it. */
static void retry(struct run_call *c)
{
	struct run *r = c->run;

	if (loop_may_retry(r->loop, c->n_maybe_billed, r->active_ms) != STOP_NONE)
		feed(c);
	else if (call_pause_ms(c) > LONG_WAIT_MS)
		run_park(r, (struct park_key){.reason = PARK_retry}, call_pause_ms(c));
	else
		call_later(c, acquire_slot, call_pause_ms(c));
}

/* Retries without charging the failed attempt's time to the job. */
static void retry_without_charge(struct run_call *c)
{
	c->run->active_ms = c->last.active_ms = c->active_before_ms;
	retry(c);
}

static void apply_health(struct run_call *c)
{
	if (park_if_blocked(c) || !c->probe_no)
		return;
	const enum failure_cause cause = health_failure_cause(c);
	if (cause == CAUSE_UNKNOWN)
		return;
	c->probe_no = 0;
	if (cause == CAUSE_MODEL || c->run->is_trial ||
	    !retry_may_be_request_error(c->last.response.class))
		retry_without_charge(c);
	else if (++c->n_request_errors < ATTEMPTS_MAX)
		retry(c);
	else
		feed(c);
}

void calls_apply_health(struct runs *runs)
{
	struct run *r;

	LIST_FOREACH(r, &runs->all, link)
		if (r->call && !r->call->has_slot && !r->storing)
			apply_health(r->call);
}

static void failure_stored(void *owner)
{
	struct run_call *c = owner;
	struct run *r = c->run;
	const struct response *response = &c->last.response;
	const bool is_tool = c->call.role == ROLE_TOOL;

	if (is_tool && response->class != RESPONSE_unsent) {
		feed(c);
	} else if (llm_api_flex_is_full(c->call.model, response->class)) {
		run_park(r, (struct park_key){.reason = PARK_flex},
			 retry_flex_wait_ms(++r->attempt_stats.n_overloads,
					    response->retry_after_ms, arc4random()));
	} else if (is_tool || c->has_new_key ||
		   !retry_wants_probe(response, r->attempt_stats.n_failed)) {
		retry_without_charge(c);
	} else {
		/* A long Retry-After may apply only to this request; the probe will show. */
		const bool waits =
			response->retry_after_ms > 0 && response->retry_after_ms <= LONG_WAIT_MS;
		c->probe_no = health_request_probe(c, waits ? response->retry_after_ms : 0);
		apply_health(c);
	}
}

/* Logs the provider's message only in cases where it cannot quote job content or an API key. */
static void report_failure(const struct run_call *c, const struct response *response, int status)
{
	const struct runs_config *config = &c->run->runs->config;
	const bool is_harmless = status == 0 || status == HTTP_NOT_FOUND;

	if (config->hooks->attempt_failed && !c->has_new_key)
		config->hooks->attempt_failed(config->owner, c->call.model, response, status);
	else if (!llm_api_flex_is_full(c->call.model, response->class))
		log_warn("call_failed", L_INT("job_no", c->run->job_no),
			 L_INT("call_no", c->call.no), L_STRN("model", c->call.model->id),
			 L_STR("class", response_class_names[response->class]),
			 L_INT("http_status", status),
			 L_STRN("detail", is_harmless ? response->detail : str_c(NULL)));
}

/* Counts the failure, and stores the row that closes the attempt's intent. */
static void failed(struct run_call *c)
{
	struct run *r = c->run;
	const struct response *response = &c->last.response;
	const int status = c->last.http.status;
	const bool is_suspect = retry_may_be_request_error(response->class);
	struct attempt_row failure = attempt_of(response_class_names[response->class]);

	c->has_new_key = status == HTTP_UNAUTHORIZED &&
			 credential_rejected(c->service->credential, c->key_no);
	report_failure(c, response, status);
	r->attempt_stats.n_failed++;
	if (is_suspect && !r->attempt_stats.suspect_since_ms)
		r->attempt_stats.suspect_since_ms = c->last.at_ms;
	if (is_suspect && c->call.role != ROLE_TOOL)
		health_failed(c, response, status);
	r->is_trial = false;

	/* A job's three attempts are counted in memory, so the waits between them must be short. */
	const int64_t wait_ms =
		retry_wait_ms(is_suspect ? c->n_request_errors + 1 : r->attempt_stats.n_failed,
			      response->retry_after_ms, arc4random());
	c->retry_mono_ms = clock_mono_ms() + (is_suspect ? MIN(wait_ms, LONG_WAIT_MS) : wait_ms);
	if (r->stop == STOP_NONE && run_has_expired(r, c->last.at_ms + response->retry_after_ms))
		r->stop = STOP_expired;

	failure.http_status = status ? status : ROW_NULL;
	failure.latency_ms = c->last.latency_ms;
	if (response->detail.p)
		failure.detail = str_cut(response->detail, FAILURE_DETAIL_BYTES);
	store_attempt(c, failure, failure_stored);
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

_Static_assert(STAGE_critic - STAGE_generator == ROLE_CRITIC - ROLE_GENERATOR &&
		       STAGE_refiner - STAGE_generator == ROLE_REFINER - ROLE_GENERATOR &&
		       STAGE_tool - STAGE_generator == ROLE_TOOL - ROLE_GENERATOR,
	       "the roles' stages are in their order");

static void count_attempt(const struct run_call *c, enum response_class class, int64_t latency_ms)
{
	struct metrics *m = c->run->runs->config.metrics;

	metrics_add(m, calls_total, 1, metrics_model(m, c->call.model), c->call.role, class);
	metrics_observe(m, stage_seconds, latency_ms, STAGE_generator + (int)c->call.role);
}

static void attempt_ended(void *owner, enum sent sent, const struct http_response *http,
			  int64_t latency_ms, const char *why)
{
	struct run_call *c = owner;
	struct run *r = c->run;

	c->transfer = NULL;
	c->has_slot = c->has_open_attempt = false;
	lane_count_slot(r, false);
	set_in_flight(r, false);
	run_begin_processing(r);
	failpoint("response", r->job->id);
	const struct response response =
		client_read_response(r->arena, c->call.model, c->service->credential,
				     &c->service->endpoint, sent, http, why);
	run_end_processing(r);
	limit_release(c->service->limit, c->call.reserve_tokens, &response);
	record_cost(r, &c->call, &response);
	count_attempt(c, response.class, latency_ms);

	const bool is_answer = response_is_answer(response.class);
	c->n_maybe_billed += !is_answer && response_maybe_billed(response.class);
	c->last = (struct loop_input){.type = is_answer ? INPUT_responded : INPUT_call_failed,
				      .at_ms = clock_unix_ms(),
				      .active_ms = r->active_ms,
				      .call_no = c->call.no,
				      .response = response,
				      .latency_ms = latency_ms,
				      .n_maybe_billed = c->n_maybe_billed};
	if (sent == SENT_WHOLE) { /* the bytes are kept until a step has stored them */
		buf_clear(&r->response);
		buf_str(&r->response, http->body);
		c->last.http =
			(struct http_response){http->status, arena_str(r->arena, http->headers),
					       buf_view(&r->response), http->whole};
	}
	if (!is_answer) {
		run_update_bytes(r);
		failed(c);
		return;
	}
	warn_model_mismatch(c->service, &response);
	if (c->call.role != ROLE_TOOL)
		health_answered(c);
	feed(c);
}
