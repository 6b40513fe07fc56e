/*
 * tests/property/test_run.c - tests the state machine of a job with generated sequences of events,
 * and shows that no permit leaks.
 *
 * The runs, gates, rate limits, budgets, circuit breaker and loop are the real ones. The clock, the
 * database and the providers are simulated (sim_*.h). Each seed selects some kinds of faults and a
 * sequence of events, and the invariants are checked after each event. Then the faults stop, and
 * all jobs must finish.
 *
 * A failure prints its events and its seed. SEED=n runs only that seed, and SEEDS=n runs n or more.
 */

/* These are included for their private data, which the invariants read. */
#include "worker/admit/lane.c"
#include "worker/admit/prober.c"
#include "worker/spend.c"

#include "worker/run/state.c"

#include "base/timestamp.h"
#include "sim_database.h"
#include "sim_provider.h"

#include <setjmp.h>

#include <cmocka.h>

enum {
	SEEDS_MIN = 60,
	SEEDS_MAX = 1000, /* more seeds run until every case has occurred */
	EVENTS = 400,	  /* per seed, before the faults stop */
	MESSAGES_MAX = 32,
	ROUNDS_MAX = 300,	/* in which all jobs must finish afterward */
	CALL_MICRO_USD = 25000, /* roughly the worst case of a call */
};

static struct settings settings;
static struct profiles *profiles;
/* What a job can pin: a version in the files, one that is only in the database, and one with a
 * model that the worker lacks. */
static const struct profile *versions[4];

struct delivery {
	struct record record;
	enum { UNREAD, READ, SETTLED } state;
};

/* Everything around the worker. */
static struct world {
	struct delivery message[MESSAGES_MAX];
	int n_messages;
	int64_t n_numbers;
	enum batch_state batch[N_BATCHES + 1]; /* the last is for jobs without a batch */
	const struct failure *outage;	       /* NULL: there is none */
	bool outage_spares_probes;
} world;

static struct worker_sim {
	struct runs *runs;
	struct spend *spend;
	bool lacks_lease, is_stopping, is_full;
	size_t other_bytes; /* memory pressure */
} worker;

/* What has occurred under any seed. */
static int n_moves[N_RUN_STATES][N_RUN_STATES];
static bool has_left_budget_queue, has_sent_trial;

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
	const bool stores_intent = r->state == RUN_STORING_INTENT ||
				   ((r->state == RUN_STORING_JOB || r->state == RUN_STORING_STEP) &&
				    r->rows.step.intents);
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
	struct stored_job *job = held_job(r->job_no);

	REQUIRE(job->has_intent && !n_writes_of(r));
	REQUIRE(job->batch_state == NO_CALL || job->batch_state == CALL_HAS_ENDED);
	job->has_intent = false;
	has_sent_trial |= request->health.is_trial;
	REQUIRE(world.batch[batch_no(job->row.batch)] == BATCH_RUNNING);
	REQUIRE(job->row.not_after_ms == ROW_NULL || clock_unix_ms() < job->row.not_after_ms);
}

/* ---- the moves of jobs, which the log reports ---- */

void log_write(enum log_level level, const char *event, const struct log_field *field, size_t n)
{
	if (strcmp(event, "job_moved") != 0)
		return;
	note("  job %lld: %s -> %s", (long long)field[0].number, field[1].text.p, field[2].text.p);
	n_moves[str_among(field[1].text, state_names)][str_among(field[2].text, state_names)]++;
}

/* ---- the worker ---- */

static struct capacity capacity(void *owner)
{
	return (struct capacity){.n_free = worker.is_full ? 0 : 1};
}

static int64_t number(void *owner)
{
	return ++world.n_numbers;
}

static bool may_act(void *owner)
{
	return !worker.lacks_lease;
}

/* Work takes time, so a turn may end while jobs are still due. */
static void processing(void *owner, const struct record *message, int64_t job_no)
{
	process.mono_ms += chance(30);
}

static void settled(void *owner, const struct record *message, enum settled how)
{
	REQUIRE(world.message[message->offset].state == READ);
	world.message[message->offset].state = SETTLED;
}

