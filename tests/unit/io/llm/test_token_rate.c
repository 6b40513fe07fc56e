/*
 * tests/unit/io/llm/test_token_rate.c - simulates workers that start cold with an endless backlog,
 * and measures their usage against tokens_per_minute.
 */
#include "base/core/array.h"
#include "base/os/clock.h"
#include "fake_time.h"
#include "io/llm/limit.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/param.h>

#include <cmocka.h>

enum { RUN_S = 1800, WINDOW_S = 300, WORKERS_MAX = 4, N_WAITING = 4, BEAT_S = 10 };

struct shape {
	struct call_kind kind;
	int input, output, max_output;
};

static const struct shape email = {{.profile_sha = {1}}, 900, 400, 5000};
static const struct shape document = {{.profile_sha = {2}}, 1600, 1100, 14000};
static const struct shape report = {{.profile_sha = {3}}, 500, 9000, 14000};
static const struct shape critique = {{.profile_sha = {3}, .role = ROLE_CRITIC}, 3000, 100, 4000};

struct scenario {
	const struct shape *shape[2];
	int turn_s; /* the shapes take turns of this length; 0: they are mixed */
	int per_minute, latency_s, n_workers;
	int spread_percent; /* of output and latency, around their means */
};

struct worker {
	struct limit *limit;
	struct buf demand;
};

struct sim_call {
	struct sim_call *next; /* that ends in the same second */
	struct worker *worker;
	const struct shape *shape;
	struct token_claim claim;
	struct usage usage;
};

static struct simulation {
	struct scenario scenario;
	struct arena *a;
	unsigned seed;
	int second;
	struct worker worker[WORKERS_MAX];
	struct sim_call *ending[RUN_S];
	int64_t used[RUN_S + 1]; /* by all calls that began before each second */
} sim;

static slot_fn begin_call;

static void queue_call(struct worker *worker)
{
	const struct scenario *s = &sim.scenario;
	const int turn = s->turn_s ? sim.second / s->turn_s : rand_r(&sim.seed);
	const struct shape *shape = s->shape[turn % 2];
	struct sim_call *call = arena_alloc(sim.a, sizeof(*call));

	*call = (struct sim_call){.worker = worker,
				  .shape = shape,
				  .claim = {.kind = shape->kind,
					    .max_input = shape->input * 12 / 5,
					    .max_output = shape->max_output}};
	limit_wait(worker->limit, NULL, &call->claim, begin_call, call);
}

static void begin_call(void *owner)
{
	struct sim_call *call = owner;
	const int spread = sim.scenario.spread_percent;
	const int percent = 100 - spread + rand_r(&sim.seed) % (2 * spread + 1);
	const int end_s = sim.second + sim.scenario.latency_s * percent / 100;

	call->usage = (struct usage){.in = call->shape->input,
				     .out = call->shape->output * percent / 100};
	sim.used[sim.second + 1] += call->usage.in + call->usage.out;
	if (end_s < RUN_S) {
		call->next = sim.ending[end_s];
		sim.ending[end_s] = call;
	}
	queue_call(call->worker);
}

static void beat(struct worker *worker)
{
	static const struct model model = {.provider = STR("p"), .id = STR("m")};
	struct buf others = BUF(1000);

	buf_clear(&worker->demand);
	limit_report_demand(worker->limit, &model, &worker->demand);
	for (int i = 0; i < sim.scenario.n_workers; i++)
		if (&sim.worker[i] != worker)
			buf_str(&others, buf_view(&sim.worker[i].demand));
	limit_share(worker->limit, &model, buf_view(&others), sim.scenario.n_workers);
	buf_release(&others);
}

static void run_second(void)
{
	struct response response = {.class = RESPONSE_complete, .text = STR("text")};

	sim.used[sim.second + 1] = sim.used[sim.second];
	fake_time_run(clock_mono_ms() + 1000);
	for (struct sim_call *call = sim.ending[sim.second]; call; call = call->next) {
		response.usage = call->usage;
		limit_release(call->worker->limit, &call->claim, &response);
	}
	if (sim.second > BEAT_S && sim.second % BEAT_S) /* the shares have settled */
		return;
	for (int i = 0; i < sim.scenario.n_workers; i++)
		beat(&sim.worker[i]);
}

