/*
 * model/limit.c - gives slots to the calls of one model.
 * Two token buckets keep its rates, and a counter keeps its concurrency.
 */
#include "model/limit.h"

#include "base/memory.h"
#include "base/os/clock.h"

#include <sys/queue.h>

enum {
	RAMP_FIRST = 2, /* calls at once in a slow start */
	RAMP_LAST = 1000,
	MICRO = 1000000,
};

struct limit_wait {
	TAILQ_ENTRY(limit_wait) link;
	struct limit *limit;
	const struct party *party;
	int64_t tokens;
	slot_fn *slot;
	void *owner;
};

struct bucket {		     /* of requests or of tokens: a rate and what may be spent now */
	int64_t per_minute;  /* 0 = no limit */
	int64_t level_micro; /* in millionths; negative: more was spent than there was */
	int64_t filled_mono_ms;
};

struct limit {
	struct timer *timer;
	struct bucket requests, tokens;
	int64_t concurrency; /* 0 = none */
	int n_workers;

	int64_t n_out; /* slots taken */

	TAILQ_HEAD(, limit_wait) waiting;

	int64_t ramp; /* most calls at once in a slow start; 0: there is none */
};

/* ---- rates: a bucket holds one second's worth, at least one ---- */

static int64_t rate_micro_per_s(const struct bucket *b, int n_workers)
{
	return b->per_minute * MICRO / 60 / n_workers;
}

static int64_t most_micro(const struct bucket *b, int n_workers)
{
	const int64_t rate = rate_micro_per_s(b, n_workers);

	return rate > MICRO ? rate : MICRO;
}

static void bucket_fill(struct bucket *b, int n_workers, int64_t now)
{
	const int64_t most = most_micro(b, n_workers);
	int64_t passed_ms = now - b->filled_mono_ms;

	if (passed_ms > 60000)
		passed_ms = 60000;
	b->level_micro += rate_micro_per_s(b, n_workers) * passed_ms / 1000;
	if (b->level_micro > most)
		b->level_micro = most;
	b->filled_mono_ms = now;
}

/* Milliseconds until @n may be spent. More than the bucket ever holds goes when it is full, and is a debt then. */
static int64_t bucket_wait_ms(struct bucket *b, int64_t n, int n_workers, int64_t now)
{
	int64_t need = most_micro(b, n_workers);

	if (!b->per_minute)
		return 0;
	if (n < need / MICRO)
		need = n * MICRO;
	bucket_fill(b, n_workers, now);
	if (b->level_micro >= need)
		return 0;
	return 1 + (need - b->level_micro) * 1000 / (rate_micro_per_s(b, n_workers) + 1);
}

static void bucket_spend(struct bucket *b, int64_t n)
{
	if (b->per_minute)
		b->level_micro -= n * MICRO;
}

static struct bucket bucket_of(int64_t per_minute)
{
	struct bucket b = {.per_minute = per_minute, .filled_mono_ms = clock_mono_ms()};

	b.level_micro = most_micro(&b, 1);
	return b;
}

/* ---- one slot ---- */

static int64_t most_out(const struct limit *l)
{
	const int64_t most = l->concurrency ? l->concurrency : INT64_MAX;

	return l->ramp && l->ramp < most ? l->ramp : most;
}

/* 0: there is one; else milliseconds until asking again is worth it, -1: until a slot is given back. */
static int64_t wait_ms(struct limit *l, int64_t tokens)
{
	const int64_t now = clock_mono_ms();
	int64_t requests_ms, tokens_ms;

	if (l->n_out >= most_out(l))
		return -1;
	requests_ms = bucket_wait_ms(&l->requests, 1, l->n_workers, now);
	tokens_ms = bucket_wait_ms(&l->tokens, tokens, l->n_workers, now);
	return requests_ms > tokens_ms ? requests_ms : tokens_ms;
}

static void take(struct limit *l, int64_t tokens)
{
	l->n_out++;
	bucket_spend(&l->requests, 1);
	bucket_spend(&l->tokens, tokens);
}

