/*
 * work/spend.c - a worker's slices of the fleet's caps, and the calls that wait for money.
 * draw_money() in SQL keeps the sum of all slices within a cap. This file keeps within the slice.
 */
#include "work/spend.h"

#include "base/memory.h"
#include "base/os/clock.h"
#include "base/os/log.h"
#include "loop/cost.h"

#include <search.h>
#include <sys/param.h>

enum {
	TICK_MS = 200,
	REDRAW_MS = 1000, /* so a changed cap holds soon, and unused money goes back */
	FORGET_MS = 30000,
	KEY_SHA_BYTES = 16,
};

/* The key of jobs whose call is dearer than a whole day. They are refused each morning, and must
 * not keep the day's other jobs parked. */
#define OVER_A_DAY_KEY PARKED_FOR_DAY ":over"

struct slice {
	LIST_ENTRY(slice) link;
	struct arena *arena;
	int64_t no;
	struct str batch; /* absent: the day's */
	struct str key;	  /* of the jobs that it has refused */

	int64_t spent, reserved;
	int64_t sent;	 /* the part of `reserved` that is on the wire */
	int64_t refused; /* the smallest bill that was; 0: none */
	int n_waiting;
	int64_t offered; /* to waiting calls, within wake_waiting() */
	int64_t granted;
	struct draw draw; /* the last one */
	bool is_reached;  /* and the log has said so */

	bool has_changed;  /* since its row was made */
	bool is_in_commit; /* its row is not known to be stored */
	struct slice_row row;
	int64_t drawn_mono_ms, used_mono_ms;
};

struct spend {
	struct trail *trail;
	struct metrics *metrics;
	struct timer *tick;
	LIST_HEAD(, slice) slices;
	void *by_batch; /* those of batches, as a tree of search.h */
	struct slice *day;
	int64_t n_made;
	int64_t sent_no, stored_no; /* of commits */
	struct claims waiting;	    /* for money or for a commit */
};

/* ---- slices ---- */

static int by_batch(const void *a, const void *b)
{
	return str_cmp(((const struct slice *)a)->batch, ((const struct slice *)b)->batch);
}

/* A new slice knows no cap. Its first commit tells of one before anything is sent. */
static struct slice *slice_new(struct spend *sp, struct str batch)
{
	struct arena *a = arena_new();
	struct slice *s = arena_alloc(a, sizeof(*s));
	uint8_t sha[SHA_BYTES];

	*s = (struct slice){.arena = a,
			    .no = ++sp->n_made,
			    .batch = arena_str(a, batch),
			    .key = STR_OF(PARKED_FOR_DAY),
			    .draw = {.cap = ROW_NULL}};
	LIST_INSERT_HEAD(&sp->slices, s, link);
	if (batch.p) {
		sha256(batch, sha);
		s->key = arena_printf(a, PARKED_FOR_BUDGET ":%s",
				      arena_hex(a, sha, KEY_SHA_BYTES).p);
		mem_must(tsearch(s, &sp->by_batch, by_batch));
	}
	return s;
}

static void slice_free(struct spend *sp, struct slice *s)
{
	if (s->batch.p)
		tdelete(s, &sp->by_batch, by_batch);
	LIST_REMOVE(s, link);
	arena_free(s->arena);
}

static bool is_capped(const struct slice *s)
{
	return s->draw.cap != ROW_NULL;
}

static bool has_room(const struct slice *s, int64_t micro_usd)
{
	return !is_capped(s) || s->spent + s->reserved + micro_usd <= s->draw.room;
}

static bool is_beyond(const struct slice *s, int64_t micro_usd)
{
	return is_capped(s) && micro_usd > s->draw.unspent;
}

static bool is_over_a_day(const struct slice *s, int64_t micro_usd)
{
	return !s->batch.p && micro_usd > s->draw.cap;
}

/* ---- claims ---- */

/* An empty claim that names the slices which pay the bill. */
static struct claim claim_of(struct spend *sp, struct bill bill)
{
	struct claim c = {.micro_usd = bill.micro_usd};

	if (!sp || !bill.micro_usd)
		return c;
	if (bill.batch.p) {
		struct slice **found =
			tfind(&(struct slice){.batch = bill.batch}, &sp->by_batch, by_batch);
		c.slice[c.n_slice++] = found ? *found : slice_new(sp, bill.batch);
	}
	c.slice[c.n_slice++] = sp->day;
	c.commit_no = sp->sent_no + 1;
	return c;
}

static void open_claim(struct spend *sp, struct bill bill, struct claim *c)
{
	if (c->state != CLAIM_EMPTY)
		BUG("a claim is opened twice");
	*c = claim_of(sp, bill);
}

static void leave_queue(struct claim *c)
{
	if (c->queue)
		TAILQ_REMOVE(c->queue, c, link);
	c->queue = NULL;
}

