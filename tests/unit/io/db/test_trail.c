/*
 * tests/unit/io/db/test_trail.c - what the audit trail stores, in a real PostgreSQL, with the
 * worker role.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/os/log.h"
#include "database.h"
#include "io/db/pg/pg.h"
#include "trail_fixture.h"

/* ---- intake ---- */

static void test_one_commit_reports_new_duplicate_and_conflict(void **state)
{
	struct fixture w;
	struct job_rows job[5];
	open_fixture(&w, database_conninfo_worker());
	for (int i = 0; i < 3; i++)
		make_job(&job[i], &w, w.base + i, i, "payload");
	make_job(&job[3], &w, w.base + 3, 1, "payload");
	make_job(&job[4], &w, w.base + 4, 2, "another payload");
	for (int i = 0; i < 5; i++)
		trail_intake(w.trail, &job[i].intake, stored, &slot[i]);
	assert_int_equal(w.n_done, 0); /* never inside the call that queued it */
	run(&w, 5);
	for (int i = 0; i < 3; i++)
		assert_int_equal(w.stored[i], STORED);
	assert_int_equal(w.stored[3], STORED_DUPLICATE);
	assert_int_equal(w.why[3].first_job_no, w.base + 1);
	assert_int_equal(w.stored[4], STORED_CONFLICT);
	assert_int_equal(w.why[4].first_job_no, w.base + 2);
	uint8_t sha[SHA_BYTES];
	sha256(job[2].job.payload, sha);
	assert_memory_equal(w.why[4].first_sha, sha, SHA_BYTES);
	assert_int_equal(count("job", &w), 3);
	assert_int_equal(count("step", &w), 3);
	assert_int_equal(count_queued(&w, "run"), 3);
	assert_int_equal(database_int("select count(*) from draftmill.profile where name = 'email'"
				      " and body = '{\"a\":1}'"),
			 1);
	assert_true(trail_is_idle(w.trail));
	close_fixture(&w);
}

static void test_a_first_step_may_end_the_job(void **state)
{
	struct fixture w;
	struct job_rows job[2];
	struct ending_rows end[2];
	open_fixture(&w, database_conninfo_worker());
	for (int i = 0; i < 2; i++) { /* the second is a duplicate */
		make_job(&job[i], &w, w.base + i, 0, "payload");
		make_ending(&end[i], &w, w.base + i, 0);
		job[i].first.outcome = &end[i].outcome;
		job[i].first.event = end[i].event;
		job[i].first.n_event = 1;
		trail_intake(w.trail, &job[i].intake, stored, &slot[i]);
	}
	run(&w, 2);
	assert_int_equal(w.stored[1], STORED_DUPLICATE);
	assert_int_equal(count("outcome", &w), 1);
	assert_int_equal(count("outbox", &w), 1);
	assert_int_equal(count_queued(&w, "run"), 0);
	assert_int_equal(count_queued(&w, "outcome"), 1);
	close_fixture(&w);
}

/* Two workers get the same 60 messages at the same time, in opposite order. */
static void test_two_racing_workers_store_each_job_once(void **state)
{
	enum { N = 60 };
	struct fixture w;
	static struct job_rows job[2 * N];
	open_fixture(&w, database_conninfo_worker());
	struct trail *other =
		trail_open(w.reactor, database_conninfo_worker(), &fixture_events, &w);
	trail_start(other, new_worker());
	for (int i = 0; i < N; i++) {
		make_job(&job[i], &w, w.base + i, i, "payload");
		make_job(&job[N + i], &w, w.base + N + i, N - 1 - i, "payload");
		trail_intake(w.trail, &job[i].intake, stored, &slot[i]);
		trail_intake(other, &job[N + i].intake, stored, &slot[N + i]);
	}
	run(&w, 2 * N);
	for (int i = 0; i < N; i++)
		assert_int_equal(w.stored[i] + w.stored[2 * N - 1 - i], STORED + STORED_DUPLICATE);
	assert_int_equal(count("job", &w), N);
	assert_int_equal(count("step", &w), N);
	assert_int_equal(count("queue", &w), N);
	trail_free(other);
	close_fixture(&w);
}

/* ---- steps and events ---- */

