/*
 * db/fleet/op.h - operations on the fleet's connection, and what the fleet's files share.
 *
 * An operation is one transaction. Every statement receives all of its parameters, and the results
 * are kept until the commit. An operation is retried if the connection breaks or the server reports
 * an error, so it must be idempotent.
 */
#ifndef DB_FLEET_OP_H
#define DB_FLEET_OP_H

#include "db/fleet/fleet.h"
#include "db/pg/row.h"
#include "db/rollups.h"

#include <sys/queue.h>

enum { OP_STATEMENTS_MAX = 6, OP_PARAMS_MAX = 6 };

struct op;

struct op_statement {
	const char *name; /* it is prepared under this name; NULL ends a list */
	const char *sql;
	const struct table *table; /* its columns replace the '@' in @sql; may be NULL */
};

struct op_kind {
	const char *name; /* for the log */
	struct op_statement statement[OP_STATEMENTS_MAX + 1];
	void (*finish)(struct fleet *, struct op *); /* runs after the commit; may be NULL */
	/* If the server rejects it, it is not retried, and `finish` runs without rows. */
	bool once;
};

struct op {
	STAILQ_ENTRY(op) link;
	const struct op_kind *kind;
	struct arena *arena; /* holds the operation and its parameters */
	struct pg_param param[OP_PARAMS_MAX];
	int n_param;
	struct pg_rows *rows[OP_STATEMENTS_MAX]; /* the results, by statement */
	int n_answer;
	int64_t sent_mono_ms; /* 0: not sent yet */

	/* For the operations that a caller waits for. */
	reactor_fn *done;
	drained_fn *drained;
	void *owner;
};

/* Creates an operation. The extra arguments are its leading bigint parameters. */
#define op_new(kind, ...)                                                                          \
	op_of((kind), sizeof((int64_t[]){__VA_ARGS__}) / sizeof(int64_t), (int64_t[]){__VA_ARGS__})
struct op *op_of(const struct op_kind *, size_t n, const int64_t *param);
/* These two add the next parameter, and copy it. */
void op_text(struct op *, struct str);
void op_array(struct op *, const struct column *, const void *const *row, int n);

STAILQ_HEAD(op_queue, op); /* in the order sent */

/* ---- fleet state, grouped by the file that owns it ---- */

enum { NUMBER_BLOCK = 4096 }; /* per allocate_job_numbers() call */

struct queue_ref { /* a queue row's key */
	int64_t job_no;
	struct str kind;
	bool is_in_lane;
};
struct queue_list {
	struct arena *arena;
	struct queue_ref *row;
	int n;
};

/* take.c */
struct take {
	bool busy; /* it is reading a list, or loading the list's rows */
	bool waits_for_memory;
	bool wants_jobs; /* the last fleet_adopt() asked for jobs */

	struct queue_list list; /* the rows to load */
	int next;		/* index of the first row not yet requested */
	int n_loading;		/* requested, and not yet freed by the receiver */
	int n_asked;		/* of those, the jobs not yet delivered */
	bool last_was_small;	/* the job that was loaded last */

	fleet_known_fn *knows;
	void *knows_owner;
	struct queue_list suspect; /* owned but not in memory at the last scan */
	int64_t last_scan_mono_ms; /* the last scan */
	int64_t next_scan_mono_ms; /* the next scan */

	int64_t n_parked;
	int64_t count_mono_ms; /* when to recount n_parked */
};

struct intake_offset {
	struct str cluster, topic;
	int64_t partition, next_offset;
};

struct crash_count {
	struct str target;
	int64_t n;
};

/* ledger.c: the last copy of the intake offsets and of the messages' crash counts. */
struct ledger {
	struct arena *arena; /* NULL: they were not read yet */
	struct intake_offset *offset;
	int n_offset;
	struct crash_count *crash;
	int n_crash;
};

/* batch.c */
struct batch_watch {
	batches_fn *changed;
	struct timer *timer;
	int64_t n_changes; /* batch_change row count at the last poll */
	int64_t known_until_mono_ms;
	struct buf ended; /* job numbers, each followed by a space */
	bool is_reading, is_updating, has_canceled;
};

struct number_block {
	int64_t next, end;
};

/* fleet.c */
struct fleet {
	struct reactor *reactor;
	struct fleet_events events;
	void *owner;
	struct pg *pg;
	struct op_queue queue;
	struct rollups *rollups;
	struct timer *tick;

	int64_t worker_id; /* 0: not registered */
	char timeline[16]; /* the server's, at the registration */
	bool ready, fenced, leaving;
	bool is_heartbeat_pending, reaping, reading_ledger; /* that operation is in flight */

	int64_t lease_timeout_ms;
	int64_t lease_until_mono_ms; /* 0 until a heartbeat succeeds */
	/* The first and last of a run of uninterrupted heartbeats. Last is 0 after an outage. */
	int64_t first_heartbeat_mono_ms, last_heartbeat_mono_ms;
	int64_t n_alive, n_orphans, n_ended;
	bool orphan_events; /* or parked jobs that must end; neither takes memory for long */

	int64_t months_mono_ms; /* when to create future partitions next */
	int64_t last_month_ms;	/* start of the latest partition, Unix time; or 0 */

	struct number_block block[2]; /* one in use, one spare */
	int n_allocating;

	struct take take;
	struct ledger ledger;
	struct batch_watch batches;

	/* end.c */
	struct timer *leave_limit;
	reactor_fn *left;
	void *left_owner;
};

/* ---- op.c ---- */
extern const struct pg_events fleet_connection;
void fleet_queue(struct fleet *, struct op *); /* takes ownership; sends it if connected */
void fleet_send(struct fleet *);	       /* sends pending operations if connected */
void op_queue_release(struct op_queue *);

/* ---- fleet.c ---- */
void fleet_get_ready(struct fleet *); /* calls `ready` once startup is complete */
void fleet_fence(struct fleet *, const char *why);

/* ---- end.c ---- */
/* Ends the workers whose lease ended at or before @expired_by, a timestamptz as text. */
void fleet_reap(struct fleet *, struct str expired_by);

/* ---- take.c ---- */
void fleet_find_lost_rows(struct fleet *); /* scans for lost rows when due */
void fleet_find_lost_rows_soon(
	struct fleet *);		 /* scans early, because results may have been lost */
void fleet_count_parked(struct fleet *); /* only when due */
/* Adds the worker's blocked keys as the next parameter, and returns the operation. */
struct op *op_with_blocked_keys(struct fleet *, struct op *);
void take_release(struct take *);

/* ---- batch.c ---- */
/* Reports the ended jobs and wakes those of canceled batches, if there are any. */
void fleet_update_batches(struct fleet *);

/* ---- ledger.c ---- */
void fleet_read_ledger(struct fleet *);
void ledger_release(struct ledger *);

#endif
