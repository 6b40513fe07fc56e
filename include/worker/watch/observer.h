/*
 * worker/watch/observer.h - what metrics, logs and traces learn about a job.
 *
 * An observer cannot change what a job does; `struct run_hooks` has the callbacks that can. It
 * hears only of what happens in this process, and never of a step that is replayed. Everything is
 * borrowed for the call.
 *
 * Of a job's row, an observer may read only its numbers, round, profile, time and trace.
 */
#ifndef WORKER_WATCH_OBSERVER_H
#define WORKER_WATCH_OBSERVER_H

#include "core/record/step_rows.h"
#include "io/db/coordinator/reviews.h"

struct observed_attempt {
	const struct job *job;
	const struct call *call;
	const struct loop_input *ending;
	bool is_batched; /* it went through a provider batch */
};

struct observed_step {
	const struct job *job;
	const struct step_rows *rows;
	const struct loop_input *input;
	const struct loop_output *out;
	const struct history *history; /* NULL if the job ends without its loop */
	const struct call *ended_call; /* that was open before the step and is not now, or NULL */
	int64_t first_sent_ms;	       /* Unix time of that call's first attempt; 0: unknown */
};

struct observed_wait {
	const char *reason;
	int64_t begin_ms, end_ms; /* Unix time */
};

/* Each member may be NULL. */
struct observer_events {
	/* A live attempt is about to be sent. */
	void (*attempt_began)(void *owner, const struct job_row *, const struct call *,
			      struct str request);
	/* An attempt has ended, and nothing of that is stored yet. */
	void (*attempt_ended)(void *owner, const struct job_row *, const struct observed_attempt *);
	/* The row of a failed attempt is committed. */
	void (*failure_stored)(void *owner, const struct job_row *, const struct attempt_row *);
	/* A step is committed. */
	void (*stepped)(void *owner, const struct job_row *, const struct observed_step *);
	void (*waited)(void *owner, const struct job_row *, const struct observed_wait *);
	/* The end of a review is committed. @reason is one of review_end_names. */
	void (*review_ended)(void *owner, const struct review *, struct str reason);
};

/* A list of observers is an array that ends with one without events. */
struct observer {
	const struct observer_events *events;
	void *owner;
};

/* Tells each observer of an event. @list may be NULL. */
#define observe(list, event, ...)                                                                  \
	do {                                                                                       \
		for (const struct observer *each = (list); each && each->events; each++)           \
			if (each->events->event)                                                   \
				each->events->event(each->owner, __VA_ARGS__);                     \
	} while (0)

/* The owner of the first is a struct metrics, and the second has none. See also tracer.h. */
extern const struct observer_events metrics_observer, log_observer;

/* The fields that identify a job in a log line, given its row. */
#define L_JOB(row) L_INT("job_no", (row)->job_no), L_OPTIONAL("trace_id", (row)->trace_id)

#endif
