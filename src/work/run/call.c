/*
 * work/run/call.c - drives one open call: slot, intent, request, reply.
 * After a failure it asks for a probe, and then tries again, gives up, or parks the job.
 *
 * Whoever takes a job over charges an open intent, because the call may have been sent. So an
 * intent is stored only when the call may be sent at once, and a row closes it as soon as the
 * attempt fails or turns out not to be sent.
 */
#include "private.h"

#include "base/os/clock.h"
#include "base/os/failpoint.h"
#include "base/os/log.h"
#include "loop/tool.h"
#include "model/probe.h"

#include <stdlib.h>

/* ---- send ---- */

static void on_wire(struct run *r, bool is_on_wire)
{
	r->active_ms = run_active_ms(r);
	r->active_since_mono_ms = clock_mono_ms();
	r->is_on_wire = is_on_wire;
	r->call->service->n_on_wire[r->call->call.role] += is_on_wire ? 1 : -1;
}

static void post(struct run_call *c, int64_t timeout_ms)
{
	struct run *r = c->run;
	struct prompt p = PROMPT;
	struct buf body = BUF(REQUEST_BYTES_MAX);

	loop_prompt(r->loop, &c->call, &p);
	c->call.model->wire->request(c->call.model, &p, c->call.max_output_tokens, &body);
	prompt_release(&p);
	c->key_no = credential_put(c->service->credential, &c->service->endpoint);
	c->transfer = client_post(r->runs->c.models, &c->service->endpoint, &body, timeout_ms,
				  call_replied, c);
}

static void begin_attempt(struct run_call *c)
{
	struct run *r = c->run;
	int64_t timeout_ms = c->call.end_ms - run_active_ms(r);

	if (timeout_ms > c->call.timeout_ms)
		timeout_ms = c->call.timeout_ms;
	if (timeout_ms < 1)
		timeout_ms = 1;
	if (c->call.model->tier == TIER_FLEX)
		timeout_ms = model_timeout_ms(c->call.model);
	c->in_flight = true;
	on_wire(r, true);
	c->active_before_ms = r->active_ms;
	if (model_is_tool(c->call.model))
		tool_run(c, timeout_ms);
	else
		post(c, timeout_ms);
}

static void ring(struct run_call *c, reactor_fn *fn, int64_t delay_ms)
{
	timer_close(c->timer);
	c->timer = timer_new(c->run->runs->c.reactor, fn, c);
	timer_start(c->timer, delay_ms, 0);
}

bool call_may_send(struct runs *rs, const struct service *service)
{
	return !rs->stopping && trail_is_up(rs->c.trail) && rs->c.hooks->may_act(rs->c.owner) &&
	       (service == &rs->tools || credential_ready(service->credential));
}

/* ---- rows of the table attempt ---- */

static void attempt_stored(void *owner, enum stored how, const struct stored_why *why)
{
	struct run_call *c = owner;
	struct run *r = c->run;

	r->storing = false;
	if (how == STORED_REFUSED) {
		log_error("attempt_refused", L_INT("job_no", r->job_no),
			  L_STR("sqlstate", why->sqlstate), L_STR("text", why->text));
		r->stop = STOP_poison;
	} else {
		fold_add(&r->chain.attempts, &attempt_table, &c->attempt);
	}
	if (run_is_stopped(r))
		run_heed_stop(r);
	else
		c->when_stored(c);
}

static struct attempt_row attempt_of(const char *why)
{
	return (struct attempt_row){
		.why = str_c(why), .http_status = ROW_NULL, .latency_ms = ROW_NULL};
}

static void store_attempt(struct run_call *c, struct attempt_row row, reactor_fn *when_stored)
{
	struct run *r = c->run;

	if (r->storing)
		BUG("a write while another is unanswered: the loop opens one call at a time");
	row.job_no = r->job_no;
	row.step_no = r->out.step_no + 1;
	row.call_no = c->call.no;
	row.attempt_no = ++r->tried.attempt_no;
	row.worker_id = trail_worker_id(r->runs->c.trail);
	row.at_ms = clock_unix_ms();
	row_seal(&attempt_table, &row, r->job->salt, row.seal);
	c->attempt = row;
	c->when_stored = when_stored;
	r->storing = true;
	trail_attempt(r->runs->c.trail, &c->attempt, attempt_stored, c);
}

