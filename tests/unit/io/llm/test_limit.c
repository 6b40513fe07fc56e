/* tests/unit/io/llm/test_limit.c - concurrency and rate limits, their queue, and the slow start. */
#include "base/os/clock.h"
#include "fake_time.h"
#include "io/llm/limit.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

static const struct requester anybody;
static struct token_claim no_tokens;

struct fixture {
	struct limit *limit;
	char served[16]; /* who got a slot from the queue, in order */
	size_t n_served;
};

struct waiter {
	struct fixture *fixture;
	char name;
};

static int setup(void **state)
{
	*state = calloc(1, sizeof(struct fixture));
	return 0;
}

static int teardown(void **state)
{
	struct fixture *w = *state;

	limit_free(w->limit);
	free(w);
	return 0;
}

static void on_slot(void *owner)
{
	struct waiter *who = owner;
	struct fixture *w = who->fixture;

	w->served[w->n_served++] = who->name;
}

/* Runs until @n more waiters are served or @ms have passed. Returns the elapsed milliseconds. */
static int64_t run(struct fixture *w, size_t n, int64_t ms)
{
	const int64_t begin_ms = clock_mono_ms();

	for (n += w->n_served; w->n_served < n && clock_mono_ms() < begin_ms + ms;)
		fake_time_run(clock_mono_ms() + 1);
	return clock_mono_ms() - begin_ms;
}

static void take(struct fixture *w, int n)
{
	for (int i = 0; i < n; i++)
		assert_true(limit_try_acquire(w->limit, &no_tokens));
}

static void give(struct fixture *w, enum response_class class)
{
	limit_release(w->limit, &no_tokens, &(struct response){.class = class});
}

static struct limit *limit_of(struct fixture *w, int64_t requests_per_minute, int64_t concurrency)
{
	return limit_new(NULL, &(struct rates){.requests_per_minute = requests_per_minute,
					       .concurrency = concurrency});
}

static void concurrency_is_limited(void **state)
{
	struct fixture *w = *state;

	w->limit = limit_of(w, 0, 2);
	take(w, 2);
	assert_false(limit_try_acquire(w->limit, &no_tokens));
	give(w, RESPONSE_complete);
	take(w, 1);
	assert_false(limit_try_acquire(w->limit, &no_tokens));
	limit_release_unused(w->limit, &no_tokens, false);
	take(w, 1);
}

static void the_least_served_requester_goes_first(void **state)
{
	struct fixture *w = *state;
	struct load idle = {.n_calls = 0}, recent = {.served_no = 9}, busy = {.n_calls = 3};
	const struct requester requester[] = {
		{.rank = 1, .batch = &busy, .tenant = &busy},
		{.rank = 1, .batch = &idle, .tenant = &busy},
		{.rank = 1, .batch = &recent, .tenant = &idle},
		{.rank = 1, .batch = &idle, .tenant = &idle},
		{.rank = 0, .batch = &busy, .tenant = &busy},
	};
	struct waiter waiter[] = {{w, 'a'}, {w, 'b'}, {w, 'c'}, {w, 'd'}, {w, 'e'}};

	w->limit = limit_of(w, 0, 5);
	for (int i = 0; i < 5; i++)
		limit_wait(w->limit, &requester[i], &no_tokens, on_slot, &waiter[i]);
	run(w, 5, 1000);
	assert_string_equal(w->served, "edcba");
}

static void waiters_are_served_in_fifo_order(void **state)
{
	struct fixture *w = *state;
	struct waiter a = {w, 'a'}, b = {w, 'b'}, c = {w, 'c'};
	struct limit_wait *gives_up;

	w->limit = limit_of(w, 0, 2);
	take(w, 2);
	limit_wait(w->limit, &anybody, &no_tokens, on_slot, &a);
	gives_up = limit_wait(w->limit, &anybody, &no_tokens, on_slot, &b);
	limit_wait(w->limit, &anybody, &no_tokens, on_slot, &c);
	limit_cancel(gives_up);
	limit_cancel(NULL);
	give(w, RESPONSE_complete);
	assert_int_equal(w->n_served, 0); /* waiters are served only from the event loop */
	give(w, RESPONSE_complete);
	run(w, 2, 500);
	assert_string_equal(w->served, "ac");
	assert_false(limit_try_acquire(w->limit, &no_tokens));
}

