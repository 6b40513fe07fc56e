/*
 * io/llm/limit.c - the rate and concurrency limiter for one model.
 *
 * A call gets a slot when three things allow it: a counter of concurrent calls, two token buckets
 * for the configured rates, and the hold that follows a response that reports an exhausted limit.
 * Until then it waits in the queue of its requester.
 *
 * The buckets fill at this worker's share of the rates, which follows the demand of all workers.
 *
 * A call's tokens are known only afterward, so it reserves a forecast (forecast.c), and the
 * difference is settled when it ends. They must also fit into the last five minutes (window.c).
 */
#include "io/llm/limit.h"

#include "base/core/memory.h"
#include "base/os/clock.h"
#include "base/time/duration.h"
#include "forecast.h"
#include "share.h"
#include "window.h"

#include <sys/param.h>
#include <sys/queue.h>

enum {
	RAMP_FIRST = 2,	  /* concurrent calls when a slow start begins */
	RAMP_LAST = 1000, /* and when it ends */
	MICRO = 1000000,
	REQUEST_BUCKET_S = 1,
	TOKEN_BUCKET_S = 10,	/* leaves room for refunds */
	RELAPSE_MS = 5000,	/* see is_relapse() */
	BACK_OFF_CALLS = 8,	/* see back_off() */
	HEADROOM_PERCENT = 150, /* demand exceeds usage, so that a share can grow */
	/* A later reset is not that of a per-minute limit. Probes find out whether it is true. */
	HOLD_MAX_MS = 90 * SECOND_MS,
	/* After a hold, the rate starts at 4 calls per second and grows by 2 with each call. */
	RESUME_FIRST_PER_S = 4,
	RESUME_STEP_PER_S = 2,
};

struct limit_wait {
	TAILQ_ENTRY(limit_wait) link;
	struct queue *queue;
	int64_t arrival_no;
	struct token_claim *claim;
	slot_fn *slot;
	void *owner;
};

/* The waiting calls of one requester, in FIFO order. It is freed with its last call. */
struct queue {
	LIST_ENTRY(queue) link;
	struct limit *limit;
	const struct requester *requester;
	TAILQ_HEAD(, limit_wait) calls;
};

struct hold {
	int64_t until_mono_us; /* no call starts earlier */
	int64_t calls_per_s;   /* the pace after that time; 0 if there has been no hold */
	bool is_unconfirmed;   /* since the last hold, all answers have said that nothing remains */
	int64_t relapse_until_mono_ms;
};

/* A token bucket, for requests or for tokens. */
struct bucket {
	int64_t per_minute;  /* 0 = no limit */
	int64_t capacity_s;  /* it holds this many seconds' worth */
	int64_t level_micro; /* available now, in millionths; negative means debt */
	int64_t filled_mono_ms;
	int64_t n_spent; /* since demand was last measured */
};

struct limit {
	struct timer *timer;
	struct bucket requests, tokens;
	struct forecasts forecasts;
	struct window window;
	int64_t concurrency; /* 0 = no limit */

	/* In millionths of the rates. */
	int64_t demand;	      /* as last reported */
	int64_t share;	      /* in use */
	int64_t latest_share; /* as last computed; if it is higher, it is not yet in use */
	int64_t measured_mono_ms;

	int64_t n_acquired; /* slots in use */

	LIST_HEAD(, queue) queues;
	int64_t n_arrived;

	struct hold hold;
	int64_t ramp; /* concurrency limit during a slow start; otherwise 0 */
};

/* ---- rates ---- */

static int64_t rate_micro_per_s(const struct bucket *bucket, int64_t share)
{
	return bucket->per_minute * share / MINUTE_S;
}

static int64_t capacity_micro(const struct bucket *bucket, int64_t share)
{
	return MAX(rate_micro_per_s(bucket, share) * bucket->capacity_s, MICRO);
}

