/*
 * worker/worker.c - the `draftmill worker` process. It connects the Kafka consumer, the jobs, the
 * audit trail, the fleet and the publisher on one event loop.
 *
 * The happy path of a message:
 *
 *  1. turn() polls the consumer while memory is free, the database is up and the lease is valid.
 *  2. on_record() passes the record to the jobs (run/), or to reviews.c if it is a decision.
 *  3. settled() runs when its row is committed. Its offset goes to PostgreSQL, and only then to the
 *     broker.
 *  4. stepped() passes each committed event to the publisher.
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
 *    over the remaining jobs.
 */
#include "worker/worker.h"

#include "base/os/clock.h"
#include "base/os/failpoint.h"
#include "base/os/log.h"
#include "capacity.h"
#include "collector.h"
#include "crash_note.h"
#include "drain.h"
#include "kafka/cluster.h"
#include "kafka/topics.h"
#include "lease_guard.h"
#include "offsets.h"
#include "publish.h"
#include "recovery.h"
#include "reviews.h"
#include "worker/preflight.h"
#include "worker/watch/monitor.h"
#include "worker/watch/notify.h"

#include <limits.h>
#include <signal.h>
#include <sysexits.h>
#include <unistd.h>

enum {
	TICK_MS = 500,
	RECORDS_PER_TURN = 64, /* so that a turn stays short */
	BYTES_PER_TURN = 8 << 20,
	QUEUED_BYTES_MAX = 64 << 20,  /* intake pauses above this many pending bytes */
	UNSENT_BYTES_MAX = 256 << 20, /* calls pause above this many bytes of events */
	CLUSTER_WAIT_MS = 10000,
	LEAVE_MS = 5000, /* for leaving the consumer group */
	SHUTDOWN_S = 30, /* for all that follows the last job; librdkafka can block forever */
	TICKS_PER_SECOND = 1000 / TICK_MS,
	PROGRESS_TICKS = 10 * TICKS_PER_SECOND,
	NUMBERS_PER_MESSAGE = 2, /* one for the job, one in case it becomes a dead letter */
};

enum state { STARTING, WORKING, STOPPING, LEAVING };

struct worker {
	const struct settings *settings;
	struct profiles *profiles;
	enum state state;
	struct reactor *reactor;
	struct fleet *fleet;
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
	struct monitor *monitor;
	struct memory_users memory_users;
	struct timer *watchdog, *tick;
	struct timer *deadline; /* ends STOPPING, and then LEAVING */
	bool has_left_fleet;
	bool broker_timed_out; /* while the consumer was leaving its group */
	struct arena *arena;   /* for data that lives as long as the worker */
	const char *cluster, *decisions_topic;

	/* For --drain. `end` has the end offsets of the partitions at startup. */
	bool drain;
	struct partition_end *end;
	int n_end;

	int n_tick;
	int n_unsettled; /* messages that were read and have no row yet */
	size_t turn_bytes;
	int n_uncounted; /* crashes that were found and are not committed yet */
	int64_t last_wake_mono_ms;
	int64_t n_settled[N_SETTLED], n_ended; /* by enum settled */
};

/* ---- the lease ---- */

/* A worker that is leaving has closed its audit trail, and claims no commits. */
static int64_t n_commits(void *owner)
{
	const struct worker *w = owner;

	return w->trail ? trail_n_commits(w->trail) : 0;
}

/* No cleanup is needed, because other workers resume the jobs from the audit trail. */
static void on_fenced(void *owner, const char *reason)
{
	const struct worker *w = owner;
	const int64_t id = w->fleet ? fleet_worker_id(w->fleet) : 0;

	log_error("fenced", L_INT("worker_id", id), L_STR("reason", reason));
	recovery_exit(w->settings, &(struct commit_counts){id, n_commits(owner),
							   id ? fleet_n_heartbeats(w->fleet) : 0});
}

static void on_server_silent(void *owner, const char *why)
{
	const struct worker *w = owner;

	if (w->trail)
		trail_reconnect(w->trail, why);
}