static void bad_message(void *owner, const struct bad_message *bad)
{
	note("  dead letter: %.*s", STR_ARG(bad->detail));
	settled(owner, bad->message, SETTLED_DEAD);
}

static void ended(void *owner, const struct step_rows *last)
{
	REQUIRE(stored_job(last->step.job_no)->has_ended);
}

static void announce_batches(void)
{
	struct watched_batch watched[N_BATCHES];
	int n = 0;

	for (int i = 0; i < N_BATCHES; i++)
		if (world.batch[i] != BATCH_RUNNING)
			watched[n++] = (struct watched_batch){.name = str_c(batch_names[i]),
							      .state = world.batch[i]};
	runs_set_batches(worker.runs, watched, n);
}

static void worker_begin(void)
{
	static const struct run_hooks hooks = {.capacity = capacity,
					       .number = number,
					       .may_act = may_act,
					       .processing = processing,
					       .settled = settled,
					       .ended = ended,
					       .bad_message = bad_message};
	struct err err;

	connection = (struct connection){.worker_id = number(NULL)};
	worker = (struct worker_sim){.spend = spend_new(NULL, NULL, NULL)};
	const struct runs_config config = {.settings = &settings,
					   .profiles = profiles,
					   .spend = worker.spend,
					   .cluster = "simulated",
					   .hooks = &hooks};
	if (runs_new(&config, &worker.runs, &err) != ST_OK)
		BUG("%s", err.text);
	announce_batches();
}

/* LeakSanitizer finds whatever else is left. */
static void worker_end(void)
{
	has_left_budget_queue |= worker.spend->day->n_waiting > 0;
	runs_free(worker.runs);
	check_money(&(struct held){0});
	REQUIRE(TAILQ_EMPTY(&worker.spend->waiting));
	spend_free(worker.spend);
	REQUIRE(!provider.n_transfers && !process.turn && TAILQ_EMPTY(&process.timers));
	for (int i = 0; i < world.n_messages; i++)
		if (world.message[i].state == READ)
			world.message[i].state = UNREAD;
}

/* ---- messages ---- */

static void put_profile(struct json_out *o)
{
	static const char *const names[] = {"plain", "plain", "plain", "tool", "tool", "flex"};
	static const uint8_t unknown[SHA_BYTES];
	const bool is_pinned = chance(50);

	json_put_str(o, "profile", str_c(is_pinned ? "plain" : chance(5) ? "lost" : PICK(names)));
	if (!is_pinned)
		return;
	const struct profile *version = versions[chance(80) ? draw(2) : draw(COUNT(versions))];
	json_put_str(o, "profile_version",
		     arena_hex(process.arena, version ? version->sha : unknown, SHA_BYTES));
}

static struct str new_job(void)
{
	struct buf text = BUF(CASE_BYTES_MAX), deadline = BUF(CASE_BYTES_MAX);
	struct json_out o = {.buf = &text};

	json_open(&o, NULL, '{');
	json_put_str(&o, "id", arena_printf(process.arena, "job-%d", world.n_messages));
	put_profile(&o);
	if (chance(80))
		json_put_str(&o, "batch", str_c(PICK(batch_names)));
	if (chance(50))
		json_put_str(&o, "tenant", str_c(chance(50) ? "x" : "y"));
	if (chance(25))
		json_put_raw(&o, "batch_api", STR_OF("true"));
	if (chance(15))
		json_put_str(&o, "draft", STR_OF("Thank you for writing."));
	if (chance(8)) /* too few for any call */
		json_put_raw(&o, "limits", STR_OF("{\"max_total_tokens\":100}"));
	if (chance(20)) {
		timestamp_write(&deadline, clock_unix_ms() + draw(20000));
		json_put_str(&o, "not_after", arena_take(process.arena, &deadline));
	}
	json_close(&o, '}');
	return arena_take(process.arena, &text);
}

