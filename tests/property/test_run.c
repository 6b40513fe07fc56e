/*
 * tests/property/test_run.c - tests the state machine of a job with generated sequences of events,
 * and shows that no permit leaks.
 *
 * The runs, gates, rate limits, budgets, circuit breaker and loop are the real ones. Everything
 * around them is simulated (sim_*.h). Each seed selects some kinds of faults and a sequence of
 * events (sim_events.h), and the invariants are checked after each event. Then the faults stop, and
 * all jobs must finish.
 *
 * A failure prints its events and its seed. SEED=n runs only that seed, and SEEDS=n runs n or more.
 */

/* These are included for their private data, which the invariants read. */
#include "worker/admit/lane.c"
#include "worker/admit/prober.c"
#include "worker/admit/spend.c"

#include "worker/run/state.c"

#include "sim_events.h"

#include <setjmp.h>

#include <cmocka.h>

enum {
	SEEDS_MIN = 60,
	SEEDS_MAX = 1000, /* more seeds run until every case has occurred */
	EVENTS = 400,	  /* per seed, before the faults stop */
	ROUNDS_MAX = 300, /* in which all jobs must finish afterward */
};

/* What has occurred under any seed. */
static int n_moves[N_RUN_STATES][N_RUN_STATES];
static bool has_sent_trial;

/* ---- invariants ---- */

/* The sums over all permits, of jobs and of probes. */
struct held {
	int64_t reserved[N_BATCHES + 1], sent[N_BATCHES + 1]; /* by cap, in micro-USD */
	int n_waiting[N_BATCHES + 1];			      /* for money */
	size_t bytes;
	int n_sent;
};

static void add_money(struct held *held, const struct permit *p, int cap_no)
{
	held->n_waiting[cap_no] += p->money.state == RESERVATION_WAITING;
	held->reserved[cap_no] += p->state >= PERMIT_OPEN ? p->money.micro_usd : 0;
	held->sent[cap_no] += p->state == PERMIT_SENT ? p->money.micro_usd : 0;
}

static void add_permit(struct held *held, const struct permit *p)
{
	const int n_waits = (p->timer != NULL) + (p->slot_wait != NULL) +
			    (p->money.state == RESERVATION_WAITING);

	REQUIRE(n_waits == (p->state == PERMIT_WAITING));
	REQUIRE(p->has_slot == (p->state >= PERMIT_OPEN));
	REQUIRE((p->money.state >= RESERVATION_RESERVED) == (p->state >= PERMIT_OPEN));
	REQUIRE(!p->bytes || p->state >= PERMIT_OPEN);
	REQUIRE(n_transfers_of(p) == (p->state == PERMIT_SENT));
	if (p->request->batch.p)
		add_money(held, p, batch_no(p->request->batch));
	add_money(held, p, N_BATCHES);
	held->bytes += p->bytes;
	held->n_sent += p->state == PERMIT_SENT;
}

static struct held held_by_permits(void)
{
	struct held held = {0};
	const struct probing *probing;
	const struct run *r;

	LIST_FOREACH(r, &worker.runs->all, link)
		add_permit(&held, &r->permit);
	LIST_FOREACH(probing, &worker.runs->prober->all, link)
		add_permit(&held, &probing->permit);
	return held;
}

static void check_slots(const struct limit *limit)
{
	const struct probing *probing;
	const struct run *r;
	int n_held = 0;

	LIST_FOREACH(r, &worker.runs->all, link)
		n_held += r->permit.has_slot && r->permit.service->limit == limit;
	LIST_FOREACH(probing, &worker.runs->prober->all, link)
		n_held += probing->permit.has_slot && probing->permit.service->limit == limit;
	REQUIRE(limit_n_acquired(limit) == n_held);
}

