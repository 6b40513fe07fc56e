/*
 * work/run/private.h - what the run*.c share: one job in memory and its open call.
 */
#ifndef WORK_RUN_PRIVATE_H
#define WORK_RUN_PRIVATE_H

#include "base/os/child.h"
#include "model/credential.h"
#include "model/retry.h"
#include "work/run/run.h"

#include <sys/queue.h>

/* Crashes with a message or a job in hand; then it is not touched again */

enum { ASK_AGAIN_MS = 500 }; /* until lease, database and credential let a request be sent */
enum { FAILURE_WORDS_BYTES = 300 };

/* An untried job is the better trial, because a job that has failed may be at fault itself. */
enum trial_kind { TRIAL_UNTRIED, TRIAL_REPEAT, N_TRIAL_KINDS };

/* The jobs that have failed since a model last answered a real call of one role. */
struct streak {
	int n_jobs;
	enum reply_class class; /* of the last one */
	int http_status;
	char words[FAILURE_WORDS_BYTES]; /* what the provider said to all of them */
	size_t n_word_bytes;
	int n_trials[N_TRIAL_KINDS];
	int64_t trial_mono_ms[N_TRIAL_KINDS]; /* when the next one is due */
	bool trial_has_failed;
};

/* How this worker can run a profile version. */
struct fit {
	struct fit *next;
	const struct profile *profile;
	bool is_pinned;	    /* a sender named the version; else some worker's files gave it */
	int64_t stored_ms;  /* Unix time at which the database got it */
	bool is_current;    /* false: the profile files have changed since the rest was found */
	enum status status; /* ST_AGAIN: another worker must run it; ST_DIVERGED: none can */
	struct err why;
	struct str key;		    /* of its parked jobs */
	const struct model *models; /* the worker's rows, by role */
	bool has_other_models;	    /* these differ from the version's */
};

struct service { /* a model of the settings, ready to be called */
	TAILQ_ENTRY(service) link;
	const struct model *model;
	struct endpoint endpoint;
	struct credential *credential; /* held: its provider's; NULL until service_open() */
	struct limit *limit;	       /* shared by those of one provider and id */
	bool owns_limit;
	bool told_other;  /* that another model answers in its place */
	bool is_at_fault; /* its alarm is raised */
	struct err alarm; /* what runs_alarms() says of it */
	struct streak streak[N_ROLES];
	int64_t answered_ms[N_ROLES]; /* Unix time of the last real answer */
	int n_on_wire[ROLE_NONE];
};

enum { TENANT_GROUPS = 101 }; /* a prime */

struct lanes { /* see run_batch.c */
	LIST_HEAD(, batch) batches;
	void *by_name; /* the same, as a tree of search.h */
	struct load tenant[TENANT_GROUPS];
	int64_t n_served;
	int n_placed;
	int n_overflow, n_ended; /* since the last sweep: jobs that found no place, or freed one */
	int n_slow_sweeps;
};

struct runs {
	struct runs_config c;
	struct lanes lanes;
	struct arena *arena;
	TAILQ_HEAD(services, service) services;
	struct service tools;	   /* no model of the settings: their limit alone counts */
	LIST_HEAD(, route) routes; /* see run_health.c */
	struct fit *fits;
	int n_lookups; /* messages that wait for their profile version */
	LIST_HEAD(, run) all;
	TAILQ_HEAD(, run) due; /* those with a turn, in their order */
	void *by_number;       /* the same that have a number, as a tree of search.h */
	int n, n_workers;
	size_t bytes; /* see runs_bytes() */
	int n_favoured;
	bool stopping; /* no call is begun any more */
};

struct run_call { /* an open call's driver: its intent is stored */
	struct run *run;
	struct call call;
	struct service *service;
	struct attempt_row attempt; /* the row being stored */
	reactor_fn *when_stored;
	struct fact last;	  /* how its last attempt ended */
	int64_t active_before_ms; /* the job's active time before that attempt */
	int64_t probe_no;	  /* the probe that will judge that attempt; 0: it waits for none */
	int n_own_faults;	  /* failures whose probe was answered */
	int n_maybe_billed;
	bool is_in_streak;
	bool has_new_key;	   /* its key was refused, and another one is there or will come */
	int64_t asked_mono_ms;	   /* for its slot */
	int64_t again_mono_ms;	   /* end of the pause before its next attempt */
	struct limit_wait *wait;   /* in the queue for a slot */
	struct timer *timer;	   /* backing off, or waiting for leave to send */
	struct transfer *transfer; /* on the wire */
	int key_no;		   /* of the credential, sent last */
	struct child *child;	   /* a tool's */
	struct child_how how;	   /* of it; argv NULL: not made yet */
	int64_t run_mono_ms;	   /* it runs since */
	bool has_slot;
	bool in_flight; /* an attempt was begun and its end is not stored */
};

