/*
 * worker/admit/spend.c - a worker's budget grants, and the calls that wait for budget. The SQL
 * function acquire_budget_grant() keeps the sum of all grants within a cap; this file keeps the
 * worker's spending within its grant.
 */
#include "worker/admit/spend.h"

#include "base/core/memory.h"
#include "base/os/clock.h"
#include "base/os/log.h"
#include "core/job/cost.h"
#include "core/record/row.h"

#include <search.h>
#include <sys/param.h>

enum {
	TICK_MS = 200,
	RESIZE_MS = 1000, /* so that cap changes apply soon and unused budget is returned */
	IDLE_MS = 30000,  /* an unused grant is freed after this time */
};

/* The parking key of jobs whose call costs more than the whole daily cap. They are refused again
 * every day, and must not keep other jobs parked. */
static const struct park_key over_daily_cap = {.reason = PARK_day, .variant = 1};

struct budget_grant {
	LIST_ENTRY(budget_grant) link;
	struct arena *arena;
	int64_t no;
	struct str batch; /* absent for the daily cap */

	int64_t spent, reserved;
	int64_t sent;	 /* the part of `reserved` that is in flight */
	int64_t refused; /* the smallest bill that was refused; 0: none */
	int n_waiting;
	int64_t offered; /* to waiting calls, within wake_waiting() */
	int64_t granted;
	struct cap_state cap_state; /* the last result from the database */
	bool is_reached;	    /* cap_reached has been logged */

	bool has_changed;  /* since its row was built */
	bool is_in_commit; /* its row is not known to be stored */
	struct grant_row row;
	int64_t resized_mono_ms, used_mono_ms;
};

struct spend {
	struct trail *trail;
	struct metrics *metrics;
	struct timer *tick;
	LIST_HEAD(, budget_grant) grants;
	void *by_batch; /* the batches' grants, in a tsearch() tree */
	struct budget_grant *day;
	int64_t n_created;
	int64_t sent_no, stored_no;  /* of commits */
	struct reservations waiting; /* for budget or for a commit */
};

/* ---- grants ---- */

static int by_batch(const void *a, const void *b)
{
	return str_cmp(((const struct budget_grant *)a)->batch,
		       ((const struct budget_grant *)b)->batch);
}

/* A new grant has no cap yet. Its first commit fetches the cap before any request is sent. */
static struct budget_grant *grant_new(struct spend *spend, struct str batch)
{
	struct arena *a = arena_new();
	struct budget_grant *grant = arena_alloc(a, sizeof(*grant));

	*grant = (struct budget_grant){.arena = a,
				       .no = ++spend->n_created,
				       .batch = arena_str(a, batch),
				       .cap_state = {.cap = ROW_NULL}};
	LIST_INSERT_HEAD(&spend->grants, grant, link);
	if (batch.p)
		mem_must(tsearch(grant, &spend->by_batch, by_batch));
	return grant;
}

static void grant_free(struct spend *spend, struct budget_grant *grant)
{
	if (grant->batch.p)
		tdelete(grant, &spend->by_batch, by_batch);
	LIST_REMOVE(grant, link);
	arena_free(grant->arena);
}

static bool is_capped(const struct budget_grant *grant)
{
	return grant->cap_state.cap != ROW_NULL;
}

static bool can_reserve(const struct budget_grant *grant, int64_t micro_usd)
{
	return !is_capped(grant) ||
	       grant->spent + grant->reserved + micro_usd <= grant->cap_state.ceiling;
}

static bool exceeds_unspent(const struct budget_grant *grant, int64_t micro_usd)
{
	return is_capped(grant) && micro_usd > grant->cap_state.unspent;
}

static bool exceeds_daily_cap(const struct budget_grant *grant, int64_t micro_usd)
{
	return !grant->batch.p && micro_usd > grant->cap_state.cap;
}

/* ---- reservations ---- */

/* Returns an empty reservation that lists the grants to be charged for the bill. */
static struct reservation reservation_of(struct spend *spend, struct bill bill)
{
	struct reservation res = {.micro_usd = bill.micro_usd};