/* A paused virtual machine sends no SIGCONT, so detect the pause by a late event loop wakeup. */
static void check_for_pause(void *owner)
{
	struct worker *w = owner;
	const int64_t now = clock_mono_ms();

	if (w->state != STARTING && now - w->last_wake_mono_ms > w->settings->lease_timeout_ms)
		on_fenced(w, "the process slept longer than its lease");
	w->last_wake_mono_ms = now;
}

static bool may_act(void *owner)
{
	const struct worker *w = owner;

	return w->state != LEAVING && fleet_may_act(w->fleet);
}

/* ---- jobs ---- */

/* Each job that ends adds events, and these stay in memory while the broker is down. */
static bool may_call(void *owner)
{
	const struct worker *w = owner;

	return may_act(owner) && fleet_batches_are_fresh(w->fleet) &&
	       publisher_bytes(w->publisher) < UNSENT_BYTES_MAX;
}

static int64_t new_number(void *owner)
{
	struct worker *w = owner;
	const int64_t n = fleet_number(w->fleet);

	if (!n)
		BUG("intake ran out of job numbers");
	return n;
}

static void processing(void *owner, const struct record *m, int64_t job_no)
{
	crash_note_set(((struct worker *)owner)->crash_note, m, job_no);
}

static void settled(void *owner, const struct record *m, enum settled how)
{
	struct worker *w = owner;
	const struct mapping *mapping = settings_mapping(w->settings, m->topic);

	metrics_add(w->metrics, messages_total, 1, (int)how);
	if (mapping)
		metrics_add(w->metrics, mapped_events_total, 1,
			    (int)(mapping - w->settings->mapping), (int)how);
	w->n_settled[how]++;
	w->n_unsettled--;
	offsets_settle(w->offsets, m->topic, m->partition, m->offset);
}

static void ended(void *owner, const struct step_rows *last)
{
	struct worker *w = owner;
	const struct outcome_row *o = last->outcome;

	w->n_ended++;
	fleet_note_end(w->fleet, o->job_no);
	log_info("job_ended", L_INT("job_no", o->job_no), L_STRN("outcome", o->outcome),
		 L_STRN("stop_reason", o->stop_reason), L_INT("n_calls", o->n_calls),
		 L_USD("cost_usd", o->cost_micro_usd));
}

static void stepped(void *owner, const struct step_rows *rows, const struct loop_output *out,
		    const struct history *history)
{
	struct worker *w = owner;

	for (int i = 0; i < rows->n_event; i++)
		publisher_add(w->publisher, &rows->event[i], NULL);
}

static void bad_message(void *owner, const struct bad_message *bad)
{
	dead_letters_add(((struct worker *)owner)->dead_letters, bad);
}

static void dead_letter_stored(void *owner, const struct outbox_row *event,
			       const struct dead_letter_row *dead_letter)
{
	publisher_add(((struct worker *)owner)->publisher, event, dead_letter);
}

static void parked(void *owner, const struct parking *parking)
{
	if (parking->key.reason == PARK_turn)
		fleet_add_orphan(((struct worker *)owner)->fleet);
}

static void batch_fails(void *owner, struct str batch, enum response_class class)
{
	fleet_pause_failing_batch(((struct worker *)owner)->fleet, batch,
				  str_c(response_class_names[class]));
}

static struct capacity capacity(void *owner)
{
	return capacity_for_new_jobs(&((struct worker *)owner)->memory_users);
}

static const struct run_hooks hooks = {
	.capacity = capacity,
	.parked = parked,
	.batch_fails = batch_fails,
	.number = new_number,
	.may_act = may_call,
	.processing = processing,
	.settled = settled,
	.stepped = stepped,
	.ended = ended,
	.bad_message = bad_message,
};

/* ---- consumer ---- */

static void on_record(void *owner, const struct record *m)
{
	struct worker *w = owner;

	w->turn_bytes += m->key.n + m->value.n;
	offsets_begin(w->offsets, m->topic, m->partition, m->offset);
	w->n_unsettled++;
	const int n_crash = fleet_n_crashes(w->fleet, m->topic, m->partition, m->offset);
	if (str_is(m->topic, w->decisions_topic) && n_crash < CRASHES_MAX)
		reviews_message(w->reviews, m);
	else
		runs_message(w->runs, m, n_crash);
}

