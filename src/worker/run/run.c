/*
 * worker/run/run.c - drives the jobs in memory: computes a step, stores it, and only then acts on
 * it.
 *
 * The happy path of one step:
 *
 *  1. run_feed() receives an input, usually a model's response.
 *  2. run_step() passes the input to loop_step(), which returns the next call or the outcome. If a
 *     slot and budget are available, the step also includes the intent of that call.
 *  3. run_store() queues the step's rows for PostgreSQL.
 *  4. run_stored() runs after the commit. It hands the events to the owner. Then it begins the
 *     call, or frees the job that has ended.
 *
 * Computing a step and building a job's final events each get their own event loop turn, so that a
 * large draft does not delay other jobs for long.
 *
 * Failure modes:
 *
 *  - The worker dies. Another worker replays the stored steps (resume.c). No stored response is
 *    paid for twice.
 *  - PostgreSQL is down. The job waits while the write is retried.
 *  - PostgreSQL rejects the step's data. The job ends as `poison`.
 *  - A call fails. call.c retries it, parks the job, or feeds the failure to the loop.
 *  - The job is canceled, superseded or expired. Its call is dropped, and the loop gets the input
 *    `stopped`.
 *  - The job faces a long wait. run_park() evicts it from memory.
 */
#include "private.h"

#include "base/locale_words.h"
#include "base/memory.h"
#include "base/os/clock.h"
#include "base/os/failpoint.h"
#include "base/os/log.h"

#include <search.h>
#include <sys/param.h>

/* How long due jobs may run before the event loop polls again. */
enum { TURN_MS = 1 };
/* A token is about 4 bytes. A job keeps the same text as a response, as a draft and in two
 * events. */
enum { KEPT_BYTES_PER_TOKEN = 16 };
/* Maximum number of jobs that keep running under memory pressure. */
enum { EXEMPT_MAX = 32 };

/* ---- turns ---- */

static void run_due_jobs(void *owner)
{
	struct runs *runs = owner;
	const int64_t begin_ms = clock_mono_ms();
	struct run *r;

	while ((r = TAILQ_FIRST(&runs->due)) && clock_mono_ms() - begin_ms < TURN_MS) {
		run_fn *fn = r->turn;
		TAILQ_REMOVE(&runs->due, r, due);
		r->turn = NULL;
		fn(r);
	}
	if (r)
		reactor_wake(runs->config.reactor);
}

void run_next_turn(struct run *r, run_fn *fn)
{
	r->turn = fn;
	TAILQ_INSERT_TAIL(&r->runs->due, r, due);
	reactor_wake(r->runs->config.reactor);
}

/* ---- job lifecycle ---- */

struct run *run_new(struct runs *runs)
{
	struct arena *a = arena_new();
	struct run *r = arena_alloc(a, sizeof(*r));

	r->runs = runs;
	r->arena = a;
	r->stop = STOP_NONE;
	buf_init(&r->response, RESPONSE_BYTES_MAX);
	LIST_INSERT_HEAD(&runs->all, r, link);
	runs->n_runs++;
	return r;
}

static int by_number(const void *a, const void *b)
{
	const struct run *x = a, *y = b;

	return (x->job_no > y->job_no) - (x->job_no < y->job_no);
}

void run_set_number(struct run *r, int64_t job_no)
{
	r->job_no = job_no;
	mem_must(tsearch(r, &r->runs->by_number, by_number));
}

void run_free(struct run *r)
{
	call_drop(r);
	lane_leave(r);
	if (r->turn)
		TAILQ_REMOVE(&r->runs->due, r, due);
	LIST_REMOVE(r, link);
	if (r->job_no)
		tdelete(r, &r->runs->by_number, by_number);
	r->runs->n_runs--;
	r->runs->n_exempt -= r->is_exempt;
	r->runs->bytes -= r->bytes;
	buf_release(&r->response);
	replay_free(r->replay);
	arena_free(r->arena);
}

