/*
 * worker/watch/monitor.c - serves /metrics, /healthz and /readyz from the state of the worker's
 * components.
 *
 * The server's threads only queue each request and wait. The event loop responds, so that no other
 * thread reads the worker's state, and /healthz gets no response while the loop is stuck.
 */
#include "monitor.h"

#include "base/core/memory.h"
#include "base/format/http_status.h"
#include "base/os/clock.h"
#include "base/os/log.h"
#include "base/server/http_server.h"

#include <pthread.h>
#include <sys/eventfd.h>
#include <sys/queue.h>
#include <unistd.h>

enum { LISTEN_RETRY_MS = 5000 };
enum { WINDOW_MS = 100, RENDERS_PER_WINDOW = 5 };
enum { BODY_BYTES_MAX = 4 << 20 };

struct waiting_request { /* on the stack of its thread */
	SLIST_ENTRY(waiting_request) link;
	struct http_exchange *exchange;
};

struct monitor {
	struct buf text; /* the latest /metrics */
	int64_t window_end_mono_ms;
	int n_renders; /* in this window */
	struct monitored of;
	struct http_server *server;
	struct timer *retry_timer;
	bool has_warned; /* about a failure to listen */
	bool stopping;

	int wake_fd; /* an eventfd that tells the event loop about a request */
	struct watch *wake_watch;
	pthread_mutex_t lock; /* protects the rest, and the waiting exchanges */
	pthread_cond_t responded;
	SLIST_HEAD(, waiting_request) waiting;
	bool is_closed;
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
			       ? nullptr
			       : "the batch states cannot be read";
	case READY_broker:
		return consumer_is_assigned(of->consumer) ? nullptr
							  : "waiting for a partition assignment";
	case READY_months:
		return coordinator_has_next_month(of->coordinator, clock_unix_ms())
			       ? nullptr
			       : "next month's partitions are missing";
	default:
		if (m->stopping)
			return "shutting down";
		return is_registered(m) ? nullptr : "starting";
	}
}

static int serve_readyz(const struct monitor *m, struct buf *body)
{
	int status = HTTP_OK;

	for (int i = 0; i < N_READY_PARTS; i++) {
		const char *reason = not_ready_reason(m, (enum ready_part)i);

		buf_printf(body, "%s: %s\n", part_name[i], reason ? reason : "ok");
		if (reason)
			status = HTTP_UNAVAILABLE;
	}
	return status;
}

/* ---- /metrics ---- */