/* An earlier message again: as it was, with other content, or in another batch. */
static struct str repeated_job(void)
{
	static const char *const changes[] = {"{}", "{\"task\":\"Apologize.\"}",
					      "{\"batch\":\"a\"}"};
	const struct str earlier = world.message[draw(world.n_messages)].record.value;

	return case_patch(process.arena, earlier, str_c(PICK(changes)));
}

static void produce(struct str value)
{
	const struct record record = {.topic =
					      str_c(settings.job_topic[draw(settings.n_job_topic)]),
				      .offset = world.n_messages,
				      .value = value};

	world.message[world.n_messages++].record = record;
}

/* ---- events; each returns false if it cannot happen now ---- */

static bool deliver_message(void)
{
	struct delivery *m = world.message, *end = m + world.n_messages;

	while (m < end && m->state != UNREAD)
		m++;
	if (m == end || worker.is_stopping || runs_wait_for_profile(worker.runs))
		return false;
	note("a message arrives: %.*s", STR_ARG(m->record.value));
	m->state = READ;
	runs_message(worker.runs, &m->record, chance(2) ? CRASHES_MAX : 0);
	return true;
}

static bool submit_job(void)
{
	if (world.n_messages >= MESSAGES_MAX / 2) /* the others are for resubmit_job() */
		return false;
	if (chance(4))
		produce(STR_OF("{\"id\":[]}"));
	else
		produce(world.n_messages && chance(20) ? repeated_job() : new_job());
	return true;
}

/* `submit` sends a canceled job again, in a batch that may be another. */
static bool resubmit_job(void)
{
	const struct stored_job *job = db.n_jobs ? db.job[draw(db.n_jobs)] : NULL;
	struct arena *a = process.arena;

	if (!job || !job->was_canceled || world.n_messages == MESSAGES_MAX)
		return false;
	produce(case_patch(
		a, job->row.payload,
		arena_printf(a,
			     "{\"batch\":\"%s\",\"profile\":\"plain\",\"profile_version\":\"%s\"}",
			     PICK(batch_names), arena_hex(a, versions[0]->sha, SHA_BYTES).p)));
	return true;
}

static bool is_blocked(const struct park_row *parking)
{
	struct park_keys keys = {.arena = arena_new()};
	bool is_listed = false;

	runs_blocked_keys(worker.runs, &keys);
	for (int i = 0; i < keys.n; i++) {
		const struct park_row *key = keys.row[i];

		is_listed |= str_eq(key->reason, parking->reason) &&
			     str_eq(key->batch, parking->batch) &&
			     str_eq(key->name, parking->name) && key->variant == parking->variant;
	}
	free(keys.row);
	arena_free(keys.arena);
	return is_listed;
}

static bool is_free(const struct stored_job *job)
{
	return !job->has_ended && !runs_has(worker.runs, job->row.job_no) && !worker.is_stopping;
}

static bool is_due(const struct stored_job *job)
{
	return !job->is_parked ||
	       (job->parking.until_ms <= clock_unix_ms() && !is_blocked(&job->parking) &&
		world.batch[batch_no(job->row.batch)] != BATCH_PAUSED);
}

static bool resume_job(void)
{
	const int first = db.n_jobs ? draw(db.n_jobs) : 0;

	for (int i = 0; i < db.n_jobs; i++) {
		struct stored_job *job = db.job[(first + i) % db.n_jobs];

		if (is_free(job) && is_due(job)) {
			note("job %lld is taken over", (long long)job->row.job_no);
			runs_orphan(worker.runs, take_over(job));
			return true;
		}
	}
	return false;
}

/* A job comes back whatever it waits for, and perhaps with a reason to end. */
static bool resume_odd_job(void)
{
	struct stored_job *job = db.n_jobs ? db.job[draw(db.n_jobs)] : NULL;

	if (!job || !is_free(job))
		return false;
	struct orphan_job *o = take_over(job);

	o->n_crash = chance(15) ? CRASHES_MAX : 0;
	o->is_replaced = chance(15);
	if (chance(15)) {
		job->is_corrupt = true;
		job->step[draw(job->n_step)].action = STR_OF("call critic 99");
	}
	note("job %lld is taken over: crashes %d, replaced %d, corrupt %d",
	     (long long)job->row.job_no, o->n_crash, o->is_replaced, job->is_corrupt);
	runs_orphan(worker.runs, o);
	return true;
}