/* The arena counts twice, because a request or a write copies its contents. A job grows with each
 * response, so its estimate is at least the size of all the responses that its profile allows. */
void run_update_bytes(struct run *r)
{
	size_t bytes = 2 * arena_bytes(r->arena) + r->response.cap;

	if (r->loop) {
		const int64_t *cap = r->profile->max_output_tokens;
		const int64_t tokens = r->profile->candidates * cap[ROLE_GENERATOR] +
				       limits_max_iterations(&r->job->limits) *
					       (cap[ROLE_CRITIC] + cap[ROLE_REFINER]) +
				       r->job->limits.max_repairs * cap[ROLE_REFINER];
		const size_t expected = (size_t)tokens * KEPT_BYTES_PER_TOKEN;
		bytes = MAX(bytes, expected);
	}
	r->runs->bytes += bytes - r->bytes;
	r->bytes = bytes;
}

bool run_may_grow(struct run *r)
{
	struct runs *runs = r->runs;

	if (runs->bytes < 2 * BYTES_IN_MEMORY || r->is_exempt)
		return true;
	r->is_exempt = runs->n_exempt < EXEMPT_MAX;
	runs->n_exempt += r->is_exempt;
	return r->is_exempt;
}

/* A flex tier call mostly waits in the provider's queue, so it does not count as active time. */
int64_t run_active_ms(const struct run *r)
{
	const bool is_active = r->is_in_flight && r->call->call.model->tier != TIER_FLEX;

	return r->active_ms + (is_active ? clock_mono_ms() - r->active_since_mono_ms : 0);
}

/* ---- step, store ---- */

/* Acquires a slot and budget for the next call if both are available now, so that the step can
 * include the call's intent. Otherwise the call waits, and its intent needs a separate write. */
static bool try_acquire_slot(struct run *r)
{
	const struct call *c = r->out.call;

	if (!c || !run_may_call(r) || r->blocked_key.p || !run_may_grow(r))
		return false;
	const struct service *service = service_of(r->runs, c->model);
	const struct bill bill = run_bill(r, c);
	if (!health_is_ok(r, service, c) || !call_may_send(r->runs, service) ||
	    !spend_fits(r->runs->config.spend, bill) ||
	    !limit_try_acquire(service->limit, c->reserve_tokens))
		return false;
	spend_reserve(r->runs->config.spend, bill, &r->reservation);
	return true;
}

static void make_events(struct run *r)
{
	const struct ending ending = {.history = r->history,
				      .outcome = r->rows.outcome,
				      .arm = r->arm,
				      .output = r->rows.output};

	r->rows.event = event_rows(&ending, str_c(r->runs->config.settings->kafka_topic_prefix),
				   &r->rows.n_event);
}

static void make_rows(struct run *r, const struct history *h)
{
	r->history = h;
	step_rows(h, &r->input, &r->out, r->job_no, trail_worker_id(r->runs->config.trail),
		  try_acquire_slot(r), &r->chain, &r->rows);
	if (r->out.finished)
		call_drop(r);
}

void run_step(struct run *r)
{
	if (loop_step(r->loop, &r->input, &r->out) != ST_OK)
		BUG("job %lld: the input matches no open call", (long long)r->job_no);
	make_rows(r, loop_history(r->loop));
}

void run_begin_processing(const struct run *r)
{
	r->runs->config.hooks->processing(r->runs->config.owner, r->message, r->job_no);
}

void run_end_processing(const struct run *r)
{
	r->runs->config.hooks->processing(r->runs->config.owner, NULL, 0);
}

void run_load_locale(const struct run *r)
{
	(void)locale_vocabulary(r->job->spec.locale);
}

static void store(struct run *r)
{
	struct intake in = {.job = &r->row, .first = &r->rows, .profile = r->profile};

	event_add_early(r->history, &r->out, str_c(r->runs->config.settings->kafka_topic_prefix),
			&r->rows);
	run_update_bytes(r);
	if (!r->message) {
		trail_step(r->runs->config.trail, &r->rows, run_stored, r);
		return;
	}
	job_key(r->job, in.key);
	in.replaces = r->job->replaces;
	trail_intake(r->runs->config.trail, &in, run_intake_stored, r);
}