static int64_t on_assigned(void *owner, struct str topic, int32_t partition)
{
	struct worker *w = owner;

	return fleet_offset(w->fleet, w->cluster, topic, partition);
}

static void on_revoked(void *owner, struct str topic, int32_t partition)
{
	offsets_drop(((struct worker *)owner)->offsets, topic, partition);
}

static void on_end(void *owner, struct str topic, int32_t partition, int64_t next_offset)
{
	offsets_pass(((struct worker *)owner)->offsets, topic, partition, next_offset);
}

static void on_lost(void *owner, struct str topic, int32_t partition, int64_t n)
{
	struct worker *w = owner;
	const int label = partition < METRIC_PARTITIONS ? partition : METRIC_PARTITIONS - 1;

	for (int i = 0; i < w->settings->n_job_topic + w->settings->n_mapping; i++)
		if (str_is(topic, w->settings->job_topic[i]))
			metrics_add(w->metrics, offsets_lost_total, n, i, label);
}

static const struct consumer_events consumer_events = {
	.record = on_record,
	.assigned = on_assigned,
	.revoked = on_revoked,
	.at_end = on_end,
	.lost = on_lost,
};

static void on_offset_advanced(void *owner, struct str topic, int32_t partition,
			       int64_t next_offset)
{
	struct worker *w = owner;

	trail_offset(w->trail, w->cluster, topic, partition, next_offset);
}

static crash_note_found_fn on_crash_found;

/* ---- trail and fleet ---- */

static void on_offset_stored(void *owner, struct str topic, int32_t partition, int64_t next_offset)
{
	consumer_store(((struct worker *)owner)->consumer, topic, partition, next_offset);
}

static void on_committed(void *owner, int64_t ms)
{
	struct worker *w = owner;

	metrics_observe(w->metrics, stage_seconds, ms, STAGE_commit);
}

static const struct trail_events trail_events = {
	.fenced = on_fenced,
	.offset_stored = on_offset_stored,
	.committed = on_committed,
};

static void on_ready(void *owner, int64_t id)
{
	struct worker *w = owner;

	if (w->state != STARTING) /* a shutdown began in the meantime */
		return;
	log_info("worker_ready", L_INT("worker_id", id));
	trail_start(w->trail, id);
	w->last_wake_mono_ms = clock_mono_ms();
	w->state = WORKING;
	notify("READY=1");
	crash_note_collect(w->crash_note, on_crash_found, w);
}

static void on_orphan_job(void *owner, struct orphan_job *o)
{
	struct worker *w = owner;

	if (w->state == LEAVING || runs_has(w->runs, o->job->job_no)) {
		orphan_free(o);
		return;
	}
	if (!o->was_parked)
		log_info("job_taken_over", L_INT("job_no", o->job->job_no),
			 L_INT("n_step", o->n_step));
	runs_orphan(w->runs, o);
}

static void on_orphan_event(void *owner, const struct orphan_event *o)
{
	struct worker *w = owner;

	if (w->state != LEAVING && !publisher_has(w->publisher, o->event->job_no, o->event->kind))
		publisher_add(w->publisher, o->event, o->dead_letter);
}

static bool is_full(void *owner)
{
	const struct worker *w = owner;

	return w->state == LEAVING || capacity_lacks_bytes(&w->memory_users);
}

static void blocked_keys(void *owner, struct park_keys *keys)
{
	const struct worker *w = owner;

	if (w->runs)
		runs_blocked_keys(w->runs, keys);
}

static void on_batches(void *owner, const struct watched_batch *watched, int n)
{
	const struct worker *w = owner;

	if (w->runs)
		runs_set_batches(w->runs, watched, n);
}

static void on_event_dropped(void *owner, int64_t job_no, struct str kind)
{
	fleet_release_event(((struct worker *)owner)->fleet, job_no, kind);
}