static void test_a_job_goes_from_intake_to_sent(void **state)
{
	struct fixture w;
	struct job_rows job[1];
	struct ending_rows end;
	struct attempt_row attempt;
	open_fixture(&w, database_conninfo_worker());
	take_in(&w, job, 1);
	attempt = (struct attempt_row){.job_no = w.base,
				       .attempt_no = 1,
				       .worker_id = w.worker_id,
				       .at_ms = 1796000000200,
				       .reason = STR_OF("rate_limited"),
				       .http_status = 429,
				       .latency_ms = 12};
	trail_attempt(w.trail, &attempt, NULL, stored, &slot[1]);
	run(&w, 2);
	make_ending(&end, &w, w.base, 1);
	trail_step(w.trail, &end.step, stored, &slot[2]);
	run(&w, 3);
	assert_int_equal(w.stored[2], STORED);
	const char *one_row_each[] = {"step where step_no = 1 and", "attempt where", "draft where",
				      "critique where", "outcome where"};
	for (int i = 0; i < 5; i++) {
		char sql[200];
		snprintf(sql, sizeof sql, "select count(*) from draftmill.%s job_no = %lld",
			 one_row_each[i], (long long)w.base);
		assert_int_equal(database_int(sql), 1);
	}
	assert_int_equal(count("issue", &w), 2);
	assert_int_equal(count("outbox", &w), 2);
	assert_int_equal(count_queued(&w, "run"), 0);
	assert_int_equal(count_queued(&w, "outcome"), 1);
	assert_int_equal(count_queued(&w, "opened"), 1);
	char kind[] = "outcome";
	struct sent_row sent = {w.base, str_c(kind), 1, 17, 1796000001000, {0}};
	trail_sent(w.trail, &sent);
	kind[0] = 'x'; /* it was copied */
	assert_false(trail_is_idle(w.trail));
	trail_offset(w.trail, "c", STR_OF("jobs"), 3, 50, &BOOKMARK_NONE);
	run(&w, 0); /* stops at the intake offset event */
	assert_int_equal(w.stored_offset, 50);
	assert_int_equal(count("outbox_sent", &w), 1);
	assert_int_equal(count_queued(&w, "outcome"), 0);
	assert_int_equal(count_queued(&w, "opened"), 1);
	close_fixture(&w);
}

static void test_values_come_back_as_they_were(void **state)
{
	struct fixture w;
	struct job_rows job[1];
	open_fixture(&w, database_conninfo_worker());
	take_in(&w, job, 1);
	char sql[500];
	snprintf(
		sql, sizeof sql,
		"select count(*) from draftmill.job j join draftmill.step s using (job_no)"
		" where job_no = %lld and j.at = '2026-11-30 00:53:20.123Z' and j.not_after is null"
		" and j.batch is null and j.source = '' and j.salt = decode(repeat('00', 16), 'hex')"
		" and j.payload = 'payload' and s.call_no is null and s.whole"
		" and s.response = '\\x7b22726573706f6e7365223a00317d' and get_byte(s.hash, 1) = 1",
		(long long)w.base);
	assert_int_equal(database_int(sql), 1);
	close_fixture(&w);
}

static int64_t store_offset(struct fixture *w, int64_t next_offset, int64_t started_over_ms)
{
	const struct bookmark bookmark = {.offset = next_offset - 1,
					  .started_over_ms = started_over_ms};

	trail_offset(w->trail, "new", STR_OF("jobs"), 3, next_offset, &bookmark);
	run(w, 0);
	return database_int("select next_offset from draftmill.intake_offset"
			    " where cluster = 'new' and record_offset = next_offset - 1");
}

static void test_starting_over_lowers_the_intake_offset_once(void **state)
{
	struct fixture w;
	open_fixture(&w, database_conninfo_worker());
	assert_int_equal(store_offset(&w, 100, ROW_NULL), 100);
	assert_int_equal(store_offset(&w, 5, 1000), 5);
	assert_int_equal(store_offset(&w, 9, ROW_NULL), 9); /* another worker has taken over */
	assert_int_equal(store_offset(&w, 7, 1000), 9);
	assert_int_equal(store_offset(&w, 2, 2000), 2);
	close_fixture(&w);
}

static void test_the_database_keeps_the_higher_intake_offset(void **state)
{
	struct fixture w;
	open_fixture(&w, database_conninfo_worker());
	database_run("insert into draftmill.intake_offset values ('m', 'jobs', 3, 100)");
	trail_offset(w.trail, "m", STR_OF("jobs"), 3, 90,
		     &BOOKMARK_NONE); /* another worker was ahead */
	run(&w, 0);
	assert_int_equal(database_int("select next_offset from draftmill.intake_offset"
				      " where cluster = 'm'"),
			 100);
	trail_offset(w.trail, "m", STR_OF("jobs"), 3, 110, &BOOKMARK_NONE);
	trail_offset(w.trail, "m", STR_OF("jobs"), 3, 120, &BOOKMARK_NONE);
	run(&w, 0);
	assert_int_equal(w.stored_offset, 120);
	assert_int_equal(database_int("select next_offset from draftmill.intake_offset"
				      " where cluster = 'm'"),
			 120);
	database_run("update draftmill.intake_offset set next_offset = 0 where cluster = 'm'");
	trail_offset(w.trail, "m", STR_OF("jobs"), 3, 120,
		     &BOOKMARK_NONE); /* the same offset is reported again */
	run(&w, 0);
	assert_int_equal(database_int("select next_offset from draftmill.intake_offset"
				      " where cluster = 'm'"),
			 120);
	close_fixture(&w);
}

