/*
 * work/run/run.h - jobs in memory. The only place that knows the order: step, store, act.
 *
 *	message --> STORING --> WAITING for a slot --> CALLING --> STORING --> ... --> STORING --> gone
 *
 * A job that must wait long is parked: it leaves memory, and comes back as an orphan does.
 *
 * A job has at most one write unanswered. What a step asks for is done only after PostgreSQL has the step: run_stored(). A reply is
 * parsed, a step is made of it, and the events of an ended job are written each in a turn of the loop of its own, so that none of a job
 * at the caps holds up the others for 20 ms (`make bench`).
 */
#ifndef WORK_RUN_RUN_H
#define WORK_RUN_RUN_H

#include "config/profiles.h"
#include "config/settings.h"
#include "loop/event.h"
#include "model/client.h"
#include "model/limit.h"
#include "trail/fleet/fleet.h"
#include "trail/trail.h"
#include "work/spend.h"
#include "work/watch/metrics.h"

struct runs; /* all jobs of the process */

/* A message has reached its row: which one. */
enum { CRASHES_MAX = 3 }; /* crashes with a message or job in hand that make it poison */

enum settled { SETTLED_JOB, SETTLED_DUPLICATE, SETTLED_DEAD, SETTLED_DECISION, N_SETTLED };

struct capacity {	 /* for new jobs; either number may be negative */
	int64_t n_free;	 /* places that no job holds and no orphan waits for */
	int64_t n_spare; /* what is left of spare_places() */
};

/* Places beyond worker.in_flight, so that a few jobs need not wait until a large batch frees one. */
static inline int64_t spare_places(const struct settings *s)
{
	return 8 + s->in_flight / 8;
}

struct run_hooks {
	/* NULL: there is always room. */
	struct capacity (*capacity)(void *owner);
	/* Of a new job or dead letter; > 0. */
	int64_t (*number)(void *owner);
	/* False: nothing may be sent now (lease, database); the job asks again twice a second. */
	bool (*may_act)(void *owner);
	/* What is in hand, for blame after a crash: a message until its row is stored, else a job; NULL and 0: nothing. */
	void (*processing)(void *owner, const struct record *, int64_t job_no);
	/* The message's row is committed. */
	void (*settled)(void *owner, const struct record *, enum settled);
	/* The job has ended and its last rows are committed. Borrowed. */
	void (*ended)(void *owner, const struct step_rows *last);
	/* A dead letter is committed: publish it. Borrowed. */
	void (*dead)(void *owner, const struct outbox_row *, const struct dead_letter_row *);
	/* A step is committed, with its events to publish. Borrowed. May be NULL. */
	void (*stepped)(void *owner, const struct step_rows *, const struct loop_output *,
			const struct history *);
	/* An attempt brought no answer; it may be tried again. For `try`. May be NULL. */
	void (*attempt_failed)(void *owner, const struct model *, const struct reply *,
			       int http_status);
	/* Takes the place of the alarm in the log; for `try`. May be NULL. */
	void (*model_at_fault)(void *owner, const struct model *, enum reply_class,
			       struct str setting);
	/* A job was parked. May be NULL. */
	void (*parked)(void *owner, const struct parking *);
};

struct runs_config {
	struct reactor *reactor;
	const struct settings *settings;
	struct profiles *profiles;  /* made with these settings; borrowed */
	const struct profile *only; /* only its models need keys; NULL: those of all profiles */
	struct trail *trail;
	struct spend *spend; /* NULL: nothing is capped */
	struct client *models;
	const char *cluster;
	const struct run_hooks *hooks;
	void *owner;
	struct metrics *metrics; /* NULL: nobody counts */
};

/* ST_INVALID: a model's endpoint or credential is wrong; ST_DOWN: the command for a credential gave none. */
enum status runs_new(const struct runs_config *, struct runs **out, struct err *err) MUST_CHECK;
/* Drops every job at once: what is stored stays, another worker goes on. NULL is fine. */
void runs_free(struct runs *);

int runs_count(const struct runs *);
/* Of those, the jobs that hold a place. The others are only stored, and then parked or ended. */
int runs_placed(const struct runs *);
/* Whether intake should read on although memory is full. */
bool runs_may_read_on(const struct runs *);
/* These batches are paused or cancelled from now on, and all others run. Copies the list. */
void runs_set_batches(struct runs *, const struct stopped_batch *, int n);
/* A worker takes no jobs in over this many bytes. If long replies make the jobs in memory twice as
 * large, only a few of them make calls. MemoryMax in config/systemd/draftmill.service follows it. */
enum { BYTES_IN_MEMORY = 384 << 20 };
/* An estimate of the memory that the jobs hold or will soon hold, in bytes. */
size_t runs_bytes(const struct runs *);
/* Begins no call any more: those on the wire end and are stored, the rest is left to whoever takes the jobs over. */
void runs_stop(struct runs *);
/* Jobs with a call on the wire or a write unanswered: what is worth waiting for after runs_stop(). */
int runs_busy(const struct runs *);
bool runs_has(const struct runs *, int64_t job_no);
/* Sets the gauges that have a model as their label. */
void runs_measure_models(const struct runs *);
void runs_set_fleet(struct runs *, int n_workers); /* shares the models' rates */

/* Takes changed profile files for the jobs that name no version. Call it once a second. */
void runs_follow_files(struct runs *);
/* True: a message waits for its profile version. Give no other one, since that could overtake it. */
bool runs_wait_for_profile(const struct runs *);
/* Writes the keys of the parked jobs that cannot go on at this worker, one a line. */
void runs_held(const struct runs *, struct buf *keys);
/* Writes one line for each model at fault: what is wrong, and which setting to check. */
void runs_alarms(const struct runs *, struct buf *lines);

/* A record: a job, or a dead letter. @n_crash: how often it was in hand at a crash. Copies what it keeps. */
void runs_message(struct runs *, const struct record *, int n_crash);
/* Stores a record as a dead letter. Copies what it keeps. */
void runs_dead_letter(struct runs *, const struct record *, struct str reason, struct str detail);

/* A job that another worker left, or that this one lost sight of; it is taken over. Its steps are fed in a turn each. */
void runs_orphan(struct runs *, struct orphan_job *);

/* Ends what has expired, and parks what waits for a model at fault. Call it twice a second. */
void runs_sweep(struct runs *);

#endif
