/*
 * tests/unit/io/db/test_coordinator.c - how a worker registers, keeps its lease and is declared
 * dead. It uses a real PostgreSQL, with the worker's role.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/os/clock.h"
#include "base/os/log.h"
#include "coordinator_fixture.h"
#include "database.h"
#include "io/db/coordinator/state.h"
#include "relay.h"

/* ---- liveness ---- */

static bool two_alive(struct fixture *w)
{
	return coordinator_n_alive(w->worker[0].coordinator) == 2 &&
	       coordinator_n_alive(w->worker[1].coordinator) == 2;
}

static bool two_leases_are_valid(struct fixture *w)
{
	return sql_int("select count(*) from draftmill.worker_lease where lease_until > now()") ==
	       2;
}

static void test_workers_register_and_see_each_other(void **state)
{
	struct fixture *w = *state;
	open_worker(w, 0, database_conninfo_worker());
	assert_int_equal(coordinator_worker_id(w->worker[0].coordinator), 0);
	assert_int_equal(coordinator_n_alive(w->worker[0].coordinator), 1);
	assert_false(coordinator_may_act(w->worker[0].coordinator));
	assert_false(coordinator_has_next_month(w->worker[0].coordinator, clock_unix_ms()));
	open_worker(w, 1, database_conninfo_worker());
	assert_true(happens(w, both_ready));
	int64_t id = w->worker[0].worker_id;
	assert_true(id != w->worker[1].worker_id);
	assert_int_equal(coordinator_worker_id(w->worker[0].coordinator), id);
	assert_true(coordinator_may_act(w->worker[0].coordinator));
	assert_true(coordinator_has_next_month(w->worker[0].coordinator, clock_unix_ms()));
	/* Partitions exist two months ahead, so 62 days from now the next month has none. */
	assert_false(coordinator_has_next_month(w->worker[0].coordinator,
						clock_unix_ms() + 62 * INT64_C(86400000)));
	assert_int_equal(coordinator_lease_until_mono_ms(w->worker[0].coordinator),
			 clock_mono_ms() + LEASE_MS);
	assert_int_equal(sql_int("select count(*) from draftmill.worker where worker_id = %lld and"
				 " host = 'host-a' and version = '1.2.3' and pid = %d"
				 " and ended_at is null",
				 (long long)id, (int)getpid()),
			 1);
	assert_true(happens(w, two_alive));
	database_run("update draftmill.worker_lease set lease_until = now()");
	assert_true(happens(w, two_leases_are_valid));
	assert_true(pass_time(w, 2 * LEASE_MS));
	assert_true(coordinator_may_act(w->worker[0].coordinator));
	assert_int_equal(w->worker[0].n_ready, 1);
	assert_int_equal(sql_int("select count(*) from pg_stat_activity where application_name"
				 " = 'draftmill-control/%lld'",
				 (long long)id),
			 1);
}

static bool has_numbers(struct fixture *w)
{
	return coordinator_n_numbers(w->worker[0].coordinator) >= w->n;
}

static int by_value(const void *a, const void *b)
{
	const int64_t *x = a, *y = b;
	return (*x > *y) - (*x < *y);
}

static void test_numbers_rise_and_never_repeat(void **state)
{
	enum { MANY = 30000 };
	static int64_t number[2 * MANY];
	struct fixture *w = *state;
	int n = 0;
	start(w, 2);
	assert_int_equal(coordinator_n_numbers(w->worker[0].coordinator), 8192);
	while (n < MANY) {
		for (int i = 0; i < 2; i++) {
			int64_t last = 0, next;
			while ((next = coordinator_number(w->worker[i].coordinator))) {
				assert_true(next > last);
				number[n++] = last = next;
			}
		}
		assert_int_equal(coordinator_n_numbers(w->worker[0].coordinator), 0);
		w->n = 8192;
		assert_true(happens(w, has_numbers));
	}
	qsort(number, (size_t)n, sizeof *number, by_value);
	for (int i = 1; i < n; i++)
		assert_true(number[i - 1] < number[i]);
}

