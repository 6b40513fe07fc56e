/*
 * worker/process/wiring.c - opens the parts of a worker, and connects each part's callbacks to the
 * others. Almost no decision is made here.
 */
#include "private.h"

#include "base/os/clock.h"
#include "base/os/log.h"
#include "io/kafka/topics.h"
#include "worker/process/preflight.h"
#include "worker/process/recovery.h"
#include "worker/watch/notify.h"

#include <limits.h>
#include <unistd.h>

enum {
	UNSENT_BYTES_MAX = 256 << 20, /* calls pause above this many bytes of events */
	CLUSTER_WAIT_MS = 10000,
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
	const int64_t id = w->coordinator ? coordinator_worker_id(w->coordinator) : 0;

	log_error("fenced", L_INT("worker_id", id), L_STR("reason", reason));
	recovery_exit(w->settings,
		      &(struct commit_counts){id, n_commits(owner),
					      id ? coordinator_n_heartbeats(w->coordinator) : 0});
}

static void on_server_silent(void *owner, const char *why)
{
	const struct worker *w = owner;

	if (w->trail)
		trail_reconnect(w->trail, why);
}

/* A paused virtual machine sends no SIGCONT, so detect the pause by a late event loop wakeup. */
void check_for_pause(void *owner)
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

	return w->state != LEAVING && coordinator_may_act(w->coordinator);
}

/* ---- what the jobs ask and report ---- */

/* Each job that ends adds events, and these stay in memory while the broker is down. */
static bool may_call(void *owner)
{
	const struct worker *w = owner;

	return may_act(owner) && coordinator_batches_are_fresh(w->coordinator) &&
	       publisher_bytes(w->publisher) < UNSENT_BYTES_MAX;
}

static int64_t new_number(void *owner)
{
	struct worker *w = owner;
	const int64_t n = coordinator_number(w->coordinator);

	if (!n)
		BUG("intake ran out of job numbers");
	return n;
}

static void processing(void *owner, const struct record *m, int64_t job_no)
{
	crash_note_set(((struct worker *)owner)->crash_note, m, job_no);
}

static void ended(void *owner, const struct step_rows *last, bool may_be_outage)
{
	struct worker *w = owner;
	const struct outcome_row *o = last->outcome;

	w->n_ended++;
	if (!may_be_outage) /* or the batch would pause itself, and outlast the outage */
		coordinator_note_end(w->coordinator, o->job_no);
}