static void set_gauges(const struct monitor *m)
{
	const struct monitored *of = &m->of;
	const struct job_backlog jobs = coordinator_job_backlog(of->coordinator);
	const struct review_backlog reviews = coordinator_review_backlog(of->coordinator);
	const struct email_backlog emails = coordinator_email_backlog(of->coordinator);

	metrics_set(of->metrics, jobs_in_flight, runs_count(of->runs), 0);
	metrics_set(of->metrics, jobs_unfinished, jobs.n_unfinished, 0);
	metrics_set(of->metrics, oldest_job_age_seconds, jobs.oldest_ms, 0);
	metrics_set(of->metrics, jobs_parked, coordinator_n_parked(of->coordinator), 0);
	metrics_set(of->metrics, reviews_open, reviews.n_open, 0);
	metrics_set(of->metrics, oldest_review_age_seconds, reviews.oldest_ms, 0);
	metrics_set(of->metrics, emails_queued, emails.n_queued, 0);
	metrics_set(of->metrics, emails_stalled_seconds, emails.stalled_ms, 0);
	metrics_set(of->metrics, senders_running, emails.n_senders, 0);
	metrics_set(of->metrics, senders_paused, emails.n_paused, 0);
	metrics_set(of->metrics, events_unpublished, publisher_count(of->publisher), 0);
	metrics_set(of->metrics, oldest_unpublished_event_age_seconds,
		    publisher_oldest_ms(of->publisher), 0);
	for (int i = 0; i < N_READY_PARTS; i++)
		metrics_set(of->metrics, ready, !not_ready_reason(m, (enum ready_part)i), i);
	runs_measure_models(of->runs);
	for (int i = 0; i < of->settings->n_job_topic + of->settings->n_mapped_topic; i++) {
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
	return m->text.full ? HTTP_INTERNAL_ERROR : HTTP_OK;
}

static int serve(struct monitor *m, const char *path, struct buf *body)
{
	if (strcmp(path, "/readyz") == 0)
		return serve_readyz(m, body);
	if (strcmp(path, "/metrics") == 0)
		return serve_metrics(m, body);
	if (strcmp(path, "/healthz") == 0) {
		buf_puts(body, "ok\n"); /* responding proves that the event loop is running */
		return HTTP_OK;
	}
	buf_puts(body, "not found; try /metrics, /healthz or /readyz\n");
	return HTTP_NOT_FOUND;
}

static void serve_waiting(void *owner, int events)
{
	struct monitor *m = owner;
	const struct waiting_request *request;

	eventfd_read(m->wake_fd, &(eventfd_t){0});
	pthread_mutex_lock(&m->lock);
	SLIST_FOREACH(request, &m->waiting, link) {
		struct http_exchange *x = request->exchange;
		struct buf body = BUF(BODY_BYTES_MAX);

		x->status = serve(m, x->path, &body);
		x->body = arena_take(x->a, &body);
		x->type = "text/plain; version=0.0.4; charset=utf-8";
	}
	SLIST_INIT(&m->waiting);
	pthread_cond_broadcast(&m->responded);
	pthread_mutex_unlock(&m->lock);
}

/* Runs on a thread of the server. It always responds, so the body of a request is never read. */
static void on_request(void *owner, struct http_exchange *x)
{
	struct monitor *m = owner;
	struct waiting_request request = {.exchange = x};

	if (strcmp(x->method, "GET") != 0 && strcmp(x->method, "HEAD") != 0) {
		http_exchange_reject(x, HTTP_METHOD_NOT_ALLOWED, "GET or HEAD");
		return;
	}
	pthread_mutex_lock(&m->lock);
	if (!m->is_closed) {
		SLIST_INSERT_HEAD(&m->waiting, &request, link);
		eventfd_write(m->wake_fd, 1);
	}
	while (!x->status && !m->is_closed)
		pthread_cond_wait(&m->responded, &m->lock);
	pthread_mutex_unlock(&m->lock);
	if (!x->status)
		http_exchange_reject(x, HTTP_UNAVAILABLE, "shutting down");
}

static void try_listen(void *owner)
{
	static const struct http_pair headers[] = {{"Allow", "GET, HEAD"}, {0}};
	struct monitor *m = owner;
	const struct http_server_setup setup = {.listen = m->of.settings->metrics_listen,
						.allows_remote = true,
						.headers = headers,
						.admit = on_request,
						.owner = m};
	struct err err;

	if (http_server_open(&setup, &m->server, &err) == ST_OK) {
		log_info("metrics_listening", L_STR("address", http_server_address(m->server)),
			 L_INT("port", http_server_port(m->server)));
		return;
	}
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
	m->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	m->wake_watch = watch_new(of->reactor, m->wake_fd, serve_waiting, m);
	watch_set(m->wake_watch, WATCH_READ);
	pthread_mutex_init(&m->lock, nullptr);
	pthread_cond_init(&m->responded, nullptr);
	if (of->settings->metrics_listen)
		try_listen(m);
	return m;
}

void monitor_free(struct monitor *m)
{
	if (!m)
		return;
	pthread_mutex_lock(&m->lock);
	m->is_closed = true;
	pthread_cond_broadcast(&m->responded);
	pthread_mutex_unlock(&m->lock);
	http_server_free(m->server);
	watch_close(m->wake_watch);
	close(m->wake_fd);
	buf_release(&m->text);
	timer_close(m->retry_timer);
	free(m);
}
