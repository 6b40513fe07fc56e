/*
 * worker/run/private.h - the state of a job in memory and of its open call, shared by the files in
 * this directory.
 *
 * A `struct run` always waits for one of these:
 *
 *	a turn of the event loop    run->turn                      run.c
 *	a result from PostgreSQL    run->storing                   run.c, call.c
 *	budget                      run->reservation               call.c, worker/spend.c
 *	a rate limit slot           call->wait                     call.c
 *	a model or a tool           call->transfer, call->child    call.c
 *	the result of a probe       call->probe_no                 health.c
 *	the end of a backoff        call->timer                    call.c
 *
 * Only a message that is not a job yet may wait for something else; see intake.c.
 *
 * Three invariants uphold the delivery guarantees:
 *
 *  - A job has at most one write in flight to PostgreSQL.
 *  - No request of a job is sent before its intent is stored.
 *  - A stop request is kept in run->stop and checked after every write, so it never interrupts one.
 *
 * run.c describes the happy path and the failure modes.
 */
#ifndef WORKER_RUN_PRIVATE_H
#define WORKER_RUN_PRIVATE_H

#include "base/os/child.h"
#include "llm/credential.h"
#include "llm/retry.h"
#include "worker/run/run.h"

#include <sys/queue.h>

/* A request that cannot be sent yet is checked again after this delay. */
enum { RECHECK_MS = 500 };
/* A provider's error message is truncated to this length. */
enum { FAILURE_DETAIL_BYTES = 300 };

/* An untried job makes a better trial, because a job that has failed may itself be the cause. */
enum trial_kind { TRIAL_UNTRIED, TRIAL_REPEAT, N_TRIAL_KINDS };

/* The jobs that have failed since a model last responded to a real call (not a probe) in one
 * role. */
struct streak {
	int n_jobs;
	enum response_class class; /* of the last one */
	int http_status;
	char detail[FAILURE_DETAIL_BYTES]; /* the common prefix of their error messages */
	size_t n_detail_bytes;
	int n_trials[N_TRIAL_KINDS];
	int64_t trial_mono_ms[N_TRIAL_KINDS]; /* when the next one is due */
	bool trial_has_failed;
};

/* How this worker can run a profile version. */
struct profile_binding {
	struct profile_binding *next;
	const struct profile *profile;
	bool is_pinned;	    /* the producer named the version; otherwise a worker chose it */
	int64_t stored_ms;  /* Unix time at which the version was stored */
	bool is_current;    /* false: the files have changed; assess it again */
	enum status status; /* ST_AGAIN: another worker must run it; ST_DIVERGED: none can */
	struct err why;
	struct str key;		    /* the parking key of its jobs */
	const struct model *models; /* the worker's models, by role */
	bool has_other_models;	    /* these differ from the version's */
};

/* A configured model, ready to be called. */
struct service {
	TAILQ_ENTRY(service) link;
	const struct model *model;
	struct endpoint endpoint;
	struct credential *credential; /* its provider's; NULL until service_open() */
	struct limit *limit;	       /* shared by the models of one provider and id */
	bool owns_limit;
	bool has_logged_mismatch; /* model_mismatch has been logged */
	bool is_unavailable;	  /* its alert is raised */
	struct err alert;	  /* its line in runs_alerts() */
	struct streak streak[N_ROLES];
	int64_t answered_ms[N_ROLES]; /* Unix time of the last real response */
	int n_in_flight[ROLE_NONE];
};

enum { TENANT_GROUPS = 101 }; /* a prime */

/* The state of batch.c. */
struct lanes {
	LIST_HEAD(, batch) batches;
	void *by_name; /* the same batches, in a tsearch() tree */
	struct load tenant[TENANT_GROUPS];
	int64_t n_served;
	int n_admitted;
	/* Jobs that were not admitted, and admitted jobs that ended, since the last sweep. */
	int n_overflow, n_ended;
	int n_slow_sweeps;
};

struct runs {
	struct runs_config config;
	struct lanes lanes;
	struct arena *arena;
	TAILQ_HEAD(services, service) services;
	struct service tools;	   /* represents all tools; only its limit is used */
	LIST_HEAD(, route) routes; /* see health.c */
	struct profile_binding *bindings;
	int n_lookups; /* messages that wait for their profile version */
	LIST_HEAD(, run) all;
	TAILQ_HEAD(, run) due; /* those that wait for a turn, in order */
	void *by_number;       /* jobs that have a number, in a tsearch() tree */
	int n_runs;
	size_t bytes;  /* see runs_bytes() */
	int n_exempt;  /* see run_may_grow() */
	bool stopping; /* no further call is started */
};

