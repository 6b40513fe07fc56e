/*
 * worker/spend.c - a worker's grants of the fleet's caps, and the calls that wait for money.
 * acquire_budget_grant() in SQL keeps the sum of all grants within a cap. This file keeps within the grant.
 */
#include "worker/spend.h"

#include "base/memory.h"
#include "base/os/clock.h"
#include "base/os/log.h"
#include "loop/cost.h"

#include <search.h>
#include <sys/param.h>

enum {
	TICK_MS = 200,
	REDRAW_MS = 1000,  /* so a changed cap holds soon, and unused money goes back */
	FORGET_MS = 30000, /* an unused grant is freed after this time */
	KEY_SHA_BYTES = 16,
};

/* The key of jobs whose call is dearer than a whole day. They are refused each morning, and must
 * not keep the day's other jobs parked. */
#define OVER_A_DAY_KEY PARKED_FOR_DAY ":over"

struct budget_grant {
	LIST_ENTRY(budget_grant) link;
	struct arena *arena;
	int64_t no;
	struct str batch; /* absent: the day's */
	struct str key;	  /* of the jobs that it has refused */

	int64_t spent, reserved;
	int64_t sent;	 /* the part of `reserved` that is in flight */
	int64_t refused; /* the smallest bill that was refused; 0: none */
	int n_waiting;
	int64_t offered; /* to waiting calls, within wake_waiting() */
	int64_t granted;
	struct draw draw; /* the database's last answer */
	bool is_reached;  /* the log has said that the cap is reached */

	bool has_changed;  /* since its row was made */
	bool is_in_commit; /* its row is not known to be stored */
	struct grant_row row;
	int64_t drawn_mono_ms, used_mono_ms;
};

struct spend {
	struct trail *trail;
	struct metrics *metrics;
	struct timer *tick;
	LIST_HEAD(, budget_grant) grants;
	void *by_batch; /* those of batches, as a tree of <search.h> */
	struct budget_grant *day;
	int64_t n_made;
	int64_t sent_no, stored_no;  /* of commits */
	struct reservations waiting; /* for money or for a commit */
};

/* ---- grants ---- */

static int by_batch(const void *a, const void *b)
{
	return str_cmp(((const struct budget_grant *)a)->batch,
		       ((const struct budget_grant *)b)->batch);
}

/* A new grant knows no cap. Its first commit brings the cap before any request is sent. */
static struct budget_grant *grant_new(struct spend *spend, struct str batch)
{
	struct arena *a = arena_new();
	struct budget_grant *s = arena_alloc(a, sizeof(*s));
	uint8_t sha[SHA_BYTES];

	*s = (struct budget_grant){.arena = a,
				   .no = ++spend->n_made,
				   .batch = arena_str(a, batch),
				   .key = STR_OF(PARKED_FOR_DAY),
				   .draw = {.cap = ROW_NULL}};
	LIST_INSERT_HEAD(&spend->grants, s, link);
	if (batch.p) {
		sha256(batch, sha);
		s->key = arena_printf(a, PARKED_FOR_BUDGET ":%s",
				      arena_hex(a, sha, KEY_SHA_BYTES).p);
		mem_must(tsearch(s, &spend->by_batch, by_batch));
	}
	return s;
}

static void grant_free(struct spend *spend, struct budget_grant *s)
{
	if (s->batch.p)
		tdelete(s, &spend->by_batch, by_batch);
	LIST_REMOVE(s, link);
	arena_free(s->arena);
}

static bool is_capped(const struct budget_grant *s)
{
	return s->draw.cap != ROW_NULL;
}

static bool can_reserve(const struct budget_grant *s, int64_t micro_usd)
{
	return !is_capped(s) || s->spent + s->reserved + micro_usd <= s->draw.ceiling;
}

static bool exceeds_unspent(const struct budget_grant *s, int64_t micro_usd)
{
	return is_capped(s) && micro_usd > s->draw.unspent;
}

static bool is_over_a_day(const struct budget_grant *s, int64_t micro_usd)
{
	return !s->batch.p && micro_usd > s->draw.cap;
}

/* ---- reservations ---- */

/* An empty reservation that names the grants which pay the bill. */
static struct reservation reservation_of(struct spend *spend, struct bill bill)
{
	struct reservation c = {.micro_usd = bill.micro_usd};

	if (!spend || !bill.micro_usd)
		return c;
	if (bill.batch.p) {
		struct budget_grant **found = tfind(&(struct budget_grant){.batch = bill.batch},
						    &spend->by_batch, by_batch);
		c.grant[c.n_grant++] = found ? *found : grant_new(spend, bill.batch);
	}
	c.grant[c.n_grant++] = spend->day;
	c.commit_no = spend->sent_no + 1;
	return c;
}

static void open_reservation(struct spend *spend, struct bill bill, struct reservation *c)
{
	if (c->state != RESERVATION_EMPTY)
		BUG("a reservation is opened twice");
	*c = reservation_of(spend, bill);
}

static void leave_queue(struct reservation *c)
{
	if (c->queue)
		TAILQ_REMOVE(c->queue, c, link);
	c->queue = NULL;
}