/* A new request does not jump the queue when a slot has just been freed. */
static void the_queue_comes_before_a_newcomer(void **state)
{
	struct fixture *w = *state;
	struct waiter a = {w, 'a'};

	w->limit = limit_of(w, 0, 1);
	take(w, 1);
	limit_wait(w->limit, &anybody, &no_tokens, on_slot, &a);
	give(w, RESPONSE_complete);
	assert_false(limit_try_acquire(w->limit, &no_tokens));
	run(w, 1, 500);
	assert_string_equal(w->served, "a");
}

/* 1200 per minute is 20/s: a burst of 20, then one every 50 ms. */
static void the_rate_is_kept_after_one_seconds_worth(void **state)
{
	struct fixture *w = *state;
	struct waiter a = {w, 'a'}, b = {w, 'b'};
	int64_t took_ms;

	w->limit = limit_of(w, 1200, 0);
	take(w, 20);
	assert_false(limit_try_acquire(w->limit, &no_tokens));
	limit_wait(w->limit, &anybody, &no_tokens, on_slot, &a);
	limit_wait(w->limit, &anybody, &no_tokens, on_slot, &b);
	took_ms = run(w, 2, 1000);
	assert_int_equal(w->n_served, 2);
	assert_in_range(took_ms, 95, 105);
}

/* --- workers that share a limit of 100 calls per second --- */

enum { N_WORKERS = 8, BACKLOG = 1000 };

struct worker {
	struct limit *limit;
	struct buf demand;
	int wanted_per_s, n_waiting, n_served;
};

static const struct model shared = {.provider = STR("p"), .id = STR("m 1")};

static void on_fleet_slot(void *owner)
{
	struct worker *worker = owner;

	worker->n_waiting--;
	worker->n_served++;
	limit_release_unused(worker->limit, &no_tokens, false);
}

static void beat(struct worker *workers, struct worker *worker)
{
	struct buf others = BUF(1000);

	buf_clear(&worker->demand);
	limit_report_demand(worker->limit, &shared, &worker->demand);
	buf_puts(&others, "1000000 p m\n1000000 q m 1\n"); /* for other models */
	for (int i = 0; i < N_WORKERS; i++)
		if (&workers[i] != worker)
			buf_str(&others, buf_view(&workers[i].demand));
	limit_share(worker->limit, &shared, buf_view(&others), N_WORKERS);
	buf_release(&others);
}

/* In each second, the workers beat in turn and together must stay within the limit. Afterward,
 * n_served counts the last second. */
static void run_workers(struct worker *workers, int n_seconds)
{
	for (int second = 0; second < n_seconds; second++) {
		int total = 0;

		for (int i = 0; i < N_WORKERS; i++)
			workers[i].n_served = 0;
		for (struct worker *w = workers; w < workers + N_WORKERS; w++) {
			beat(workers, w);
			for (; w->n_waiting < w->wanted_per_s; w->n_waiting++)
				limit_wait(w->limit, &anybody, &no_tokens, on_fleet_slot, w);
			fake_time_run(clock_mono_ms() + 1000 / N_WORKERS);
		}
		for (int i = 0; i < N_WORKERS; i++)
			total += workers[i].n_served;
		assert_in_range(total, 0, 100 + N_WORKERS); /* each bucket can save one call */
	}
}

