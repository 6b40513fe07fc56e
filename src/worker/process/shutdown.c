/*
 * worker/process/shutdown.c - ends a worker in an orderly way:
 *
 *  1. STOPPING. It starts nothing new, and waits until its requests, writes and events are done, or
 *     for worker.drain_timeout_ms.
 *  2. LEAVING. It drops the remaining jobs and leaves the consumer group, or gives up on the broker
 *     after LEAVE_MS. Then it deregisters, which orphans those jobs, and ends the event loop.
 *
 * Being killed at any point is safe too. Its jobs then wait for its lease to expire.
 */
#include "private.h"

#include "base/os/failpoint.h"
#include "base/os/log.h"
#include "worker/process/lease_guard.h"
#include "worker/watch/notify.h"

enum {
	LEAVE_MS = 5000, /* for leaving the consumer group */
	SHUTDOWN_S = 30, /* for all that follows the last job; librdkafka can block forever */
};

void log_progress(const struct worker *w, const char *event)
{
	log_info(event, L_INT("n_in_flight", w->runs ? runs_count(w->runs) : 0),
		 L_INT("n_job", w->n_settled[SETTLED_JOB]),
		 L_INT("n_duplicate", w->n_settled[SETTLED_DUPLICATE]),
		 L_INT("n_skipped", w->n_settled[SETTLED_SKIPPED]),
		 L_INT("n_canceling", w->n_settled[SETTLED_CANCELED]),
		 L_INT("n_dead_letter", w->n_settled[SETTLED_DEAD]), L_INT("n_ended", w->n_ended),
		 L_INT("n_parked", coordinator_n_parked(w->coordinator)),
		 L_INT("n_unpublished", w->publisher ? publisher_count(w->publisher) : 0));
}

/* The order matters: each of these may call those after it. */
void shutdown_close_work(struct worker *w)
{
	monitor_free(w->monitor);
	reviews_free(w->reviews);
	collector_free(w->collector);
	publisher_free(w->publisher);
	trail_free(w->trail);
	dead_letters_free(w->dead_letters);
	runs_free(w->runs);
	spend_free(w->spend);
	w->spend = nullptr;
	w->monitor = nullptr;
	w->reviews = nullptr;
	w->collector = nullptr;
	w->publisher = nullptr;
	w->trail = nullptr;
	w->dead_letters = nullptr;
	w->runs = nullptr;
}

static void end_loop(void *owner)
{
	reactor_stop(((struct worker *)owner)->reactor);
}

static void leave_coordinator(void *owner)
{
	struct worker *w = owner;

	if (w->has_left_coordinator)
		return;
	w->has_left_coordinator = true;
	timer_stop(w->deadline);
	coordinator_leave(w->coordinator, end_loop, w);
}

/* Leaves the unfinished jobs to other workers, which resume them from the audit trail. Freeing the
 * producer blocks on librdkafka's threads, but no job is running anymore. */
static void leave(struct worker *w)
{
	w->state = LEAVING;
	log_progress(w, "worker_leaving");
	lease_guard_limit_shutdown(SHUTDOWN_S);
	shutdown_close_work(w);
	failpoint("leave", STR_OF("group"));
	timer_start(w->deadline, LEAVE_MS, 0); /* a broker that is down never responds */
	consumer_close(w->consumer, leave_coordinator, w);
}

void shutdown_begin(struct worker *w, const char *reason)
{
	if (w->state >= STOPPING)
		return;
	log_info("worker_stopping", L_STR("reason", reason),
		 L_INT("n_in_flight", runs_count(w->runs)));
	w->state = STOPPING;
	runs_stop(w->runs);
	reviews_stop(w->reviews);
	collector_stop(w->collector);
	w->background.must_stop = true;
	notify("STOPPING=1");
	monitor_stopping(w->monitor);
	timer_start(w->deadline, w->settings->drain_timeout_ms, 0);
}

void shutdown_leave_if_idle(struct worker *w)
{
	if (w->state == STOPPING && !runs_busy(w->runs) && !publisher_count(w->publisher) &&
	    trail_is_idle(w->trail) && !reviews_busy(w->reviews) && !collector_busy(w->collector))
		leave(w);
}

void shutdown_on_deadline(void *owner)
{
	struct worker *w = owner;

	if (w->state == LEAVING) {
		w->broker_timed_out = true;
		leave_coordinator(w);
	} else {
		leave(w);
	}
}