/* What the table attempt says of the open call. A resumed job reads it from there. */
struct tried {
	int attempt_no; /* of the last row; 0: there is none */
	int n_failed;
	int n_no_room;		  /* the failures that were a rate limit or an overload */
	int64_t suspect_since_ms; /* Unix time of the first failure that may be its fault, or 0 */
};

typedef void run_fn(struct run *);

struct run {
	struct runs *runs;
	LIST_ENTRY(run) link;
	TAILQ_ENTRY(run) due;
	run_fn *turn;	     /* what it does in its next turn; NULL: none is due */
	struct arena *arena; /* the job, the loop and everything they made */
	int64_t job_no;
	struct job *job;
	const struct profile *profile;
	struct str arm;	      /* of that profile; absent: it has none */
	struct str unfit_key; /* present: this worker stores the job, but cannot run it */
	struct loop *loop;
	const struct record *message;	    /* until its row is stored; NULL for one taken over */
	struct job_row row;		    /* likewise */
	struct dead_letter_row dead_letter; /* in the place of these, if the message is no job */
	struct outbox_row dead_letter_event;

	struct lane *lane; /* NULL: it is no job */
	bool is_passing;   /* it holds no place in memory, and makes no call */
	bool is_in_load;   /* its call counts for its batch and tenant */

	struct fact fact; /* behind the step being stored */
	struct loop_output out;
	const struct history *history;
	struct step_rows rows;
	struct buf reply;      /* the bytes behind fact.http */
	struct chain chain;    /* as far as it is stored */
	size_t bytes;	       /* its share of runs->bytes */
	bool is_favoured;      /* it may grow while memory is short */
	bool storing;	       /* a step is being made or a write is unanswered */
	enum stop_reason stop; /* wanted from outside; a level, read again after each store */

	struct run_call *call; /* the open one, or NULL */
	struct replay *replay; /* of a job taken over, until its steps are fed; else NULL */
	struct tried tried;
	struct claim claim;	/* of its next attempt, or of the one on the wire */
	bool is_trial;		/* its next attempt may go to a model that is at fault */
	struct parking parking; /* being stored */
	int64_t active_ms, active_since_mono_ms;
	bool is_on_wire; /* its call is, since then */
};

/* ---- run.c ---- */
struct run *run_new(struct runs *);
void run_set_number(struct run *, int64_t job_no); /* once */
void run_free(struct run *);
/* Counts its memory anew, see runs_bytes(). */
void run_weigh(struct run *);
/* Whether memory allows one more reply. A few jobs may always go on, end, and so make room. */
bool run_may_grow(struct run *);
/* Once, soon, when others have had theirs: what takes long for a large text has a turn of its own. */
void run_next_turn(struct run *, run_fn *);
/* Before and after what a faulty message or job could crash. */
void run_take_up(const struct run *);
void run_put_down(const struct run *);
/* The one door into the loop: r->fact to r->out and r->rows. Its caller has taken it up. */
void run_step(struct run *);
/* The step that was made; of an end also its events, in the next turn. Acting happens when it is stored. */
void run_store(struct run *);
/* Makes a step of it and stores that, in the next turns. */
void run_feed(struct run *, const struct fact *);
int64_t run_active_ms(const struct run *);
stored_fn run_stored;
stored_fn
	run_taken_in; /* run_intake.c; the message's row is the job's, a duplicate's or no job's */
bool run_has_expired(const struct run *, int64_t unix_ms);
/* Whether its end is wanted from outside, its not_after included. */
bool run_is_stopped(struct run *);
/* Ends it if that is wanted from outside and nothing is being stored. */
void run_heed_stop(struct run *);
/* Ends or parks all jobs that may not go on. */
void runs_heed_stops(struct runs *);
/* Gives back the slot of a call that r->rows carries the intent of and that will not be sent. */
void run_return_slot(struct run *);
/* Ends the job without its loop: it crashed workers, cannot be stored, or its trail is not this program's. Of @end: step_no,
 * cost_micro_usd, finish. */
void run_end_outside(struct run *, const struct loop_output *end, const struct history *);