static void join_queue(struct claims *queue, struct claim *c, bool goes_first)
{
	leave_queue(c);
	c->queue = queue;
	if (goes_first)
		TAILQ_INSERT_HEAD(queue, c, link);
	else
		TAILQ_INSERT_TAIL(queue, c, link);
}

bool spend_fits(struct spend *sp, struct bill bill)
{
	const struct claim c = claim_of(sp, bill);

	for (int i = 0; i < c.n_slice; i++)
		if (!has_room(c.slice[i], c.micro_usd))
			return false;
	return true;
}

void spend_reserve(struct spend *sp, struct bill bill, struct claim *c)
{
	open_claim(sp, bill, c);
	c->state = CLAIM_RESERVED;
	for (int i = 0; i < c->n_slice; i++) {
		c->slice[i]->reserved += c->micro_usd;
		c->slice[i]->has_changed = true;
	}
}

void spend_when_stored(struct spend *sp, struct claim *c, reactor_fn *wake, void *owner)
{
	if (!c->n_slice) {
		wake(owner);
		return;
	}
	c->wake = wake;
	c->owner = owner;
	join_queue(&sp->waiting, c, true);
	trail_commit_soon(sp->trail);
}

bool spend_start(struct spend *sp, struct claim *c)
{
	if (c->state != CLAIM_RESERVED)
		BUG("a request without a reserve");
	for (int i = 0; i < c->n_slice; i++) {
		const struct slice *s = c->slice[i];

		/* A commit that is under way may shrink the slice. */
		if (c->commit_no > sp->stored_no || s->is_in_commit)
			return false;
		if (is_capped(s) && s->spent + s->sent + c->micro_usd > s->granted)
			return false;
	}
	c->state = CLAIM_SENT;
	for (int i = 0; i < c->n_slice; i++)
		c->slice[i]->sent += c->micro_usd;
	return true;
}

void spend_settle(struct claim *c, int64_t micro_usd)
{
	if (c->n_slice && micro_usd > c->micro_usd)
		log_warn("cost_over_bound", L_INT("cost_micro_usd", micro_usd),
			 L_INT("bound_micro_usd", c->micro_usd),
			 L_STR("fix", "check the model's id, max_tokens_field and tokens_per_kb"));
	for (int i = 0; i < c->n_slice; i++) {
		struct slice *s = c->slice[i];

		if (c->state == CLAIM_WAITING) {
			s->n_waiting--;
			continue;
		}
		s->spent = MIN(s->spent + micro_usd, COST_MAX);
		s->reserved -= c->micro_usd;
		s->sent -= c->state == CLAIM_SENT ? c->micro_usd : 0;
		s->has_changed = true;
	}
	leave_queue(c);
	*c = (struct claim){.state = CLAIM_EMPTY};
}

void spend_drop(struct claim *c)
{
	spend_settle(c, c->state == CLAIM_SENT ? c->micro_usd : 0);
}

/* ---- calls that get no money ---- */

void spend_wait(struct spend *sp, struct bill bill, bool goes_first, struct claim *c,
		reactor_fn *wake, void *owner)
{
	open_claim(sp, bill, c);
	c->state = CLAIM_WAITING;
	c->wake = wake;
	c->owner = owner;
	for (int i = 0; i < c->n_slice; i++)
		c->slice[i]->n_waiting++;
	join_queue(&sp->waiting, c, goes_first);
}

/* Whether the claim's wait is over. The same money is offered to one call only. */
static bool offer(const struct spend *sp, const struct claim *c)
{
	bool fits = true;

	if (c->state == CLAIM_RESERVED)
		return c->commit_no <= sp->stored_no;
	for (int i = 0; i < c->n_slice; i++) {
		if (is_beyond(c->slice[i], c->micro_usd))
			return true;
		fits &= has_room(c->slice[i], c->slice[i]->offered + c->micro_usd);
	}
	for (int i = 0; fits && i < c->n_slice; i++)
		c->slice[i]->offered += c->micro_usd;
	return fits;
}

/* A callback may queue or drop any claim, so all are chosen before the first is woken. */
static void wake_waiting(struct spend *sp)
{
	struct claims woken = TAILQ_HEAD_INITIALIZER(woken);
	struct claim *c, *next;

	for (c = TAILQ_FIRST(&sp->waiting); c; c = next) {
		next = TAILQ_NEXT(c, link);
		if (offer(sp, c))
			join_queue(&woken, c, false);
	}
	while ((c = TAILQ_FIRST(&woken))) {
		reactor_fn *wake = c->wake;
		void *owner = c->owner;

		leave_queue(c);
		if (c->state == CLAIM_WAITING)
			spend_drop(c);
		wake(owner);
	}
}

struct refusal spend_refuses(struct spend *sp, struct bill bill)
{
	const struct claim c = claim_of(sp, bill);

