/*
 * worker/run/parking.c - why a job leaves memory to wait in the database, and what wakes it.
 *
 * A parked job has a key, which begins with a reason from the table below. Each worker that has
 * room asks the database for jobs to adopt (due_keys() in sql/routines/core/queue.sql). It gets a
 * parked job once all of these hold:
 *
 *  - The job's `delay_ms` has passed.
 *  - The key is not among that worker's `blocked_keys`.
 *  - The key's batch is not paused.
 *
 * So a job needs no signal to wake, and a worker that dies loses none. A worker that does not know
 * of the obstacle yet adopts the job, meets the same gate, parks it again and blocks the key.
 *
 * Whatever its reason, a job also wakes at its deadline, when its batch is canceled and when it is
 * erased, because it must then end.
 */
#include "private.h"

#include "base/os/clock.h"
#include "base/os/log.h"
#include "core/job/standard.h"
#include "io/config/estimate.h"
#include "io/llm/retry.h"

#include <stdlib.h>
#include <sys/param.h>

/* A job without a deadline is parked until it is woken. */
#define FOREVER_MS (INT64_C(100) * 365 * 24 * 60 * 60 * 1000)

struct reason {
	int64_t (*delay_ms)(const struct run *); /* the shortest wait, from now */
	/* Adds the keys whose obstacle this worker still sees. NULL: only time must pass. */
	void (*blocked_keys)(const struct runs *, struct park_keys *);
	bool is_lane;	      /* the key is a lane, so its jobs wake in the order of the topics */
	bool needs_only_room; /* the job counts as waiting for a worker as soon as it is parked */
};

static int64_t batch_patience_ms(const struct run *);
static int64_t flex_wait_ms(const struct run *);
static void unhealthy_models(const struct runs *, struct park_keys *);
static void missing_keys(const struct runs *, struct park_keys *);
static void large_jobs(const struct runs *, struct park_keys *);
static void spent_budgets(const struct runs *, struct park_keys *);
static void spent_daily_cap(const struct runs *, struct park_keys *);

static const struct reason reasons[N_PARK_REASONS] = {
	/* Its model is unavailable, or must answer a probe first. It wakes when a probe succeeds,
	 * or when the circuit breaker allows a trial call. */
	[PARK_model] = {.delay_ms = run_backoff_ms, .blocked_keys = unhealthy_models},

	/* Its next attempt is more than a minute away, and it wakes then. */
	[PARK_retry] = {.delay_ms = run_backoff_ms},

	/* The worker lacks a model or a tool of its profile. It wakes on a worker that has them. */
	[PARK_settings] = {.delay_ms = run_backoff_ms, .blocked_keys = bindings_blocked_keys},

	/* The worker was started without one of its API keys. It wakes on a worker that has it. */
	[PARK_api_key] = {.delay_ms = run_backoff_ms, .blocked_keys = missing_keys},

	/* Its call would exceed its batch's budget. It wakes when the call fits. */
	[PARK_budget] = {.delay_ms = run_backoff_ms, .blocked_keys = spent_budgets},

	/* Its call would exceed spend.daily_cap_usd. It wakes when the call fits, which is usually
	 * at midnight. */
	[PARK_day] = {.delay_ms = run_backoff_ms, .blocked_keys = spent_daily_cap},

	/* The flex tier has no capacity. It wakes after a wait that grows with each refusal. */
	[PARK_flex] = {.delay_ms = flex_wait_ms},

	/* Its call waits for a provider batch. It wakes when it must go live to meet its deadline.
	 * If the result comes first, wake_batch_calls() in SQL changes the reason to `turn`. */
	[PARK_batch_api] = {.delay_ms = batch_patience_ms, .is_lane = true},

	/* Its batch is paused. It wakes when the batch is resumed. */
	[PARK_pause] = {.delay_ms = run_backoff_ms, .is_lane = true},

	/* Memory was full, and its lane had its share, or large jobs had theirs. It wakes when a
	 * worker has room. */
	[PARK_turn] = {.delay_ms = run_backoff_ms,
		       .blocked_keys = large_jobs,
		       .is_lane = true,
		       .needs_only_room = true},
};