static bool has_new_numbers(struct fixture *w)
{
	return coordinator_n_numbers(w->worker[0].coordinator) == 8192;
}

/* Old numbers would put new jobs into a month that may have been dropped. */
static void test_unused_numbers_are_replaced_daily(void **state)
{
	struct fixture *w = *state;
	start(w, 1);
	const int64_t old = coordinator_number(w->worker[0].coordinator);
	assert_false(has_new_numbers(w));
	w->worker[0].coordinator->months_mono_ms = 0; /* a day has passed */
	assert_true(happens(w, has_new_numbers));
	assert_true(coordinator_number(w->worker[0].coordinator) >= old + 8192);
}

static bool is_fenced(struct fixture *w)
{
	return w->worker[0].n_fenced;
}

static void test_a_worker_marked_dead_is_fenced(void **state)
{
	struct fixture *w = *state;
	start(w, 1);
	sql_int("update draftmill.worker set ended_at = now(), end_reason = 'test' where worker_id = %lld"
		" returning 1",
		(long long)w->worker[0].worker_id);
	assert_true(happens(w, is_fenced));
	assert_false(coordinator_may_act(w->worker[0].coordinator));
	coordinator_adopt(w->worker[0].coordinator, 1);
	linger(w);
	assert_int_equal(w->worker[0].n_fenced, 1);
}

static void test_another_timeline_fences(void **state)
{
	struct fixture *w = *state;
	start(w, 1);
	database_run("update draftmill.epoch"
		     " set timeline = '1/1', server_started_at = '2000-01-01'");
	bool fenced = happens(w, is_fenced);
	database_run("delete from draftmill.epoch where epoch_no > 1;"
		     "update draftmill.epoch set server_started_at = null");
	assert_true(fenced);
	assert_false(coordinator_may_act(w->worker[0].coordinator));
}

static bool may_act(struct fixture *w)
{
	return coordinator_may_act(w->worker[0].coordinator);
}

static bool a_query_is_blocked(struct fixture *w)
{
	return sql_int("select count(*) from pg_locks where not granted") > 0;
}

static bool other_is_dead(struct fixture *w)
{
	return is_dead(w->n);
}

static bool second_ready(struct fixture *w)
{
	return w->worker[1].n_ready;
}

/* Otherwise workers would publish each other's results to the wrong topics. */
static void test_one_coordinator_has_one_set_of_topics(void **state)
{
	struct fixture *w = *state;
	int64_t fellow = other_worker(false);
	sql_int("update draftmill.worker set topics = 'staging.*' where worker_id = %lld returning 1",
		(long long)fellow);
	open_worker(w, 0, database_conninfo_worker());
	assert_true(happens(w, is_fenced));
	assert_int_equal(w->worker[0].n_ready, 0);
	sql_int("update draftmill.worker_lease set lease_until = '-infinity' where worker_id = %lld returning 1",
		(long long)fellow);
	open_worker(w, 1, database_conninfo_worker());
	assert_true(happens(w, second_ready));
}

static void test_without_a_database_the_lease_runs_out_and_comes_back(void **state)
{
	struct fixture *w = *state;
	start(w, 1);
	assert_true(pass_time(w, 2 * LEASE_MS));
	database_run("alter role draftmill_worker connection limit 0");
	cut_connections();
	skip_time(LEASE_MS);
	linger(w);
	const bool ran_out = !may_act(w);
	int64_t fellow = other_worker(false);
	database_run("update draftmill.worker_lease set lease_until = now()");
	struct crash message = {STR("jobs"), 1, 7};
	coordinator_add_crash(w->worker[0].coordinator, &message, "crash", on_done, &w->worker[0]);
	database_run("alter role draftmill_worker connection limit -1");
	assert_true(ran_out);
	w->n = 1;
	assert_true(happens(w, is_done));
	assert_true(happens(w, may_act));
	assert_int_equal(w->worker[0].n_ready, 1);
	assert_int_equal(w->worker[0].n_fenced, 0);
	assert_true(coordinator_number(w->worker[0].coordinator) > 0);
	assert_true(pass_time(w, LEASE_MS));
	linger(w);
	assert_false(is_dead(fellow)); /* the same outage may have hit it */
	assert_true(pass_time(w, pg_reconnect_ms(database_conninfo_worker())));
	w->n = fellow;
	assert_true(happens(w, other_is_dead));
}

