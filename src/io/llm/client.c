/*
 * io/llm/client.c - sends each HTTP request at most once, and reports how far it got.
 *
 *  1. client_post() takes an easy handle for the endpoint, and adds the key and the body.
 *  2. The pool (http_pool.c) runs the transfer. on_header() and on_body() collect the response.
 *  3. on_finished() passes the response to the owner, and keeps the handle for the next request.
 *
 * A transfer can fail before the request is sent, after it is sent, or during the response. Only
 * the last two can be billed, so the owner is told which case occurred.
 */
#include "base/core/memory.h"
#include "base/os/clock.h"
#include "base/text/text.h"
#include "bulk.h"
#include "core/job/cost.h"
#include "core/loop/step.h"
#include "endpoint.h"
#include "http_pool.h"
#include "io/llm/api/stream.h"
#include "io/llm/credential.h"

#include <ctype.h>
#include <limits.h>
#include <sys/param.h>
#include <sys/queue.h>

enum {
	SPARE_HANDLES_MAX = 1024,
	KEPT_HEADER_BYTES = 4096,
	HEADER_NAME_BYTES = 100,
	KEY_HEADER_BYTES = 2 << 20,
	BULK_RESPONSE_BYTES_MAX = 16 << 20, /* a rejected batch may list an error for each row */
	/* Enough for a long run of spaces, or for a long word in escapes that a gateway repeats. */
	TOKEN_BYTES_MAX = 128,
	/* libcurl allocates both buffers for each transfer, so they are kept small. */
	RECEIVE_BYTES = 4096,
	UPLOAD_BYTES = 16384,
	/* Resident memory per request in flight, measured with libcurl 7.88 and OpenSSL 3.0. */
	TRANSFER_BYTES = 20 << 10,
	TLS_BYTES = 80 << 10,
};

/* An easy handle with its endpoint's options. Setting those up is a sixth of libcurl's work, so a
 * handle serves one transfer after another. */
struct handle {
	const struct endpoint *endpoint;
	CURL *easy;
	CURLU *url;
	struct curl_slist *headers; /* all but the key's */
};

struct transfer {
	LIST_ENTRY(transfer) link;
	struct client *client;
	struct shard *shard; /* NULL: the transfer has ended */
	struct handle handle;
	/* First node of the header list. Its text is stored in `key` so that we can wipe it. */
	struct curl_slist key_header;
	struct curl_slist own_header; /* that only this request has */
	struct buf request, key, headers, body;
	struct stream *stream; /* takes the place of `body` if the endpoint streams */
	struct bulk *bulk;     /* NULL unless it is from client_send() */
	int n_send_attempts;   /* number of times libcurl was about to send the request */
	bool has_headers;      /* all headers of the final response have arrived */
	int64_t begin_ms;
	client_done *done;
	void *owner;
	char why[CURL_ERROR_SIZE];
};

struct client {
	struct reactor *reactor;
	struct http_pool *pool;
	LIST_HEAD(, transfer) open;
	struct handle spare[SPARE_HANDLES_MAX];
	int n_spare;
};

/* ---- libcurl's callbacks ---- */

static int status_of(const struct transfer *t)
{
	long status = 0;

	curl_easy_getinfo(t->handle.easy, CURLINFO_RESPONSE_CODE, &status);
	return (int)status;
}

/* libcurl silently resends a request if a reused connection dies before the response arrives. The
 * provider could bill both, so the second attempt is aborted. */
static int on_send(void *owner, char *remote_ip, char *local_ip, int remote_port, int local_port)
{
	struct transfer *t = owner;
	return t->n_send_attempts++ ? CURL_PREREQFUNC_ABORT : CURL_PREREQFUNC_OK;
}

/* An empty line ends the headers. Those of an interim response (1xx) do not count. */
static size_t on_header(char *p, size_t size, size_t n, void *owner)
{
	struct transfer *t = owner;

	if (str_trim((struct str){p, size * n}).n == 0 && status_of(t) >= HTTP_OK)
		t->has_headers = true;
	return size * n;
}

static size_t on_body(char *p, size_t size, size_t n, void *owner)
{
	struct transfer *t = owner;

	if (t->bulk && t->bulk->request.sink && status_of(t) == HTTP_OK)
		return fwrite(p, 1, size * n, t->bulk->request.sink);
	if (t->stream)
		return stream_read(t->stream, (struct str){p, size * n}) ? size * n : 0;
	const size_t n_kept = MIN(size * n, t->body.max - t->body.n);

	buf_put(&t->body, p, n_kept);
	return n_kept; /* less than was offered ends the transfer */
}