/* ---- dead letters ---- */

static void test_the_same_record_makes_one_dead_letter(void **state)
{
	struct fixture w;
	struct dead_letter letter[3] = {};
	open_fixture(&w, database_conninfo_worker());
	for (int i = 0; i < 3; i++) {
		letter[i].row = (struct dead_letter_row){.dead_letter_no = w.base + i,
							 .cluster = STR_OF("c"),
							 .topic = STR_OF("jobs"),
							 .offset = w.base,
							 .reason = STR_OF("not_json"),
							 .value = STR_OF("{\0"),
							 .revision = ROW_NULL,
							 .first_job_no = ROW_NULL,
							 .worker_id = w.worker_id,
							 .at_ms = 1796000000000};
		letter[i].event = outbox_row_of(w.base + i, "dead_letter");
	}
	trail_dead_letter(w.trail, &letter[0], stored, &slot[0]);
	trail_dead_letter(w.trail, &letter[1], stored, &slot[1]);
	run(&w, 2);
	/* Skipping a duplicate does not wait for a transaction that is erasing the original. */
	struct pg *eraser;
	assert_int_equal(pg_connect(database_conninfo(), "eraser", &eraser, NULL), ST_OK);
	assert_int_equal(
		pg_script(eraser, "begin; update draftmill.dead_letter set value_sha = null", NULL),
		ST_OK);
	trail_dead_letter(w.trail, &letter[2], stored, &slot[2]);
	run(&w, 3);
	pg_free(eraser);
	assert_int_equal(w.stored[0] + w.stored[1], STORED + STORED_DUPLICATE);
	assert_int_equal(w.stored[2], STORED_DUPLICATE);
	assert_int_equal(count("outbox", &w), 1);
	assert_int_equal(count_queued(&w, "dead_letter"), 1);
	close_fixture(&w);
}

/*
 * Kafka has no separate limit for keys. Each key is stored in the dead letter and in its event, so
 * 20 keys of 1 MiB exceed one batch.
 */
static void test_large_keys_do_not_make_a_large_batch(void **state)
{
	enum { N_DEAD_LETTERS = 20, KEY_BYTES = 1 << 20 };
	struct fixture w;
	struct dead_letter letter[N_DEAD_LETTERS] = {};
	char *key = calloc(1, KEY_BYTES);
	open_fixture(&w, database_conninfo_worker());
	for (int i = 0; i < N_DEAD_LETTERS; i++) {
		letter[i].row = (struct dead_letter_row){.dead_letter_no = w.base + i,
							 .cluster = STR_OF("c"),
							 .topic = STR_OF("large"),
							 .offset = w.base + i,
							 .reason = STR_OF("null"),
							 .key = {key, KEY_BYTES},
							 .revision = ROW_NULL,
							 .first_job_no = ROW_NULL,
							 .worker_id = w.worker_id,
							 .at_ms = 1796000000000};
		letter[i].event = outbox_row_of(w.base + i, "dead_letter");
		letter[i].event.key = letter[i].row.key;
		trail_dead_letter(w.trail, &letter[i], stored, &slot[i]);
	}
	run(&w, N_DEAD_LETTERS);
	assert_int_equal(database_int("select count(distinct xmin::text) from draftmill.dead_letter"
				      " where topic = 'large'"),
			 3);
	close_fixture(&w);
	free(key);
}

/* ---- operations denied to the role ---- */

static void test_the_worker_role_cannot_change_the_trail(void **state)
{
	static const char *const table[] = {
		"job_key", "profile", "job",	"step",	       "attempt",  "draft",	 "critique",
		"issue",   "outcome", "outbox", "outbox_sent", "decision", "dead_letter"};
	static const char *const verb[] = {"update draftmill.%s set %s = %s",
					   "delete from draftmill.%s", "truncate draftmill.%s"};
	struct pg *pg;
	struct err err;
	assert_int_equal(pg_connect(database_conninfo_worker(), "test", &pg, &err), ST_OK);
	for (size_t i = 0; i < sizeof table / sizeof *table; i++) {
		const char *column = i == 1 ? "name" : i == 12 ? "dead_letter_no" : "job_no";
		for (int v = 0; v < 3; v++) {
			char sql[200];
			snprintf(sql, sizeof sql, verb[v], table[i], column, column);
			assert_int_equal(pg_script(pg, sql, &err), ST_INVALID);
			if (!strstr(err.text, "(42501)"))
				fail_msg("%s: %s", sql, err.text);
		}
	}
	pg_free(pg);
}