	for (int i = 0; i < c.n_slice; i++) {
		struct slice *s = c.slice[i];

		if (!is_beyond(s, c.micro_usd))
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

void spend_held(const struct spend *sp, struct buf *keys)
{
	const struct slice *s;

	if (!sp)
		return;
	if (sp->day->refused)
		buf_puts(keys, OVER_A_DAY_KEY "\n");
	LIST_FOREACH(s, &sp->slices, link)
		if (s->refused && !is_over_a_day(s, s->refused))
			buf_printf(keys, "%s\n", s->key.p);
}

/* ---- commits ---- */

static bool is_stale(const struct slice *s, int64_t now_ms)
{
	return now_ms - s->drawn_mono_ms >= (s->n_waiting ? TICK_MS : REDRAW_MS);
}

static bool needs_commit(const struct slice *s, int64_t now_ms)
{
	const bool has_spare = s->granted > s->spent + s->reserved;

	return s->has_changed || s->is_in_commit ||
	       (is_capped(s) && (has_spare || s->refused || s->n_waiting) && is_stale(s, now_ms));
}

static void add_rows(void *owner)
{
	struct spend *sp = owner;
	const int64_t now_ms = clock_mono_ms();
	struct slice *s;

	sp->sent_no++;
	LIST_FOREACH(s, &sp->slices, link) {
		if (!needs_commit(s, now_ms))
			continue;
		s->row = (struct slice_row){.worker_id = trail_worker_id(sp->trail),
					    .slice_no = s->no,
					    .commit_no = sp->sent_no,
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
		trail_slice(sp->trail, &s->row);
	}
}

static void set_reached(struct spend *sp, struct slice *s, bool is_reached)
{
	const char *cap = s->batch.p ? "budget" : "spend.day_usd";
	const char *fix = s->batch.p ? "the batch pauses; raise it: draftmill batch budget NAME USD"
				     : "jobs wait until 00:00 UTC, or raise it at all workers";

	if (is_reached == s->is_reached)
		return;
	s->is_reached = is_reached;
	metrics_add(sp->metrics, caps_reached, is_reached ? 1 : -1,
		    s->batch.p ? CAP_BATCH : CAP_DAY);
	if (is_reached)
		log_warn("cap_reached", L_STR("cap", cap), L_STRN("batch", s->batch),
			 L_INT("cap_micro_usd", s->draw.cap),
			 L_INT("unspent_micro_usd", s->draw.unspent),
			 L_INT("next_call_micro_usd", s->refused), L_STR("fix", fix));
	else
		log_info("cap_lifted", L_STR("cap", cap), L_STRN("batch", s->batch));
}

static void take_answer(struct spend *sp, struct slice *s)
{
	s->is_in_commit = false;
	s->granted = s->row.granted;
	if (!s->row.has_drawn)
		return;
	s->draw = s->row.draw;
	s->drawn_mono_ms = clock_mono_ms();
	if (s->draw.is_cancelled || !is_beyond(s, s->refused))
		s->refused = 0;
	set_reached(sp, s, s->refused > 0);
}

static void rows_stored(void *owner)
{
	struct spend *sp = owner;
	struct slice *s;

	sp->stored_no = sp->sent_no;
	LIST_FOREACH(s, &sp->slices, link) {
		s->offered = 0;
		if (s->is_in_commit)
			take_answer(sp, s);
	}
	wake_waiting(sp);
}

/* Slices ride with the commits of jobs. Only a worker that makes none commits for them alone. */
static void tick(void *owner)
{
	struct spend *sp = owner;
	const int64_t now_ms = clock_mono_ms();

	for (struct slice *s = LIST_FIRST(&sp->slices), *next; s; s = next) {
		const bool is_in_use = s == sp->day || s->reserved || s->n_waiting || s->refused;

		next = LIST_NEXT(s, link);
		if (needs_commit(s, now_ms))
			trail_commit_soon(sp->trail);
		else if (!is_in_use && now_ms - s->used_mono_ms > FORGET_MS)
			slice_free(sp, s);
	}
}

struct spend *spend_new(struct reactor *reactor, struct trail *trail, struct metrics *metrics)
{
	struct spend *sp = mem_new(struct spend);

	sp->trail = trail;
	sp->metrics = metrics;
	sp->day = slice_new(sp, str_c(NULL));
	TAILQ_INIT(&sp->waiting);
	sp->tick = timer_new(reactor, tick, sp);
	timer_start(sp->tick, TICK_MS, TICK_MS);
	trail_carry_slices(trail, add_rows, rows_stored, sp);
	return sp;
}

void spend_free(struct spend *sp)
{
	if (!sp)
		return;
	timer_close(sp->tick);
	while (!LIST_EMPTY(&sp->slices))
		slice_free(sp, LIST_FIRST(&sp->slices));
	free(sp);
}