/* ---- easy handles ---- */

static void add_header(struct handle *h, const char *line)
{
	h->headers = mem_must(curl_slist_append(h->headers, line));
}

static struct handle handle_new(struct client *client, const struct endpoint *e,
				const char *content_type)
{
	char type_line[2 * HEADER_NAME_BYTES];
	CURL *easy = mem_must(curl_easy_init());
	struct handle h = {.endpoint = e, .easy = easy, .url = mem_must(curl_url())};

	/* libcurl leaves out a header that has no value. */
	snprintf(type_line, sizeof(type_line), "Content-Type: %s",
		 content_type ? content_type : "");
	add_header(&h, type_line);
	add_header(&h, "Expect:"); /* or a large POST may wait a second for "100 Continue" */
	for (const char *const *line = e->header; line && *line; line++)
		add_header(&h, *line);
	endpoint_apply(e, easy, h.url);
	http_pool_prepare(client->pool, easy);
	EASY_SET(easy, CURLOPT_USERAGENT, "draftmill/" DRAFTMILL_VERSION);
	EASY_SET(easy, CURLOPT_POST, 1L);
	EASY_SET(easy, CURLOPT_PREREQFUNCTION, on_send);
	EASY_SET(easy, CURLOPT_HEADERFUNCTION, on_header);
	EASY_SET(easy, CURLOPT_WRITEFUNCTION, on_body);
	EASY_SET(easy, CURLOPT_BUFFERSIZE, (long)RECEIVE_BYTES);
	EASY_SET(easy, CURLOPT_UPLOAD_BUFFERSIZE, (long)UPLOAD_BYTES);
	return h;
}

static void handle_free(struct handle *h)
{
	curl_easy_cleanup(h->easy);
	curl_url_cleanup(h->url);
	curl_slist_free_all(h->headers);
}

static struct handle handle_take(struct client *client, const struct endpoint *e)
{
	for (int i = client->n_spare; i-- > 0;) {
		const struct handle h = client->spare[i];

		if (h.endpoint != e)
			continue;
		client->spare[i] = client->spare[--client->n_spare];
		return h;
	}
	return handle_new(client, e, e->content_type ? e->content_type : "application/json");
}

/* A handle is not kept after a failure, nor with a proxy login, which may be renewed. */
static void handle_return(struct client *client, struct handle *h, bool has_succeeded)
{
	EASY_SET(h->easy, CURLOPT_ERRORBUFFER, (char *)nullptr);
	if (has_succeeded && !h->endpoint->proxy_login.p && client->n_spare < SPARE_HANDLES_MAX)
		client->spare[client->n_spare++] = *h;
	else
		handle_free(h);
}

/* ---- starting a transfer ---- */

static void set_headers(struct transfer *t, const struct endpoint *e, const char *own)
{
	struct curl_slist *first = t->handle.headers;

	if (own) {
		t->own_header = (struct curl_slist){.data = (char *)own, .next = first};
		first = &t->own_header;
	}
	if (e->key.p) {
		const char *slot = strstr(e->key_header, KEY_SLOT);
		buf_printf(&t->key, "%.*s%.*s%s", (int)(slot - e->key_header), e->key_header,
			   STR_ARG(e->key), slot + strlen(KEY_SLOT));
		t->key_header = (struct curl_slist){.data = t->key.p, .next = first};
		first = &t->key_header;
	}
	EASY_SET(t->handle.easy, CURLOPT_HTTPHEADER, first);
}

static struct transfer *transfer_new(struct client *client, struct handle handle,
				     const char *header, size_t response_limit, client_done *done,
				     void *owner)
{
	const struct endpoint *e = handle.endpoint;
	struct transfer *t = mem_new(struct transfer);

	t->handle = handle;
	t->begin_ms = clock_mono_ms();
	t->done = done;
	t->owner = owner;
	t->client = client;
	buf_init(&t->key, KEY_HEADER_BYTES);
	buf_init(&t->headers, KEPT_HEADER_BYTES);
	buf_init(&t->body, response_limit);
	if (e->stream_api)
		t->stream = stream_new(e->stream_api, response_limit);
	set_headers(t, e, header);
	EASY_SET(t->handle.easy, CURLOPT_PRIVATE, t);
	EASY_SET(t->handle.easy, CURLOPT_ERRORBUFFER, t->why);
	EASY_SET(t->handle.easy, CURLOPT_PREREQDATA, t);
	EASY_SET(t->handle.easy, CURLOPT_HEADERDATA, t);
	EASY_SET(t->handle.easy, CURLOPT_WRITEDATA, t);
	return t;
}

