/*
 * io/otlp/exporter.c - a bounded queue of spans, which are sent in batches, one request at a time.
 *
 *  1. exporter_add() appends a span to the last batch.
 *  2. When that is full or has waited long enough, send_first() posts the first batch, which
 *     it converts from JSON to protobuf unless the settings ask for JSON.
 *  3. on_response() removes it from the queue, or has it sent again later.
 *
 * Failure modes, as in https://opentelemetry.io/docs/specs/otlp/#otlphttp-response:
 *
 *  - The connection fails, or the status is 408, 429, 502, 503 or 504. The batch is retried a few
 *    times, after Retry-After or else an exponential backoff.
 *  - The request times out. The batch is dropped, because a slow receiver would store it twice.
 *  - Any other error, or a partial success. The rejected spans are dropped.
 *  - The queue is full. New spans are dropped.
 */
#include "io/otlp/exporter.h"

#include "answer.h"
#include "base/core/memory.h"
#include "base/format/http_status.h"
#include "base/os/clock.h"
#include "base/os/gzip.h"
#include "base/os/speedup.h"
#include "protobuf.h"

#include <sys/param.h>
#include <sys/queue.h>

enum { BATCH_SPANS = 512, BATCH_BYTES_MAX = 64 << 20 };
enum { ATTEMPTS_MAX = 5, FIRST_BACKOFF_MS = 1000, RETRY_AFTER_MS_MAX = 3600 * 1000 };
enum { FLUSH_MS = 2000, TIMER_SLACK_MS = 5 };
enum { QUOTES_MAX = 10, QUOTES_PERIOD_MS = 60 * 1000 };

struct batch {
	STAILQ_ENTRY(batch) link;
	struct buf spans; /* separated by commas */
	int n_spans, n_attempts;
};

struct exporter {
	const struct otlp_config *config;
	const struct exporter_events *events;
	void *owner;
	struct reactor *reactor;
	struct client *client;
	STAILQ_HEAD(, batch) queue;
	struct batch *open; /* the last batch, until it is full or sent; or NULL */
	int64_t n_spans;
	/* Unless the queue is empty, either a request is in flight or the timer is running. */
	struct timer *timer;
	bool is_sending;
	int64_t resume_mono_ms; /* nothing is sent before it */
	bool is_closing, is_out_of_time;
	int n_quotes; /* of the receiver, in the period that ends at quotes_mono_ms */
	int64_t quotes_mono_ms;
};

/* ---- the queue ---- */

/* Starts the timer of the first batch. Only an open batch waits for more spans. */
static void schedule(struct exporter *e)
{
	const struct batch *first = STAILQ_FIRST(&e->queue);
	const int64_t delay_ms = first == e->open && !e->is_closing ? e->config->delay_ms : 0;

	if (first && !e->is_sending)
		timer_start(e->timer, MAX(delay_ms, e->resume_mono_ms - clock_mono_ms()), 0);
}

static void open_batch(struct exporter *e)
{
	e->open = mem_new(struct batch);
	buf_init(&e->open->spans, BATCH_BYTES_MAX);
	STAILQ_INSERT_TAIL(&e->queue, e->open, link);
	schedule(e);
}

static void remove_first(struct exporter *e, int64_t n_dropped)
{
	struct batch *first = STAILQ_FIRST(&e->queue);

	if (n_dropped)
		e->events->dropped(e->owner, n_dropped);
	STAILQ_REMOVE_HEAD(&e->queue, link);
	e->n_spans -= first->n_spans;
	buf_release(&first->spans);
	free(first);
}

void exporter_add(struct exporter *e, struct str span)
{
	if (e->n_spans >= e->config->queue_spans) {
		e->events->dropped(e->owner, 1);
		return;
	}
	if (e->open)
		buf_putc(&e->open->spans, ',');
	else
		open_batch(e);
	buf_str(&e->open->spans, span);
	e->n_spans++;
	if (++e->open->n_spans == BATCH_SPANS || e->n_spans == e->config->queue_spans) {
		e->open = nullptr;
		schedule(e);
	}
}

