/* tests/unit/coordinator_fixture.c - the shared setup for the coordinator tests. */
#include "coordinator_fixture.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <time.h>

#include <cmocka.h>

#include "base/os/clock.h"
#include "database.h"
#include "io/db/coordinator/state.h"
#include "patience.h"

enum { POLL_MS = 5, TICK_MS = 50, LINGER_MS = 4 * TICK_MS };

/* ---- replaces base/os/clock.c ---- */

static int64_t now_mono_ms = LEASE_MS;

int64_t clock_mono_ms(void)
{
	return now_mono_ms;
}

int64_t clock_unix_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

/* ---- workers ---- */

static void on_ready(void *owner, int64_t worker_id)
{
	struct worker *k = owner;
	k->n_ready++;
	k->worker_id = worker_id;
}

static void on_fenced(void *owner, const char *why)
{
	struct worker *k = owner;
	k->n_fenced++;
	assert_true(strlen(why) > 0);
}

static void on_job(void *owner, struct orphan_job *job)
{
	struct worker *k = owner;
	assert_true(k->n_job < TAKEN);
	k->job_no[k->n_job++] = job->job->job_no;
	k->n_crash = job->n_crash;
	k->n_step = job->n_step;
	if (k->check_job)
		k->check_job(job);
	orphan_free(job);
}

static void on_event(void *owner, const struct orphan_event *event)
{
	struct worker *k = owner;
	k->n_event++;
	if (k->check_event)
		k->check_event(event);
}

void on_done(void *owner)
{
	struct worker *k = owner;
	k->n_done++;
}

static void on_poll(void *owner)
{
	struct fixture *w = owner;
	if (w->until(w) || clock_unix_ms() > w->give_up_unix_ms)
		reactor_stop(w->reactor);
}

/* The loop finishes its iteration after a stop, and that can make the condition false again. */
static bool run(struct fixture *w, bool (*until)(struct fixture *), int64_t limit_ms)
{
	w->until = until;
	w->give_up_unix_ms = clock_unix_ms() + limit_ms;
	do {
		reactor_run(w->reactor);
		if (until(w))
			return true;
	} while (clock_unix_ms() <= w->give_up_unix_ms);
	return false;
}

bool happens(struct fixture *w, bool (*what)(struct fixture *))
{
	return run(w, what, PATIENCE_MS);
}

static bool never(struct fixture *w)
{
	return false;
}

void linger(struct fixture *w)
{
	run(w, never, LINGER_MS);
}

void skip_time(int64_t ms)
{
	now_mono_ms += ms;
}

static bool has_whole_lease(struct fixture *w)
{
	return coordinator_lease_until_mono_ms(w->worker[0].coordinator) == now_mono_ms + LEASE_MS;
}

bool pass_time(struct fixture *w, int64_t ms)
{
	for (; ms > 0; ms -= LEASE_MS / 3) {
		skip_time(MIN(ms, LEASE_MS / 3));
		if (!happens(w, has_whole_lease))
			return false;
	}
	return true;
}

void leave_without_limit(struct worker *k)
{
	timer_stop(k->coordinator->leave_limit);
}

bool first_is_idle(struct fixture *w)
{
	return STAILQ_EMPTY(&w->worker[0].coordinator->control.queue);
}

bool both_ready(struct fixture *w)
{
	return w->worker[0].n_ready && w->worker[1].n_ready;
}

bool first_ready(struct fixture *w)
{
	return w->worker[0].n_ready;
}

bool first_has_job(struct fixture *w)
{
	return w->worker[0].n_job > 0;
}

bool is_done(struct fixture *w)
{
	return w->worker[0].n_done >= w->n;
}

void open_worker(struct fixture *w, int i, const char *conninfo)
{
	static const struct coordinator_events events = {
		.ready = on_ready, .fenced = on_fenced, .job = on_job, .event = on_event};
	struct coordinator_config config = {.conninfo = conninfo,
					    .time_zone = "UTC",
					    .host = "host-a",
					    .version = "1.2.3",
					    .topics = "",
					    .lease_timeout_ms = LEASE_MS};
	w->worker[i].coordinator = coordinator_open(w->reactor, &config, &events, &w->worker[i]);
	timer_start(w->worker[i].coordinator->tick, TICK_MS, TICK_MS);
}

void start(struct fixture *w, int n_workers)
{
	for (int i = 0; i < n_workers; i++)
		open_worker(w, i, database_conninfo_worker());
	assert_true(happens(w, n_workers == 2 ? both_ready : first_ready));
}

int coordinator_setup(void **state)
{
	struct fixture *w = calloc(1, sizeof *w);
	w->reactor = reactor_new();
	w->poll = timer_new(w->reactor, on_poll, w);
	timer_start(w->poll, POLL_MS, POLL_MS);
	*state = w;
	return 0;
}

int coordinator_teardown(void **state)
{
	struct fixture *w = *state;
	for (int i = 0; i < WORKERS; i++)
		coordinator_free(w->worker[i].coordinator);
	timer_close(w->poll);
	reactor_free(w->reactor);
	free(w);
	database_run("delete from draftmill.worker_lease; delete from draftmill.queue;"
		     "delete from draftmill.crash; delete from draftmill.intake_offset");
	return 0;
}

/* ---- plain SQL ---- */

int64_t sql_int(const char *format, ...)
{
	char sql[2000];
	va_list args;
	va_start(args, format);
	vsnprintf(sql, sizeof sql, format, args);
	va_end(args);
	return database_int(sql);
}

int64_t other_worker(bool expired)
{
	return sql_int(
		"with w as (insert into draftmill.worker (host, pid, version, schema_version)"
		" values ('b', 1, 'x', draftmill.schema_version()) returning worker_id)"
		" insert into draftmill.worker_lease (worker_id, lease_until)"
		" select worker_id, %s from w returning worker_id",
		expired ? "'-infinity'" : "now() + interval '1 hour'");
}

bool is_dead(int64_t worker_id)
{
	return sql_int("select count(*) from draftmill.worker where worker_id = %lld"
		       " and ended_at is not null",
		       (long long)worker_id);
}

int64_t plain_job(int64_t worker_id, int64_t offset)
{
	return sql_int(
		"with j as (insert into draftmill.job (job_no, source, id, revision, profile,"
		" profile_sha, stakes, cluster, topic, partition, \"offset\", worker_id, at, seal)"
		" values (draftmill.allocate_job_numbers(), '', 'x', 0, 'p', '', 'normal', 'c', 'jobs', 0,"
		" %lld, 1, now(), sha256('')) returning job_no)"
		" insert into draftmill.queue (job_no, kind, worker_id)"
		" select job_no, 'run', nullif(%lld, 0) from j returning job_no",
		(long long)offset, (long long)worker_id);
}

int64_t n_owned(int64_t worker_id)
{
	return sql_int("select count(*) from draftmill.queue where worker_id = %lld",
		       (long long)worker_id);
}

void cut_connections(void)
{
	database_run("select pg_terminate_backend(pid, 180000) from pg_stat_activity"
		     " where application_name ~ '^draftmill-(control|heartbeat)/'");
}
