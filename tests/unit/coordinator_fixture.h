/*
 * tests/unit/coordinator_fixture.h - workers that share one event loop and the test's PostgreSQL.
 * The test simulates all other workers with plain SQL.
 *
 * The workers send heartbeats in quick succession, but their monotonic clock stands still until the
 * test advances it. So a lease expires only when the test wants it to.
 */
#ifndef TESTS_COORDINATOR_FIXTURE_H
#define TESTS_COORDINATOR_FIXTURE_H

#include "io/db/coordinator/coordinator.h"
#include "io/db/pg/pg.h"

enum { LEASE_MS = 600000, WORKERS = 2, TAKEN = 400 };

struct worker { /* and its callbacks' results */
	struct coordinator *coordinator;
	int n_ready, n_fenced, n_done, n_drained;
	int64_t worker_id;
	bool drained;
	int n_job, n_event;
	int64_t job_no[TAKEN];
	int n_crash, n_step;
	void (*check_job)(const struct orphan_job *);
	void (*check_event)(const struct orphan_event *);
};

struct fixture {
	struct reactor *reactor;
	struct timer *poll;
	int64_t give_up_unix_ms;
	bool (*until)(struct fixture *);
	struct worker worker[WORKERS];
	int64_t n; /* argument of the wait condition */
};

/* Per-test cmocka fixtures; *state is the fixture. */
int coordinator_setup(void **state);
int coordinator_teardown(void **state);
#define COORDINATOR_TEST(test)                                                                     \
	cmocka_unit_test_setup_teardown(test, coordinator_setup, coordinator_teardown)

void open_worker(struct fixture *, int i, const char *conninfo);
/* Starts @n_workers and waits until they are ready. */
void start(struct fixture *, int n_workers);

/* Runs the loop until @what is true. Returns false on a timeout. @what may read w->n. */
bool happens(struct fixture *, bool (*what)(struct fixture *));

/* Runs the loop for a few ticks, so that something that must not happen has its chance. */
void linger(struct fixture *);

/* Advances the clock at once, without heartbeats. */
void skip_time(int64_t ms);

/* Advances the clock in steps, and waits for a heartbeat of the first worker after each. */
bool pass_time(struct fixture *, int64_t ms);

/* Disables the time limit of coordinator_leave(), which the worker must have called. */
void leave_without_limit(struct worker *);

bool first_is_idle(struct fixture *); /* its control connection has no operation */
bool both_ready(struct fixture *);
bool first_ready(struct fixture *);
bool first_has_job(struct fixture *);
bool is_done(struct fixture *); /* at least w->n times */
void on_done(void *worker);

/* ---- plain SQL, as superuser ---- */
int64_t sql_int(const char *format, ...) PRINTF_LIKE(1, 2);
/* Inserts the rows of another worker. Its lease has expired, or lasts for an hour. */
int64_t other_worker(bool expired);
bool is_dead(int64_t worker_id);
/* Inserts a minimal job that belongs to @worker_id, or to nobody if that is 0. */
int64_t plain_job(int64_t worker_id, int64_t offset);
int64_t n_owned(int64_t worker_id); /* queue rows */
void cut_connections(void);	    /* the workers' only */

#endif