/* ---- responses ---- */

static bool is_temporary(int status)
{
	return status == HTTP_REQUEST_TIMEOUT || status == HTTP_TOO_MANY_REQUESTS ||
	       status == HTTP_BAD_GATEWAY || status == HTTP_UNAVAILABLE ||
	       status == HTTP_GATEWAY_TIMEOUT;
}

static const char *advice_for(const struct otlp_config *config, int status)
{
	if (status == HTTP_UNSUPPORTED_MEDIA_TYPE)
		return config->is_json ? "set OTEL_EXPORTER_OTLP_PROTOCOL to http/protobuf"
				       : "try http/json in OTEL_EXPORTER_OTLP_PROTOCOL";
	if (status == HTTP_UNAUTHORIZED || status == HTTP_FORBIDDEN)
		return "check OTEL_EXPORTER_OTLP_HEADERS";
	return "check OTEL_EXPORTER_OTLP_ENDPOINT and the receiver's log";
}

static void report_silence(struct exporter *e, const char *why)
{
	struct err problem;

	(void)err_set(
		&problem, ST_DOWN,
		"the trace receiver %s; check that OTEL_EXPORTER_OTLP_ENDPOINT names its HTTP "
		"port, usually 4318",
		why);
	e->events->failed(e->owner, problem.text);
}

/* The log omits only identical lines, so explanations that keep changing would flood it. */
static const char *quote(struct exporter *e, struct arena *a, struct str explanation)
{
	if (clock_mono_ms() >= e->quotes_mono_ms) {
		e->quotes_mono_ms = clock_mono_ms() + QUOTES_PERIOD_MS;
		e->n_quotes = 0;
	}
	if (!explanation.n || ++e->n_quotes > QUOTES_MAX)
		return "";
	return arena_printf(a, " (%s)", explanation.p).p;
}

/* Reports what the receiver has said. Returns the spans that a partial success has rejected. */
static int64_t report_answer(struct exporter *e, const struct http_response *http, bool is_success)
{
	struct arena *a = arena_new();
	const struct otlp_answer answer =
		otlp_answer_read(a, &e->config->endpoint, is_success, http->body);
	const int64_t n_rejected = MIN(answer.n_rejected, STAILQ_FIRST(&e->queue)->n_spans);
	const char *said = quote(e, a, answer.explanation);
	struct err line;

	if (!is_success)
		(void)err_set(&line, ST_DOWN, "the trace receiver answered with HTTP %d%s; %s",
			      http->status, said, advice_for(e->config, http->status));
	else
		(void)err_set(&line, ST_INVALID, "the trace receiver %s%s",
			      n_rejected ? "rejected spans" : "sent a warning", said);
	if (!is_success || n_rejected)
		e->events->failed(e->owner, line.text);
	else if (*said && e->events->warned)
		e->events->warned(e->owner, line.text);
	arena_free(a);
	return n_rejected;
}

static int64_t backoff_ms(const struct batch *batch, struct str headers)
{
	const int64_t asked_ms = http_retry_after_ms(headers, clock_unix_ms());
	const uint32_t half_ms = FIRST_BACKOFF_MS / 2 << (batch->n_attempts - 1);

	if (asked_ms >= 0)
		return MIN(asked_ms, RETRY_AFTER_MS_MAX);
	return speedup_ms(half_ms + arc4random_uniform(half_ms));
}