static bool goes_before(const struct party *a, const struct party *b)
{
	if (a == b || !a || !b)
		return !a && b;
	if (a->rank != b->rank)
		return a->rank < b->rank;
	const int a_calls = a->batch->n_calls + a->tenant->n_calls;
	const int b_calls = b->batch->n_calls + b->tenant->n_calls;
	if (a_calls != b_calls)
		return a_calls < b_calls;
	return a->batch->served_no + a->tenant->served_no <
	       b->batch->served_no + b->tenant->served_no;
}

/* NULL: nobody waits, or all slots are out. */
static struct limit_wait *next_served(struct limit *l)
{
	struct limit_wait *w, *best = TAILQ_FIRST(&l->waiting);

	if (l->n_out >= most_out(l))
		return NULL;
	TAILQ_FOREACH(w, &l->waiting, link)
		if (goes_before(w->party, best->party))
			best = w;
	return best;
}

/* Gives what is free to those who wait. */
static void serve(void *owner)
{
	struct limit *l = owner;
	struct limit_wait *w;
	int64_t ms = -1;

	while ((w = next_served(l)) && (ms = wait_ms(l, w->tokens)) == 0) {
		slot_fn *slot = w->slot;
		void *whose = w->owner;

		take(l, w->tokens);
		limit_cancel(w);
		slot(whose);
	}
	if (w && ms > 0)
		timer_start(l->timer, ms, 0);
}

static void serve_soon(struct limit *l)
{
	if (!TAILQ_EMPTY(&l->waiting))
		timer_start(l->timer, 0, 0);
}

bool limit_take(struct limit *l, int64_t tokens)
{
	if (!TAILQ_EMPTY(&l->waiting) || wait_ms(l, tokens) != 0)
		return false;
	take(l, tokens);
	return true;
}

struct limit_wait *limit_wait(struct limit *l, const struct party *party, int64_t tokens,
			      slot_fn *slot, void *owner)
{
	struct limit_wait *w = mem_new(struct limit_wait);

	*w = (struct limit_wait){
		.limit = l, .party = party, .tokens = tokens, .slot = slot, .owner = owner};
	TAILQ_INSERT_TAIL(&l->waiting, w, link);
	serve_soon(l);
	return w;
}

void limit_cancel(struct limit_wait *w)
{
	if (!w)
		return;
	TAILQ_REMOVE(&w->limit->waiting, w, link);
	free(w);
}

void limit_return(struct limit *l, int64_t unused_tokens)
{
	l->n_out--;
	bucket_spend(&l->tokens, -unused_tokens);
	serve_soon(l);
}

void limit_give(struct limit *l, int64_t tokens, const struct reply *reply)
{
	int64_t used = reply_maybe_billed(reply->class) ? tokens : 0;

	if (reply->usage.in >= 0 && reply->usage.out >= 0)
		used = reply->usage.in + reply->usage.out;
	if (l->ramp && reply_is_answer(reply->class) && ++l->ramp > RAMP_LAST)
		l->ramp = 0;
	limit_return(l, used < tokens ? tokens - used : 0);
}

void limit_start_slowly(struct limit *l)
{
	l->ramp = RAMP_FIRST;
}

int64_t limit_n_out(const struct limit *l)
{
	return l->n_out;
}

void limit_set_fleet(struct limit *l, int n_workers)
{
	l->n_workers = n_workers > 0 ? n_workers : 1;
}

struct limit *limit_new(struct reactor *reactor, const struct rates *most)
{
	struct limit *l = mem_new(struct limit);

	l->timer = timer_new(reactor, serve, l);
	l->requests = bucket_of(most->requests_per_minute);
	l->tokens = bucket_of(most->tokens_per_minute);
	l->concurrency = most->concurrency;
	l->n_workers = 1;
	TAILQ_INIT(&l->waiting);
	return l;
}

void limit_free(struct limit *l)
{
	while (!TAILQ_EMPTY(&l->waiting))
		limit_cancel(TAILQ_FIRST(&l->waiting));
	timer_close(l->timer);
	free(l);
}