static void a_fleet_divides_the_rate_by_demand(void **state)
{
	struct worker workers[N_WORKERS];

	for (int i = 0; i < N_WORKERS; i++)
		workers[i] =
			(struct worker){.limit = limit_of(*state, 6000, 0), .demand = BUF(100)};
	run_workers(workers, 1);
	workers[3].wanted_per_s = BACKLOG;
	run_workers(workers, 4);
	assert_in_range(workers[3].n_served, 95, 100);

	workers[1].wanted_per_s = BACKLOG;
	run_workers(workers, 1);
	assert_true(workers[1].n_served > 0);
	run_workers(workers, 3);
	assert_in_range(workers[1].n_served, 47, 50);

	workers[6].wanted_per_s = 4;
	run_workers(workers, 8);
	assert_int_equal(workers[6].n_served, 4);
	assert_in_range(workers[1].n_served + workers[3].n_served, 88, 96);

	for (int i = 0; i < N_WORKERS; i++)
		workers[i].wanted_per_s = BACKLOG;
	run_workers(workers, 4);
	for (int i = 0; i < N_WORKERS; i++) {
		assert_in_range(workers[i].n_served, 12, 13);
		limit_free(workers[i].limit);
		buf_release(&workers[i].demand);
	}
}

static void give_n(struct fixture *w, enum response_class class, int n)
{
	for (int i = 0; i < n; i++)
		give(w, class);
}

static void a_probe_goes_first(void **state)
{
	struct fixture *w = *state;
	struct waiter call = {w, 'c'}, probe = {w, 'p'};

	w->limit = limit_of(w, 0, 1);
	limit_wait(w->limit, &anybody, &no_tokens, on_slot, &call);
	limit_wait(w->limit, NULL, &no_tokens, on_slot, &probe);
	run(w, 2, 30);
	assert_string_equal(w->served, "p");
}

static void a_slow_start_grows_with_each_answer(void **state)
{
	struct fixture *w = *state;

	w->limit = limit_of(w, 0, 0);
	limit_slow_start(w->limit);
	take(w, 2);
	assert_false(limit_try_acquire(w->limit, &no_tokens)); /* two at once */
	give(w, RESPONSE_rate_limited);
	take(w, 1);
	assert_false(limit_try_acquire(
		w->limit, &no_tokens)); /* a rejected request does not raise the limit */
	give_n(w, RESPONSE_complete, 2);
	take(w, 4);
	assert_false(limit_try_acquire(w->limit, &no_tokens));
}

/* The bucket starts with 10,000 tokens, and gains one each millisecond. */
static struct token_claim take_worst_case(struct fixture *w)
{
	struct token_claim claim = {.max_input = 2000, .max_output = 10000};

	w->limit = limit_new(NULL, &(struct rates){.tokens_per_minute = 60000});
	assert_true(limit_try_acquire(w->limit, &claim));
	assert_int_equal(claim.tokens, 12000);
	return claim;
}

/* Returns how long the next call waits. It needs 1,000 tokens in the bucket. */
static int64_t wait_after(struct fixture *w, struct token_claim *claim, struct response response)
{
	struct waiter a = {w, 'a'};

	limit_release(w->limit, claim, &response);
	limit_wait(w->limit, &anybody, claim, on_slot, &a);
	return run(w, 1, 60000);
}

static struct response answer(int64_t in, int64_t out)
{
	return (struct response){
		.class = RESPONSE_complete, .text = STR("text"), .usage = {.in = in, .out = out}};
}

static void a_reservation_is_corrected_in_both_directions(void **state)
{
	struct token_claim claim = take_worst_case(*state);

	assert_in_range(wait_after(*state, &claim, answer(1000, 500)), 0, 5);
	assert_in_range(claim.tokens, 1500, 2000);
	assert_in_range(wait_after(*state, &claim, answer(1000, 9500)), 2995, 3005);
}

static void unknown_usage_keeps_the_worst_case(void **state)
{
	struct token_claim claim = take_worst_case(*state);

	assert_in_range(wait_after(*state, &claim, answer(-1, -1)), 2995, 3005);
	assert_int_equal(claim.tokens, 12000);
}