/* The call that the last stored step has opened. It lasts through all its attempts. */
struct run_call {
	struct run *run;
	struct call call;
	struct service *service;
	struct attempt_row attempt; /* the row being stored */
	reactor_fn *when_stored;
	struct loop_input last;	  /* how its last attempt ended */
	int64_t active_before_ms; /* the job's active time before that attempt */
	int64_t probe_no;	  /* the probe that will diagnose that attempt, or 0 */
	int n_request_errors;	  /* failures after which the probe succeeded */
	int n_maybe_billed;
	bool is_in_streak;
	bool has_new_key;		    /* its API key was rejected, and a new one is coming */
	int64_t queued_mono_ms;		    /* for its slot */
	int64_t retry_mono_ms;		    /* end of the backoff before its next attempt */
	struct limit_wait *wait;	    /* in the queue for a slot */
	struct timer *timer;		    /* runs during a backoff, or until it may be sent */
	struct transfer *transfer;	    /* in flight */
	int key_no;			    /* which key of the credential was sent last */
	struct child *child;		    /* a running tool */
	struct child_options child_options; /* how to start the tool; argv is NULL until built */
	int64_t run_mono_ms;		    /* when the tool was started */
	bool has_slot;
	bool has_open_attempt; /* an attempt was begun and its end is not stored */
};

/* A summary of the open call's rows in the attempt table. A resumed job rebuilds it from them. */
struct attempt_stats {
	int attempt_no; /* of the last row; 0: there is none */
	int n_failed;
	int n_overloads; /* the failures that were a rate limit or an overload */
	/* The Unix time of the first failure that may be caused by the request, or 0. */
	int64_t suspect_since_ms;
};

typedef void run_fn(struct run *);

struct run {
	struct runs *runs;
	LIST_ENTRY(run) link;
	TAILQ_ENTRY(run) due;
	run_fn *turn;	     /* what it does in its next turn; NULL: none is due */
	struct arena *arena; /* the job, the loop and all their allocations */
	int64_t job_no;
	struct job *job;
	const struct profile *profile;
	struct str arm;		/* of that profile; absent: it has none */
	struct str blocked_key; /* if set, this worker stores the job but cannot run it */
	struct loop *loop;
	const struct record *message;	    /* until its row is stored; NULL for one taken over */
	struct job_row row;		    /* until it is stored */
	struct dead_letter_row dead_letter; /* replaces the row if it is not a job */
	struct outbox_row dead_letter_event;

	struct lane *lane; /* NULL if the message is not a job */
	bool is_admitted;  /* false: it is only stored, and then parked or ended */
	bool is_in_load;   /* its call counts for its batch and tenant */

	struct loop_input input; /* the cause of the step that is being stored */
	struct loop_output out;
	const struct history *history;
	struct step_rows rows;
	struct buf response;   /* the bytes behind input.http */
	struct chain chain;    /* as far as it is stored */
	size_t bytes;	       /* its share of runs->bytes */
	bool is_exempt;	       /* it may grow while memory is short */
	bool storing;	       /* a step is being computed, or a write is in flight */
	enum stop_reason stop; /* the external reason to stop, or STOP_NONE */

	struct run_call *call; /* the open one, or NULL */
	struct replay *replay; /* while its stored steps are replayed; else NULL */
	struct attempt_stats attempt_stats;
	struct reservation reservation; /* of its next attempt, or of the one in flight */
	bool is_trial;			/* its next attempt may go to an unavailable model */
	struct parking parking;		/* being stored */
	int64_t active_ms, active_since_mono_ms;
	bool is_in_flight; /* its request is open since active_since_mono_ms */
};

/* ---- run.c ---- */
struct run *run_new(struct runs *);
void run_set_number(struct run *, int64_t job_no); /* call it once */
void run_free(struct run *);
/* Updates the job's share of runs_bytes(). */
void run_update_bytes(struct run *);
/* Whether there is memory for one more response. A few jobs are always allowed to continue, so that
 * they finish and free their memory. */
bool run_may_grow(struct run *);
/* Calls the function once, after the jobs that are already due. */
void run_next_turn(struct run *, run_fn *);
/* Put these around code that a bad message or job could crash. See worker/crash_note.h. */
void run_begin_processing(const struct run *);
void run_end_processing(const struct run *);
/* Loads the data of the job's locale, which takes as long as dozens of steps. Call it before the
 * first step and outside of processing. Otherwise each new worker would spend that time on the same
 * job, and a few quick restarts would make that job poison. */
void run_load_locale(const struct run *);
/* Feeds r->input to the loop and fills r->out and r->rows. Call run_begin_processing() first. */
void run_step(struct run *);
/* Stores the computed step. After the commit, run_stored() acts on it. */
void run_store(struct run *);
/* Computes a step from the input and stores it, in later turns. */
void run_feed(struct run *, const struct loop_input *);
int64_t run_active_ms(const struct run *);
stored_fn run_stored;
bool run_has_expired(const struct run *, int64_t unix_ms);
/* Whether the job must be stopped. Sets r->stop if the job is canceled or expired. */
bool run_is_stopped(struct run *);
/* Ends the job if r->stop is set and no write is in flight. */
void run_handle_stop(struct run *);
/* Ends or parks all jobs that cannot continue. */
void runs_handle_stops(struct runs *);
/* Releases the slot and the budget of an intent in r->rows whose call will not be sent. */
void run_return_slot(struct run *);
/* Ends the job without its loop, because it is poison, has diverged, or is canceled before its
 * first step. @end supplies step_no, cost_micro_usd and finish. */