static void bucket_fill(struct bucket *bucket, int64_t share, int64_t now)
{
	const int64_t elapsed_ms = MIN(now - bucket->filled_mono_ms, MINUTE_MS);
	const int64_t added = rate_micro_per_s(bucket, share) * elapsed_ms / SECOND_MS;

	bucket->level_micro = MIN(bucket->level_micro + added, capacity_micro(bucket, share));
	bucket->filled_mono_ms = now;
}

/* Milliseconds until @n can be spent. An amount of more than one second's worth waits only for
 * that much, and leaves a debt. */
static int64_t bucket_wait_ms(struct bucket *bucket, int64_t n, int64_t share, int64_t now)
{
	int64_t need = MAX(rate_micro_per_s(bucket, share), MICRO);

	if (!bucket->per_minute)
		return 0;
	if (n < need / MICRO)
		need = n * MICRO;
	bucket_fill(bucket, share, now);
	if (bucket->level_micro >= need)
		return 0;
	return 1 + (need - bucket->level_micro) * SECOND_MS / (rate_micro_per_s(bucket, share) + 1);
}

static void bucket_spend(struct bucket *bucket, int64_t n)
{
	if (!bucket->per_minute)
		return;
	bucket->level_micro -= n * MICRO;
	bucket->n_spent += n;
}

/* Returns the share that would sustain the usage of the last @elapsed_ms, and also serve
 * @n_waiting within a second. Starts the next measurement. */
static int64_t bucket_demand(struct bucket *bucket, int64_t n_waiting, int64_t elapsed_ms)
{
	const int64_t used_per_minute = MAX(bucket->n_spent, 0) * MINUTE_MS / MAX(elapsed_ms, 1);
	const int64_t wanted = used_per_minute * HEADROOM_PERCENT / 100 + n_waiting * MINUTE_S;

	bucket->n_spent = 0;
	if (!bucket->per_minute)
		return 0;
	return MIN(wanted, bucket->per_minute) * SHARE_WHOLE / bucket->per_minute;
}

static struct bucket bucket_of(int64_t per_minute, int64_t capacity_s)
{
	struct bucket bucket = {.per_minute = per_minute,
				.capacity_s = capacity_s,
				.filled_mono_ms = clock_mono_ms()};

	bucket.level_micro = capacity_micro(&bucket, SHARE_WHOLE);
	return bucket;
}

/* ---- tokens ---- */

static int64_t own_tokens_per_minute(const struct limit *limit)
{
	return limit->tokens.per_minute * limit->share / SHARE_WHOLE;
}

/* Renews the claim's forecast, because answers may have arrived while it waited. */
static int64_t tokens_wait_ms(struct limit *limit, struct token_claim *claim, int64_t now)
{
	if (!limit->tokens.per_minute)
		return 0;
	forecasts_apply(&limit->forecasts, claim);
	const int64_t ms = bucket_wait_ms(&limit->tokens, claim->tokens, limit->share, now);

	return ms ? ms
		  : window_wait_ms(&limit->window, claim->tokens, own_tokens_per_minute(limit),
				   now);
}

/* Had a worst case not been reserved, a slow call's unused tokens would have overflowed the bucket
 * by now. Refunding them would double the rate for as long as the first calls took. */
static int64_t max_refund(const struct limit *limit, const struct token_claim *claim)
{
	const int64_t late_ms =
		clock_mono_ms() - claim->taken_mono_ms - limit->tokens.capacity_s * SECOND_MS;

	if (!claim->is_worst_case || late_ms <= 0)
		return claim->tokens;
	return MAX(claim->tokens - own_tokens_per_minute(limit) * late_ms / MINUTE_MS, 0);
}

static void settle(struct limit *limit, const struct token_claim *claim, int64_t used)
{
	if (!limit->tokens.per_minute)
		return;
	const int64_t excess = used - claim->tokens, least = -max_refund(limit, claim);

	bucket_fill(&limit->tokens, limit->share, clock_mono_ms());
	bucket_spend(&limit->tokens, MAX(excess, least));
	window_add(&limit->window, excess, claim->taken_mono_ms);
}

/* ---- the provider's own limits ---- */