static bool take_turn(void)
{
	if (TAILQ_EMPTY(&worker.runs->due))
		return false;
	note("the event loop turns");
	process.turn(process.turn_owner);
	return true;
}

static bool advance_commit(void)
{
	if (db.is_down)
		return false;
	if (!connection.is_committing)
		return commit_send();
	commit_apply();
	commit_acknowledge();
	return true;
}

static bool retry_commit(void)
{
	return connection.is_committing && commit_send();
}

static bool reject_write(void)
{
	if (!connection.n_sent)
		return false;
	commit_reject();
	return true;
}

static bool end_request(void)
{
	return reply(world.outage, world.outage_spares_probes ? NULL : world.outage);
}

static bool fail_request(void)
{
	const struct failure *failure = &PICK(failures);

	return reply(failure, failure);
}

/* A collector takes a job's batch call, or stores its result. */
static bool advance_batch_call(const struct failure *failure)
{
	struct stored_job *job = db.n_jobs ? db.job[draw(db.n_jobs)] : NULL;

	if (!job || (job->batch_state != CALL_WAITS && job->batch_state != CALL_IS_SENT))
		return false;
	struct batch_call *call = &job->batch_call;

	note("the batch call of job %lld advances", (long long)job->row.job_no);
	if (++job->batch_state == CALL_IS_SENT)
		return true;
	call->result = STR_OF("response");
	if (failure && failure->sent == SENT_WHOLE)
		call->http =
			(struct http_response){failure->status, STR_OF(""), STR_OF("{}"), true};
	else if (failure)
		call->result = str_c(failure->sent == SENT_MAYBE ? "lost" : "not_run");
	wake_for_batch_call(job);
	return true;
}

static bool collect_batch_call(void)
{
	return advance_batch_call(NULL);
}

static bool fail_batch_call(void)
{
	return advance_batch_call(&PICK(failures));
}

static bool wait_for_timer(void)
{
	return fire_timer(1000);
}

static bool fire_due_timer(void)
{
	return fire_timer(0);
}

static bool pass_time(void)
{
	static const int spans_ms[] = {500, 2000, 10000, 100000};

	note("time passes");
	process.mono_ms += draw(PICK(spans_ms));
	return true;
}

static bool sweep(void)
{
	note("the worker sweeps");
	runs_sweep(worker.runs);
	return true;
}

static bool change_batch(void)
{
	const int no = draw(N_BATCHES);
	enum batch_state *state = &world.batch[no];

	if (*state == BATCH_CANCELED)
		return false;
	*state = chance(25)		  ? BATCH_CANCELED
		 : *state == BATCH_PAUSED ? BATCH_RUNNING
					  : BATCH_PAUSED;
	note("batch %s is %s", batch_names[no],
	     (const char *[]){"resumed", "paused", "canceled"}[*state]);
	announce_batches();
	return true;
}

/* An operator changes a cap, and other workers reserve some of it. */
static bool change_cap(void)
{
	const int no = draw(COUNT(db.cap));
	struct cap *cap = &db.cap[no];

	cap->limit = cap->other_spent + cap->grant.spent + 1 + draw(4 * CALL_MICRO_USD);
	cap->other_reserved = chance(70) ? draw(5 * CALL_MICRO_USD) : 0;
	if (chance(25))
		cap->limit = 0;
	note("the cap of %s is %lld, and others reserve %lld",
	     no < N_BATCHES ? batch_names[no] : "the day", (long long)cap->limit,
	     (long long)cap->other_reserved);
	return true;
}

static void set_other_bytes(size_t bytes)
{
	worker.runs->gates.bytes += bytes - worker.other_bytes;
	worker.other_bytes = bytes;
}

static bool fill_memory(void)
{
	worker.is_full = true;
	set_other_bytes(chance(50) ? 2 * (size_t)BYTES_IN_MEMORY : 0);
	note("memory is full, with %zu other bytes", worker.other_bytes);
	return true;
}

