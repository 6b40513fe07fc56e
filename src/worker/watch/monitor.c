/*
 * worker/watch/monitor.c - serves /metrics, /healthz and /readyz from the state of the worker's
 * components.
 */
#include "monitor.h"

#include "base/memory.h"
#include "base/os/clock.h"
#include "base/os/log.h"
#include "base/server/web.h"

enum { LISTEN_RETRY_MS = 5000 };
enum { WINDOW_MS = 100, RENDERS_PER_WINDOW = 5 };
enum { STATUS_OK = 200, STATUS_NOT_FOUND = 404, STATUS_ERROR = 500, STATUS_UNAVAILABLE = 503 };

struct monitor {
	struct buf text; /* the latest /metrics */
	int64_t window_end_mono_ms;
	int n_renders; /* in this window */
	struct monitored of;
	struct web *web;
	struct timer *retry_timer;
	bool has_warned; /* about a failure to listen */
	bool stopping;
};

/* ---- /readyz ---- */

#define X(name) #name,
static const char *const part_name[] = {READY_PARTS(X)};
#undef X

static bool is_registered(const struct monitor *m)
{
	return trail_worker_id(m->of.trail) != 0;
}

/* Returns NULL if the part is ready. */
static const char *not_ready_reason(const struct monitor *m, enum ready_part part)
{
	const struct monitored *of = &m->of;

	switch (part) {
	case READY_database:
		if (is_registered(m) && !trail_is_up(of->trail))
			return "not connected";
		if (trail_stalled_ms(of->trail) || coordinator_is_blocked(of->coordinator))
			return "commits are stalled; see commits_stalled in the log";
		if (!coordinator_may_act(of->coordinator))
			return "no heartbeat within the lease timeout";
		return coordinator_is_responsive(of->coordinator)
			       ? NULL
			       : "the batch states cannot be read";
	case READY_broker:
		return consumer_is_assigned(of->consumer) ? NULL
							  : "waiting for a partition assignment";
	case READY_months:
		return coordinator_has_next_month(of->coordinator, clock_unix_ms())
			       ? NULL
			       : "next month's partitions are missing";
	default:
		if (m->stopping)
			return "shutting down";
		return is_registered(m) ? NULL : "starting";
	}
}

static int serve_readyz(const struct monitor *m, struct buf *body)
{
	int status = STATUS_OK;

	for (int i = 0; i < N_READY_PARTS; i++) {
		const char *reason = not_ready_reason(m, (enum ready_part)i);

		buf_printf(body, "%s: %s\n", part_name[i], reason ? reason : "ok");
		if (reason)
			status = STATUS_UNAVAILABLE;
	}
	return status;
}

/* ---- /metrics ---- */

static void set_gauges(const struct monitor *m)
{
	const struct monitored *of = &m->of;

	metrics_set(of->metrics, jobs_in_flight, runs_count(of->runs), 0);
	metrics_set(of->metrics, jobs_parked, coordinator_n_parked(of->coordinator), 0);
	metrics_set(of->metrics, events_unpublished, publisher_count(of->publisher), 0);
	for (int i = 0; i < N_READY_PARTS; i++)
		metrics_set(of->metrics, ready, !not_ready_reason(m, (enum ready_part)i), i);
	runs_measure_models(of->runs);
	for (int i = 0; i < of->settings->n_job_topic + of->settings->n_mapping; i++) {
		const int64_t n_behind = consumer_lag(of->consumer, of->settings->job_topic[i]);

		metrics_set(of->metrics, consumer_lag_records, n_behind, i);
	}
}

/* ---- the server ---- */

/* Bursts of requests share one rendering, so that they cannot delay health checks and jobs. */
static int serve_metrics(struct monitor *m, struct buf *body)
{
	const int64_t now = clock_mono_ms();

	if (now >= m->window_end_mono_ms) {
		m->window_end_mono_ms = now + WINDOW_MS;
		m->n_renders = 0;
	}
	if (m->n_renders < RENDERS_PER_WINDOW) {
		m->n_renders++;
		buf_release(&m->text);
		m->text = (struct buf)BUF(body->max);
		set_gauges(m);
		metrics_render(m->of.metrics, &m->text);
	}
	buf_str(body, buf_view(&m->text));
	return m->text.full ? STATUS_ERROR : STATUS_OK;
}

static int serve(void *owner, const char *path, struct buf *body)
{
	struct monitor *m = owner;

	if (strcmp(path, "/readyz") == 0)
		return serve_readyz(m, body);
	if (strcmp(path, "/metrics") == 0)
		return serve_metrics(m, body);
	if (strcmp(path, "/healthz") == 0) {
		buf_puts(body, "ok\n"); /* responding proves that the event loop is running */
		return STATUS_OK;
	}
	buf_puts(body, "not found; try /metrics, /healthz or /readyz\n");
	return STATUS_NOT_FOUND;
}

static void try_listen(void *owner)
{
	struct monitor *m = owner;
	struct err err;

	if (web_open(m->of.reactor, m->of.settings->metrics_listen, serve, m, &m->web, &err) ==
	    ST_OK)
		return;
	if (!m->has_warned)
		log_warn("metrics_not_listening", L_STR("reason", err.text));
	m->has_warned = true;
	timer_start(m->retry_timer, LISTEN_RETRY_MS, 0);
}

void monitor_stopping(struct monitor *m)
{
	m->stopping = true;
}

struct monitor *monitor_new(const struct monitored *of)
{
	struct monitor *m = mem_new(struct monitor);

	m->of = *of;
	m->retry_timer = timer_new(of->reactor, try_listen, m);
	if (of->settings->metrics_listen)
		try_listen(m);
	return m;
}

void monitor_free(struct monitor *m)
{
	if (!m)
		return;
	web_free(m->web);
	buf_release(&m->text);
	timer_close(m->retry_timer);
	free(m);
}
