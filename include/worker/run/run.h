/*
 * worker/run/run.h - the jobs in a process's memory. A run is one such job.
 *
 * A run computes a step, stores it, and only then acts on it:
 *
 *	message --> step --> store --> wait for a slot --> call --> step --> store --> ... --> end
 *
 * src/worker/run/state.c has the states.
 *
 * A job that faces a long wait is parked: it leaves memory and is later resumed like an orphan.
 *
 * The owner is the worker or a command such as `try`. It passes messages and orphans in, and
 * controls the jobs through `struct run_hooks`. Observers only watch. Everything runs on one event
 * loop.
 */
#ifndef WORKER_RUN_RUN_H
#define WORKER_RUN_RUN_H

#include "core/record/event.h"
#include "io/config/profiles.h"
#include "io/config/settings.h"
#include "io/db/coordinator/coordinator.h"
#include "io/db/trail.h"
#include "worker/admit/admit.h"
#include "worker/admit/lane.h"
#include "worker/watch/tracer.h"

struct runs; /* all jobs of the process */

/* A message or job is poison once it has crashed a worker this many times. */
enum { CRASHES_MAX = 3 };
/* How many jobs `draftmill try` runs at once. The models' own limits apply as well. */
enum { TRIAL_JOBS_MAX = 32 };

/* What a message has become when its row is committed. */
enum settled {
	SETTLED_JOB,
	SETTLED_DUPLICATE,
	SETTLED_DEAD,
	SETTLED_DECISION,
	SETTLED_SKIPPED,
	SETTLED_CANCELED, /* an event that only canceled the job of its row */
	N_SETTLED
};

/* A message that cannot be used. Everything is borrowed. */
struct bad_message {
	const struct record *message;
	struct str reason, detail;
	/* As far as it was read; its payload replaces the value. May be NULL. */
	const struct job *job;
	const struct stored_detail *first; /* the job that it conflicts with, or NULL */
	bool may_be_anyones;		   /* as in struct dead_letter */
};

struct run_hooks {
	/* May be NULL; then every job is admitted. */
	struct capacity (*capacity)(void *owner);
	/* Returns a positive number for a new job. */
	int64_t (*number)(void *owner);
	/* Returns false if no request may be sent now. The job checks again twice a second. */
	bool (*may_act)(void *owner);
	/* Reports what a crash would be attributed to: the message until its row is stored, and
	 * then the job. NULL and 0 mean that nothing is being processed. */
	void (*processing)(void *owner, const struct record *, int64_t job_no);
	/* The message's row is committed. */
	void (*settled)(void *owner, const struct record *, enum settled);
	/* The job has ended, and its last rows are committed. They are borrowed. With
	 * @may_be_outage, a filter blocked it after ten others, so its profile may be fine. */
	void (*ended)(void *owner, const struct step_rows *last, bool may_be_outage);
	/* The message is not a job, and the owner must store it as a dead letter. */
	void (*bad_message)(void *owner, const struct bad_message *);
	/* A step is committed, and the owner must publish its events. Borrowed. May be NULL. */
	void (*stepped)(void *owner, const struct step_rows *, const struct loop_output *,
			const struct history *);
	/* A live attempt has ended, and its response is not redacted yet. May be NULL. Both are
	 * borrowed, and @body comes from redact_error_body(). */
	void (*replied)(void *owner, int64_t job_no, const struct response *, struct str body);
	/* A live attempt has failed, so the owner may give up. May be NULL. @body is borrowed, and
	 * comes from redact_error_body(). */
	void (*attempt_failed)(void *owner, int64_t job_no, const struct model *,
			       const struct response *, int http_status, struct str body);
	/* Replaces the log line about an unavailable model. May be NULL. */
	void (*model_unavailable)(void *owner, const struct model *, enum response_class,
				  struct str setting);
	/* Replaces the log line about a refused output_schema. May be NULL. @note is borrowed. */
	void (*schema_refused)(void *owner, struct str note);
	/* A model fails the batch's requests and serves others, so pause the batch. May be NULL. */
	void (*batch_fails)(void *owner, struct str batch, enum response_class);
	/* A probe has cost money, from the budget of @batch unless that is absent. May be NULL. */
	void (*probe_billed)(void *owner, struct str batch, struct str model_id, int64_t micro_usd);
	/* A job was parked. If @needs_only_room, a worker with room can resume it. May be NULL. */
	void (*parked)(void *owner, bool needs_only_room);
};