void run_end_outside(struct run *, const struct loop_output *end, const struct history *);

/* Evicts the job from memory. It resumes after @wait_ms, on a worker that does not block @key; see
 * runs_blocked_keys(). The job must have no write in flight and no open intent. */
void run_park(struct run *, struct park_key key, int64_t wait_ms);
/* Computes the `resumed` step and stores it. If the model cannot be called, the job is parked
 * instead, and nothing is added to its audit trail. */
void run_resume(struct run *, const struct loop_input *resumed, bool was_parked);

/* ---- batch.c ---- */
/* Adds the job, which arrived on @topic, to its lane and decides whether to admit it. */
void lane_join(struct run *, struct str topic);
void lane_leave(struct run *);
const struct requester *lane_requester(const struct run *);
void lane_count_slot(struct run *, bool has_slot); /* idempotent */
void lanes_sweep(struct runs *);
bool run_is_canceled(const struct run *);
/* Whether the job's batch is running, and the job is admitted and not stopped. */
bool run_may_call(const struct run *);
/* Parks or ends a job that may not call. If it returns true, the call is dropped. */
bool run_park_or_end(struct run *);

/* ---- health.c; only health_is_ok() accepts a tool's call ---- */
/* Whether the call's model is presumed healthy. */
bool health_is_ok(const struct run *, const struct service *, const struct call *);
/* Admission control for a call whose model may be unavailable. Returns the borrowed key to park the
 * job under, or an absent string if the call may be sent, possibly as a trial. */
const struct park_key *health_admit(struct run *, const struct call *);
void health_answered(const struct run_call *);
/* Counts a failure that may be caused by the request. */
void health_failed(struct run_call *, const struct response *, int http_status);
/* Returns the number of the next probe with the call's parameters. calls_apply_health() follows. */
int64_t health_request_probe(const struct run_call *, int64_t delay_ms);
/* Uses that probe to attribute the call's last failure to the request or to the model. */
enum failure_cause { CAUSE_UNKNOWN, CAUSE_REQUEST, CAUSE_MODEL };
enum failure_cause health_failure_cause(const struct run_call *);
void health_sweep(struct runs *); /* frees idle routes */
void health_free(struct runs *);

/* ---- profile.c ---- */
/* Returns the binding of r->profile. @stored_ms is used only if run_has_binding() is false. */
const struct profile_binding *run_binding(const struct run *, int64_t stored_ms);
/* Sets the models of all roles in the input, which borrows them. */
void run_set_models(struct run *, struct loop_input *, const struct model *models);
bool run_has_binding(const struct run *, const struct profile *);
void bindings_blocked_keys(const struct runs *,
			   struct park_keys *); /* part of runs_blocked_keys() */

/* ---- intake.c ---- */
/* Sets the input of the first step, with this worker's models. */
void run_set_started(struct run *, const struct profile_binding *);
/* Handles the result of storing a new job: stored, duplicate or dead letter. */
stored_fn run_intake_stored;

/* ---- resume.c ---- */
void replay_free(struct replay *); /* NULL is fine */

/* ---- service.c ---- */
/* Returns this worker's model with the model's name, or else with its id and provider, or NULL. */
const struct model *runs_current_model(const struct runs *, const struct model *);
/* Loads the API key of a model that no profile used at startup. Fails as runs_new() does. */
enum status service_open(struct runs *, struct service *, struct err *err) MUST_CHECK;
/* The model must be a tool or a model in this worker's settings. */
struct service *service_of(struct runs *, const struct model *);
enum status services_open(struct runs *, struct err *err) MUST_CHECK; /* fails as runs_new() does */
void services_free(struct runs *);

/* ---- call.c ---- */
/* Returns the maximum cost of one attempt of the call, and the batch that is charged. */
struct bill run_bill(const struct run *, const struct call *);
/* Parks the job if its budget or the daily cap refuses the call. Returns whether it did. */
bool run_park_at_cap(struct run *, const struct call *);
/* Begins the call that a stored step has opened. With @has_slot, that step includes its intent. */
void call_begin(struct run *, const struct call *, bool has_slot);
/* The time until its next attempt is due; 0 for NULL. */
int64_t call_pause_ms(const struct run_call *);
/* Applies the current health of the models to all waiting calls. */
void calls_apply_health(struct runs *);
/* Drops the open call, if any, cancels whatever it is waiting for, and releases its slot. */
void call_drop(struct run *);
/* Whether a call may be sent now: the worker has a valid lease and an API key, and can store the
 * response. */
bool call_may_send(struct runs *, const struct service *);

#endif