static struct transfer *attach(struct transfer *t)
{
	LIST_INSERT_HEAD(&t->client->open, t, link);
	t->shard = http_pool_add(t->client->pool, t->handle.easy);
	return t;
}

size_t client_response_limit(int64_t max_output_tokens)
{
	const size_t n_tokens = (size_t)MIN(max_output_tokens, RESPONSE_BYTES_MAX);

	return MIN(RESPONSE_BYTES_MIN + n_tokens * TOKEN_BYTES_MAX, RESPONSE_BYTES_MAX);
}

struct transfer *client_post(struct client *client, const struct endpoint *e, struct buf *body,
			     const char *header, int64_t timeout_ms, size_t response_limit,
			     client_done *done, void *owner)
{
	struct transfer *t =
		transfer_new(client, handle_take(client, e), header, response_limit, done, owner);

	t->request = *body;
	buf_init(body, body->max);
	EASY_SET(t->handle.easy, CURLOPT_POSTFIELDS, buf_view(&t->request).p);
	EASY_SET(t->handle.easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)t->request.n);
	EASY_SET(t->handle.easy, CURLOPT_TIMEOUT_MS, (long)MIN(MAX(timeout_ms, 1), LONG_MAX));
	return attach(t);
}

struct transfer *client_send(struct client *client, const struct endpoint *e,
			     const struct bulk_request *request, client_done *done, void *owner)
{
	struct transfer *t = transfer_new(client, handle_new(client, e, request->content_type),
					  nullptr, BULK_RESPONSE_BYTES_MAX, done, owner);

	t->bulk = bulk_new(request, t->handle.easy);
	return attach(t);
}

/* ---- ending a transfer ---- */

static void detach(struct transfer *t)
{
	http_pool_remove(t->shard, t->handle.easy);
	t->shard = nullptr;
	LIST_REMOVE(t, link);
	buf_release(&t->request);
}

static void transfer_free(struct transfer *t, bool has_succeeded)
{
	handle_return(t->client, &t->handle, has_succeeded && !t->bulk);
	if (t->key.p)
		explicit_bzero(t->key.p, t->key.n);
	buf_release(&t->key);
	buf_release(&t->headers);
	buf_release(&t->body);
	stream_free(t->stream);
	free(t->bulk);
	free(t);
}

void client_drop(struct transfer *t)
{
	if (!t || !t->shard) /* within its own callback, on_finished() frees it */
		return;
	detach(t);
	transfer_free(t, false);
}

/* The audit trail stores these headers. Those about rate limits would add several hundred bytes to
 * each call, so they are kept only if they matter. */
static void keep_headers(struct transfer *t, int status)
{
	static const char *const always[] = {"content-type",   "date",	       "retry-after",
					     "retry-after-ms", "x-request-id", "request-id",
					     "location",       nullptr};
	struct buf limits = BUF(KEPT_HEADER_BYTES);
	struct curl_header *h = nullptr;

	while ((h = curl_easy_nextheader(t->handle.easy, CURLH_HEADER, -1, h))) {
		char lower[HEADER_NAME_BYTES];
		struct str name = {lower, 0};

		for (; h->name[name.n] && name.n < sizeof(lower); name.n++)
			lower[name.n] = (char)tolower((unsigned char)h->name[name.n]);
		const bool is_limit = http_is_rate_limit_header(name);

		if ((is_limit || str_among(name, always) >= 0) && text_is_utf8(name) &&
		    text_is_utf8(str_c(h->value)))
			buf_printf(is_limit ? &limits : &t->headers, "%.*s: %s\n", STR_ARG(name),
				   h->value);
	}
	const size_t n_always = t->headers.n;

	buf_str(&t->headers, buf_view(&limits));
	buf_release(&limits);
	if (status == HTTP_OK && http_reset_ms(buf_view(&t->headers), clock_unix_ms(), false) < 0)
		buf_truncate(&t->headers, n_always);
}

static enum sent progress_of(struct transfer *t)
{
	if (t->has_headers)
		return SENT_WHOLE;
	const enum sent sent =
		endpoint_sent(t->handle.endpoint, t->handle.easy, t->n_send_attempts > 0, t->why);
	const bool is_cut_short = t->bulk && t->bulk->n_read < t->bulk->n_bytes;