/* The one way to wait long: the job leaves memory. It resumes after @wait_ms, at a worker that does
 * not hold @key (runs_held()). It must have no write unanswered and no intent open. */
void run_park(struct run *, const char *reason, struct str key, int64_t wait_ms);
/* Makes the `resumed` step and stores it. If the model cannot be called, the job is parked instead,
 * and nothing is added to its trail. */
void run_resume(struct run *, const struct fact *resumed, bool was_parked);

/* ---- run_batch.c ---- */
/* Puts r->job into its lane, before its first step here. It came by @topic. */
void lane_join(struct run *, struct str topic);
void lane_leave(struct run *);
const struct party *lane_party(const struct run *);
void lane_count_slot(struct run *, bool has_slot); /* may be told the same twice */
void lanes_sweep(struct runs *);
void batches_held(const struct runs *, struct buf *keys); /* a part of runs_held() */
bool run_is_cancelled(const struct run *);
/* Whether its batch runs, it holds a place, and nobody wants it to end. */
bool run_may_call(const struct run *);
/* Parks or ends a job that may not call. True: it has, and the call is dropped. See run_park(). */
bool run_gate(struct run *);

/* ---- run_health.c; only the first function takes a tool's call ---- */
/* True: nothing speaks against sending the call. */
bool health_is_sound(const struct run *, const struct service *, const struct call *);
/* Decides on a call whose model is in doubt. Returns the key to park its job under, borrowed.
 * Absent: it may go, perhaps as a trial. */
struct str health_admit(struct run *, const struct call *);
void health_answered(const struct run_call *);
/* Counts a failure that may be the job's own fault. */
void health_failed(struct run_call *, const struct reply *, int http_status);
/* Returns the number of the next probe with the call's parameters. calls_heed_health() follows. */
int64_t health_ask_probe(const struct run_call *, int64_t delay_ms);
/* Whose fault the last failure was, by that probe. */
enum verdict { VERDICT_PENDING, VERDICT_JOB, VERDICT_MODEL };
enum verdict health_verdict(const struct run_call *);
void health_sweep(struct runs *); /* frees what is not needed any more */
void health_free(struct runs *);

/* ---- run_profile.c ---- */
/* How this worker can run r->profile. @stored_ms counts only while run_has_fit() is false. */
const struct fit *run_fit(const struct run *, int64_t stored_ms);
bool run_has_fit(const struct run *, const struct profile *);
void fits_held(const struct runs *, struct buf *keys); /* part of runs_held() */

/* ---- run_intake.c ---- */
/* Sets the fact of the first step, with this worker's model rows. */
void run_set_started(struct run *, const struct fit *);

/* ---- run_resume.c ---- */
void replay_free(struct replay *); /* NULL is fine */

/* ---- run_service.c ---- */
/* Today's row with this model's name, or else with its id and provider. NULL: there is none. */
const struct model *runs_model_today(const struct runs *, const struct model *);
/* Gets the key of a model that no profile file used at the start. Fails as runs_new() does. */
enum status service_open(struct runs *, struct service *, struct err *err) MUST_CHECK;
/* Of a tool, or of a row of this worker's settings. */
struct service *service_of(struct runs *, const struct model *);
enum status services_open(struct runs *, struct err *err) MUST_CHECK; /* fails as runs_new() does */
void services_free(struct runs *);

/* ---- run_money.c ---- */
/* The most that one attempt of the call can cost, and who pays. */
struct bill run_bill(const struct run *, const struct call *);
/* Parks the job if a cap of the fleet refuses the call. True: it has. */
bool run_park_at_cap(struct run *, const struct call *);
/* Books the attempt that this reply ends. */
void run_pay(struct run *, const struct call *, const struct reply *);

/* ---- run_tool.c ---- */
/* Runs the tool that the call asks; call_replied() follows. */
void tool_run(struct run_call *, int64_t timeout_ms);

/* ---- run_call.c ---- */
/* Begins the call that a stored step opened; @has_slot: its intent is in that step. */
void call_begin(struct run *, const struct call *, bool has_slot);
/* The time until its next attempt is due; 0 for NULL. */
int64_t call_pause_ms(const struct run_call *);
/* Lets all waiting calls act on what is known of their models now. */
void calls_heed_health(struct runs *);
/* How its attempt ended. */
client_done call_replied;
/* Drops the open call, if there is one, with whatever it waits for, and gives its slot back. */
void call_drop(struct run *);
/* Whether a call may be sent now: the worker has its lease and a key, and can store the reply. */
bool call_may_send(struct runs *, const struct service *);

#endif