	if (!spend || !bill.micro_usd)
		return res;
	if (bill.batch.p) {
		struct budget_grant **found = tfind(&(struct budget_grant){.batch = bill.batch},
						    &spend->by_batch, by_batch);
		res.grant[res.n_grant++] = found ? *found : grant_new(spend, bill.batch);
	}
	res.grant[res.n_grant++] = spend->day;
	res.commit_no = spend->sent_no + 1;
	return res;
}

static void open_reservation(struct spend *spend, struct bill bill, struct reservation *res)
{
	if (res->state != RESERVATION_EMPTY)
		BUG("a reservation is opened twice");
	*res = reservation_of(spend, bill);
}

static void leave_queue(struct reservation *res)
{
	if (res->queue)
		TAILQ_REMOVE(res->queue, res, link);
	res->queue = nullptr;
}

static void join_queue(struct reservations *queue, struct reservation *res, bool goes_first)
{
	leave_queue(res);
	res->queue = queue;
	if (goes_first)
		TAILQ_INSERT_HEAD(queue, res, link);
	else
		TAILQ_INSERT_TAIL(queue, res, link);
}

bool spend_fits(struct spend *spend, struct bill bill)
{
	const struct reservation res = reservation_of(spend, bill);

	for (int i = 0; i < res.n_grant; i++)
		if (!can_reserve(res.grant[i], res.micro_usd))
			return false;
	return true;
}

void spend_reserve(struct spend *spend, struct bill bill, struct reservation *res)
{
	open_reservation(spend, bill, res);
	res->state = RESERVATION_RESERVED;
	for (int i = 0; i < res->n_grant; i++) {
		res->grant[i]->reserved += res->micro_usd;
		res->grant[i]->has_changed = true;
	}
}

void spend_when_stored(struct spend *spend, struct reservation *res, reactor_fn *wake, void *owner)
{
	if (!res->n_grant) {
		wake(owner);
		return;
	}
	res->wake = wake;
	res->owner = owner;
	join_queue(&spend->waiting, res, true);
	trail_commit_soon(spend->trail);
}

bool spend_start(struct spend *spend, struct reservation *res)
{
	if (res->state != RESERVATION_RESERVED)
		BUG("a request without a reservation");
	for (int i = 0; i < res->n_grant; i++) {
		const struct budget_grant *grant = res->grant[i];

		/* A commit in progress may shrink the grant. */
		if (res->commit_no > spend->stored_no || grant->is_in_commit)
			return false;
		if (is_capped(grant) &&
		    grant->spent + grant->sent + res->micro_usd > grant->granted)
			return false;
	}
	res->state = RESERVATION_SENT;
	for (int i = 0; i < res->n_grant; i++)
		res->grant[i]->sent += res->micro_usd;
	return true;
}

void spend_settle(struct reservation *res, int64_t micro_usd)
{
	if (res->n_grant && micro_usd > res->micro_usd)
		log_warn("cost_over_bound", L_USD("cost_usd", micro_usd),
			 L_USD("bound_usd", res->micro_usd),
			 L_STR("hint", "check the model's id, max_tokens_field and tokens_per_kb"));
	for (int i = 0; i < res->n_grant; i++) {
		struct budget_grant *grant = res->grant[i];

		if (res->state == RESERVATION_WAITING) {
			grant->n_waiting--;
			continue;
		}
		grant->spent = MIN(grant->spent + micro_usd, COST_MAX);
		grant->reserved -= res->micro_usd;
		grant->sent -= res->state == RESERVATION_SENT ? res->micro_usd : 0;
		grant->has_changed = true;
	}
	leave_queue(res);
	*res = (struct reservation){.state = RESERVATION_EMPTY};
}

/* ---- calls that wait for budget ---- */

void spend_wait(struct spend *spend, struct bill bill, bool goes_first, struct reservation *res,
		reactor_fn *wake, void *owner)
{
	open_reservation(spend, bill, res);
	res->state = RESERVATION_WAITING;
	res->goes_first = goes_first;
	res->wake = wake;
	res->owner = owner;
	for (int i = 0; i < res->n_grant; i++)
		res->grant[i]->n_waiting++;
	join_queue(&spend->waiting, res, goes_first);
}