static void check_money(const struct held *held)
{
	const struct budget_grant *grant;

	LIST_FOREACH(grant, &worker.spend->grants, link) {
		REQUIRE(grant->reserved == held->reserved[batch_no(grant->batch)]);
		REQUIRE(grant->sent == held->sent[batch_no(grant->batch)]);
		REQUIRE(grant->n_waiting == held->n_waiting[batch_no(grant->batch)]);
	}
}

static void check_lanes(const struct batch *batch)
{
	const struct lane *lane;
	const struct run *r;
	int n_calls = 0;

	REQUIRE(batch->state != BATCH_RUNNING || !LIST_EMPTY(&batch->lanes));
	LIST_FOREACH(lane, &batch->lanes, link) {
		int n_jobs = 0;

		LIST_FOREACH(r, &worker.runs->all, link) {
			n_jobs += r->request.lane == lane;
			n_calls += r->request.lane == lane && r->permit.has_slot;
		}
		REQUIRE(lane->n_jobs == n_jobs && n_jobs > 0);
	}
	REQUIRE(batch->load.n_calls == n_calls);
}

/* A job waits for exactly what its state says. */
static void check_job(const struct run *r)
{
	const enum wait wait = states[r->state].waits_for;
	const bool stores_step =
		r->state == RUN_STORING_STEP || (r->state == RUN_STORING_JOB && r->has_first_step);
	const bool stores_intent =
		r->state == RUN_STORING_INTENT || (stores_step && r->rows.step.intents);
	const struct run *due;
	int n_turns = 0;

	TAILQ_FOREACH(due, &worker.runs->due, due)
		n_turns += due == r;
	REQUIRE(wait != FOR_NOTHING);
	REQUIRE(n_turns == (wait == FOR_TURN));
	REQUIRE(n_writes_of(r) == (wait == FOR_COMMIT));
	REQUIRE((r->backoff && r->backoff->due_mono_ms) == (wait == FOR_TIMER));
	REQUIRE((r->permit.state == PERMIT_WAITING) == (wait == FOR_GATE));
	REQUIRE((r->permit.state == PERMIT_OPEN) == stores_intent);
	REQUIRE((r->permit.state == PERMIT_SENT) == (wait == FOR_REPLY));
}

static void check_invariants(void)
{
	const struct services *services = worker.runs->gates.services;
	const struct held held = held_by_permits();
	size_t bytes = worker.other_bytes + held.bytes;
	int n_runs = 0, n_admitted = 0, n_busy = 0;
	const struct batch *batch;
	const struct run *r;

	LIST_FOREACH(r, &worker.runs->all, link) {
		check_job(r);
		bytes += r->bytes;
		n_runs++;
		n_admitted += r->request.lane && r->request.is_admitted;
		n_busy += run_state_is_busy(r->state);
	}
	REQUIRE(runs_bytes(worker.runs) == bytes);
	REQUIRE(runs_count(worker.runs) == n_runs);
	REQUIRE(runs_admitted(worker.runs) == n_admitted);
	REQUIRE(runs_busy(worker.runs) == n_busy);
	REQUIRE(provider.n_transfers == held.n_sent);
	for (int i = 0; i < settings.n_model; i++)
		check_slots(services->model[i].limit);
	check_slots(services->tools.limit);
	check_money(&held);
	LIST_FOREACH(batch, &worker.runs->lanes->batches, link)
		check_lanes(batch);
}

/* The database has granted the worst case of all requests in flight. */
static void check_grant(const struct held *held, int cap_no)
{
	const struct grant_row *grant = &db.cap[cap_no].grant;

	REQUIRE(grant->worker_id == connection.worker_id);
	REQUIRE(grant->spent + held->sent[cap_no] <= grant->granted);
}

