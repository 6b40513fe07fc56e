/*
 * trail/fleet/op.h - operations on the fleet's connection, and what the fleet's files share.
 *
 * An operation is one transaction: its statements, then a Sync; every statement is given all parameters. The server answers in
 * order; the answers are kept until the commit. An operation that was not answered when the connection broke, or that the server refused, is sent again, so each is
 * safe to run twice.
 */
#ifndef TRAIL_FLEET_OP_H
#define TRAIL_FLEET_OP_H

#include "trail/fleet/fleet.h"
#include "trail/pg/row.h"
#include "trail/sums.h"

#include <sys/queue.h>

enum { STATEMENTS_MAX = 6 };

struct op;

struct op_kind {
	const char *name;
	struct op_statement {
		const char *name; /* it is prepared under; NULL: the end of the list */
		const char *sql;
		const struct table
			*table; /* its columns stand where @sql has an '@'; may be NULL */
	} statement[STATEMENTS_MAX + 1];
	void (*finish)(struct fleet *, struct op *); /* committed. May be NULL */
	bool once; /* refused by the server it is finished too, with no rows, and not sent again */
};

struct op {
	STAILQ_ENTRY(op) link;
	const struct op_kind *kind;
	struct arena *arena; /* of this and all that hangs on it */
	struct pg_param param[6];
	int n_param;
	struct pg_rows *rows[STATEMENTS_MAX]; /* the answers, by statement */
	int n_answer;
	int64_t sent_mono_ms; /* 0: it is not with the server */
	reactor_fn *done;     /* for the operations that somebody waits for */
	drained_fn *drained;
	void *owner;
};

/* With the parameters $1.. that follow, integers. */
#define op_new(kind, ...)                                                                          \
	op_of((kind), sizeof((int64_t[]){__VA_ARGS__}) / sizeof(int64_t), (int64_t[]){__VA_ARGS__})
struct op *op_of(const struct op_kind *, size_t n, const int64_t *param);
void op_text(struct op *, struct str); /* its next parameter; the same for op_array() */
void op_array(struct op *, const struct column *, const void *const *row, int n);

STAILQ_HEAD(op_queue, op); /* in the order of sending */

/* ---- the state of a fleet, by the file that keeps it ---- */

enum { NUMBER_BLOCK = 4096 }; /* what draw_block() gives */

struct todo_ref { /* a todo row's key */
	int64_t job_no;
	struct str what;
	bool is_in_lane;
};
struct todo_list {
	struct arena *arena;
	struct todo_ref *row;
	int n;
};

struct take { /* fleet_take.c: from the database into memory */
	bool busy, waits_for_room;
	bool has_room;	       /* the last fleet_adopt() asked for jobs */
	struct todo_list list; /* to be loaded; the first @next are */
	int next;
	int n_loading;		  /* asked for, and not yet freed by their receiver */
	int n_asked;		  /* of those, the jobs that the receiver has not got yet */
	struct todo_list suspect; /* ours but not in memory, at the last look */
	int64_t looked_mono_ms, look_mono_ms; /* when it was, when the next is due */
	bool last_was_small;		      /* the job that was loaded last */
	int64_t n_parked, count_mono_ms;      /* when they are counted next */
	fleet_known_fn *knows;
	void *knows_owner;
};

struct ledger {		     /* fleet_ledger.c: offsets and crashes as read once */
	struct arena *arena; /* NULL: never */
	struct intake_offset {
		struct str cluster, topic;
		int64_t partition, next_offset;
	} * offset;
	int n_offset;
	struct crash_count {
		struct str what;
		int64_t n;
	} * crash;
	int n_crash;
};

struct batch_watch { /* fleet_batch.c */
	batches_fn *changed;
	struct timer *timer;
	int64_t n_changes; /* rows of batch_change at the last reading */
	int64_t known_until_mono_ms;
	struct buf ended; /* job numbers, each followed by a blank */
	bool is_reading, is_tending, has_cancelled;
};

struct fleet { /* fleet.c */
	struct reactor *reactor;
	struct fleet_events events;
	void *owner;
	int64_t lease_ms;
	struct pg *pg;
	struct sums *sums;
	struct timer *tick;
	struct op_queue queue;

	int64_t worker_id; /* 0: not registered */
	char timeline[16];
	int64_t lease_until_mono_ms,
		months_mono_ms; /* 0: no answer yet; when months are made ahead next */
	/* The first and the last answer of an unbroken run of heartbeats; last 0: the run is broken. */
	int64_t first_beat_mono_ms, last_beat_mono_ms;
	int64_t n_alive, n_orphans, n_ended;
	int64_t last_month_ms; /* where the last month that is made ahead begins, Unix time; 0: none is */
	bool orphan_events; /* or parked jobs that must end: neither needs room */
	bool beating, reaping, reading_ledger, ready, fenced, leaving;
	struct number_block {
		int64_t next, end;
	} block[2];
	int n_drawing;

	struct take take;
	struct ledger ledger;
	struct batch_watch batches;

	struct timer *leave_limit; /* fleet_end.c */
	reactor_fn *left;
	void *left_owner;
};

/* ---- fleet_op.c ---- */
extern const struct pg_events fleet_connection;
void fleet_queue(struct fleet *, struct op *); /* takes it */
void fleet_send(struct fleet *);	       /* what waits, if the connection is up */
void op_queue_release(struct op_queue *);

/* ---- fleet.c ---- */
void fleet_get_ready(struct fleet *);		   /* if all is there */
void fleet_fence(struct fleet *, const char *why); /* it is over */

/* ---- fleet_end.c ---- */
/* Ends the workers whose lease ended at or before @expired_by, a timestamptz as text. */
void fleet_reap(struct fleet *, struct str expired_by);

/* ---- fleet_take.c ---- */
void fleet_look(struct fleet *);	 /* if it is time */
void fleet_look_again(struct fleet *);	 /* soon: answers may be lost */
void fleet_count_parked(struct fleet *); /* if it is time */
/* Adds the keys that the worker holds as the next parameter, and returns the operation. */
struct op *op_with_held(struct fleet *, struct op *);
void take_release(struct take *);

/* ---- fleet_batch.c ---- */
void fleet_tend_batches(struct fleet *); /* if there is anything to do */

/* ---- fleet_ledger.c ---- */
void fleet_read_ledger(struct fleet *);
void ledger_release(struct ledger *);

#endif