	return sent == SENT_MAYBE && is_cut_short ? SENT_NOTHING : sent;
}

/* The transfer owns the result's strings. */
static struct http_response response_of(struct transfer *t, CURLcode result)
{
	struct http_response response = {
		.status = status_of(t), .body = buf_view(&t->body), .whole = result == CURLE_OK};

	keep_headers(t, response.status);
	response.headers = buf_view(&t->headers);
	if (t->stream)
		stream_end(t->stream, &response);
	return response;
}

static const char *reason_of(const struct transfer *t, CURLcode result)
{
	if (t->n_send_attempts > 1) /* libcurl only reports that on_send() aborted. */
		return "the server closed the connection without a response";
	return t->why[0] || result == CURLE_OK ? t->why : curl_easy_strerror(result);
}

static void on_finished(CURL *easy, CURLcode result)
{
	struct http_response response = {0};
	struct transfer *t = nullptr;

	curl_easy_getinfo(easy, CURLINFO_PRIVATE, (char **)&t);
	const enum sent sent = progress_of(t);
	const char *why = reason_of(t, result);

	if (sent == SENT_WHOLE)
		response = response_of(t, result);
	detach(t);
	t->done(t->owner, sent, &response, clock_mono_ms() - t->begin_ms, why);
	transfer_free(t, result == CURLE_OK);
}

/* A model that has written too much would do so again, so that ends the call. Anything but JSON is
 * the server's fault, and is retried. A provider batch's row may be over the limit and whole. */
static void check_size(struct arena *a, const struct call *call, const struct http_response *http,
		       struct response *response)
{
	const size_t limit = client_response_limit(call->max_output_tokens);

	if (http->status != HTTP_OK || http->body.n + !http->whole <= limit)
		return;
	response->is_oversized = str_starts(str_trim(http->body), "{");
	response->class = response->is_oversized ? RESPONSE_unfinished : RESPONSE_unreadable;
	response->text = str_c(nullptr);
	response->detail = arena_printf(a, OVER_LIMIT, "response", limit, "bytes");
}

struct response client_read_response(struct arena *a, const struct call *call,
				     const struct credential *credential,
				     const struct endpoint *endpoint, enum sent sent,
				     const struct http_response *http, const char *why)
{
	static const enum response_class class_of[] = {
		[SENT_NOTHING] = RESPONSE_unsent,
		[SENT_DENIED] = RESPONSE_credentials,
		[SENT_MAYBE] = RESPONSE_broken_off,
	};
	struct response response = {.usage = {.in = -1, .out = -1}, .retry_after_ms = -1};

	if (sent != SENT_WHOLE) {
		response.class = class_of[sent];
		response.detail = text_to_utf8(a, arena_str(a, str_c(why)));
		return response;
	}
	call->model->api->response(http, clock_unix_ms(), a, &response);
	cost_check_usage(a, call->prompt_bytes, call->max_output_tokens, &response);
	check_size(a, call, http, &response);
	response.is_from_vendor = endpoint->is_vendors;
	if (response.detail.p && credential &&
	    (credential_is_quoted(credential, response.detail) ||
	     credential_is_quoted(credential, http->body)))
		response.detail = STR_OF("(it quotes the key)");
	if (http->status == HTTP_NOT_FOUND)
		response.detail =
			arena_printf(a, "%s: %.*s", endpoint->url, STR_ARG(response.detail));
	return response;
}

/* ---- the client ---- */

struct client *client_open(struct reactor *r, int n_connections)
{
	struct client *client = mem_new(struct client);

	client->reactor = r;
	client->pool = http_pool_new(r, n_connections, on_finished);
	return client;
}

void client_free(struct client *client)
{
	if (!client)
		return;
	while (!LIST_EMPTY(&client->open))
		client_drop(LIST_FIRST(&client->open));
	while (client->n_spare > 0)
		handle_free(&client->spare[--client->n_spare]);
	http_pool_free(client->pool);
	free(client);
}

struct reactor *client_reactor(const struct client *client)
{
	return client->reactor;
}

size_t client_transfer_bytes(const struct endpoint *e)
{
	return TRANSFER_BYTES + (strncasecmp(e->url, "https:", strlen("https:")) ? 0 : TLS_BYTES);
}

void client_library(struct buf *out)
{
	buf_puts(out, curl_version());
}