/* Whether the reservation's wait is over. The same budget is never offered to two calls. One that
 * goes first keeps what it lacks from the later ones, or cheaper calls would always overtake it. */
static bool offer(const struct spend *spend, const struct reservation *res)
{
	bool fits = true, lacks[N_CAP_KINDS];

	if (res->state == RESERVATION_RESERVED)
		return res->commit_no <= spend->stored_no;
	for (int i = 0; i < res->n_grant; i++) {
		if (exceeds_unspent(res->grant[i], res->micro_usd))
			return true;
		lacks[i] = !can_reserve(res->grant[i], res->grant[i]->offered + res->micro_usd);
		fits &= !lacks[i];
	}
	for (int i = 0; i < res->n_grant; i++)
		if (fits || (lacks[i] && res->goes_first))
			res->grant[i]->offered += res->micro_usd;
	return fits;
}

/* A callback may queue or drop any reservation, so all are chosen before the first is woken. */
static void wake_waiting(struct spend *spend)
{
	struct reservations woken = TAILQ_HEAD_INITIALIZER(woken);
	struct reservation *res, *next;

	for (res = TAILQ_FIRST(&spend->waiting); res; res = next) {
		next = TAILQ_NEXT(res, link);
		if (offer(spend, res))
			join_queue(&woken, res, false);
	}
	while ((res = TAILQ_FIRST(&woken))) {
		reactor_fn *wake = res->wake;
		void *owner = res->owner;

		leave_queue(res);
		if (res->state == RESERVATION_WAITING)
			spend_settle(res, 0);
		wake(owner);
	}
}

/* The key of the jobs that the grant has refused. */
static struct park_key key_of(const struct budget_grant *grant)
{
	return (struct park_key){.reason = grant->batch.p ? PARK_budget : PARK_day,
				 .batch = grant->batch};
}

bool spend_refuses(struct spend *spend, struct bill bill, struct park_key *key)
{
	const struct reservation res = reservation_of(spend, bill);

	for (int i = 0; i < res.n_grant; i++) {
		struct budget_grant *grant = res.grant[i];

		if (!exceeds_unspent(grant, res.micro_usd))
			continue;
		grant->refused =
			grant->refused ? MIN(grant->refused, res.micro_usd) : res.micro_usd;
		*key = exceeds_daily_cap(grant, res.micro_usd) ? over_daily_cap : key_of(grant);
		return true;
	}
	return false;
}

static void add_if_blocked(const struct budget_grant *grant, struct park_keys *keys)
{
	if (grant->refused && !exceeds_daily_cap(grant, grant->refused))
		park_keys_add(keys, key_of(grant));
}

void spend_blocked_budget_keys(const struct spend *spend, struct park_keys *keys)
{
	const struct budget_grant *grant;

	if (!spend)
		return;
	LIST_FOREACH(grant, &spend->grants, link)
		if (grant != spend->day)
			add_if_blocked(grant, keys);
}

void spend_blocked_day_keys(const struct spend *spend, struct park_keys *keys)
{
	if (!spend || !spend->day->refused)
		return;
	park_keys_add(keys, over_daily_cap);
	add_if_blocked(spend->day, keys);
}

/* ---- commits ---- */

static bool is_stale(const struct budget_grant *grant, int64_t now_ms)
{
	return now_ms - grant->resized_mono_ms >= (grant->n_waiting ? TICK_MS : RESIZE_MS);
}

static bool needs_commit(const struct budget_grant *grant, int64_t now_ms)
{
	const bool has_spare = grant->granted > grant->spent + grant->reserved;

	return grant->has_changed || grant->is_in_commit ||
	       (is_capped(grant) && (has_spare || grant->refused || grant->n_waiting) &&
		is_stale(grant, now_ms));
}