static void only_a_repeated_429_leaves_a_debt(void **state)
{
	const struct response limited = {.class = RESPONSE_rate_limited, .reset_ms = 1000};
	struct token_claim claim = take_worst_case(*state);

	assert_in_range(wait_after(*state, &claim, limited), 995, 1005);
	assert_in_range(wait_after(*state, &claim, limited), 10995, 11005);
}

static void report(struct fixture *w, enum response_class class, int64_t reset_ms)
{
	limit_release(w->limit, &no_tokens,
		      &(struct response){.class = class, .reset_ms = reset_ms});
}

static void calls_wait_for_a_reset_and_resume_gradually(void **state)
{
	struct fixture *w = *state;
	struct waiter a = {w, 'a'};

	w->limit = limit_of(w, 0, 0);
	take(w, 1);
	report(w, RESPONSE_complete, 4000); /* an answer holds calls for half of its time */
	assert_false(limit_try_acquire(w->limit, &no_tokens));
	for (int i = 0; i < 10; i++)
		limit_wait(w->limit, &anybody, &no_tokens, on_slot, &a);
	assert_in_range(run(w, 1, 5000), 2000, 2005);
	assert_int_equal(w->n_served, 1);
	assert_in_range(run(w, 9, 5000), 900, 1000);
	run(w, 1, 5000);
	take(w, 10000);
}

static void a_false_report_cannot_stall_the_model(void **state)
{
	struct fixture *w = *state;

	w->limit = limit_of(w, 0, 0);
	take(w, 1);
	report(w, RESPONSE_rate_limited, 3600 * 1000);
	take(w, 1);
	report(w, RESPONSE_complete, 1000);
	run(w, 1, 5000);
	for (int i = 0; i < 3; i++) { /* every answer says that nothing remains */
		take(w, 1);
		report(w, RESPONSE_complete, 1000);
	}
	take(w, 1);
	report(w, RESPONSE_rate_limited, 1000);
	assert_false(limit_try_acquire(w->limit, &no_tokens));
}

static void equal_requesters_are_served_in_order_of_arrival(void **state)
{
	struct fixture *w = *state;
	struct load idle = {0};
	const struct requester one = {0, &idle, &idle}, other = one;
	struct waiter waiter[] = {{w, 'a'}, {w, 'b'}, {w, 'c'}, {w, 'd'}, {w, 'e'}};

	w->limit = limit_of(w, 0, 0);
	for (int i = 0; i < 5; i++)
		limit_wait(w->limit, i % 3 ? &other : &one, &no_tokens, on_slot, &waiter[i]);
	run(w, 5, 1000);
	assert_string_equal(w->served, "abcde");
}

static void count_slot(void *owner)
{
	++*(int *)owner;
}

/* This would take minutes if each slot scanned all waiting calls. */
static void a_long_queue_is_served_in_linear_time(void **state)
{
	enum { N_CALLS = 200000 };
	struct fixture *w = *state;
	int n_served = 0;

	w->limit = limit_of(w, 0, 0);
	for (int i = 0; i < N_CALLS; i++)
		limit_wait(w->limit, &anybody, &no_tokens, count_slot, &n_served);
	run(w, 1, 2);
	assert_int_equal(n_served, N_CALLS);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
	const struct CMUnitTest tests[] = {
		TEST(concurrency_is_limited),
		TEST(waiters_are_served_in_fifo_order),
		TEST(the_least_served_requester_goes_first),
		TEST(the_queue_comes_before_a_newcomer),
		TEST(the_rate_is_kept_after_one_seconds_worth),
		cmocka_unit_test(a_fleet_divides_the_rate_by_demand),
		TEST(a_probe_goes_first),
		TEST(a_slow_start_grows_with_each_answer),
		TEST(a_reservation_is_corrected_in_both_directions),
		TEST(unknown_usage_keeps_the_worst_case),
		TEST(only_a_repeated_429_leaves_a_debt),
		TEST(calls_wait_for_a_reset_and_resume_gradually),
		TEST(a_false_report_cannot_stall_the_model),
		TEST(equal_requesters_are_served_in_order_of_arrival),
		TEST(a_long_queue_is_served_in_linear_time),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