/* Whether this is another 429 during a hold or just after it. A single one may be a stray. */
static bool is_relapse(const struct hold *hold, const struct response *response)
{
	return response->class == RESPONSE_rate_limited && response->reset_ms > 0 &&
	       response->reset_ms <= HOLD_MAX_MS && clock_mono_ms() < hold->relapse_until_mono_ms;
}

/* A provider that counts each call's output limit is exhausted below the configured rate, and its
 * Retry-After makes room for only one call. A debt makes room for several before the next 429. */
static void back_off(struct limit *limit, const struct token_claim *claim)
{
	struct bucket *bucket = &limit->tokens;
	const int64_t debt_micro = MIN(BACK_OFF_CALLS * claim->max_output * MICRO,
				       capacity_micro(bucket, limit->share));

	bucket->level_micro = MIN(bucket->level_micro, -debt_micro);
}

/* Holds calls back if the response reports an exhausted limit. Only a 429 proves such a report, so
 * a server that adds it to every answer causes just one hold. */
static void hold_update(struct hold *hold, const struct response *response)
{
	const bool is_limited = response->class == RESPONSE_rate_limited;
	/* An answer says when the provider's bucket will be full, and its header is as old as the
	 * call. That bucket would overflow during a hold of the whole time. */
	const int64_t hold_ms = is_limited ? response->reset_ms : response->reset_ms / 2;

	if (response->reset_ms <= 0) {
		hold->is_unconfirmed &= !response_is_answer(response->class);
		return;
	}
	if (response->reset_ms > HOLD_MAX_MS || (hold->is_unconfirmed && !is_limited))
		return;
	hold->until_mono_us = MAX(hold->until_mono_us, (clock_mono_ms() + hold_ms) * 1000);
	hold->relapse_until_mono_ms = hold->until_mono_us / 1000 + RELAPSE_MS;
	hold->calls_per_s = RESUME_FIRST_PER_S;
	hold->is_unconfirmed = !is_limited;
}

/* Spaces out the calls after a hold, so that the next report arrives before many are wasted. The
 * gaps shrink quickly: 100 calls take 2.1 s, and 10,000 take 4.4 s. */
static void hold_pace(struct hold *hold)
{
	if (!hold->calls_per_s)
		return;
	hold->until_mono_us += MICRO / hold->calls_per_s;
	hold->calls_per_s += RESUME_STEP_PER_S;
}

/* ---- slots ---- */

static int64_t max_acquired(const struct limit *limit)
{
	const int64_t most = limit->concurrency ? limit->concurrency : INT64_MAX;

	return limit->ramp && limit->ramp < most ? limit->ramp : most;
}

/* Milliseconds until the rate limits allow a call (0 means now), or -1 if all slots are in use. */
static int64_t wait_ms(struct limit *limit, struct token_claim *claim)
{
	const int64_t now = clock_mono_ms();
	int64_t requests_ms, tokens_ms;

	if (limit->n_acquired >= max_acquired(limit))
		return -1;
	requests_ms = bucket_wait_ms(&limit->requests, 1, limit->share, now);
	tokens_ms = tokens_wait_ms(limit, claim, now);
	return MAX(MAX(requests_ms, tokens_ms), limit->hold.until_mono_us / 1000 - now);
}

static void take(struct limit *limit, struct token_claim *claim)
{
	limit->n_acquired++;
	hold_pace(&limit->hold);
	bucket_spend(&limit->requests, 1);
	bucket_spend(&limit->tokens, claim->tokens);
	claim->taken_mono_ms = clock_mono_ms();
	window_add(&limit->window, claim->tokens, claim->taken_mono_ms);
}

/* Compares the first calls of two different queues. */
static bool goes_before(const struct limit_wait *first, const struct limit_wait *second)
{
	const struct requester *a = first->queue->requester, *b = second->queue->requester;

	if (!a || !b)
		return !a;
	if (a->rank != b->rank)
		return a->rank < b->rank;

	const int a_calls = a->batch->n_calls + a->tenant->n_calls;
	const int b_calls = b->batch->n_calls + b->tenant->n_calls;
	const int64_t a_served_no = a->batch->served_no + a->tenant->served_no;
	const int64_t b_served_no = b->batch->served_no + b->tenant->served_no;

	if (a_calls != b_calls)
		return a_calls < b_calls;
	if (a_served_no != b_served_no)
		return a_served_no < b_served_no;
	return first->arrival_no < second->arrival_no;
}