static reactor_fn store_intent, take_slot;

/* Makes the call wait if its bill does not fit. It waits without a slot, because other batches may
 * have money. A job that has begun goes first, so that the money buys finished texts. */
static bool waits_for_money(struct run_call *c)
{
	struct run *r = c->run;
	const struct bill bill = run_bill(r, &c->call);

	if (spend_fits(r->runs->c.spend, bill))
		return false;
	if (c->has_slot)
		limit_return(c->service->limit, c->call.reserve_tokens);
	c->has_slot = false;
	lane_count_slot(r, false);
	spend_wait(r->runs->c.spend, bill, c->call.no > 0, &r->claim, take_slot, c);
	return true;
}

/* Its intent is stored. The lease, the key or the money may have ended during that commit. */
static void send_call(void *owner)
{
	struct run_call *c = owner;

	if (run_may_call(c->run) && call_may_send(c->run->runs, c->service) &&
	    spend_start(c->run->runs->c.spend, &c->run->claim)) {
		begin_attempt(c);
		return;
	}
	spend_drop(&c->run->claim);
	store_attempt(c, attempt_of(ATTEMPT_WITHDRAWN), store_intent);
}

static void store_intent(void *owner)
{
	struct run_call *c = owner;

	if (run_gate(c->run))
		return;
	if (!call_may_send(c->run->runs, c->service)) {
		ring(c, store_intent, ASK_AGAIN_MS);
	} else if (!waits_for_money(c)) {
		spend_reserve(c->run->runs->c.spend, run_bill(c->run, &c->call), &c->run->claim);
		store_attempt(c, attempt_of(ATTEMPT_INTENT), send_call);
	}
}

int64_t call_pause_ms(const struct run_call *c)
{
	const int64_t left_ms = c ? c->again_mono_ms - clock_mono_ms() : 0;

	return left_ms > 0 ? left_ms : 0;
}

/* Parks the job if its batch, a cap or its model holds it back. True: the call is dropped. */
static bool park_if_held(struct run_call *c)
{
	struct run *r = c->run;

	if (run_gate(r) || run_park_at_cap(r, &c->call))
		return true;
	if (health_is_sound(r, c->service, &c->call))
		return false;
	const struct str key = health_admit(r, &c->call);
	if (key.p)
		run_park(r, PARKED_FOR_MODEL, key, call_pause_ms(c));
	return key.p != NULL;
}

static void on_slot(void *owner)
{
	struct run_call *c = owner;

	c->wait = NULL;
	if (!run_may_grow(c->run)) { /* a job that may grow needs the slot */
		limit_return(c->service->limit, c->call.reserve_tokens);
		ring(c, take_slot, ASK_AGAIN_MS);
		return;
	}
	c->has_slot = true;
	lane_count_slot(c->run, true);
	if (park_if_held(c))
		return;
	metrics_observe(c->run->runs->c.metrics, stage_seconds, clock_mono_ms() - c->asked_mono_ms,
			STAGE_slot);
	store_intent(c);
}

static void take_slot(void *owner)
{
	struct run_call *c = owner;

	if (c->run->runs->stopping || park_if_held(c) || waits_for_money(c))
		return;
	c->asked_mono_ms = clock_mono_ms();
	if (run_may_grow(c->run))
		c->wait = limit_wait(c->service->limit, lane_party(c->run), c->call.reserve_tokens,
				     on_slot, c);
	else
		ring(c, take_slot, ASK_AGAIN_MS);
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
		metrics_observe(r->runs->c.metrics, stage_seconds, 0, STAGE_slot);
		send_call(c);
	} else {
		take_slot(c);
	}
}

void call_drop(struct run *r)
{
	struct run_call *c = r->call;

	spend_drop(&r->claim);
	if (!c)
		return;
	limit_cancel(c->wait);
	timer_close(c->timer);
	client_drop(c->transfer);
	child_cancel(c->child);
	if (c->transfer || c->child)
		on_wire(r, false);
	if (c->has_slot)
		limit_return(c->service->limit, c->in_flight ? 0 : c->call.reserve_tokens);
	lane_count_slot(r, false);
	r->call = NULL;
}