static void simulate(struct scenario s)
{
	sim = (struct simulation){.scenario = s, .a = arena_new(), .seed = 1};
	for (struct worker *w = sim.worker; w < sim.worker + s.n_workers; w++) {
		w->limit = limit_new(NULL, &(struct rates){.tokens_per_minute = s.per_minute});
		w->demand = (struct buf)BUF(100);
		beat(w);
		for (int i = 0; i < N_WAITING; i++)
			queue_call(w);
	}
	for (; sim.second < RUN_S; sim.second++)
		run_second();
	for (int i = 0; i < s.n_workers; i++) {
		limit_free(sim.worker[i].limit);
		buf_release(&sim.worker[i].demand);
	}
	arena_free(sim.a);
}

static double share_used(int from_s, int n_seconds)
{
	const int64_t used = sim.used[from_s + n_seconds] - sim.used[from_s];

	return (double)used * 60 / n_seconds / sim.scenario.per_minute;
}

static double peak_share(int n_seconds)
{
	double peak = 0;

	for (int from_s = 0; from_s + n_seconds <= RUN_S; from_s++)
		peak = MAX(peak, share_used(from_s, n_seconds));
	return peak;
}

static void check(struct scenario s)
{
	simulate(s);
	const double peak = peak_share(WINDOW_S), steady = share_used(RUN_S / 2, RUN_S / 2);
	const int largest = s.shape[1]->input + s.shape[1]->output;
	/* The bound wins if a worker's share has room for only a few calls. */
	const double least = s.per_minute / s.n_workers < 3 * largest ? 0.5 : 0.85;

	if (peak > 1.1 || steady < least)
		fail_msg(
			"peak %.3f, steady %.3f: %d tokens per minute, %d s, %d workers, spread %d%%",
			peak, steady, s.per_minute, s.latency_s, s.n_workers, s.spread_percent);
}

/* The second shape is the larger one. */
static void check_all(const struct shape *first, const struct shape *second, int turn_s)
{
	static const int rates[] = {30000, 100000, 1000000}, latencies_s[] = {2, 18, 90, 240};

	for (size_t r = 0; r < ARRAY_LEN(rates); r++) {
		for (size_t l = 0; l < ARRAY_LEN(latencies_s); l++) {
			struct scenario s = {.shape = {first, second},
					     .turn_s = turn_s,
					     .per_minute = rates[r],
					     .latency_s = latencies_s[l]};

			for (s.n_workers = 1; s.n_workers <= WORKERS_MAX; s.n_workers *= 4)
				for (s.spread_percent = 0; s.spread_percent <= 40;
				     s.spread_percent += 40)
					check(s);
		}
	}
}

static void short_outputs_keep_the_rate(void **state)
{
	check_all(&document, &document, 0);
}

static void long_outputs_keep_the_rate(void **state)
{
	check_all(&report, &report, 0);
}

static void roles_on_one_model_keep_the_rate(void **state)
{
	check_all(&critique, &report, 0);
	check_all(&critique, &report, 400);
}

static void profiles_on_one_model_keep_the_rate(void **state)
{
	check_all(&email, &report, 400);
}

static void the_rate_is_reached_in_the_second_minute(void **state)
{
	simulate((struct scenario){.shape = {&document, &document},
				   .per_minute = 500000,
				   .latency_s = 10,
				   .n_workers = 1,
				   .spread_percent = 40});
	assert_true(share_used(60, 60) >= 0.95);
}

static void slow_first_calls_cause_no_burst(void **state)
{
	simulate((struct scenario){.shape = {&document, &document},
				   .per_minute = 500000,
				   .latency_s = 120,
				   .n_workers = 1});
	assert_true(peak_share(60) <= 1.3);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(short_outputs_keep_the_rate),
		cmocka_unit_test(long_outputs_keep_the_rate),
		cmocka_unit_test(roles_on_one_model_keep_the_rate),
		cmocka_unit_test(profiles_on_one_model_keep_the_rate),
		cmocka_unit_test(the_rate_is_reached_in_the_second_minute),
		cmocka_unit_test(slow_first_calls_cause_no_burst),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