static void on_erasure(void *owner, int64_t job_no)
{
	const struct worker *w = owner;

	if (w->runs)
		runs_stop_for_erasure(w->runs, job_no);
	if (w->publisher)
		publisher_give_up(w->publisher, job_no, on_event_dropped);
}

static void unavailable_models(void *owner, struct buf *lines)
{
	const struct worker *w = owner;

	if (w->runs)
		runs_alerts(w->runs, lines);
}

static void report_demand(void *owner, struct buf *lines)
{
	const struct worker *w = owner;

	if (w->runs)
		runs_report_demand(w->runs, lines);
}

static void on_others_demand(void *owner, struct str lines)
{
	const struct worker *w = owner;

	if (w->runs)
		runs_share_limits(w->runs, lines, fleet_n_alive(w->fleet));
}

static const struct fleet_events fleet_events = {
	.ready = on_ready,
	.fenced = on_fenced,
	.n_commits = n_commits,
	.server_silent = on_server_silent,
	.job = on_orphan_job,
	.event = on_orphan_event,
	.is_full = is_full,
	.blocked_keys = blocked_keys,
	.unavailable_models = unavailable_models,
	.demand = report_demand,
	.others_demand = on_others_demand,
};

static bool in_memory(void *owner, int64_t job_no, struct str kind)
{
	struct worker *w = owner;

	if (w->state == LEAVING) /* the fleet must not hand it back now */
		return true;
	return str_is(kind, "run") ? runs_has(w->runs, job_no)
				   : publisher_has(w->publisher, job_no, kind);
}

/* ---- shutdown ---- */

static void end_loop(void *owner)
{
	reactor_stop(((struct worker *)owner)->reactor);
}

static void leave_fleet(void *owner)
{
	struct worker *w = owner;

	if (w->has_left_fleet)
		return;
	w->has_left_fleet = true;
	timer_stop(w->deadline);
	fleet_leave(w->fleet, end_loop, w);
}

static void log_progress(const struct worker *w, const char *event)
{
	log_info(event, L_INT("n_in_flight", w->runs ? runs_count(w->runs) : 0),
		 L_INT("n_job", w->n_settled[SETTLED_JOB]),
		 L_INT("n_duplicate", w->n_settled[SETTLED_DUPLICATE]),
		 L_INT("n_skipped", w->n_settled[SETTLED_SKIPPED]),
		 L_INT("n_dead_letter", w->n_settled[SETTLED_DEAD]), L_INT("n_ended", w->n_ended),
		 L_INT("n_parked", fleet_n_parked(w->fleet)),
		 L_INT("n_unpublished", w->publisher ? publisher_count(w->publisher) : 0));
}

/* The order matters: each of these may call those after it. */
static void close_work(struct worker *w)
{
	monitor_free(w->monitor);
	reviews_free(w->reviews);
	collector_free(w->collector);
	publisher_free(w->publisher);
	trail_free(w->trail);
	dead_letters_free(w->dead_letters);
	runs_free(w->runs);
	spend_free(w->spend);
	w->spend = NULL;
	w->monitor = NULL;
	w->reviews = NULL;
	w->collector = NULL;
	w->publisher = NULL;
	w->trail = NULL;
	w->dead_letters = NULL;
	w->runs = NULL;
}

/* Leaves the unfinished jobs to other workers, which resume them from the audit trail. Freeing the
 * producer blocks on librdkafka's threads, but no job is running anymore. */
static void leave(struct worker *w)
{
	w->state = LEAVING;
	log_progress(w, "worker_leaving");
	lease_guard_limit_shutdown(SHUTDOWN_S);
	close_work(w);
	failpoint("leave", STR_OF("group"));
	timer_start(w->deadline, LEAVE_MS, 0); /* a broker that is down never responds */
	consumer_close(w->consumer, leave_fleet, w);
}

static void on_deadline(void *owner)
{
	struct worker *w = owner;

	if (w->state == LEAVING) {
		w->broker_timed_out = true;
		leave_fleet(w);
	} else {
		leave(w);
	}
}