/* ---- after an attempt ---- */

/* Gives the loop the answer, or the last failure. */
static void feed(struct run_call *c)
{
	struct run *r = c->run;

	r->tried = (struct tried){0};
	r->is_trial = false;
	call_drop(r);
	run_feed(r, &c->last);
}

/* Tries again after the call's pause, if the job's caps allow it. */
static void retry(struct run_call *c)
{
	struct run *r = c->run;

	if (loop_may_retry(r->loop, c->n_maybe_billed, r->active_ms) != STOP_NONE)
		feed(c);
	else if (call_pause_ms(c) > LONG_WAIT_MS)
		run_park(r, PARKED_FOR_RETRY, STR_OF(PARKED_FOR_RETRY), call_pause_ms(c));
	else
		ring(c, take_slot, call_pause_ms(c));
}

/* The time of an attempt counts only if its failure is the job's fault. */
static void excuse(struct run_call *c)
{
	c->run->active_ms = c->last.active_ms = c->active_before_ms;
	retry(c);
}

static void heed_health(struct run_call *c)
{
	if (park_if_held(c) || !c->probe_no)
		return;
	const enum verdict verdict = health_verdict(c);
	if (verdict == VERDICT_PENDING)
		return;
	c->probe_no = 0;
	if (verdict == VERDICT_MODEL || c->run->is_trial ||
	    !retry_may_be_own_fault(c->last.reply.class))
		excuse(c);
	else if (++c->n_own_faults < ATTEMPTS_MAX)
		retry(c);
	else
		feed(c);
}

void calls_heed_health(struct runs *rs)
{
	struct run *r;

	LIST_FOREACH(r, &rs->all, link)
		if (r->call && !r->call->has_slot && !r->storing)
			heed_health(r->call);
}

static void failure_stored(void *owner)
{
	struct run_call *c = owner;
	struct run *r = c->run;
	const struct reply *reply = &c->last.reply;
	const bool is_tool = c->call.role == ROLE_TOOL;

	if (is_tool && reply->class != REPLY_unsent) {
		feed(c);
	} else if (wire_flex_is_full(c->call.model, reply->class)) {
		run_park(r, PARKED_FOR_FLEX, STR_OF(PARKED_FOR_FLEX),
			 retry_flex_wait_ms(++r->tried.n_no_room, reply->retry_after_ms,
					    arc4random()));
	} else if (is_tool || c->has_new_key || !retry_wants_probe(reply, r->tried.n_failed)) {
		excuse(c);
	} else {
		/* A long Retry-After may be meant for this request alone. The probe finds out. */
		const bool waits =
			reply->retry_after_ms > 0 && reply->retry_after_ms <= LONG_WAIT_MS;
		c->probe_no = health_ask_probe(c, waits ? reply->retry_after_ms : 0);
		heed_health(c);
	}
}

/* The log gets the provider's words only where they cannot quote a text or a key. */
static void tell_failure(const struct run_call *c, const struct reply *reply, int status)
{
	const struct runs_config *config = &c->run->runs->c;
	const bool is_harmless = status == 0 || status == HTTP_NOT_FOUND;

	if (config->hooks->attempt_failed && !c->has_new_key)
		config->hooks->attempt_failed(config->owner, c->call.model, reply, status);
	else if (!wire_flex_is_full(c->call.model, reply->class))
		log_warn("call_failed", L_INT("job_no", c->run->job_no),
			 L_INT("call_no", c->call.no), L_STRN("model", c->call.model->id),
			 L_STR("class", reply_class_names[reply->class]),
			 L_INT("http_status", status),
			 L_STRN("detail", is_harmless ? reply->detail : str_c(NULL)));
}