/* Returns NULL if no call is waiting or all slots are in use. */
static struct limit_wait *next_served(struct limit *limit)
{
	struct limit_wait *best = nullptr;
	struct queue *queue;

	if (limit->n_acquired >= max_acquired(limit))
		return nullptr;
	LIST_FOREACH(queue, &limit->queues, link)
		if (!best || goes_before(TAILQ_FIRST(&queue->calls), best))
			best = TAILQ_FIRST(&queue->calls);
	return best;
}

/* Grants free slots to waiting calls. If a rate limit delays the next call, starts the timer. */
static void serve(void *owner)
{
	struct limit *limit = owner;
	struct limit_wait *wait;
	int64_t ms = -1;

	while ((wait = next_served(limit)) && (ms = wait_ms(limit, wait->claim)) == 0) {
		slot_fn *slot = wait->slot;
		void *slot_owner = wait->owner;

		take(limit, wait->claim);
		limit_cancel(wait);
		slot(slot_owner);
	}
	if (wait && ms > 0)
		timer_start(limit->timer, ms, 0);
}

static void serve_soon(struct limit *limit)
{
	if (!LIST_EMPTY(&limit->queues))
		timer_start(limit->timer, 0, 0);
}

bool limit_try_acquire(struct limit *limit, struct token_claim *claim)
{
	if (!LIST_EMPTY(&limit->queues) || wait_ms(limit, claim) != 0)
		return false;
	take(limit, claim);
	return true;
}

static struct queue *queue_of(struct limit *limit, const struct requester *requester)
{
	struct queue *queue;

	LIST_FOREACH(queue, &limit->queues, link)
		if (queue->requester == requester)
			return queue;
	queue = mem_new(struct queue);
	queue->limit = limit;
	queue->requester = requester;
	TAILQ_INIT(&queue->calls);
	LIST_INSERT_HEAD(&limit->queues, queue, link);
	return queue;
}

struct limit_wait *limit_wait(struct limit *limit, const struct requester *requester,
			      struct token_claim *claim, slot_fn *slot, void *owner)
{
	struct limit_wait *wait = mem_new(struct limit_wait);

	*wait = (struct limit_wait){.queue = queue_of(limit, requester),
				    .arrival_no = limit->n_arrived++,
				    .claim = claim,
				    .slot = slot,
				    .owner = owner};
	TAILQ_INSERT_TAIL(&wait->queue->calls, wait, link);
	serve_soon(limit);
	return wait;
}

void limit_cancel(struct limit_wait *wait)
{
	if (!wait)
		return;
	struct queue *queue = wait->queue;

	TAILQ_REMOVE(&queue->calls, wait, link);
	free(wait);
	if (TAILQ_EMPTY(&queue->calls)) {
		LIST_REMOVE(queue, link);
		free(queue);
	}
}

static void release(struct limit *limit, const struct token_claim *claim, int64_t used)
{
	limit->n_acquired--;
	settle(limit, claim, used);
	serve_soon(limit);
}

void limit_release_unused(struct limit *limit, const struct token_claim *claim, bool was_sent)
{
	release(limit, claim, was_sent ? claim->tokens : 0);
}

void limit_release(struct limit *limit, const struct token_claim *claim,
		   const struct response *response)
{
	const struct usage *usage = &response->usage;
	const bool has_usage =
		response_is_answer(response->class) && usage->in >= 0 && usage->out >= 0;

	if (has_usage)
		release(limit, claim, usage->in + usage->out);
	else
		release(limit, claim, response_maybe_billed(response->class) ? claim->tokens : 0);
	/* A refusal says nothing about the length of an output. */
	if (has_usage && response->text.p && limit->tokens.per_minute)
		forecasts_learn(&limit->forecasts, claim, usage);
	if (is_relapse(&limit->hold, response))
		back_off(limit, claim);
	if (limit->ramp && response_is_answer(response->class) && ++limit->ramp > RAMP_LAST)
		limit->ramp = 0;
	hold_update(&limit->hold, response);
}