/* The coordinator's other queries wait for these locks until they time out, and are then
 * retried. */
static void test_the_lease_is_renewed_while_other_queries_are_blocked(void **state)
{
	struct fixture *w = *state;
	start(w, 1);
	/* Waiting for one lock while holding another could deadlock with the worker's queries. */
	database_run("begin; do $$ begin loop begin"
		     " lock table draftmill.queue, draftmill.intake_offset, draftmill.crash,"
		     " draftmill.batch_change, draftmill.rollup_queue nowait; exit;"
		     " exception when lock_not_available then perform pg_sleep(0.01);"
		     " end; end loop; end $$");
	const bool was_blocked = happens(w, a_query_is_blocked);
	const bool was_renewed = pass_time(w, 2 * LEASE_MS);
	database_run("rollback");
	assert_true(was_renewed);
	assert_true(was_blocked);
	assert_int_equal(w->worker[0].n_fenced, 0);
}

static void test_registration_survives_a_lost_answer(void **state)
{
	struct fixture *w = *state;
	int64_t before = database_int("select count(*) from draftmill.worker");
	struct relay *relay = relay_start(database_conninfo_worker());
	relay_lose_answers(relay, 1);
	open_worker(w, 0, relay_conninfo(relay));
	assert_true(happens(w, first_ready));
	assert_int_equal(relay_n_lost(relay), 1);
	assert_int_equal(database_int("select count(*) from draftmill.worker") - before, 2);
	coordinator_free(w->worker[0].coordinator);
	w->worker[0].coordinator = NULL;
	relay_stop(relay);
}

/* ---- death ---- */

static bool first_has_orphans(struct fixture *w)
{
	return coordinator_n_orphans(w->worker[0].coordinator) == w->n;
}

static void test_an_expired_worker_is_ended_and_its_rows_are_orphans(void **state)
{
	struct fixture *w = *state;
	int64_t dead = other_worker(true), alive = other_worker(false);
	int64_t job_no = plain_job(dead, 0);
	plain_job(alive, 1);
	start(w, 1);
	w->n = 1;
	assert_true(happens(w, first_has_orphans));
	assert_int_equal(is_dead(dead), 1);
	assert_int_equal(is_dead(alive), 0);
	assert_int_equal(n_owned(alive), 1);
	assert_int_equal(
		sql_int("select count(*) from draftmill.worker_lease where worker_id = %lld",
			(long long)dead),
		0);
	assert_int_equal(w->worker[0].n_job, 0);
	coordinator_adopt(w->worker[0].coordinator, 10);
	assert_true(happens(w, first_has_job));
	assert_int_equal(w->worker[0].n_job, 1);
	assert_int_equal(w->worker[0].job_no[0], job_no);
	assert_int_equal(coordinator_n_orphans(w->worker[0].coordinator), 0);
}

/* Opens a connection for @worker_id that is stalled in the middle of a commit. */
static struct pg *hold_fence(int64_t worker_id, const char *application_name)
{
	struct pg *pg;
	struct err err;
	char sql[100];
	assert_int_equal(pg_connect(database_conninfo_worker(), application_name, &pg, &err),
			 ST_OK);
	snprintf(sql, sizeof sql, "begin; select draftmill.fence(%lld)", (long long)worker_id);
	assert_int_equal(pg_script(pg, sql, &err), ST_OK);
	return pg;
}

static void test_connections_of_an_expired_worker_are_terminated(void **state)
{
	struct fixture *w = *state;
	char name[64];
	struct err err;
	w->n = other_worker(true);
	snprintf(name, sizeof name, "draftmill-trail/%lld", (long long)w->n);
	struct pg *stopped = hold_fence(w->n, name);
	start(w, 1);
	assert_true(happens(w, other_is_dead));
	assert_int_equal(pg_script(stopped, "commit", &err), ST_DOWN);
	pg_free(stopped);
}