/* ---- without a database ---- */

static void test_without_a_conninfo_all_is_acknowledged_and_nothing_kept(void **state)
{
	struct fixture w;
	struct job_rows job[3];
	open_fixture(&w, NULL);
	assert_true(trail_is_up(w.trail));
	take_in(&w, job, 3);
	for (int i = 0; i < 3; i++)
		assert_int_equal(w.stored[i], STORED);
	trail_sent(w.trail, &(struct sent_row){.job_no = 1, .kind = STR_OF("outcome")});
	trail_offset(w.trail, "c", STR_OF("jobs"), 3, 5, &BOOKMARK_NONE);
	run(&w, 0);
	assert_int_equal(w.stored_offset, 5);
	assert_true(trail_is_idle(w.trail));
	assert_int_equal(count("job", &w), 0);
	close_fixture(&w);
}

/* A batch is resent when the response to its commit is lost. */
static void test_a_retried_park_leaves_a_resumed_job_with_its_worker(void **state)
{
	struct fixture w;
	struct job_rows job[1];
	char resume[200];

	open_fixture(&w, database_conninfo_worker());
	take_in(&w, job, 1);
	struct parking parking = {w.base,
				  w.worker_id,
				  {PARK_model, .name = STR("k"), .rank = NOT_A_LANE},
				  1000,
				  .not_after_ms = ROW_NULL};
	trail_park(w.trail, &parking, stored, &slot[1]);
	run(&w, 2);
	assert_int_equal(count_queued(&w, "run"), 0);
	snprintf(resume, sizeof resume,
		 "update draftmill.queue set worker_id = %lld, parked_for = null"
		 " where parked_name = 'k'",
		 (long long)w.worker_id);
	database_run(resume);
	trail_park(w.trail, &parking, stored, &slot[2]);
	run(&w, 3);
	assert_int_equal(count_queued(&w, "run"), 1);
	parking.until_ms++;
	trail_park(w.trail, &parking, stored, &slot[3]);
	run(&w, 4);
	assert_int_equal(count_queued(&w, "run"), 0);
	close_fixture(&w);
}

static void leave_unread(void *owner, int events)
{
}

/* A pipe that nobody reads is ready in every turn, like the sockets of an overloaded worker. */
static void test_a_worker_that_is_always_busy_still_commits(void **state)
{
	struct fixture w;
	struct job_rows job[1];
	struct ending_rows end;
	int pipe_end[2];

	open_fixture(&w, database_conninfo_worker());
	trail_set_capacity(w.trail, 2000);
	assert_int_equal(pipe(pipe_end), 0);
	assert_int_equal(write(pipe_end[1], "x", 1), 1);
	struct watch *watch = watch_new(w.reactor, pipe_end[0], leave_unread, nullptr);

	watch_set(watch, WATCH_READ);
	take_in(&w, job, 1);
	make_ending(&end, &w, w.base, 1);
	trail_step(w.trail, &end.step, stored, &slot[1]);
	run(&w, 2);
	assert_true(reactor_had_io(w.reactor));
	assert_int_equal(count("outcome", &w), 1);
	watch_close(watch);
	close_fixture(&w);
	close(pipe_end[0]);
	close(pipe_end[1]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_one_commit_reports_new_duplicate_and_conflict),
		cmocka_unit_test(test_a_first_step_may_end_the_job),
		cmocka_unit_test(test_two_racing_workers_store_each_job_once),
		cmocka_unit_test(test_a_job_goes_from_intake_to_sent),
		cmocka_unit_test(test_a_retried_park_leaves_a_resumed_job_with_its_worker),
		cmocka_unit_test(test_a_worker_that_is_always_busy_still_commits),
		cmocka_unit_test(test_values_come_back_as_they_were),
		cmocka_unit_test(test_starting_over_lowers_the_intake_offset_once),
		cmocka_unit_test(test_the_database_keeps_the_higher_intake_offset),
		cmocka_unit_test(test_the_same_record_makes_one_dead_letter),
		cmocka_unit_test(test_large_keys_do_not_make_a_large_batch),
		cmocka_unit_test(test_the_worker_role_cannot_change_the_trail),
		cmocka_unit_test(test_without_a_conninfo_all_is_acknowledged_and_nothing_kept),
	};
	log_set_level(LOG_ERROR);
	return cmocka_run_group_tests(tests, database_start, database_stop);
}
