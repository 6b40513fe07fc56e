/*
 * trail/fleet/fleet.h - rows that change: who works, who is alive, what is to be done, where intake stands, what crashed. On a connection
 * of its own, so that a heartbeat never waits for a commit of the trail.
 *
 * A worker incarnation has a row and a lease in database time. A worker whose lease has run out is ended by the others in three
 * statements: its connections are terminated, it is marked dead, and (a later snapshot) its todo rows are orphaned.
 * A worker ends others only after the database has answered its heartbeats without a break for
 * pg_reconnect_ms() plus one lease. So neither a newcomer nor an outage ends a healthy worker.
 */
#ifndef TRAIL_FLEET_FLEET_H
#define TRAIL_FLEET_FLEET_H

#include "base/arena.h"
#include "base/err.h"
#include "base/os/reactor.h"
#include "kafka/cluster.h"
#include "loop/row.h"

struct fleet;

struct fleet_config {
	const char *conninfo, *host, *version;
	const char *
		topics; /* cluster and prefix; a fleet whose living workers have others fences this one */
	int64_t lease_ms;      /* beats come every third of it, at most 1 s apart */
	int64_t day_micro_usd; /* spend.day_usd; 0: none */
};

struct crash {		  /* a message or a job that was in hand at a crash */
	struct str topic; /* absent: a job */
	int32_t partition;
	int64_t offset; /* or the job's number */
};

/* An orphan taken over, loaded whole; borrowed for the call. */
struct orphan_job {
	struct fleet *fleet;
	struct arena *arena; /* of all this */
	const struct job_row *job;
	struct str profile_json;
	int64_t profile_stored_ms;   /* Unix time */
	const struct step_row *step; /* by number */
	int n_step;
	const struct attempt_row *attempt; /* by call, then number */
	int n_attempt;
	const struct draft_row *draft; /* by number */
	int n_draft;
	int n_crash; /* crashes with this job in hand */
	bool was_parked;
	bool was_in_lane; /* it was parked for its turn or for a pause */
	bool is_replaced; /* by a newer revision: it must end without a text */
};
struct orphan_event {
	const struct outbox_row *event; /* payload of a dead letter filled from its row */
	const struct dead_letter_row *dead_letter; /* NULL: not a dead letter */
};

struct fleet_events {
	/* Registered, numbers drawn, offsets and crashes read: work may begin. Once. */
	void (*ready)(void *owner, int64_t worker_id);
	/* Marked dead, or the server is on another timeline. Once; the connection is not used any more. */
	void (*fenced)(void *owner, const char *why);
	/* The receiver's, who frees it: orphan_free(). */
	void (*job)(void *owner, struct orphan_job *);
	void (*event)(void *owner, const struct orphan_event *);
	/* Asked before each orphan is loaded. True: loading waits for the next fleet_adopt(). May be NULL. */
	bool (*is_full)(void *owner);
	/* Writes the keys whose parked jobs this worker passes by, one a line. Any other parked job
	 * counts as an orphan once its time has come. May be NULL. */
	void (*held)(void *owner, struct buf *keys);
	/* Writes what is wrong with models, one a line, for `submit --wait`. May be NULL. */
	void (*alarms)(void *owner, struct buf *lines);
};

/* Only then the next is loaded: memory holds a few more trails than jobs, not all. */
void orphan_free(struct orphan_job *);

/* Connects and registers, and makes the months ahead, by itself; the strings of the configuration are copied. A registration
 * whose answer was lost is made again; the row of the first is ended by the others when its lease runs out. */
struct fleet *fleet_open(struct reactor *, const struct fleet_config *, const struct fleet_events *,
			 void *owner);
int64_t fleet_worker_id(const struct fleet *); /* 0: not registered yet */
int fleet_n_alive(const struct fleet *); /* workers with a lease, this one included; at least 1 */

/* Workers whose lease had run out and that this one has ended. */
int64_t fleet_n_ended(const struct fleet *);
/* The partitions of the month after that of @unix_ms are there, as far as they were made ahead. */
bool fleet_has_next_month(const struct fleet *, int64_t unix_ms);

/* The last answered heartbeat is younger than the lease, by CLOCK_BOOTTIME since the beat was sent. False: send nothing. */
bool fleet_may_act(const struct fleet *);
/* Until when, clock_mono_ms(); for a SIGCONT handler. 0: no heartbeat was answered yet. */
int64_t fleet_lease_until_mono_ms(const struct fleet *);

/* A number from the blocks drawn ahead, rising; 0: none left just now. */
int64_t fleet_number(struct fleet *);
int64_t fleet_n_numbers(const struct fleet *); /* how many are left just now */

/* Takes over up to @n_jobs orphaned jobs and up to 256 orphaned events, if the last heartbeat saw any: ->job and ->event follow,
 * from the loop, one by one. A call while that goes on is ignored. */
void fleet_adopt(struct fleet *, int n_jobs);
/* Is this todo row in memory? Asked after each reconnect and twice a minute about all that is ours in the database. What is unknown
 * twice, 5 s apart, was lost with an answer: it comes by ->job or ->event like an orphan. */
typedef bool fleet_known_fn(void *owner, int64_t job_no, struct str what);
void fleet_knows(struct fleet *, fleet_known_fn *, void *owner);
/* Jobs, by the last heartbeat and what was taken over since, and all that is still being loaded; intake leaves room for them. */
int64_t fleet_n_orphans(const struct fleet *);

/* This worker has parked a job that is due at once. */
void fleet_add_orphan(struct fleet *);

struct stopped_batch {
	struct str name;
	bool is_cancelled; /* else it is paused */
};
/* Gets all batches that do not run, borrowed, whenever any batch has changed. */
typedef void batches_fn(void *owner, const struct stopped_batch *, int n);
void fleet_watch_batches(struct fleet *, batches_fn *);
/* False: their states are older than this time, so send no call. */
enum { BATCHES_KNOWN_MS = 2000 };
bool fleet_knows_batches(const struct fleet *);
/* The outcome of this job is stored. Its batch may pause itself for that. */
void fleet_note_end(struct fleet *, int64_t job_no);

/* The parked jobs of the whole fleet, as counted within the last seconds. */
int64_t fleet_n_parked(const struct fleet *);

/* The intake offset of a partition as last read from the database, -1: none. Read at ready and every heartbeat. */
int64_t fleet_offset(const struct fleet *, const char *cluster, struct str topic,
		     int32_t partition);
/* How often the message was in hand at a crash; as of the last heartbeat. */
int fleet_n_crashes(const struct fleet *, struct str topic, int32_t partition, int64_t offset);
/* Counts one; @done runs when it is committed, or was already (the same @incident, a unique text, counts once). */
void fleet_add_crash(struct fleet *, const struct crash *, const char *incident, reactor_fn *done,
		     void *owner);

/* Whether all records under the ends are settled and none of their jobs or events is left in todo,
 * and no case is due. Answered later. */
typedef void drained_fn(void *owner, bool drained, int64_t n_left);
void fleet_drained(struct fleet *, const char *cluster, const struct partition_end *, int n,
		   drained_fn *, void *owner);

/* Orderly end: marks itself dead ("stopped") and orphans what it still has. @done runs once, from the loop; without a database
 * after 2 s. No other callback follows but those of fleet_add_crash() and fleet_drained(). */
void fleet_leave(struct fleet *, reactor_fn *done, void *owner);
void fleet_free(struct fleet *); /* not from within one of its callbacks; NULL is fine */

#endif