static void check_request(const struct permit *p)
{
	const struct request *request = p->request;
	const struct held held = held_by_permits();

	REQUIRE(!worker.lacks_lease && !worker.is_stopping && !db.is_down);
	if (request->call->role != ROLE_TOOL) {
		REQUIRE(p->money.micro_usd > 0);
		check_grant(&held, batch_no(request->batch));
		check_grant(&held, N_BATCHES);
	}
	if (!request->lane) {
		note("  a probe is sent");
		return;
	}
	const struct run *r = p->owner;
	struct sim_job *job = held_job(r->job_no);

	REQUIRE(job->has_intent && !n_writes_of(r));
	REQUIRE(job->batch_state == NO_CALL || job->batch_state == CALL_HAS_ENDED);
	job->has_intent = false;
	if (request->call->role != ROLE_TOOL)
		require_last_request(job, buf_view(&r->body));
	has_sent_trial |= request->health.is_trial;
	REQUIRE(world.batch[batch_no(job->row.batch)] == BATCH_RUNNING);
	REQUIRE(job->row.not_after_ms == ROW_NULL || clock_unix_ms() < job->row.not_after_ms);
}

static void check_exit(void)
{
	check_money(&(struct held){0});
	REQUIRE(TAILQ_EMPTY(&worker.spend->waiting));
}

/* ---- the moves of jobs, which the log reports ---- */

void log_write(enum log_level level, const char *event, const struct log_field *field, size_t n)
{
	if (strcmp(event, "job_moved") != 0)
		return;
	note("  job %lld: %s -> %s", (long long)field[0].number, field[1].text.p, field[2].text.p);
	n_moves[str_among(field[1].text, state_names)][str_among(field[2].text, state_names)]++;
}

/* ---- one seed ---- */

static void run_with_faults(void)
{
	const enum run_state fatal_state = draw(N_RUN_STATES);
	int weight[COUNT(events)], sum = 0;

	for (int i = 0; i < COUNT(events); i++) {
		weight[i] = events[i].weight * (events[i].is_fault ? draw(2) * (1 + draw(2)) : 1);
		sum += weight[i];
	}
	for (int n_events = 0; n_events < EVENTS;) {
		int i = 0;

		for (int left = draw(sum); left >= weight[i]; i++)
			left -= weight[i];
		if (!events[i].happen())
			continue;
		n_events++;
		check_invariants();
		/* Otherwise the worker would hardly ever exit during a rare and brief state. */
		if (worker.runs->n_in_state[fatal_state] && chance(30))
			replace_worker();
	}
}

/* Only a job that needs another worker's model may stay parked. */
static bool is_finished(void)
{
	for (int i = 0; i < world.n_messages; i++)
		if (world.message[i].state != SETTLED)
			return false;
	for (int i = 0; i < db.n_jobs; i++)
		if (!db.job[i]->has_ended &&
		    !(db.job[i]->is_parked && str_is(db.job[i]->parking.reason, "settings")))
			return false;
	return !runs_count(worker.runs) && LIST_EMPTY(&worker.runs->prober->all);
}

/* Lets time pass, and then lets the worker make progress without new faults. */
static void run_round(int64_t wait_ms)
{
	static bool (*const progress[])(void) = {deliver_message,   resume_job,	 take_turn,
						 advance_commit,    end_request, fire_due_timer,
						 collect_batch_call};

	process.mono_ms += wait_ms;
	sweep();
	for (int i = 0; i < 8 * COUNT(progress); i++)
		if (progress[i % COUNT(progress)]())
			check_invariants();
}

static void stop_faults(void)
{
	note("the faults stop");
	recover();
	world.outage = NULL;
	for (int i = 0; i <= N_BATCHES; i++) {
		db.cap[i].limit = 0;
		if (world.batch[i] == BATCH_PAUSED)
			world.batch[i] = BATCH_RUNNING;
	}
	announce_batches();
	if (worker.is_stopping || runs_services(worker.runs)->model->missing_key)
		replace_worker();
}