static bool lose_lease(void)
{
	note("the lease is in doubt");
	worker.lacks_lease = true;
	return true;
}

static bool lose_database(void)
{
	note("the database is down");
	db.is_down = true;
	return true;
}

/* Ends the three faults before it, and the renewal of a key. */
static bool recover(void)
{
	if (!worker.is_full && !worker.lacks_lease && !db.is_down && !provider.is_renewing_key)
		return false;
	note("memory, lease, database and key are back");
	set_other_bytes(0);
	worker.is_full = worker.lacks_lease = db.is_down = provider.is_renewing_key = false;
	return true;
}

static bool toggle_outage(void)
{
	world.outage = world.outage ? NULL : &PICK(failures);
	world.outage_spares_probes = chance(50);
	note("%s will get %s", world.outage_spares_probes ? "jobs" : "jobs and probes",
	     world.outage ? world.outage->name : "answers");
	return true;
}

static bool stop_worker(void)
{
	note("the worker drains");
	worker.is_stopping = true;
	runs_stop(worker.runs);
	return true;
}

static bool replace_worker(void)
{
	if (connection.is_committing && chance(50))
		commit_apply(); /* the worker never learns of it */
	note("the worker exits, and another starts");
	worker_end();
	worker_begin();
	return true;
}

static bool end_drain(void)
{
	return worker.is_stopping && !runs_busy(worker.runs) && replace_worker();
}

/* clang-format off */
static const struct event {
	bool (*happen)(void);
	int weight;
	bool is_fault; /* a seed has only some of the faults, so that each can pile up */
} events[] = {
	{submit_job, 12, false},
	{resubmit_job, 20, false},
	{deliver_message, 30, false},
	{resume_job, 20, false},
	{take_turn, 100, false},
	{advance_commit, 100, false},
	{end_request, 30, false},
	{collect_batch_call, 60, false},
	{wait_for_timer, 25, false},
	{fire_due_timer, 100, false},
	{sweep, 5, false},
	{recover, 12, false},
	{end_drain, 20, false},
	{fail_request, 40, true},
	{fail_batch_call, 60, true},
	{toggle_outage, 3, true},
	{resume_odd_job, 5, true},
	{retry_commit, 5, true},
	{reject_write, 4, true},
	{pass_time, 5, true},
	{change_batch, 4, true},
	{change_cap, 5, true},
	{fill_memory, 2, true},
	{lose_lease, 3, true},
	{lose_database, 2, true},
	{stop_worker, 1, true},
	{replace_worker, 2, true},
};
/* clang-format on */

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
	if (worker.is_stopping)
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
			/* No topic is mapped here; see e2e/test_mapped_topics.py. */
			if (from == RUN_OPENING_BATCH || to == RUN_OPENING_BATCH)
				continue;
			if (n_moves[from][to] || !(to == RUN_GONE || states[from].next & 1u << to))
				continue;
			snprintf(move, sizeof(move), "%s -> %s", state_names[from],
				 state_names[to]);
			return move;
		}
	}
	for (int class = 0; class < N_RESPONSE_CLASSES; class ++)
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

static void load_configuration(struct arena *a)
{
	struct diagnostics errors = {.report = NULL};

	unsetenv("TEST_SPEEDUP");
	setenv("TEST_KEY", "key", true);
	if (!settings_read(a, "tests/data/run/draftmill.yaml", NULL, 0, &settings, &errors) ||
	    !(profiles = profiles_open(&settings, NULL, &errors)))
		case_die("%s", errors.first.text);
	settings.modified_ms = 0; /* older than any stored version */

	versions[0] = profiles_named(profiles, STR_OF("plain"), NULL);
	versions[1] =
		case_profile(a, case_patch(a, versions[0]->json, STR_OF("{\"pass_score\":70}")));
	versions[2] =
		case_profile(a, case_patch(a, versions[0]->json,
					   STR_OF("{\"models\":{\"critic\":{\"name\":\"new\"}}}")));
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