/* Counts the failure, and stores the row that closes the attempt's intent. */
static void failed(struct run_call *c)
{
	struct run *r = c->run;
	const struct reply *reply = &c->last.reply;
	const int status = c->last.http.status;
	const bool is_suspect = retry_may_be_own_fault(reply->class);
	struct attempt_row failure = attempt_of(reply_class_names[reply->class]);

	c->has_new_key = status == HTTP_UNAUTHORIZED &&
			 credential_refused(c->service->credential, c->key_no);
	tell_failure(c, reply, status);
	r->tried.n_failed++;
	if (is_suspect && !r->tried.suspect_since_ms)
		r->tried.suspect_since_ms = c->last.at_ms;
	if (is_suspect && c->call.role != ROLE_TOOL)
		health_failed(c, reply, status);
	r->is_trial = false;

	/* A job's three attempts are counted in memory, so the waits between them must be short. */
	const int64_t wait_ms = retry_wait_ms(is_suspect ? c->n_own_faults + 1 : r->tried.n_failed,
					      reply->retry_after_ms, arc4random());
	c->again_mono_ms =
		clock_mono_ms() + (is_suspect && wait_ms > LONG_WAIT_MS ? LONG_WAIT_MS : wait_ms);
	if (r->stop == STOP_NONE && run_has_expired(r, c->last.at_ms + reply->retry_after_ms))
		r->stop = STOP_expired;

	failure.http_status = status ? status : ROW_NULL;
	failure.latency_ms = c->last.latency_ms;
	if (reply->detail.p)
		failure.detail = str_cut(reply->detail, FAILURE_WORDS_BYTES);
	store_attempt(c, failure, failure_stored);
}

/* Said once: an alias would say it with each reply. */
static void tell_other_model(struct service *s, const struct reply *reply)
{
	if (s->told_other || !reply->model.n || model_is(s->model, reply->model))
		return;
	s->told_other = true;
	log_warn("other_model", L_STRN("asked", s->model->id), L_STRN("answered", reply->model));
}

_Static_assert(STAGE_critic - STAGE_generator == ROLE_CRITIC - ROLE_GENERATOR &&
		       STAGE_refiner - STAGE_generator == ROLE_REFINER - ROLE_GENERATOR &&
		       STAGE_tool - STAGE_generator == ROLE_TOOL - ROLE_GENERATOR,
	       "the roles' stages are in their order");

static void count_attempt(const struct run_call *c, enum reply_class class, int64_t latency_ms)
{
	struct metrics *m = c->run->runs->c.metrics;

	metrics_add(m, calls_total, 1, metrics_model(m, c->call.model), c->call.role, class);
	metrics_observe(m, stage_seconds, latency_ms, STAGE_generator + (int)c->call.role);
}

void call_replied(void *owner, enum sent sent, const struct http_reply *http, int64_t latency_ms,
		  const char *why)
{
	struct run_call *c = owner;
	struct run *r = c->run;

	c->transfer = NULL;
	c->has_slot = c->in_flight = false;
	lane_count_slot(r, false);
	on_wire(r, false);
	run_take_up(r);
	failpoint("reply", r->job->id);
	const struct reply reply =
		client_read_reply(r->arena, c->call.model, c->service->credential,
				  &c->service->endpoint, sent, http, why);
	run_put_down(r);
	limit_give(c->service->limit, c->call.reserve_tokens, &reply);
	run_pay(r, &c->call, &reply);
	count_attempt(c, reply.class, latency_ms);

	const bool is_answer = reply_is_answer(reply.class);
	c->n_maybe_billed += !is_answer && reply_maybe_billed(reply.class);
	c->last = (struct fact){.type = is_answer ? FACT_replied : FACT_call_failed,
				.at_ms = clock_unix_ms(),
				.active_ms = r->active_ms,
				.call_no = c->call.no,
				.reply = reply,
				.latency_ms = latency_ms,
				.n_maybe_billed = c->n_maybe_billed};
	if (sent == SENT_WHOLE) { /* the bytes are kept until a step has stored them */
		buf_clear(&r->reply);
		buf_str(&r->reply, http->body);
		c->last.http = (struct http_reply){http->status, arena_str(r->arena, http->headers),
						   buf_view(&r->reply), http->whole};
	}
	if (!is_answer) {
		run_weigh(r);
		failed(c);
		return;
	}
	tell_other_model(c->service, &reply);
	if (c->call.role != ROLE_TOOL)
		health_answered(c);
	feed(c);
}