static int64_t batch_patience_ms(const struct run *r)
{
	const int64_t left_ms = job_waits_until_ms(r->job, DISCOUNT_BATCH) - clock_unix_ms();

	return r->job->not_after_ms && left_ms > 0 ? left_ms : FOREVER_MS;
}

static int64_t flex_wait_ms(const struct run *r)
{
	return retry_flex_wait_ms(r->call.n_overloads, r->call.last.response.retry_after_ms,
				  arc4random());
}

static void unhealthy_models(const struct runs *runs, struct park_keys *keys)
{
	health_blocked_keys(runs->gates.health, keys);
}

static void missing_keys(const struct runs *runs, struct park_keys *keys)
{
	for (int i = 0; i < runs->config.settings->n_model; i++) {
		const struct str name = str_c(runs->gates.services->model[i].missing_key);

		if (name.p)
			park_keys_add(keys,
				      (struct park_key){.reason = PARK_api_key, .name = name});
	}
}

static void large_jobs(const struct runs *runs, struct park_keys *keys)
{
	lanes_blocked_keys(runs->lanes, keys);
}

static void spent_budgets(const struct runs *runs, struct park_keys *keys)
{
	spend_blocked_budget_keys(runs->config.spend, keys);
}

static void spent_daily_cap(const struct runs *runs, struct park_keys *keys)
{
	spend_blocked_day_keys(runs->config.spend, keys);
}

/* ---- parking and waking ---- */

/* A batch that stops at its budget names the one that would finish it. Its jobs then wait for one
 * of these reasons. */
static struct budget_need need_of(const struct run *r, enum park_reason reason)
{
	if (!r->job->batch.n ||
	    (reason != PARK_budget && reason != PARK_pause && reason != PARK_batch_api))
		return (struct budget_need){ROW_NULL, ROW_NULL};
	if (standard_is_used(r->job))
		return (struct budget_need){.call_reserve = r->permit.bill.micro_usd};
	const struct job *job = r->loop ? loop_history(r->loop)->job : r->job; /* with excerpts */
	const struct job_size size = estimate_size(job, r->profile);

	return (struct budget_need){
		.probable_cost = estimate_cost(&size, nullptr, r->job->batch_api),
		.call_reserve = MAX(size.fix_reserve, r->permit.bill.micro_usd)};
}

enum run_state run_park(struct run *r, struct park_key key)
{
	const struct reason *reason = &reasons[key.reason];
	const int64_t delay_ms = reason->delay_ms(r);

	key.batch = arena_str(r->arena, key.batch);
	key.name = arena_str(r->arena, key.name);
	if (!reason->is_lane)
		key.rank = NOT_A_LANE;
	r->parking = (struct parking){.job_no = r->job_no,
				      .worker_id = trail_worker_id(r->runs->config.trail),
				      .key = key,
				      .need = need_of(r, key.reason),
				      .until_ms = clock_unix_ms() + delay_ms,
				      .not_after_ms = r->job->not_after_ms ? r->job->not_after_ms
									   : ROW_NULL};
	log_debug("job_parked", L_JOB(&r->row), L_STR("reason", park_reason_names[key.reason]));
	return RUN_PARKING;
}

/* If the write was rejected, the row is still ours, and the coordinator will find it again. */
enum run_state parking_stored(struct run *r, const struct run_event *event)
{
	const struct runs_config *c = &r->runs->config;

	if (c->hooks->parked)
		c->hooks->parked(c->owner, reasons[r->parking.key.reason].needs_only_room);
	return RUN_GONE;
}

void runs_blocked_keys(const struct runs *runs, struct park_keys *keys)
{
	for (int i = 0; i < N_PARK_REASONS; i++)
		if (reasons[i].blocked_keys)
			reasons[i].blocked_keys(runs, keys);
}