/* Random events would hardly ever fail enough jobs of a batch to open the circuit breaker. */
static void fail_many_jobs(void)
{
	static const struct failure server_error = {"500", SENT_WHOLE, 500, ""};

	world.outage = &server_error;
	world.outage_spares_probes = true;
	while (world.n_messages < MESSAGES_MAX * 3 / 4)
		produce(case_patch(process.arena, new_job(), STR_OF("{\"batch\":\"a\"}")));
	for (int round = 0; round < 10; round++)
		run_round(100);
}

static void simulate(uint64_t seed)
{
	process_begin(seed);
	world = (struct world){0};
	db = (struct database){.versions = versions};
	provider = (struct provider_sim){0};
	worker_begin();
	if (seed % 10 == 0) /* until the worker is replaced */
		runs_services(worker.runs)->model->missing_key = "API_KEY";
	if (chance(15))
		fail_many_jobs();
	run_with_faults();
	stop_faults();
	for (int round = 0; !is_finished(); round++) {
		REQUIRE(round < ROUNDS_MAX);
		run_round(10 * round * round);
	}

	/* With no job or probe left, the invariants say that no slot or money is held. */
	runs_set_batches(worker.runs, NULL, 0);
	check_invariants();
	REQUIRE(runs_bytes(worker.runs) == 0 && LIST_EMPTY(&worker.runs->lanes->batches));
	worker_end();
	process_end();
}

/* ---- tests ---- */

/* Describes a move or another case that has not occurred. Returns NULL if all
 * have. A move that cannot occur does not belong in the table. */
static const char *missing_case(void)
{
	static char move[100];

	for (int from = 0; from < RUN_GONE; from++) {
		for (int to = 0; to < N_RUN_STATES; to++) {
			/* No topic is mapped here; see e2e/input/test_mapped_topics.py. */
			if (from == RUN_OPENING_BATCH || to == RUN_OPENING_BATCH ||
			    from == RUN_FOLLOWING || to == RUN_FOLLOWING)
				continue;
			/* No file changes here; see e2e/profiles/test_profile_versions.py. */
			if (from == RUN_LOADING_PROFILE || to == RUN_LOADING_PROFILE)
				continue;
			/* No message has a header here; see e2e/worker/test_resend.py. */
			if (from == RUN_RESENDING || to == RUN_RESENDING)
				continue;
			/* No job passes in its first step here; see e2e/input/test_row_races.py. */
			if (from == RUN_STORING_JOB && to == RUN_ENDING)
				continue;
			if (n_moves[from][to] || !(to == RUN_GONE || states[from].next & 1u << to))
				continue;
			snprintf(move, sizeof(move), "%s -> %s", state_names[from],
				 state_names[to]);
			return move;
		}
	}
	for (int class = 0; class < N_RESPONSE_CLASSES; class++)
		if (!was_class_stored[class])
			return response_class_names[class];
	for (int reason = 0; reason < N_PARK_REASONS; reason++)
		if (!was_parked_for[reason])
			return park_reason_names[reason];
	if (!has_left_budget_queue)
		return "an exit while a request waits for budget";
	return has_sent_trial ? NULL : "a trial of a model that keeps failing";
}

static void every_move_is_taken_and_no_permit_leaks(void **state)
{
	const char *only = getenv("SEED"), *n_seeds = getenv("SEEDS");
	const int n_min = n_seeds ? atoi(n_seeds) : SEEDS_MIN;
	int seed = 0;

	if (only) {
		simulate(strtoull(only, NULL, 10));
		return;
	}
	while (seed < n_min || (missing_case() && seed < SEEDS_MAX))
		simulate(++seed);
	if (missing_case())
		fail_msg("none of %d seeds led to %s", seed, missing_case());
	print_message("%d seeds\n", seed);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_move_is_taken_and_no_permit_leaks),
	};
	struct arena *a = arena_new();

	load_configuration(a);
	const int n_failed = cmocka_run_group_tests(tests, NULL, NULL);
	profiles_free(profiles);
	arena_free(a);
	return n_failed;
}