static void add_rows(void *owner)
{
	struct spend *spend = owner;
	const int64_t now_ms = clock_mono_ms();
	struct budget_grant *grant;

	spend->sent_no++;
	LIST_FOREACH(grant, &spend->grants, link) {
		if (!needs_commit(grant, now_ms))
			continue;
		grant->row =
			(struct grant_row){.worker_id = trail_worker_id(spend->trail),
					   .grant_no = grant->no,
					   .commit_no = spend->sent_no,
					   .batch = grant->batch,
					   .spent = grant->spent,
					   .reserved = grant->reserved,
					   .sent = grant->sent,
					   .refused = grant->refused,
					   .prefetches = grant->has_changed,
					   .must_resize = !is_capped(grant) || !grant->reserved ||
							  is_stale(grant, now_ms)};
		grant->has_changed = false;
		grant->is_in_commit = true;
		grant->used_mono_ms = now_ms;
		trail_grant(spend->trail, &grant->row);
	}
}

static void set_reached(struct spend *spend, struct budget_grant *grant, bool is_reached)
{
	const char *cap = grant->batch.p ? "budget" : "spend.daily_cap_usd";
	const char *hint =
		grant->batch.p
			? "the batch pauses; raise its budget: draftmill batch budget NAME DOLLARS"
			: "jobs wait until midnight, unless you raise the cap on all workers";

	if (is_reached == grant->is_reached)
		return;
	grant->is_reached = is_reached;
	metrics_add(spend->metrics, caps_reached, is_reached ? 1 : -1,
		    grant->batch.p ? CAP_BATCH : CAP_DAY);
	if (is_reached)
		log_warn("cap_reached", L_STR("cap", cap), L_STRN("batch", grant->batch),
			 L_USD("cap_usd", grant->cap_state.cap),
			 L_USD("unspent_usd", grant->cap_state.unspent),
			 L_USD("next_call_usd", grant->refused), L_STR("hint", hint));
	else
		log_info("cap_lifted", L_STR("cap", cap), L_STRN("batch", grant->batch));
}

static void apply_stored_row(struct spend *spend, struct budget_grant *grant)
{
	grant->is_in_commit = false;
	grant->granted = grant->row.granted;
	if (!grant->row.was_resized)
		return;
	grant->cap_state = grant->row.cap_state;
	grant->resized_mono_ms = clock_mono_ms();
	if (grant->cap_state.is_canceled || !exceeds_unspent(grant, grant->refused))
		grant->refused = 0;
	set_reached(spend, grant, grant->refused > 0);
}

static void rows_stored(void *owner)
{
	struct spend *spend = owner;
	struct budget_grant *grant;

	spend->stored_no = spend->sent_no;
	LIST_FOREACH(grant, &spend->grants, link) {
		grant->offered = 0;
		if (grant->is_in_commit)
			apply_stored_row(spend, grant);
	}
	wake_waiting(spend);
}

/* Grants are stored along with job commits. This requests a commit in case no job triggers one. */
static void tick(void *owner)
{
	struct spend *spend = owner;
	const int64_t now_ms = clock_mono_ms();

	for (struct budget_grant *grant = LIST_FIRST(&spend->grants), *next; grant; grant = next) {
		const bool is_in_use = grant == spend->day || grant->reserved || grant->n_waiting ||
				       grant->refused;

		next = LIST_NEXT(grant, link);
		if (needs_commit(grant, now_ms))
			trail_commit_soon(spend->trail);
		else if (!is_in_use && now_ms - grant->used_mono_ms > IDLE_MS)
			grant_free(spend, grant);
	}
}

struct spend *spend_new(struct reactor *reactor, struct trail *trail, struct metrics *metrics)
{
	struct spend *spend = mem_new(struct spend);

	spend->trail = trail;
	spend->metrics = metrics;
	spend->day = grant_new(spend, str_c(nullptr));
	TAILQ_INIT(&spend->waiting);
	spend->tick = timer_new(reactor, tick, spend);
	timer_start(spend->tick, TICK_MS, TICK_MS);
	trail_carry_grants(trail, add_rows, rows_stored, spend);
	return spend;
}

void spend_free(struct spend *spend)
{
	if (!spend)
		return;
	timer_close(spend->tick);
	while (!LIST_EMPTY(&spend->grants))
		grant_free(spend, LIST_FIRST(&spend->grants));
	free(spend);
}
