/*
 * worker/admit/transport.c - sends a request over HTTP, or runs a tool in its sandbox.
 */
#include "worker/admit/transport.h"

#include "base/os/clock.h"
#include "worker/admit/service.h"
#include "worker/sandbox/sandbox.h"

static void deliver(struct exchange *x, const struct reply *reply)
{
	x->in_flight = nullptr;
	x->replied(x->owner, reply);
}

/* ---- HTTP ---- */

static void http_ended(void *owner, enum sent sent, const struct http_response *http,
		       int64_t latency_ms, const char *why)
{
	struct reply reply = {.sent = sent, .latency_ms = latency_ms, .why = why};

	if (sent == SENT_WHOLE)
		reply.http = *http;
	deliver(owner, &reply);
}

static void http_send(struct exchange *x, struct buf *body)
{
	struct service *service = x->service;

	x->key_no = credential_apply(service->credential, &service->endpoint);
	x->in_flight = client_post(service->all->client, &service->endpoint, body, x->header,
				   x->timeout_ms, client_response_limit(x->max_output_tokens),
				   http_ended, x);
}

static void http_cancel(struct exchange *x)
{
	client_drop(x->in_flight);
	x->in_flight = nullptr;
}

const struct transport http_transport = {.send = http_send, .cancel = http_cancel};

/* ---- tools ---- */

struct tool_process {
	struct arena *arena;
	struct child *child;
	int64_t start_mono_ms;
};

/* A tool that could not be started is like a model that cannot be reached. */
static void tool_ended(void *owner, enum status status, struct str output, const struct err *why)
{
	struct exchange *x = owner;
	struct tool_process *process = x->in_flight;
	struct reply reply = {.sent = status == ST_DOWN ? SENT_NOTHING : SENT_WHOLE,
			      .latency_ms = clock_mono_ms() - process->start_mono_ms,
			      .why = why ? why->text : ""};

	if (reply.sent == SENT_WHOLE)
		reply.http =
			(struct http_response){.body = status == ST_OK ? output : str_c(reply.why),
					       .whole = status == ST_OK};
	deliver(x, &reply);
	arena_free(process->arena);
}

static void tool_send(struct exchange *x, struct buf *body)
{
	const struct services *all = x->service->all;
	struct arena *a = arena_new();
	struct tool_process *process = arena_alloc(a, sizeof(*process));
	struct child_options options;

	sandbox_child_options(a, all->settings, tool_of(x->model), &options);
	options.input = buf_view(body);
	options.limit_ms = x->timeout_ms;
	*process = (struct tool_process){.arena = a, .start_mono_ms = clock_mono_ms()};
	process->child = child_start(all->reactor, &options, tool_ended, x);
	x->in_flight = process;
	buf_release(body);
}

static void tool_cancel(struct exchange *x)
{
	struct tool_process *process = x->in_flight;

	child_cancel(process->child);
	arena_free(process->arena);
	x->in_flight = nullptr;
}

const struct transport tool_transport = {.send = tool_send, .cancel = tool_cancel};
