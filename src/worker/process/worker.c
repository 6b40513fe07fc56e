/*
 * worker/process/worker.c - the `draftmill worker` process. It runs the Kafka consumer, the jobs,
 * the audit trail, the coordinator and the publisher on one event loop. wiring.c connects them.
 *
 * The happy path of a message:
 *
 *  1. turn() polls the consumer while memory is free, the database is up and the lease is valid.
 *  2. consume.c passes the record to the jobs (run/), or to reviews.c if it is a decision.
 *  3. Once its row is committed, its offset goes to PostgreSQL, and only then to the broker.
 *  4. Each event of the job goes to the publisher once its step is committed.
 *
 * turn() also takes over orphaned and parked jobs. tick() does the periodic work.
 *
 * Failure modes:
 *
 *  - The broker or the database is down at startup. The worker exits with EX_TEMPFAIL.
 *  - The database goes down later. The worker stops consuming and sends no requests until it
 *    reconnects.
 *  - The broker goes down later. Events accumulate in memory until the worker stops accepting jobs.
 *  - The worker is fenced, or was suspended until after its lease expired. It exits immediately,
 *    because other workers may have taken over its jobs.
 *  - The database fails over or is restored. That fences all workers; see recovery.c.
 *  - The worker crashes. Its crash note names the message or job, and the next worker with the same
 *    state directory counts the crash.
 *  - A message or job stalls the worker until it loses its lease. That counts as a crash too, and
 *    the worker restarts itself (lease_guard.h).
 *  - SIGTERM arrives. Calls in flight get worker.drain_timeout_ms to finish, and other workers take
 *    over the remaining jobs (shutdown.c).
 */
#include "worker/worker.h"

#include "base/os/log.h"
#include "private.h"
#include "worker/process/lease_guard.h"
#include "worker/watch/notify.h"

#include <signal.h>
#include <sysexits.h>
#include <unistd.h>

enum { TICK_MS = 500, TICKS_PER_SECOND = 1000 / TICK_MS, PROGRESS_TICKS = 10 * TICKS_PER_SECOND };

/* ---- what the event loop calls ---- */

/* Adopting dozens of jobs costs the database little more than adopting one, so a full worker waits
 * until one part in this many is free, which is 25 jobs by default. Each tick fills any room. */
enum { ADOPTION_PARTS = 80 };

static void adopt(struct worker *w, int64_t min_room)
{
	const int room = capacity_for_orphans(&w->memory_users);

	if (consume_is_allowed(w))
		coordinator_adopt(w->coordinator, room >= min_room ? room : 0);
}

static void turn(void *owner)
{
	struct worker *w = owner;

	if (w->state == STARTING || w->state == LEAVING)
		return;
	lease_guard_update(coordinator_lease_until_mono_ms(w->coordinator));
	adopt(w, w->settings->max_in_flight / ADOPTION_PARTS);
	consume_records(w);
	shutdown_leave_if_idle(w);
}

static void on_drained(void *owner, bool drained)
{
	if (drained)
		shutdown_begin(owner, "drained");
}

static void tick(void *owner)
{
	struct worker *w = owner;

	if (w->state == STARTING || w->state == LEAVING)
		return;
	runs_sweep(w->runs);
	adopt(w, 1);
	if (!w->n_uncounted_crashes)
		reviews_tick(w->reviews);
	collector_tick(w->collector);
	background_tick(w);
	if (++w->n_tick % TICKS_PER_SECOND == 0 && !w->n_uncounted_crashes)
		consume_count_crashes(w);
	coordinator_report_stall(w->coordinator, trail_stalled_ms(w->trail));
	if (w->n_tick % TICKS_PER_SECOND == 0)
		runs_reload_profiles(w->runs);
	if (w->n_tick % PROGRESS_TICKS == 0) {
		log_progress(w, "progress");
		/* A drain at another worker may be waiting for that. */
		offsets_report_again(w->offsets);
	}
	if (w->drain && w->state == WORKING)
		coordinator_drained(w->coordinator, w->cluster, w->end, w->n_end, on_drained, w);
}

static void on_signal(void *owner, int signal_no)
{
	struct worker *w = owner;

	if (w->state >= STOPPING)
		_exit(EX_TEMPFAIL); /* a second signal; this is as safe as a crash */
	shutdown_begin(w, strsignal(signal_no));
}

/* Operators expect SIGHUP to reload a daemon, so log a warning instead of dying or staying
 * silent. */
static void on_hangup(void *owner, int signal_no)
{
	log_warn("sighup_ignored",
		 L_STR("reason", "profiles and key files are reloaded automatically; "
				 "restart the worker to apply changed settings"));
}

/* ---- start and end ---- */

static enum status open_all(struct worker *w, struct err *err)
{
	w->arena = arena_new();
	w->reactor = reactor_new();
	reactor_guard(w->reactor, check_for_pause, w);
	/* This callback runs before the audit trail's, so its rows are sent in the same turn. */
	reactor_turn(w->reactor, turn, w);
	w->tick = timer_new(w->reactor, tick, w);
	w->deadline = timer_new(w->reactor, shutdown_on_deadline, w);
	w->watchdog = notify_watchdog(w->reactor);
	return connect_parts(w, err);
}

static void close_all(struct worker *w)
{
	shutdown_close_work(w);
	tracer_close(w->tracer);
	consumer_free(w->consumer);
	coordinator_free(w->coordinator);
	offsets_free(w->offsets);
	timer_close(w->tick);
	timer_close(w->deadline);
	timer_close(w->watchdog);
	crash_note_close(w->crash_note);
	metrics_free(w->metrics);
	reactor_free(w->reactor);
	arena_free(w->arena);
}

static void run_until_shutdown(struct worker *w)
{
	signal(SIGPIPE, SIG_IGN);
	lease_guard_start(w->crash_note, w->settings->lease_timeout_ms);
	reactor_signal(w->reactor, SIGTERM, on_signal, w);
	reactor_signal(w->reactor, SIGINT, on_signal, w);
	reactor_signal(w->reactor, SIGHUP, on_hangup, w);
	timer_start(w->tick, TICK_MS, TICK_MS);
	log_info("worker_starting", L_STR("version", DRAFTMILL_VERSION),
		 L_STR("cluster", w->cluster));
	reactor_run(w->reactor);
	tracer_close(w->tracer); /* last, so that no job waits for it */
	w->tracer = nullptr;
	lease_guard_stop();
	log_progress(w, "worker_ended");
	/* librdkafka's cleanup would wait a minute, and a chunk may wait for the database. */
	if (w->broker_timed_out || background_is_busy(w)) {
		crash_note_close(w->crash_note);
		_exit(w->exit_status);
	}
}

int worker_run(const struct settings *s, struct profiles *profiles, struct worker_options options)
{
	struct worker w = {.settings = s,
			   .profiles = profiles,
			   .background.task = options.advance_reruns,
			   .drain = options.drain,
			   .waits_for_keys = options.waits_for_keys};
	struct err err = {0};
	const enum status status = open_all(&w, &err);

	if (status == ST_OK)
		run_until_shutdown(&w);
	else
		log_error("worker_cannot_start", L_STR("reason", err.text));
	close_all(&w);
	if (status == ST_OK)
		return w.exit_status;
	return status == ST_DOWN ? EX_TEMPFAIL : EX_CONFIG;
}
