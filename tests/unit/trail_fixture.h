/*
 * tests/unit/trail_fixture.h - the shared setup for the audit trail tests: a writer on an event
 * loop, the results of its writes, and minimal rows that PostgreSQL accepts.
 */
#ifndef TESTS_TRAIL_FIXTURE_H
#define TESTS_TRAIL_FIXTURE_H

#include "io/db/trail.h"

enum { WRITES = 200 };

struct fixture {
	struct reactor *reactor;
	struct timer *limit, *tick;
	struct trail *trail;
	int64_t worker_id;
	int64_t base; /* this test's job numbers are base, base + 1 .. */
	int n_done, wait_for;
	enum stored stored[WRITES];
	struct stored_detail why[WRITES];
	char sqlstate[WRITES][6];
	bool fenced;
	int64_t stored_offset;
};

struct slot { /* owner of the i-th write */
	struct fixture *w;
	int i;
};
extern struct slot slot[WRITES];
stored_fn stored;
extern const struct trail_events fixture_events;

void open_fixture(struct fixture *, const char *conninfo);
void close_fixture(struct fixture *);
int64_t new_worker(void);
/* Runs until a total of @n writes complete, or an event stops it. */
void run(struct fixture *, int n);

/* Counts the rows of this test's jobs in @table. */
int64_t count(const char *table, const struct fixture *);
int64_t count_queued(const struct fixture *, const char *what); /* of its worker */

struct job_rows {
	struct job_row job;
	struct step_rows first;
	struct intake intake;
};
/* Jobs of one test with the same @key have the same identity. */
void make_job(struct job_rows *, const struct fixture *, int64_t job_no, int key,
	      const char *payload);
void make_step(struct step_rows *, const struct fixture *, int64_t job_no, int64_t step_no);

struct ending_rows {
	struct step_rows step;
	struct draft_row draft;
	struct critique_row critique;
	struct issue_row issue[2];
	struct outcome_row outcome;
	struct outbox_row event[2];
};
/* A final step with everything a step can produce, and its two events. */
void make_ending(struct ending_rows *, const struct fixture *, int64_t job_no, int64_t step_no);
struct outbox_row outbox_row_of(int64_t job_no, const char *kind);

/* Ingests jobs base .. base + n - 1. */
void take_in(struct fixture *, struct job_rows *, int n);

#endif