static void on_response(void *owner, enum sent sent, const struct http_response *http,
			int64_t latency_ms, const char *why)
{
	struct exporter *e = owner;
	const struct batch *first = STAILQ_FIRST(&e->queue);
	const bool is_late =
		sent == SENT_MAYBE && latency_ms + TIMER_SLACK_MS >= e->config->timeout_ms;
	const bool may_retry = sent == SENT_WHOLE ? is_temporary(http->status) : !is_late;

	e->is_sending = false;
	if (http->status >= HTTP_OK && http->status < HTTP_FIRST_REDIRECT) {
		remove_first(e, report_answer(e, http, true));
	} else {
		if (http->status)
			report_answer(e, http, false);
		else
			report_silence(e, is_late ? "is too slow" : "cannot be reached");
		if (may_retry)
			e->resume_mono_ms = clock_mono_ms() + backoff_ms(first, http->headers);
		if (!may_retry || first->n_attempts == ATTEMPTS_MAX)
			remove_first(e, first->n_spans);
	}
	schedule(e);
	if (e->is_closing)
		reactor_stop(e->reactor);
}

/* ---- requests ---- */

static void send_first(void *owner)
{
	struct exporter *e = owner;
	struct batch *first = STAILQ_FIRST(&e->queue);
	struct buf body = BUF(2 * BATCH_BYTES_MAX);

	buf_puts(&body, "{\"resourceSpans\":[{\"resource\":{\"attributes\":");
	buf_str(&body, e->config->resource);
	buf_puts(&body, "},\"scopeSpans\":[{\"scope\":{\"name\":\"draftmill\","
			"\"version\":\"" DRAFTMILL_VERSION "\"},\"spans\":[");
	buf_str(&body, buf_view(&first->spans));
	buf_puts(&body, "]}]}]}");
	if (!e->config->is_json)
		protobuf_from_json(&body);
	if (e->config->is_gzip)
		gzip_deflate(&body);
	if (first == e->open)
		e->open = nullptr;
	first->n_attempts++;
	e->is_sending = true;
	client_post(e->client, &e->config->endpoint, &body, nullptr, e->config->timeout_ms,
		    RESPONSE_BYTES_MIN, on_response, e);
}

/* ---- opening and closing ---- */

struct exporter *exporter_new(struct reactor *reactor, const struct otlp_config *config,
			      const struct exporter_events *events, void *owner)
{
	struct exporter *e = mem_new(struct exporter);

	*e = (struct exporter){.config = config,
			       .events = events,
			       .owner = owner,
			       .reactor = reactor,
			       .client = client_open(reactor, 1),
			       .timer = timer_new(reactor, send_first, e)};
	STAILQ_INIT(&e->queue);
	return e;
}

static void on_out_of_time(void *owner)
{
	struct exporter *e = owner;

	e->is_out_of_time = true;
	reactor_stop(e->reactor);
}

void exporter_close(struct exporter *e)
{
	const int64_t end_mono_ms = clock_mono_ms() + FLUSH_MS;
	struct timer *deadline = timer_new(e->reactor, on_out_of_time, e);

	e->is_closing = true;
	timer_start(deadline, FLUSH_MS, 0);
	schedule(e);
	while (!STAILQ_EMPTY(&e->queue) && !e->is_out_of_time && e->resume_mono_ms < end_mono_ms)
		reactor_run(e->reactor);
	if (e->is_sending)
		report_silence(e, "is too slow");
	while (!STAILQ_EMPTY(&e->queue))
		remove_first(e, STAILQ_FIRST(&e->queue)->n_spans);
	timer_close(deadline);
	timer_close(e->timer);
	client_free(e->client);
	free(e);
}

static void add_problem(void *owner, const char *problem)
{
	diagnostics_add(owner, nullptr, "%s", problem);
}

void exporter_check(const struct otlp_config *config, struct diagnostics *problems)
{
	static const struct exporter_events events = {.failed = add_problem};
	struct reactor *reactor = reactor_new();
	struct exporter *e = exporter_new(reactor, config, &events, problems);

	open_batch(e);
	e->open->n_attempts = ATTEMPTS_MAX - 1; /* so it is not retried */
	e->is_closing = true;
	schedule(e);
	reactor_run(reactor); /* until the response or the timeout */
	exporter_close(e);
	reactor_free(reactor);
}
