/*
 * worker/process/private.h - the parts of a worker, shared by the files in this directory. Start
 * with worker.c, which uses all the others.
 */
#ifndef WORKER_PROCESS_PRIVATE_H
#define WORKER_PROCESS_PRIVATE_H

#include "worker/admit/capacity.h"
#include "worker/batch/collector.h"
#include "worker/message/offsets.h"
#include "worker/watch/monitor.h"
#include "worker/worker.h"

#include <pthread.h>

/* worker/worker.h describes them. */
enum worker_state { STARTING, WORKING, STOPPING, LEAVING };

struct background {
	background_task *task; /* may be NULL */
	pthread_t thread;
	bool is_started; /* and not joined yet */
	_Atomic bool must_stop;
	const struct settings *settings;
	char name[64]; /* of its session */
};

struct worker {
	const struct settings *settings;
	struct profiles *profiles;
	enum worker_state state;
	struct reactor *reactor;
	struct coordinator *coordinator;
	struct trail *trail;
	struct runs *runs;
	struct reviews *reviews;
	struct collector *collector;
	struct dead_letters *dead_letters;
	struct spend *spend;
	struct consumer *consumer;
	struct publisher *publisher;
	struct offsets *offsets;
	struct crash_note *crash_note;
	struct metrics *metrics;
	struct tracer *tracer;
	struct observer observers[4]; /* metrics, logs, traces and the end of the list */
	struct monitor *monitor;
	struct memory_users memory_users;
	struct background background;
	struct timer *watchdog, *tick;
	struct timer *deadline; /* ends STOPPING, and then LEAVING */
	int exit_status;	/* after an orderly shutdown */
	bool has_left_coordinator;
	bool broker_timed_out; /* while the consumer was leaving its group */
	struct arena *arena;   /* for data that lives as long as the worker */
	const char *cluster, *decisions_topic;

	bool waits_for_keys;

	/* For --drain. `end` has the end offsets of the partitions at startup. */
	bool drain;
	struct partition_end *end;
	int n_end;

	int n_tick;
	int n_unsettled; /* messages that were read and have no row yet */
	size_t turn_bytes;
	int n_uncounted_crashes; /* crashes that were found and are not committed yet */
	int64_t last_wake_mono_ms;
	int64_t n_settled[N_SETTLED], n_ended; /* by enum settled */
};

/* ---- consume.c; the owner of each callback is the worker ---- */
extern const struct consumer_events consume_events;
/* Whether the worker may take in jobs, from Kafka or from the database. */
bool consume_is_allowed(const struct worker *);
/* Reads the records of one turn, as far as it is allowed. */
void consume_records(struct worker *);
/* A record's row is committed, so its offset may advance. */
void consume_settled(void *owner, const struct record *, enum settled);
offsets_advanced_fn consume_offset_advanced;
void consume_offset_stored(void *owner, struct str topic, int32_t partition, int64_t next_offset);
/* Counts the crashes that dead workers have left in the state directory. */
void consume_count_crashes(struct worker *);

/* ---- background.c ---- */
void background_tick(struct worker *); /* starts the thread if a rerun is due */
bool background_is_busy(struct worker *);

/* ---- shutdown.c ---- */
void shutdown_begin(struct worker *, const char *reason); /* does nothing the second time */
/* Leaves if the worker is STOPPING and has nothing left in flight. */
void shutdown_leave_if_idle(struct worker *);
reactor_fn shutdown_on_deadline;
/* Frees the parts that run jobs, and sets them to NULL. */
void shutdown_close_work(struct worker *);
void log_progress(const struct worker *, const char *event);

/* ---- wiring.c ---- */
/* Opens all parts of the worker, given its reactor and timers. It blocks on the broker and the
 * database. Fails with ST_DOWN or ST_INVALID; the caller frees the parts in either case. */
enum status connect_parts(struct worker *, struct err *err);
/* Fences the worker if the event loop has not run for a whole lease. */
reactor_fn check_for_pause;

#endif