void limit_slow_start(struct limit *limit)
{
	limit->ramp = RAMP_FIRST;
}

int64_t limit_n_acquired(const struct limit *limit)
{
	return limit->n_acquired;
}

/* ---- sharing the rates with other workers ---- */

/* Falls by at most half each time, because the calls of a few jobs come in bursts. */
static void measure_demand(struct limit *limit)
{
	const int64_t elapsed_ms = clock_mono_ms() - limit->measured_mono_ms;
	int64_t n_calls = 0, n_tokens = 0;
	const struct limit_wait *wait;
	const struct queue *queue;

	if (limit->n_acquired < max_acquired(limit)) { /* or a larger share would not help them */
		LIST_FOREACH(queue, &limit->queues, link) {
			TAILQ_FOREACH(wait, &queue->calls, link) {
				n_calls++;
				forecasts_apply(&limit->forecasts, wait->claim);
				n_tokens += wait->claim->tokens;
			}
		}
	}
	const int64_t for_requests = bucket_demand(&limit->requests, n_calls, elapsed_ms);
	const int64_t for_tokens = bucket_demand(&limit->tokens, n_tokens, elapsed_ms);

	limit->demand = MAX(MAX(for_requests, for_tokens), limit->demand / 2);
	limit->measured_mono_ms += elapsed_ms;
}

void limit_report_demand(struct limit *limit, const struct model *model, struct buf *lines)
{
	measure_demand(limit);
	if (limit->demand)
		buf_printf(lines, "%lld %.*s %.*s\n", (long long)limit->demand,
			   STR_ARG(model->provider), STR_ARG(model->id));
}

/* Returns false if the line is about another model. */
static bool read_demand(struct str line, const struct model *model, int64_t *demand)
{
	struct str number, provider;

	return str_part(&line, " ", &number) && str_part(&line, " ", &provider) &&
	       str_eq(provider, model->provider) && str_eq(line, model->id) &&
	       str_to_int(number, 0, SHARE_WHOLE, demand);
}

void limit_share(struct limit *limit, const struct model *model, struct str others, int n_workers)
{
	int64_t *demand = mem_must(calloc((size_t)n_workers, sizeof(*demand)));
	struct str line;

	demand[0] = limit->demand;
	for (int i = 1; i < n_workers && str_part(&others, "\n", &line);)
		i += read_demand(line, model, &demand[i]);
	const int64_t share = share_of_first(demand, n_workers);

	free(demand);
	bucket_fill(&limit->requests, limit->share, clock_mono_ms());
	bucket_fill(&limit->tokens, limit->share, clock_mono_ms());
	limit->share = MIN(share, limit->latest_share);
	limit->latest_share = share;
	window_note_rate(&limit->window, own_tokens_per_minute(limit), clock_mono_ms());
	serve_soon(limit);
}

/* ---- the limiter ---- */

struct limit *limit_new(struct reactor *reactor, const struct rates *most)
{
	struct limit *limit = mem_new(struct limit);

	limit->timer = timer_new(reactor, serve, limit);
	limit->requests = bucket_of(most->requests_per_minute, REQUEST_BUCKET_S);
	limit->tokens = bucket_of(most->tokens_per_minute, TOKEN_BUCKET_S);
	limit->concurrency = most->concurrency;
	limit->share = limit->latest_share = SHARE_WHOLE;
	limit->measured_mono_ms = clock_mono_ms();
	LIST_INIT(&limit->queues);
	return limit;
}

void limit_free(struct limit *limit)
{
	while (!LIST_EMPTY(&limit->queues))
		limit_cancel(TAILQ_FIRST(&LIST_FIRST(&limit->queues)->calls));
	forecasts_release(&limit->forecasts);
	timer_close(limit->timer);
	free(limit);
}