static void test_a_commit_in_flight_delays_only_its_own_workers_removal(void **state)
{
	struct fixture *w = *state;
	struct err err;
	const int64_t committing = other_worker(true);
	struct pg *busy = hold_fence(committing, "by another name");
	w->n = other_worker(true);
	start(w, 1);
	assert_true(happens(w, other_is_dead));
	assert_false(is_dead(committing));
	assert_true(coordinator_may_act(w->worker[0].coordinator));
	assert_int_equal(pg_script(busy, "commit", &err), ST_OK);
	pg_free(busy);
	w->n = committing;
	assert_true(happens(w, other_is_dead));
}

static void test_leaving_orphans_what_is_left(void **state)
{
	struct fixture *w = *state;
	start(w, 1);
	int64_t id = w->worker[0].worker_id;
	plain_job(id, 0);
	coordinator_leave(w->worker[0].coordinator, on_done, &w->worker[0]);
	leave_without_limit(&w->worker[0]);
	assert_false(coordinator_may_act(w->worker[0].coordinator));
	assert_int_equal(w->worker[0].n_done, 0);
	w->n = 1;
	assert_true(happens(w, is_done));
	assert_int_equal(sql_int("select count(*) from draftmill.worker where worker_id = %lld"
				 " and end_reason = 'stopped'",
				 (long long)id),
			 1);
	assert_int_equal(
		database_int("select count(*) from draftmill.queue where worker_id is null"), 1);
	assert_int_equal(database_int("select count(*) from draftmill.worker_lease"), 0);
	linger(w);
	assert_int_equal(w->worker[0].n_done, 1);
	assert_int_equal(w->worker[0].n_fenced, 0);
}

static void test_leaving_without_a_database_takes_two_seconds(void **state)
{
	struct fixture *w = *state;
	start(w, 1);
	database_run("alter role draftmill_worker connection limit 0");
	cut_connections();
	int64_t began_ms = clock_unix_ms();
	coordinator_leave(w->worker[0].coordinator, on_done, &w->worker[0]);
	w->n = 1;
	bool done = happens(w, is_done);
	int64_t took_ms = clock_unix_ms() - began_ms;
	database_run("alter role draftmill_worker connection limit -1");
	assert_true(done);
	assert_true(took_ms >= 1900);
}

static void test_leaving_before_registration_is_quick(void **state)
{
	struct fixture *w = *state;
	open_worker(w, 0, "host=/nowhere");
	coordinator_leave(w->worker[0].coordinator, on_done, &w->worker[0]);
	w->n = 1;
	assert_true(happens(w, is_done));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		COORDINATOR_TEST(test_workers_register_and_see_each_other),
		COORDINATOR_TEST(test_numbers_rise_and_never_repeat),
		COORDINATOR_TEST(test_unused_numbers_are_replaced_daily),
		COORDINATOR_TEST(test_a_worker_marked_dead_is_fenced),
		COORDINATOR_TEST(test_another_timeline_fences),
		COORDINATOR_TEST(test_one_coordinator_has_one_set_of_topics),
		COORDINATOR_TEST(test_without_a_database_the_lease_runs_out_and_comes_back),
		COORDINATOR_TEST(test_the_lease_is_renewed_while_other_queries_are_blocked),
		COORDINATOR_TEST(test_registration_survives_a_lost_answer),
		COORDINATOR_TEST(test_an_expired_worker_is_ended_and_its_rows_are_orphans),
		COORDINATOR_TEST(test_connections_of_an_expired_worker_are_terminated),
		COORDINATOR_TEST(test_a_commit_in_flight_delays_only_its_own_workers_removal),
		COORDINATOR_TEST(test_leaving_orphans_what_is_left),
		COORDINATOR_TEST(test_leaving_without_a_database_takes_two_seconds),
		COORDINATOR_TEST(test_leaving_before_registration_is_quick),
	};
	log_set_level(LOG_ERROR);
	return cmocka_run_group_tests(tests, database_start_private, database_stop);
}