static void join_queue(struct reservations *queue, struct reservation *c, bool goes_first)
{
	leave_queue(c);
	c->queue = queue;
	if (goes_first)
		TAILQ_INSERT_HEAD(queue, c, link);
	else
		TAILQ_INSERT_TAIL(queue, c, link);
}

bool spend_fits(struct spend *spend, struct bill bill)
{
	const struct reservation c = reservation_of(spend, bill);

	for (int i = 0; i < c.n_grant; i++)
		if (!can_reserve(c.grant[i], c.micro_usd))
			return false;
	return true;
}

void spend_reserve(struct spend *spend, struct bill bill, struct reservation *c)
{
	open_reservation(spend, bill, c);
	c->state = RESERVATION_RESERVED;
	for (int i = 0; i < c->n_grant; i++) {
		c->grant[i]->reserved += c->micro_usd;
		c->grant[i]->has_changed = true;
	}
}

void spend_when_stored(struct spend *spend, struct reservation *c, reactor_fn *wake, void *owner)
{
	if (!c->n_grant) {
		wake(owner);
		return;
	}
	c->wake = wake;
	c->owner = owner;
	join_queue(&spend->waiting, c, true);
	trail_commit_soon(spend->trail);
}

bool spend_start(struct spend *spend, struct reservation *c)
{
	if (c->state != RESERVATION_RESERVED)
		BUG("a request without a reservation");
	for (int i = 0; i < c->n_grant; i++) {
		const struct budget_grant *s = c->grant[i];

		/* A commit that is under way may shrink the grant. */
		if (c->commit_no > spend->stored_no || s->is_in_commit)
			return false;
		if (is_capped(s) && s->spent + s->sent + c->micro_usd > s->granted)
			return false;
	}
	c->state = RESERVATION_SENT;
	for (int i = 0; i < c->n_grant; i++)
		c->grant[i]->sent += c->micro_usd;
	return true;
}

void spend_settle(struct reservation *c, int64_t micro_usd)
{
	if (c->n_grant && micro_usd > c->micro_usd)
		log_warn("cost_over_bound", L_USD("cost_usd", micro_usd),
			 L_USD("bound_usd", c->micro_usd),
			 L_STR("hint", "check the model's id, max_tokens_field and tokens_per_kb"));
	for (int i = 0; i < c->n_grant; i++) {
		struct budget_grant *s = c->grant[i];

		if (c->state == RESERVATION_WAITING) {
			s->n_waiting--;
			continue;
		}
		s->spent = MIN(s->spent + micro_usd, COST_MAX);
		s->reserved -= c->micro_usd;
		s->sent -= c->state == RESERVATION_SENT ? c->micro_usd : 0;
		s->has_changed = true;
	}
	leave_queue(c);
	*c = (struct reservation){.state = RESERVATION_EMPTY};
}

void spend_drop(struct reservation *c)
{
	spend_settle(c, c->state == RESERVATION_SENT ? c->micro_usd : 0);
}

/* ---- calls that get no money ---- */

void spend_wait(struct spend *spend, struct bill bill, bool goes_first, struct reservation *c,
		reactor_fn *wake, void *owner)
{
	open_reservation(spend, bill, c);
	c->state = RESERVATION_WAITING;
	c->wake = wake;
	c->owner = owner;
	for (int i = 0; i < c->n_grant; i++)
		c->grant[i]->n_waiting++;
	join_queue(&spend->waiting, c, goes_first);
}

/* Whether the reservation's wait is over. The same money is offered to one call only. */
static bool offer(const struct spend *spend, const struct reservation *c)
{
	bool fits = true;

	if (c->state == RESERVATION_RESERVED)
		return c->commit_no <= spend->stored_no;
	for (int i = 0; i < c->n_grant; i++) {
		if (exceeds_unspent(c->grant[i], c->micro_usd))
			return true;
		fits &= can_reserve(c->grant[i], c->grant[i]->offered + c->micro_usd);
	}
	for (int i = 0; fits && i < c->n_grant; i++)
		c->grant[i]->offered += c->micro_usd;
	return fits;
}

/* A callback may queue or drop any reservation, so all are chosen before the first is woken. */
static void wake_waiting(struct spend *spend)
{
	struct reservations woken = TAILQ_HEAD_INITIALIZER(woken);
	struct reservation *c, *next;

	for (c = TAILQ_FIRST(&spend->waiting); c; c = next) {
		next = TAILQ_NEXT(c, link);
		if (offer(spend, c))
			join_queue(&woken, c, false);
	}
	while ((c = TAILQ_FIRST(&woken))) {
		reactor_fn *wake = c->wake;
		void *owner = c->owner;

		leave_queue(c);
		if (c->state == RESERVATION_WAITING)
			spend_drop(c);
		wake(owner);
	}
}

struct refusal spend_refuses(struct spend *spend, struct bill bill)
{
	const struct reservation c = reservation_of(spend, bill);