static void stop(struct worker *w, const char *reason)
{
	if (w->state >= STOPPING)
		return;
	log_info("worker_stopping", L_STR("reason", reason),
		 L_INT("n_in_flight", runs_count(w->runs)));
	w->state = STOPPING;
	runs_stop(w->runs);
	reviews_stop(w->reviews);
	collector_stop(w->collector);
	notify("STOPPING=1");
	monitor_stopping(w->monitor);
	timer_start(w->deadline, w->settings->drain_timeout_ms, 0);
}

static void on_signal(void *owner, int signal_no)
{
	struct worker *w = owner;

	if (w->state >= STOPPING)
		_exit(EX_TEMPFAIL); /* a second signal; this is as safe as a crash */
	stop(w, strsignal(signal_no));
}

/* Operators expect SIGHUP to reload a daemon, so log a warning instead of dying or staying
 * silent. */
static void on_hangup(void *owner, int signal_no)
{
	log_warn("sighup_ignored",
		 L_STR("reason", "profiles and key files are reloaded automatically; "
				 "restart the worker to apply changed settings"));
}

static void on_drained(void *owner, bool drained)
{
	if (drained)
		stop(owner, "drained");
}

/* ---- turn and tick ---- */

static bool may_accept_jobs(const struct worker *w)
{
	return w->state == WORKING && !w->n_uncounted && fleet_batches_are_fresh(w->fleet) &&
	       capacity_allows_intake(&w->memory_users);
}

/* Each unsettled message may still need a number for a dead letter, and some for their job too. */
static bool may_read(const struct worker *w)
{
	const int n_reserved = w->n_unsettled + runs_n_unnumbered(w->runs);

	return may_accept_jobs(w) && trail_is_up(w->trail) && fleet_may_act(w->fleet) &&
	       trail_bytes(w->trail) <= QUEUED_BYTES_MAX &&
	       fleet_n_numbers(w->fleet) >= n_reserved + NUMBERS_PER_MESSAGE &&
	       !runs_wait_for_profile(w->runs);
}

/* Reads one record, if there is one. The decisions topic and all job topics but the last are
 * urgent, and are read even when memory is full. */
static bool poll_record(struct worker *w)
{
	const int n_job_topic = w->settings->n_job_topic;

	if (capacity(w).n_free <= 0 && !runs_may_keep_reading(w->runs))
		return consumer_poll_first(w->consumer, n_job_topic);
	if (runs_wait_for_batch(w->runs))
		return consumer_poll_first(w->consumer, n_job_topic + 1);
	return consumer_poll(w->consumer, 1);
}

static void poll_records(struct worker *w)
{
	int n_taken = 0;

	w->turn_bytes = 0;
	consumer_poll(w->consumer, 0);
	while (n_taken < RECORDS_PER_TURN && w->turn_bytes < BYTES_PER_TURN && may_read(w) &&
	       poll_record(w))
		n_taken++;
	if (n_taken && consumer_ready(w->consumer))
		reactor_wake(w->reactor);
}

static void turn(void *owner)
{
	struct worker *w = owner;

	if (w->state == STARTING || w->state == LEAVING)
		return;
	lease_guard_update(fleet_lease_until_mono_ms(w->fleet));
	if (may_accept_jobs(w))
		fleet_adopt(w->fleet, capacity_for_orphans(&w->memory_users));
	poll_records(w);
	if (w->state == STOPPING && !runs_busy(w->runs) && !publisher_count(w->publisher) &&
	    trail_is_idle(w->trail) && !reviews_busy(w->reviews) && !collector_busy(w->collector))
		leave(w);
}

/* Intake waits until a crash is counted. Otherwise the same message or job could crash this worker
 * before its count has risen. */
struct uncounted_crash {
	struct worker *worker;
	const char *incident;
};

static void on_counted(void *owner)
{
	struct uncounted_crash *c = owner;

	crash_note_forget(c->worker->crash_note, c->incident);
	c->worker->n_uncounted--;
}