static void end_turn(struct run *r)
{
	run_begin_processing(r);
	make_events(r);
	run_end_processing(r);
	store(r);
}

void run_store(struct run *r)
{
	r->storing = true;
	if (r->out.finished)
		run_next_turn(r, end_turn);
	else
		store(r);
}

static void step_turn(struct run *r)
{
	run_begin_processing(r);
	failpoint("step", r->job->id);
	run_step(r);
	run_end_processing(r);
	run_store(r);
}

void run_feed(struct run *r, const struct loop_input *input)
{
	if (r->storing)
		BUG("input received before the previous step was stored");
	r->input = *input;
	r->storing = true;
	run_update_bytes(r); /* responses can arrive faster than they are processed */
	run_next_turn(r, step_turn);
}

void run_end_outside(struct run *r, const struct loop_output *end, const struct history *h)
{
	r->input = (struct loop_input){.type = INPUT_stopped,
				       .at_ms = clock_unix_ms(),
				       .call_no = -1,
				       .active_ms = h->active_ms,
				       .stop = end->finish.reason};
	r->out = *end;
	r->out.role = ROLE_NONE;
	r->out.finished = true;
	r->out.action = step_action(r->arena, &r->out);
	make_rows(r, h);
	run_store(r);
}

/* ---- park and resume ---- */

/* If the write was rejected, the row is still ours, and the fleet will find it again. */
static void parked(void *owner, enum stored how, const struct stored_detail *why)
{
	struct run *r = owner;

	if (r->runs->config.hooks->parked)
		r->runs->config.hooks->parked(r->runs->config.owner, &r->parking);
	run_free(r);
}

void run_park(struct run *r, struct park_key key, int64_t wait_ms)
{
	if (r->storing)
		BUG("job %lld is parked while a write is in flight", (long long)r->job_no);
	key.batch = arena_str(r->arena, key.batch);
	key.name = arena_str(r->arena, key.name);
	r->parking = (struct parking){.job_no = r->job_no,
				      .worker_id = trail_worker_id(r->runs->config.trail),
				      .key = key,
				      .until_ms = clock_unix_ms() + wait_ms,
				      .not_after_ms = r->job->not_after_ms ? r->job->not_after_ms
									   : ROW_NULL};
	log_debug("job_parked", L_INT("job_no", r->job_no),
		  L_STR("reason", park_reason_names[key.reason]));
	call_drop(r);
	r->storing = true;
	trail_park(r->runs->config.trail, &r->parking, parked, r);
}

/* This worker may not have seen the outage yet, so it sends a probe before it risks a parked job's
 * budget. The flex tier is an exception: parking is normal there, and a probe may take minutes. */
static bool wants_probe_first(struct run *r, const struct call *call)
{
	if (call->model->tier == TIER_FLEX)
		return !health_is_ok(r, service_of(r->runs, call->model), call);
	return call->role != ROLE_TOOL;
}

void run_resume(struct run *r, const struct loop_input *resumed, bool was_parked)
{
	const int open_no = loop_open(r->loop)->no;

	if (!run_is_stopped(r) && run_park_or_end(r))
		return;
	r->input = *resumed;
	run_begin_processing(r);
	failpoint("step", r->job->id);
	if (loop_step(r->loop, &r->input, &r->out) != ST_OK)
		BUG("job %lld cannot resume", (long long)r->job_no);
	run_end_processing(r);

	const struct call *call = r->out.call;
	if (call && call->no != open_no)
		r->attempt_stats = (struct attempt_stats){0};
	if (call && r->blocked_key.p && !run_is_stopped(r)) {
		run_park(r, (struct park_key){.reason = PARK_settings, .name = r->blocked_key}, 0);
		return;
	}
	if (call && !run_is_stopped(r) && run_park_at_cap(r, call))
		return;
	if (was_parked && call && wants_probe_first(r, call) && !run_is_stopped(r)) {
		const struct park_key *key = health_admit(r, call);
		if (key) {
			run_park(r, *key, 0);
			return;
		}
	}
	make_rows(r, loop_history(r->loop));
	run_store(r);
}