	for (int i = 0; i < c.n_grant; i++) {
		struct budget_grant *s = c.grant[i];

		if (!exceeds_unspent(s, c.micro_usd))
			continue;
		s->refused = s->refused ? MIN(s->refused, c.micro_usd) : c.micro_usd;
		if (is_over_a_day(s, c.micro_usd))
			return (struct refusal){.reason = PARKED_FOR_DAY,
						.key = STR_OF(OVER_A_DAY_KEY)};
		return (struct refusal){.reason = s->batch.p ? PARKED_FOR_BUDGET : PARKED_FOR_DAY,
					.key = s->key};
	}
	return (struct refusal){.reason = NULL};
}

void spend_blocked_keys(const struct spend *spend, struct buf *keys)
{
	const struct budget_grant *s;

	if (!spend)
		return;
	if (spend->day->refused)
		buf_puts(keys, OVER_A_DAY_KEY "\n");
	LIST_FOREACH(s, &spend->grants, link)
		if (s->refused && !is_over_a_day(s, s->refused))
			buf_printf(keys, "%s\n", s->key.p);
}

/* ---- commits ---- */

static bool is_stale(const struct budget_grant *s, int64_t now_ms)
{
	return now_ms - s->drawn_mono_ms >= (s->n_waiting ? TICK_MS : REDRAW_MS);
}

static bool needs_commit(const struct budget_grant *s, int64_t now_ms)
{
	const bool has_spare = s->granted > s->spent + s->reserved;

	return s->has_changed || s->is_in_commit ||
	       (is_capped(s) && (has_spare || s->refused || s->n_waiting) && is_stale(s, now_ms));
}

static void add_rows(void *owner)
{
	struct spend *spend = owner;
	const int64_t now_ms = clock_mono_ms();
	struct budget_grant *s;

	spend->sent_no++;
	LIST_FOREACH(s, &spend->grants, link) {
		if (!needs_commit(s, now_ms))
			continue;
		s->row = (struct grant_row){.worker_id = trail_worker_id(spend->trail),
					    .grant_no = s->no,
					    .commit_no = spend->sent_no,
					    .batch = s->batch,
					    .spent = s->spent,
					    .reserved = s->reserved,
					    .sent = s->sent,
					    .refused = s->refused,
					    .draws_ahead = s->has_changed,
					    .draws = !is_capped(s) || !s->reserved ||
						     is_stale(s, now_ms)};
		s->has_changed = false;
		s->is_in_commit = true;
		s->used_mono_ms = now_ms;
		trail_grant(spend->trail, &s->row);
	}
}

static void set_reached(struct spend *spend, struct budget_grant *s, bool is_reached)
{
	const char *cap = s->batch.p ? "budget" : "spend.daily_cap_usd";
	const char *fix =
		s->batch.p ? "the batch pauses; raise it: draftmill batch budget NAME DOLLARS"
			   : "jobs wait until 00:00 UTC, or raise it at all workers";

	if (is_reached == s->is_reached)
		return;
	s->is_reached = is_reached;
	metrics_add(spend->metrics, caps_reached, is_reached ? 1 : -1,
		    s->batch.p ? CAP_BATCH : CAP_DAY);
	if (is_reached)
		log_warn("cap_reached", L_STR("cap", cap), L_STRN("batch", s->batch),
			 L_USD("cap_usd", s->draw.cap), L_USD("unspent_usd", s->draw.unspent),
			 L_USD("next_call_usd", s->refused), L_STR("hint", fix));
	else
		log_info("cap_lifted", L_STR("cap", cap), L_STRN("batch", s->batch));
}

static void take_answer(struct spend *spend, struct budget_grant *s)
{
	s->is_in_commit = false;
	s->granted = s->row.granted;
	if (!s->row.has_drawn)
		return;
	s->draw = s->row.draw;
	s->drawn_mono_ms = clock_mono_ms();
	if (s->draw.is_canceled || !exceeds_unspent(s, s->refused))
		s->refused = 0;
	set_reached(spend, s, s->refused > 0);
}

static void rows_stored(void *owner)
{
	struct spend *spend = owner;
	struct budget_grant *s;

	spend->stored_no = spend->sent_no;
	LIST_FOREACH(s, &spend->grants, link) {
		s->offered = 0;
		if (s->is_in_commit)
			take_answer(spend, s);
	}
	wake_waiting(spend);
}

/* Grants are stored with the commits of jobs. This asks for a commit in case no job makes one. */
static void tick(void *owner)
{
	struct spend *spend = owner;
	const int64_t now_ms = clock_mono_ms();

	for (struct budget_grant *s = LIST_FIRST(&spend->grants), *next; s; s = next) {
		const bool is_in_use = s == spend->day || s->reserved || s->n_waiting || s->refused;

		next = LIST_NEXT(s, link);
		if (needs_commit(s, now_ms))
			trail_commit_soon(spend->trail);
		else if (!is_in_use && now_ms - s->used_mono_ms > FORGET_MS)
			grant_free(spend, s);
	}
}

struct spend *spend_new(struct reactor *reactor, struct trail *trail, struct metrics *metrics)
{
	struct spend *spend = mem_new(struct spend);

	spend->trail = trail;
	spend->metrics = metrics;
	spend->day = grant_new(spend, str_c(NULL));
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
