/*
 * tests/property/sim_events.h - everything that can happen to a simulated worker, and how often.
 *
 * Each event is a function that returns false if the event cannot happen now. To add one, list it
 * in the table at the end.
 */
#ifndef TESTS_PROPERTY_SIM_EVENTS_H
#define TESTS_PROPERTY_SIM_EVENTS_H

#include "sim_worker.h"

enum { CALL_MICRO_USD = 25000 }; /* roughly the worst case of a call */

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
	if (world.n_messages >= MESSAGES_MAX / 2)
		return false;
	if (chance(4))
		produce(STR_OF("{\"id\":[]}"));
	else
		produce(world.n_messages && chance(20) ? repeated_job() : new_job());
	return true;
}

/* `submit` replaces a job, which learns of that only when it passes. */
static bool replace_job(void)
{
	struct sim_job *job = db.n_jobs ? db.job[draw(db.n_jobs)] : NULL;

	if (!job || job->has_ended || job->is_blocked)
		return false;
	job->is_blocked = true;
	return true;
}

static bool is_blocked(const struct park_row *parking)
{
	struct park_keys keys = {.arena = arena_new()};
	bool is_listed = false;

	runs_blocked_keys(worker.runs, &keys);
	for (int i = 0; i < keys.n; i++) {
		const struct park_row *key = &keys.row[i];

		is_listed |= str_eq(key->reason, parking->reason) &&
			     str_eq(key->batch, parking->batch) &&
			     str_eq(key->name, parking->name) && key->variant == parking->variant;
	}
	free(keys.row);
	arena_free(keys.arena);
	return is_listed;
}

static bool is_free(const struct sim_job *job)
{
	return !job->has_ended && !runs_has(worker.runs, job->row.job_no) && !worker.is_stopping;
}

static bool is_due(const struct sim_job *job)
{
	return !job->is_parked ||
	       (job->parking.until_ms <= clock_unix_ms() && !is_blocked(&job->parking) &&
		world.batch[batch_no(job->row.batch)] != BATCH_PAUSED);
}

static bool resume_job(void)
{
	const int first = db.n_jobs ? draw(db.n_jobs) : 0;

	for (int i = 0; i < db.n_jobs; i++) {
		struct sim_job *job = db.job[(first + i) % db.n_jobs];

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
	struct sim_job *job = db.n_jobs ? db.job[draw(db.n_jobs)] : NULL;

	if (!job || !is_free(job))
		return false;
	struct orphan_job *o = take_over(job);

	o->n_crash = chance(15) ? CRASHES_MAX : 0;
	o->is_replaced = chance(15);
	if (job->n_step && chance(15)) {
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
	struct sim_job *job = db.n_jobs ? db.job[draw(db.n_jobs)] : NULL;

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
	{replace_job, 2, false},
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

#endif