/* ---- act ---- */

/* The call is dropped immediately, although the step is computed in a later turn, because nothing
 * would handle a response or a slot that arrived in between. */
void run_handle_stop(struct run *r)
{
	struct loop_input input = {.type = INPUT_stopped,
				   .at_ms = clock_unix_ms(),
				   .call_no = -1,
				   .active_ms = run_active_ms(r),
				   .stop = r->stop};

	if (r->stop == STOP_NONE || r->storing)
		return;
	if (r->call)
		input.n_lost = r->call->n_maybe_billed + r->call->has_open_attempt;
	call_drop(r);
	run_feed(r, &input);
}

void run_return_slot(struct run *r)
{
	const struct call *c = r->out.call;

	spend_drop(&r->reservation);
	if (r->rows.step.intents)
		limit_release_unused(service_of(r->runs, c->model)->limit, c->reserve_tokens);
}

bool run_has_expired(const struct run *r, int64_t unix_ms)
{
	return r->job->not_after_ms && unix_ms >= r->job->not_after_ms;
}

bool run_is_stopped(struct run *r)
{
	if (r->stop == STOP_NONE && run_is_canceled(r))
		r->stop = STOP_canceled;
	if (r->stop == STOP_NONE && run_has_expired(r, clock_unix_ms()))
		r->stop = STOP_expired; /* a sweep might come after the next call */
	return r->stop != STOP_NONE;
}

static void act(struct run *r)
{
	if (run_is_stopped(r)) {
		run_return_slot(r);
		run_handle_stop(r);
	} else if (r->blocked_key.p) {
		run_park(r, (struct park_key){.reason = PARK_settings, .name = r->blocked_key}, 0);
	} else {
		call_begin(r, r->out.call, r->rows.step.intents);
	}
}

/* PostgreSQL rejected the step's data, so replace the step with one that ends the job. The
 * replacement has no draft but keeps the cost, because the money was spent. */
static void step_rejected(struct run *r, const struct stored_detail *why)
{
	log_error("job_rejected", L_INT("job_no", r->job_no), L_STR("sqlstate", why->sqlstate),
		  L_STR("message", why->text));
	if (!r->loop || (r->input.type == INPUT_stopped && r->input.stop == STOP_poison)) {
		/* Even the final step was rejected. The queue row stays for an operator to
		 * inspect. */
		run_free(r);
		return;
	}
	run_return_slot(r);
	run_end_outside(r,
			&(struct loop_output){.step_no = r->out.step_no,
					      .cost_micro_usd = r->out.cost_micro_usd,
					      .finish = {.reason = STOP_poison, .draft_no = -1}},
			loop_history(r->loop));
}

/* Updates the metrics behind the quality alerts. */
static void count_quality(const struct run *r)
{
	struct metrics *m = r->runs->config.metrics;
	const struct critique *critique = r->out.role == ROLE_CRITIC ? r->out.critique : NULL;

	if (critique && r->rows.step.input_tokens != ROW_NULL) {
		metrics_add(m, critiques_total, 1, 0);
		metrics_add(m, critic_tokens_total, r->rows.step.input_tokens, 0);
	}
	for (int i = 0; critique && critique->valid && i < critique->n_issue; i++)
		metrics_add(m, issues_total, 1, (int)critique->issue[i].severity - 1);
	if (!r->out.finished || r->out.finish.draft_no < 0 || !r->loop)
		return;

	const struct history *h = loop_history(r->loop);
	const struct draft *first = &h->draft[h->choice ? h->choice->draft_no : 0];
	const struct draft *final = &h->draft[r->out.finish.draft_no];

	if (h->profile->mode != MODE_ONESHOT && h->job->round == 0) {
		metrics_add(m, first_drafts_failed_checks_total, first->n_failed > 0, 0);
		metrics_add(m, final_drafts_failed_checks_total, final->n_failed > 0, 0);
	}
}

