/*
 * io/db/parking.h - what a parked job waits for.
 *
 * A job that faces a long wait leaves the worker's memory and waits in the table `queue`. Jobs that
 * wait for the same thing share a key. The table in worker/run/parking.c says what each reason
 * means, and what wakes the job.
 */
#ifndef DB_PARKING_H
#define DB_PARKING_H

#include "base/core/arena.h"

#define PARK_REASONS(X)                                                                            \
	X(model)                                                                                   \
	X(retry)                                                                                   \
	X(settings)                                                                                \
	X(api_key)                                                                                 \
	X(budget)                                                                                  \
	X(day)                                                                                     \
	X(flex)                                                                                    \
	X(batch_api)                                                                               \
	X(pause)                                                                                   \
	X(turn)

enum park_reason {
#define X(name) PARK_##name,
	PARK_REASONS(X)
#undef X
		N_PARK_REASONS
};
extern const char *const park_reason_names[]; /* the values of queue.parked_for */

enum { NOT_A_LANE = -1 };

/* Each member is a column of `queue`. */
struct park_key {
	enum park_reason reason;
	struct str batch; /* absent unless the wait belongs to a batch */
	struct str name;  /* a model, a profile version in hex or a variable; may be absent */
	/* Separates the queues under one name: a lane's tenant group, a hash of a route's
	 * parameters, or 1 for calls that cost more than the whole daily cap. */
	int64_t variant;
	int rank; /* of a lane's topic; it is stored as NOT_A_LANE for other keys */
};

/* The call of a job that is parked for `batch_api`. */
struct batch_request {
	const struct request_rows *rows; /* for the audit trail; NULL: it has the request already */

	/* The columns of `batch_call`. */
	int64_t step_no, attempt_no;
	struct str provider, model;
	struct str body; /* absent: the call is already stored */
	int64_t bound_micro_usd;
	int64_t live_at_ms; /* Unix time; ROW_NULL: never */
};

/* What a parked job will need from its batch's budget, in micro-USD. Each member is a column of
 * `queue`, and ROW_NULL if it is unknown. */
struct budget_need {
	int64_t probable_cost, call_reserve;
};

struct parking {
	int64_t job_no, worker_id;
	struct park_key key;
	int64_t until_ms;     /* earliest Unix time to resume */
	int64_t not_after_ms; /* Unix time of a forced takeover; ROW_NULL: never */
	struct budget_need need;
	struct batch_request call;
};

/* A list of blocked keys. Each blocks the keys with the same reason, batch, name and variant. */
struct park_keys;
void park_keys_add(struct park_keys *, struct park_key); /* copies the strings */

/* ---- for the db module: the form in which both are sent to PostgreSQL ---- */

/* No column of a key is null, because the scan of keys compares them as a row. */
struct park_row {
	int64_t job_no, worker_id;
	struct str reason, batch, name;
	int64_t variant, rank;
	int64_t until_ms, not_after_ms;
	struct budget_need need;
	struct batch_request call;
};
struct park_row park_row_of(const struct parking *); /* borrows the strings */

struct park_keys {
	struct arena *arena;  /* holds the strings */
	struct park_row *row; /* free() it */
	int n, cap;
};

#endif