static void on_crash_found(void *owner, const struct crash *s, const char *incident, bool is_stall)
{
	struct worker *w = owner;
	struct uncounted_crash *c = arena_alloc(w->arena, sizeof(*c));

	*c = (struct uncounted_crash){w, arena_str(w->arena, str_c(incident)).p};
	w->n_uncounted++;
	log_warn(is_stall ? "stall_found" : "crash_found", L_STRN("topic", s->topic),
		 L_INT("partition", s->partition), L_INT("offset_or_job", s->offset));
	fleet_add_crash(w->fleet, s, incident, on_counted, c);
}

static void tick(void *owner)
{
	struct worker *w = owner;

	if (w->state == STARTING || w->state == LEAVING)
		return;
	runs_sweep(w->runs);
	if (!w->n_uncounted)
		reviews_tick(w->reviews);
	collector_tick(w->collector);
	if (++w->n_tick % TICKS_PER_SECOND == 0 && !w->n_uncounted)
		crash_note_collect(w->crash_note, on_crash_found, w);
	fleet_report_stall(w->fleet, trail_stalled_ms(w->trail));
	if (w->n_tick % TICKS_PER_SECOND == 0)
		runs_reload_profiles(w->runs);
	if (w->n_tick % PROGRESS_TICKS == 0) {
		log_progress(w, "progress");
		/* A drain at another worker may have lowered a stored offset. */
		offsets_report_again(w->offsets);
	}
	if (w->drain && w->state == WORKING)
		fleet_drained(w->fleet, w->cluster, w->end, w->n_end, on_drained, w);
}

/* ---- startup ---- */

/* Makes all blocking broker requests before the event loop starts. */
static enum status query_cluster(struct worker *w, struct err *err)
{
	const struct settings *s = w->settings;
	struct cluster *cluster = NULL;
	const char *id;
	enum status status = cluster_open(s->kafka_brokers, s->kafka_option, s->n_kafka_option,
					  CLUSTER_WAIT_MS, &cluster, err);

	if (status == ST_OK)
		status = cluster_id(cluster, &id, err);
	if (status == ST_OK) {
		w->cluster = arena_str(w->arena, str_c(id)).p;
		preflight_log(s, cluster);
		status = recovery_start(s, cluster, id, err);
	}
	if (status == ST_OK && w->drain)
		status = drain_start(s, cluster, w->arena, &w->end, &w->n_end, err);
	cluster_close(cluster);
	return status;
}

static enum status open_kafka(struct worker *w, struct err *err)
{
	const struct settings *s = w->settings;
	int n_topic;
	const char *const *topic = topics_read(settings_topics(s), &n_topic);
	const struct consumer_config c = {.brokers = s->kafka_brokers,
					  .group = s->kafka_group,
					  .topic = topic,
					  .n_topic = n_topic,
					  .n_foreign = s->n_mapping,
					  .option = s->kafka_option,
					  .n_option = s->n_kafka_option};

	w->decisions_topic = topic[0];
	enum status status = query_cluster(w, err);
	if (status != ST_OK)
		return status;
	if (consumer_open(w->reactor, &c, &consumer_events, w, &w->consumer, err) != ST_OK)
		return ST_INVALID;
	return publisher_open(w->reactor, s, w->trail, w->metrics, may_act, w, &w->publisher, err);
}

static void open_fleet(struct worker *w)
{
	char host[HOST_NAME_MAX + 1] = "";
	const char *prefix = w->settings->kafka_topic_prefix;
	const struct fleet_config c = {
		.conninfo = w->settings->database_conninfo,
		.host = host,
		.version = DRAFTMILL_VERSION,
		.topics = arena_printf(w->arena, "%s* of cluster %s", prefix, w->cluster).p,
		.time_zone = w->settings->time_zone,
		.daily_cap_micro_usd = w->settings->daily_cap_micro_usd,
		.lease_timeout_ms = w->settings->lease_timeout_ms};

	gethostname(host, sizeof(host) - 1);
	w->fleet = fleet_open(w->reactor, &c, &fleet_events, w);
	fleet_set_known_fn(w->fleet, in_memory, w);
	fleet_watch_batches(w->fleet, on_batches, on_erasure);
}

static enum status open_all(struct worker *w, struct err *err)
{
	struct runs_config c = {
		.settings = w->settings, .profiles = w->profiles, .hooks = &hooks, .owner = w};
	enum status s;