static void count_stored(const struct run *r)
{
	struct metrics *m = r->runs->config.metrics;
	const struct step_row *s = &r->rows.step;
	const int64_t tokens[N_TOKEN_KINDS] = {[TOKENS_INPUT] = s->input_tokens,
					       [TOKENS_CACHED] = s->cached_tokens,
					       [TOKENS_OUTPUT] = s->output_tokens};
	const int model = metrics_model(m, r->out.model);

	count_quality(r);
	metrics_add(m, cost_usd_total, s->cost_micro_usd, model);
	for (int kind = 0; kind < N_TOKEN_KINDS; kind++)
		if (tokens[kind] != ROW_NULL)
			metrics_add(m, tokens_total, tokens[kind], model, kind);
	if (r->out.finished) {
		metrics_add(m, jobs_ended_total, 1, (int)r->out.finish.reason);
		metrics_observe(m, stage_seconds, r->rows.outcome->active_ms, STAGE_job);
	}
}

void run_stored(void *owner, enum stored how, const struct stored_detail *why)
{
	struct run *r = owner;
	const struct run_hooks *hooks = r->runs->config.hooks;

	r->storing = false;
	if (how == STORED_REJECTED) {
		step_rejected(r, why);
		return;
	}
	r->chain = chain_from(r->rows.step.hash);
	buf_release(&r->response);
	run_update_bytes(r);
	count_stored(r);
	if (hooks->stepped)
		hooks->stepped(r->runs->config.owner, &r->rows, &r->out,
			       r->loop ? loop_history(r->loop) : NULL);
	if (!r->out.finished) {
		act(r);
		return;
	}
	hooks->ended(r->runs->config.owner, &r->rows);
	run_free(r);
}

/* ---- all jobs ---- */

void runs_stop(struct runs *runs)
{
	runs->stopping = true;
}

int runs_busy(const struct runs *runs)
{
	const struct run *r;
	int n = 0;

	/* A run without a loop is a dead letter, or a job still in intake. */
	LIST_FOREACH(r, &runs->all, link)
		n += r->storing || r->is_in_flight || !r->loop;
	return n;
}

int runs_count(const struct runs *runs)
{
	return runs->n_runs;
}

size_t runs_bytes(const struct runs *runs)
{
	return runs->bytes;
}

bool runs_has(const struct runs *runs, int64_t job_no)
{
	return tfind(&(struct run){.job_no = job_no}, &runs->by_number, by_number);
}

void runs_handle_stops(struct runs *runs)
{
	struct run *r;

	LIST_FOREACH(r, &runs->all, link)
		if (r->loop && r->stop == STOP_NONE && run_is_stopped(r))
			run_handle_stop(r);
	calls_apply_health(runs);
}

void runs_sweep(struct runs *runs)
{
	runs_handle_stops(runs);
	lanes_sweep(runs);
	health_sweep(runs);
}

enum status runs_new(const struct runs_config *c, struct runs **out, struct err *err)
{
	struct arena *a = arena_new();
	struct runs *runs = arena_alloc(a, sizeof(*runs));

	*runs = (struct runs){.config = *c, .arena = a};
	TAILQ_INIT(&runs->due);
	reactor_turn(c->reactor, run_due_jobs, runs);
	*out = runs;
	enum status status = services_open(runs, err);
	if (status == ST_OK)
		return ST_OK;
	runs_free(runs);
	*out = NULL;
	return status;
}

void runs_free(struct runs *runs)
{
	if (!runs)
		return;
	while (!LIST_EMPTY(&runs->all))
		run_free(LIST_FIRST(&runs->all));
	runs_set_batches(runs, NULL, 0); /* frees the stopped batches */
	reactor_turn_end(runs->config.reactor, runs);
	services_free(runs);
	arena_free(runs->arena);
}