/* The struct is copied. What it points to must outlive the runs. */
struct runs_config {
	struct reactor *reactor;
	const struct settings *settings;
	struct profiles *profiles; /* made with these settings */
	struct trail *trail;
	struct spend *spend;		   /* NULL: nothing is capped */
	struct local_budget *local_budget; /* may be NULL */
	const char *cluster;
	/* For `draftmill try`. Nothing is stored or published, so jobs ignore `hold` and
	 * `batch_api`. The owner calls service_connect() for the models that its jobs use, and
	 * decides how long they may wait for a rate limit. */
	bool is_trial;
	bool waits_for_keys; /* see worker/worker.h */
	const struct run_hooks *hooks;
	void *owner;
	struct metrics *metrics; /* NULL: nothing is counted */
	const struct observer *observers;
	const struct tracer *tracer; /* NULL: tracing is off */
};

/* Returns ST_INVALID if a model's endpoint or credential is invalid, and ST_DOWN if a credential
 * command produced no key. */
enum status runs_new(const struct runs_config *, struct runs **out, struct err *err);
/* Drops all jobs immediately; other workers resume them from their stored steps. NULL is fine. */
void runs_free(struct runs *);

struct services *runs_services(const struct runs *);
int runs_count(const struct runs *);
/* Counts the admitted jobs. The others are only stored, and then parked or ended. */
int runs_admitted(const struct runs *);
/* Whether intake should keep consuming although memory is full. */
bool runs_may_keep_reading(const struct runs *);
/* Sets the paused and canceled batches; all others are running. Copies the list. */
void runs_set_batches(struct runs *, const struct watched_batch *, int n);
/* An estimate of the memory that the jobs use or will soon use, in bytes. */
size_t runs_bytes(const struct runs *);
/* Stops starting calls. Calls in flight finish and are stored; other workers do the rest. */
void runs_stop(struct runs *);
/* Counts the jobs that have a request or write in flight, or that wait for their turn. A worker
 * waits for them after runs_stop(). */
int runs_busy(const struct runs *);
bool runs_has(const struct runs *, int64_t job_no);
/* Cancels the job if it is in memory, at the next runs_sweep() at the latest. */
void runs_stop_for_erasure(struct runs *, int64_t job_no);
/* Sets the gauges that have a model as their label. */
void runs_measure_models(const struct runs *);
/* Call limit_report_demand() and limit_share() for each model. */
void runs_report_demand(struct runs *, struct buf *lines);
void runs_share_limits(struct runs *, struct str others, int n_workers);

/* Reloads changed profile files, for jobs that do not pin a version. Call it once a second. */
void runs_reload_profiles(struct runs *);
/* Whether a message is waiting for its profile version. If so, do not pass in another message,
 * which could overtake it. */
bool runs_wait_for_profile(const struct runs *);
/* Whether so many events of mapped topics are waiting for their batch that no more should be
 * read. */
bool runs_wait_for_batch(const struct runs *);
/* How many messages are waiting for their profile or batch, and so have no job number yet. */
int runs_n_unnumbered(const struct runs *);
/* Adds the keys of the parked jobs that this worker cannot resume. */
void runs_blocked_keys(const struct runs *, struct park_keys *);
/* Writes one line for each unavailable model: what is wrong, and which setting to check. */
void runs_alerts(const struct runs *, struct buf *lines);
/* Writes the setting of each API key that a provider rejects, one per line. They may repeat. */
void runs_rejected_keys(const struct runs *, struct buf *lines);
/* Each line has the name of a model whose batch API is unavailable, a tab and the error. */
void runs_set_batch_api_outages(struct runs *, struct str lines);

/* Turns a record into a job or a bad message, and copies what it keeps. @n_crash is the record's
 * crash count. Pass the events of a partition in order. */
void runs_message(struct runs *, const struct record *, int n_crash);

/* Takes over a job that was parked, abandoned by another worker, or dropped by this one. Takes
 * ownership of the orphan. */
void runs_orphan(struct runs *, struct orphan_job *);

/* Ends expired jobs, and parks those that wait for an unavailable model. Call it twice a second. */
void runs_sweep(struct runs *);

#endif