static void stepped(void *owner, const struct step_rows *rows, const struct loop_output *out,
		    const struct history *history)
{
	struct worker *w = owner;

	for (int i = 0; i < rows->n_event; i++)
		publisher_add(w->publisher, &rows->event[i], nullptr);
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

static void parked(void *owner, bool needs_only_room)
{
	if (needs_only_room)
		coordinator_add_orphan(((struct worker *)owner)->coordinator);
}

static void batch_fails(void *owner, struct str batch, enum response_class class)
{
	coordinator_pause_failing_batch(((struct worker *)owner)->coordinator, batch,
					str_c(response_class_names[class]));
}

static void probe_billed(void *owner, struct str batch, struct str model_id, int64_t micro_usd)
{
	coordinator_record_probe(((struct worker *)owner)->coordinator, batch, model_id, micro_usd);
}

static struct capacity capacity(void *owner)
{
	return capacity_for_new_jobs(&((struct worker *)owner)->memory_users);
}

static const struct run_hooks hooks = {
	.capacity = capacity,
	.parked = parked,
	.batch_fails = batch_fails,
	.probe_billed = probe_billed,
	.number = new_number,
	.may_act = may_call,
	.processing = processing,
	.settled = consume_settled,
	.stepped = stepped,
	.ended = ended,
	.bad_message = bad_message,
};

/* ---- the audit trail ---- */

static void on_committed(void *owner, int64_t ms)
{
	struct worker *w = owner;

	metrics_observe(w->metrics, stage_seconds, ms, STAGE_commit);
}

static const struct trail_events trail_events = {
	.fenced = on_fenced,
	.offset_stored = consume_offset_stored,
	.committed = on_committed,
};

/* ---- the coordinator; it outlives the jobs and the publisher, which are NULL while LEAVING
 * ---- */

static void on_ready(void *owner, int64_t id)
{
	struct worker *w = owner;

	if (w->state != STARTING) /* a shutdown began in the meantime */
		return;
	log_info("worker_ready", L_INT("worker_id", id),
		 L_INT("max_in_flight", w->settings->max_in_flight));
	trail_start(w->trail, id);
	w->last_wake_mono_ms = clock_mono_ms();
	w->state = WORKING;
	notify("READY=1");
	consume_count_crashes(w);
}

static void on_orphan_job(void *owner, struct orphan_job *o)
{
	struct worker *w = owner;

	if (w->state == LEAVING || runs_has(w->runs, o->job->job_no)) {
		orphan_free(o);
		return;
	}
	if (!o->was_parked)
		log_info("job_taken_over", L_JOB(o->job), L_INT("n_step", o->n_step));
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
	coordinator_release_event(((struct worker *)owner)->coordinator, job_no, kind);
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

static void rejected_keys(void *owner, struct buf *lines)
{
	const struct worker *w = owner;

	if (w->runs)
		runs_rejected_keys(w->runs, lines);
}

static void on_batch_api_outages(void *owner, struct str lines)
{
	const struct worker *w = owner;

	if (w->runs)
		runs_set_batch_api_outages(w->runs, lines);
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
		runs_share_limits(w->runs, lines, coordinator_n_alive(w->coordinator));
}

static const struct coordinator_events coordinator_events = {
	.ready = on_ready,
	.fenced = on_fenced,
	.n_commits = n_commits,
	.server_silent = on_server_silent,
	.job = on_orphan_job,
	.event = on_orphan_event,
	.is_full = is_full,
	.blocked_keys = blocked_keys,
	.unavailable_models = unavailable_models,
	.rejected_keys = rejected_keys,
	.batch_api_outages = on_batch_api_outages,
	.demand = report_demand,
	.others_demand = on_others_demand,
};

static bool in_memory(void *owner, int64_t job_no, struct str kind)
{
	struct worker *w = owner;

	if (w->state == LEAVING) /* the coordinator must not hand it back now */
		return true;
	return str_is(kind, "run") ? runs_has(w->runs, job_no)
				   : publisher_has(w->publisher, job_no, kind);
}

/* ---- opening ---- */

/* Makes all blocking broker requests before the event loop starts. */
static enum status query_cluster(struct worker *w, struct err *err)
{
	const struct settings *s = w->settings;
	struct cluster *cluster = nullptr;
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
	if (status == ST_OK && w->drain) {
		int n_topic;
		const char *const *topic = topics_read(settings_topics(s), &n_topic);

		status = cluster_ends(cluster, topic, n_topic, w->arena, &w->end, &w->n_end, err);
		if (status == ST_OK)
			status = cluster_committed(cluster, s->kafka_group, w->end, w->n_end, err);
	}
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
					  .n_foreign = s->n_mapped_topic,
					  .option = s->kafka_option,
					  .n_option = s->n_kafka_option};

	w->decisions_topic = topic[0];
	enum status status = query_cluster(w, err);
	if (status != ST_OK)
		return status;
	if (consumer_open(w->reactor, &c, &consume_events, w, &w->consumer, err) != ST_OK)
		return ST_INVALID;
	return publisher_open(w->reactor, s, w->trail, w->metrics, may_act, w, &w->publisher, err);
}

static void open_coordinator(struct worker *w)
{
	char host[HOST_NAME_MAX + 1] = "";
	const char *prefix = w->settings->kafka_topic_prefix;
	const struct coordinator_config c = {
		.conninfo = w->settings->database_conninfo,
		.host = host,
		.version = DRAFTMILL_VERSION,
		.topics = arena_printf(w->arena, "%s* of cluster %s", prefix, w->cluster).p,
		.missing_keys = services_missing_keys(runs_services(w->runs)),
		.time_zone = w->settings->time_zone,
		.daily_cap_micro_usd = w->settings->daily_cap_micro_usd,
		.lease_timeout_ms = w->settings->lease_timeout_ms};

	gethostname(host, sizeof(host) - 1);
	w->coordinator = coordinator_open(w->reactor, &c, &coordinator_events, w);
	coordinator_set_known_fn(w->coordinator, in_memory, w);
	coordinator_watch_batches(w->coordinator, on_batches, on_erasure);
}

static enum status open_runs(struct worker *w, struct err *err)
{
	return runs_new(&(struct runs_config){.reactor = w->reactor,
					      .settings = w->settings,
					      .profiles = w->profiles,
					      .trail = w->trail,
					      .spend = w->spend,
					      .cluster = w->cluster,
					      .waits_for_keys = w->waits_for_keys,
					      .hooks = &hooks,
					      .owner = w,
					      .metrics = w->metrics,
					      .observers = w->observers,
					      .tracer = w->tracer},
			&w->runs, err);
}

static void open_reviews(struct worker *w)
{
	w->dead_letters =
		dead_letters_new(&(struct dead_letters_config){.settings = w->settings,
							       .trail = w->trail,
							       .cluster = w->cluster,
							       .number = new_number,
							       .stored = dead_letter_stored,
							       .settled = consume_settled,
							       .owner = w});
	w->reviews = reviews_new(&(struct reviews_config){.settings = w->settings,
							  .profiles = w->profiles,
							  .services = runs_services(w->runs),
							  .coordinator = w->coordinator,
							  .dead_letters = w->dead_letters,
							  .publisher = w->publisher,
							  .crash_note = w->crash_note,
							  .observers = w->observers,
							  .settled = consume_settled,
							  .owner = w});
}

enum status connect_parts(struct worker *w, struct err *err)
{
	w->metrics = metrics_new(w->settings);
	w->tracer = tracer_open(w->reactor, w->settings, w->metrics);
	w->observers[0] = (struct observer){&metrics_observer, w->metrics};
	w->observers[1] = (struct observer){&log_observer, nullptr};
	w->observers[2] = tracer_observer(w->tracer);
	w->trail = trail_open(w->reactor, w->settings->database_conninfo, &trail_events, w);
	trail_set_capacity(w->trail, w->settings->max_in_flight);
	w->spend = spend_new(w->reactor, w->trail, w->metrics);
	w->offsets = offsets_new(consume_offset_advanced, w);
	if (crash_note_open(w->settings->state_dir, &w->crash_note, err) != ST_OK)
		return ST_INVALID;

	enum status status = preflight_start(w->settings, w->profiles, err);
	if (status == ST_OK)
		status = open_kafka(w, err);
	if (status == ST_OK)
		status = open_runs(w, err);
	if (status != ST_OK)
		return status;

	open_coordinator(w);
	open_reviews(w);
	w->collector = collector_new(w->coordinator, runs_services(w->runs));
	w->memory_users = (struct memory_users){w->settings, w->runs, w->reviews, w->publisher,
						w->coordinator};
	w->monitor = monitor_new(&(struct monitored){w->reactor, w->settings, w->metrics, w->runs,
						     w->consumer, w->coordinator, w->trail,
						     w->publisher});
	return ST_OK;
}