	w->arena = arena_new();
	w->metrics = c.metrics = metrics_new(w->settings);
	w->reactor = c.reactor = reactor_new();
	reactor_guard(w->reactor, check_for_pause, w);
	/* This callback runs before the audit trail's, so its rows are sent in the same turn. */
	reactor_turn(w->reactor, turn, w);
	w->trail = c.trail =
		trail_open(w->reactor, w->settings->database_conninfo, &trail_events, w);
	w->spend = c.spend = spend_new(w->reactor, w->trail, w->metrics);
	w->offsets = offsets_new(on_offset_advanced, w);
	w->tick = timer_new(w->reactor, tick, w);
	w->deadline = timer_new(w->reactor, on_deadline, w);
	w->watchdog = notify_watchdog(w->reactor);
	if (crash_note_open(w->settings->state_dir, &w->crash_note, err) != ST_OK)
		return ST_INVALID;
	s = preflight_start(w->settings, w->profiles, err);
	if (s == ST_OK)
		s = open_kafka(w, err);
	if (s != ST_OK)
		return s;
	c.cluster = w->cluster;
	s = runs_new(&c, &w->runs, err);
	if (s != ST_OK)
		return s;
	open_fleet(w);
	w->dead_letters =
		dead_letters_new(&(struct dead_letters_config){.settings = w->settings,
							       .trail = w->trail,
							       .cluster = w->cluster,
							       .number = new_number,
							       .stored = dead_letter_stored,
							       .settled = settled,
							       .owner = w});
	w->reviews = reviews_new(&(struct reviews_config){.settings = w->settings,
							  .profiles = w->profiles,
							  .fleet = w->fleet,
							  .dead_letters = w->dead_letters,
							  .publisher = w->publisher,
							  .crash_note = w->crash_note,
							  .metrics = w->metrics,
							  .settled = settled,
							  .owner = w});
	w->collector = collector_new(w->fleet, runs_services(w->runs));
	w->memory_users =
		(struct memory_users){w->settings, w->runs, w->reviews, w->publisher, w->fleet};
	w->monitor =
		monitor_new(&(struct monitored){w->reactor, w->settings, w->metrics, w->runs,
						w->consumer, w->fleet, w->trail, w->publisher});
	return ST_OK;
}

static void close_all(struct worker *w)
{
	close_work(w);
	consumer_free(w->consumer);
	fleet_free(w->fleet);
	offsets_free(w->offsets);
	timer_close(w->tick);
	timer_close(w->deadline);
	timer_close(w->watchdog);
	crash_note_close(w->crash_note);
	metrics_free(w->metrics);
	reactor_free(w->reactor);
	arena_free(w->arena);
}

int worker_run(const struct settings *s, struct profiles *profiles, bool drain)
{
	struct worker w = {.settings = s, .profiles = profiles, .drain = drain};
	struct err err = {""};
	enum status status = open_all(&w, &err);

	if (status == ST_OK) {
		signal(SIGPIPE, SIG_IGN);
		lease_guard_start(w.crash_note, s->lease_timeout_ms);
		reactor_signal(w.reactor, SIGTERM, on_signal, &w);
		reactor_signal(w.reactor, SIGINT, on_signal, &w);
		reactor_signal(w.reactor, SIGHUP, on_hangup, &w);
		timer_start(w.tick, TICK_MS, TICK_MS);
		log_info("worker_starting", L_STR("version", DRAFTMILL_VERSION),
			 L_STR("cluster", w.cluster));
		reactor_run(w.reactor);
		lease_guard_stop();
		log_progress(&w, "worker_ended");
		if (w.broker_timed_out) { /* librdkafka's cleanup would wait a minute */
			crash_note_close(w.crash_note);
			_exit(EX_OK);
		}
	} else {
		log_error("worker_cannot_start", L_STR("reason", err.text));
	}
	close_all(&w);
	if (status == ST_OK)
		return EX_OK;
	return status == ST_DOWN ? EX_TEMPFAIL : EX_CONFIG;
}
