/*
 * run_private.h - what the run*.c share: one job in memory and its open call.
 */
#ifndef APP_RUN_PRIVATE_H
#define APP_RUN_PRIVATE_H

#include "app/credential.h"
#include "app/retry.h"
#include "app/run.h"
#include "io/child.h"

#include <sys/queue.h>

/* Crashes with a message or a job in hand; then it is not touched again */
enum { STRIKES_MAX = 3 };

struct service { /* a model ready to be called: each that the settings have or had */
	TAILQ_ENTRY(service) link;
	const struct model *model; /* name, id, provider and wire, which never change */
	struct profiles *profiles; /* held: the endpoint is in the memory of their settings */
	struct endpoint endpoint;
	struct credential *credential; /* held: its provider's */
	struct limit *limit;	       /* shared by those of one provider and id */
	bool owns_limit;
	bool told_other;		  /* that another model answers in its place */
	int64_t told_credentials_mono_ms; /* when it was told that they are refused; 0: never */
};

struct runs {
	struct runs_config c;
	struct arena *arena;
	TAILQ_HEAD(services, service) services; /* those of the settings of now are the last */
	struct service tools; /* no model of the settings: their limit alone counts */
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
	int attempt_no;		    /* of its last row in the table attempt; 0: none */
	char detail[304];	    /* behind the row's */
	struct attempt_row attempt; /* the row being stored */
	reactor_fn *when_stored;
	struct retry_state retry;
	int64_t n_answered;	   /* the model's answers until it was first sent, or last failed */
	int64_t asked_mono_ms;	   /* for its slot */
	int64_t again_mono_ms;	   /* end of the pause before its next attempt */
	struct limit_wait *wait;   /* in the queue for a slot */
	struct timer *timer;	   /* backing off, or waiting for leave to send */
	struct transfer *transfer; /* on the wire */
	int key_no;		   /* of the credential, sent last */
	struct child *child;	   /* a tool's */
	struct child_how how;	   /* of it; argv NULL: not made yet */
	int64_t run_mono_ms;	   /* it runs since */
	bool listens;		   /* the pause ends sooner if the model is heard */
	bool has_slot;
	bool in_flight; /* an attempt was begun and its end is not stored */
};

typedef void run_fn(struct run *);

struct run {
	struct runs *runs;
	LIST_ENTRY(run) link;
	TAILQ_ENTRY(run) due;
	run_fn *turn;		   /* what it does in its next turn; NULL: none is due */
	struct arena *arena;	   /* the job, the loop and everything they made */
	struct profiles *profiles; /* held: those that it began under */
	int64_t job_no;
	struct job *job;
	const struct profile *profile;
	struct str arm; /* of that profile; absent: it has none */
	struct loop *loop;
	const struct record *message;  /* until its row is stored; NULL for one taken over */
	struct job_row row;	       /* likewise */
	struct dead_letter_row letter; /* in the place of these, if the message is no job */
	struct outbox_row letter_event;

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
	int last_attempt;      /* after a take-over: the last number that its open call used */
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
/* Gives back the slot of a call that r->rows carries the intent of and that will not be sent. */
void run_return_slot(struct run *);
/* Ends the job without its loop: it crashed workers, cannot be stored, or its trail is not this program's. Of @end: step_no,
 * cost_micro_usd, finish. */
void run_end_outside(struct run *, const struct loop_output *end, const struct history *);

/* ---- run_resume.c ---- */
void replay_free(struct replay *); /* NULL is fine */

/* ---- run_service.c ---- */
/* Of the model as the job has pinned it; else the same one under another name, or the one that has its name now. NULL: none. */
struct service *service_of(struct runs *, const struct model *);
void services_open(struct runs *);
void services_free(struct runs *);

/* ---- run_tool.c ---- */
/* Runs the tool that the call asks; call_replied() follows. */
void tool_run(struct run_call *, int64_t timeout_ms);

/* ---- run_call.c ---- */
/* Begins the call that a stored step opened; @has_slot: its intent is in that step. */
void call_begin(struct run *, const struct call *, bool has_slot, int attempt_no);
/* How its attempt ended. */
model_done call_replied;
/* Drops the open call, if there is one, with whatever it waits for, and gives its slot back. */
void call_drop(struct run *);
/* Whether a call may be sent now: the worker has its lease and a key, and can store the reply. */
bool call_may_send(struct runs *, const struct service *);

#endif
