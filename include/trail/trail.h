/*
 * trail/trail.h - the trail in PostgreSQL: rows that are written once and never changed, and with them, in the same commit,
 * the todo queue and the intake offsets.
 *
 * Writes are queued and go out together, one transaction a turn; the next goes when the previous one's answer is back. Each begins with the fence. When
 * the connection is lost the batch's fate is unknown, so it is sent again (every statement is idempotent then). On a data
 * error it is sent again one write a transaction, and the one at fault is STORED_REFUSED.
 *
 * Rows given are borrowed until the write's callback, unless said otherwise. A job has at most one write queued.
 * Opened without a conninfo (`try`) every write is acknowledged on the next turn and nothing is kept.
 */
#ifndef TRAIL_TRAIL_H
#define TRAIL_TRAIL_H

#include "base/err.h"
#include "base/os/reactor.h"
#include "loop/step.h"

struct trail;

enum stored {
	STORED,
	STORED_DUPLICATE, /* intake: identity and value are known; dead letter: known */
	STORED_CONFLICT,  /* intake: the identity is known with other content */
	STORED_REFUSED, /* PostgreSQL refuses the data; *why has the SQLSTATE. Nothing of this write is kept */
};

struct stored_why {
	int64_t first_job_no;	      /* CONFLICT, DUPLICATE: the job that has the identity */
	uint8_t first_sha[SHA_BYTES]; /* CONFLICT: its content_sha() */
	struct str cancelled_in;      /* the batch in which it was cancelled, or absent */
	const char *sqlstate;	      /* REFUSED */
	const char *text;
	struct str profile_json;   /* of trail_find_profile(); absent: there is none */
	int64_t profile_stored_ms; /* Unix time */
};

/* Runs once for each write, from the loop, never inside the call that queued it. */
typedef void stored_fn(void *owner, enum stored, const struct stored_why *why);

struct trail_events {
	/* This incarnation is over: nothing more will be stored. */
	void (*fenced)(void *owner, const char *why);
	void (*offset_stored)(void *owner, struct str topic, int32_t partition,
			      int64_t next_offset); /* an offset is committed */
	/* A batch of writes is committed, @ms after it was sent. May be NULL. */
	void (*committed)(void *owner, int n_writes, int64_t ms);
};

/* @worker_id comes from the fleet; writing starts with trail_start(). @conninfo NULL: nothing is kept. */
struct trail *trail_open(struct reactor *, const char *conninfo, const struct trail_events *,
			 void *owner);
void trail_start(struct trail *, int64_t worker_id);
int64_t trail_worker_id(const struct trail *);
bool trail_is_up(const struct trail *);	  /* false: start no call, its reply could not be stored */
bool trail_is_idle(const struct trail *); /* nothing queued, nothing unanswered */
size_t trail_bytes(const struct trail *); /* of the writes that wait, about */
void trail_free(struct trail *); /* not from one of its callbacks; those still owed do not come */

struct intake {
	const struct job_row *job;
	uint8_t key[UUID_BYTES]; /* job_key() */
	int64_t replaces;	 /* a job, or 0. If that job stays, this one is STORED_DUPLICATE */
	const struct step_rows *first; /* may end the job at once */
	const struct profile *profile; /* its row is made if it is new to the database */
};
/* Key, job, todo row, first step with its intents: one commit. Copies the struct, not its rows. */
void trail_intake(struct trail *, const struct intake *, stored_fn *, void *owner);

/* Reads a profile version with the next batch. */
void trail_find_profile(struct trail *, const uint8_t sha[SHA_BYTES], stored_fn *, void *owner);

/* A step and what it made; with an outcome also the outbox rows, and the todo row turns into one for each event. */
void trail_step(struct trail *, const struct step_rows *, stored_fn *, void *owner);

/* An intent of its own, or the end of an intent. */
void trail_attempt(struct trail *, const struct attempt_row *, stored_fn *, void *owner);

/* Why a job is parked. */
#define PARKED_FOR_MODEL "model"       /* its model is at fault, or has to answer a probe first */
#define PARKED_FOR_RETRY "retry"       /* its next attempt is more than a minute away */
#define PARKED_FOR_SETTINGS "settings" /* the worker lacks one of its models or tools */
#define PARKED_FOR_BUDGET "budget"     /* its call does not fit into its batch's budget */
#define PARKED_FOR_DAY "day"	       /* its call does not fit into spend.day_usd */
#define PARKED_FOR_FLEX "flex"	       /* the slow tier has no room */
#define PARKED_FOR_PAUSE "pause"       /* its batch is paused */
#define PARKED_FOR_TURN "turn"	       /* memory was full, and its batch had its share */
#define LANE_KEY "lane/"	       /* begins the keys of these two */

struct parking {
	int64_t job_no, worker_id;
	struct str reason;
	struct str key;	      /* what it waits on, not empty; see fleet_events.held */
	int64_t until_ms;     /* Unix time; it resumes no sooner */
	int64_t not_after_ms; /* Unix time; then it is taken over in any case. ROW_NULL: never */
};
/* The worker gives the job up. Only its todo row changes, so the trail does not grow. */
void trail_park(struct trail *, const struct parking *, stored_fn *, void *owner);

/* How a cap stood when a worker drew on it. Micro-USD. */
struct draw {
	int64_t cap;	   /* ROW_NULL: there is none, and the next two mean nothing */
	int64_t room;	   /* the slice could grow to this */
	int64_t unspent;   /* of the cap, by the whole fleet; reserves do not count */
	bool is_cancelled; /* the batch */
};

/* A worker's totals under one cap, for draw_money() in SQL. Micro-USD. */
struct slice_row {
	int64_t worker_id, slice_no, commit_no;
	struct str batch; /* absent: the cap is the day's */
	int64_t spent, reserved;
	int64_t sent;	  /* the part of `reserved` that is on the wire */
	int64_t refused;  /* the cheapest call that was parked for this cap; 0: none */
	bool draws;	  /* even if the slice is large enough */
	bool draws_ahead; /* more than it needs now */

	/* The answer. It holds once the commit is acknowledged. */
	int64_t granted;
	bool has_drawn;
	struct draw draw;
};
/* @add runs before each commit is sent or sent again, and calls trail_slice(). @stored runs after
 * the commit, before the callbacks of its writes. */
void trail_carry_slices(struct trail *, reactor_fn *add, reactor_fn *stored, void *owner);
void trail_slice(struct trail *, struct slice_row *); /* borrowed until either runs again */
/* Makes a commit even if no write waits. */
void trail_commit_soon(struct trail *);

/* A message that is no job, with its outbox and todo rows. */
void trail_dead_letter(struct trail *, const struct dead_letter_row *, const struct outbox_row *,
		       stored_fn *, void *owner);

/* An event is on its topic: outbox_sent row, todo row gone. Copied; rides with the next batch, 100 ms at most. */
void trail_sent(struct trail *, const struct sent_row *);

/* All records of the partition under @next_offset are settled. Copied; rides like trail_sent(). The database keeps the higher one. */
void trail_offset(struct trail *, const char *cluster, struct str topic, int32_t partition,
		  int64_t next_offset);

#endif
