/*
 * io/db/coordinator/state.h - the coordinator's state, grouped by the file that owns it.
 */
#ifndef DB_COORDINATOR_STATE_H
#define DB_COORDINATOR_STATE_H

#include "io/db/coordinator/collect.h"
#include "io/db/coordinator/outputs.h"
#include "io/db/coordinator/reviews.h"
#include "io/db/startup.h"
#include "runner.h"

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

/* load.c */
struct loader {
	bool is_busy; /* a list is being read, or its rows are being loaded */
	bool waits_for_memory;
	struct queue_list list; /* the rows to load */
	int next;		/* index of the first row not yet requested */
	int n_loading;		/* requested, and not yet freed by the receiver */
	int n_asked;		/* of those, the jobs not yet delivered */
	bool last_was_small;	/* the job that was loaded last */
};

/* lost_rows.c */
struct lost_rows {
	coordinator_known_fn *is_known;
	void *owner;
	struct queue_list suspect; /* owned but not in memory at the last scan */
	int64_t last_scan_mono_ms, next_scan_mono_ms;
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
	erasure_fn *must_erase;
	struct timer *timer;
	int64_t known_until_mono_ms;
	struct buf ended; /* job numbers, each followed by a space */
	bool has_canceled;
};

/* reviews.c */
struct review_work {
	const struct review_events *events;
	void *owner;
	struct review *locked; /* by the open transaction; in its arena */
	int n_locked, n_due;
	struct decision_result result;
	int n_single_claims; /* after a failure, this many transactions claim one review each */
};

/* outputs.c */
struct output_work {
	const struct output_events *events;
	void *owner;
	struct claimed_output *claimed; /* by the open transaction; in its arena */
	int n_claimed;
	bool took_any; /* from the queue, including outputs that need nothing more */
};

/* collect.c */
struct collect_work {
	const struct collect_events *events;
	void *owner;
	struct str providers; /* these three are the arguments of the claim that follows a poll */
	int64_t max_rows, max_bytes;
};

struct number_block {
	int64_t next, end;
};

/* stall.c */
struct stall {
	struct runner runner;
	int64_t ms;	       /* its duration so far; 0: commits are not stalled */
	int64_t ask_mono_ms;   /* do not ask for the cause before this time */
	bool is_commit;	       /* a commit is stalled, and not only the control connection */
	bool is_logged;	       /* with a cause that the server gave */
	bool is_outage_logged; /* with the reason why the server cannot be asked */
	int64_t blocker_pid;   /* the one that was logged last; ROW_NULL: none */
};

struct coordinator {
	struct reactor *reactor;
	struct coordinator_events events;
	void *owner;
	char *conninfo;
	struct runner heartbeat; /* runs nothing else */
	struct runner control;	 /* short operations, some of which jobs wait for */
	struct runner reviews;	 /* and outputs, provider batches and rollups; may be slow */
	struct timer *tick;

	int64_t worker_id; /* 0: not registered */
	bool ready, fenced, leaving;

	/* heartbeat.c */
	int64_t lease_timeout_ms, reconnect_ms;
	int64_t n_heartbeats;	     /* acknowledged */
	int64_t lease_until_mono_ms; /* 0 until a heartbeat succeeds */
	/* The first and last of a run of uninterrupted heartbeats. Last is 0 after an outage. */
	int64_t first_heartbeat_mono_ms, last_heartbeat_mono_ms;
	int64_t n_alive;

	/* adopt.c */
	int64_t n_orphans, n_parked;
	struct job_backlog job_backlog;
	struct review_backlog review_backlog;
	struct email_backlog email_backlog;
	bool orphan_events; /* or parked jobs that must end; neither takes memory for long */
	bool is_rerun_due;
	bool is_adopting_jobs;	      /* the last coordinator_adopt() asked for some */
	int64_t count_parked_mono_ms; /* when to count them next */

	/* numbers.c */
	struct number_block block[2]; /* one in use, one spare */
	int n_allocating;
	int64_t months_mono_ms; /* when to create future partitions next */
	int64_t last_month_ms;	/* start of the latest partition, Unix time; or 0 */

	struct loader loader;
	struct lost_rows lost_rows;
	struct ledger ledger;
	struct batch_watch batches;
	struct stall stall;
	struct review_work review_work;
	struct output_work output_work;
	struct collect_work collect;
	int64_t rollups_mono_ms; /* rollups.c: do not update them before this time */
	int64_t n_probes;	 /* rollups.c: that were recorded */

	/* end.c */
	bool reaping; /* one of its three transactions is in flight */
	struct timer *leave_limit;
	reactor_fn *left;
	void *left_owner;
};

/* Reports `ready` to the worker, if it has now all that it needs to start. */
void coordinator_get_ready(struct coordinator *);

/* Reports `fenced` to the worker, unless it is leaving. Nothing is sent afterward. */
void coordinator_fence(struct coordinator *, const char *why);

#endif
