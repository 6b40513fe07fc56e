/*
 * llm/client.c - runs concurrent HTTP requests with libcurl's multi interface.
 *
 * client_post() adds a transfer to a shard, which is one multi handle. libcurl's sockets are in a
 * private epoll set, and the event loop watches only that set. on_events() lets libcurl read and
 * write. Once per loop iteration, on_turn() collects finished transfers and runs their callbacks.
 *
 * A transfer can fail before the request is sent, after it is sent, or during the response. Only
 * the last two can be billed, so deliver() reports which case occurred.
 */
#include "base/memory.h"
#include "base/os/clock.h"
#include "base/text.h"
#include "endpoint.h"
#include "llm/api/stream.h"
#include "llm/credential.h"
#include "transfer.h"

#include <ctype.h>
#include <curl/curl.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <sys/queue.h>
#include <sys/resource.h>
#include <unistd.h>

enum {
	/* libcurl's cost per transfer grows with the number of connections in the multi handle. */
	SHARD_CONNECTIONS = 32,
	IDLE_CONNECTIONS = 8, /* extra connections that a shard may cache */
	SPARE_HANDLES_MAX = 1024,
	SOCKS_MIN = 64,
	EVENTS_PER_WAKE = 256,
	KEPT_HEADER_BYTES = 4096,
	HEADER_NAME_BYTES = 100,
	KEY_HEADER_BYTES = 2 << 20,
	/* libcurl allocates both buffers for each transfer, so they are kept small. */
	RECEIVE_BYTES = 4096,
	UPLOAD_BYTES = 16384,
	/* Resident memory per request in flight, measured with libcurl 7.88 and OpenSSL 3.0. */
	TRANSFER_BYTES = 20 << 10,
	TLS_BYTES = 80 << 10,
};

/* For client_send(). */
enum {
	BULK_BUFFER_BYTES = 64 << 10,
	BULK_RESPONSE_BYTES_MAX = 16 << 20, /* a rejected batch may list an error for each row */
	BULK_TIMEOUT_S = 3600,
	/* A transfer has stalled if it is slower than this for STALL_S. The server gets another
	 * second for each megabyte that it has to process. */
	STALL_BYTES_PER_S = 1000,
	STALL_S = 60,
};

struct shard {
	struct client *client;
	CURLM *multi;
	struct timer *timer;
	int n_open;
	bool is_due; /* libcurl's timer has expired; handled in on_turn() */
};

/*
 * A libcurl file descriptor. A connection stays in the epoll set between transfers, which saves two
 * system calls per request. The resolver closes its descriptors without notice, so they are removed
 * as soon as libcurl stops polling them.
 */
struct sock {
	struct shard *shard;
	bool is_connection;
	uint32_t wanted, registered; /* EPOLLIN, EPOLLOUT */
};

/* An easy handle with its endpoint's options. Setting those up is a sixth of libcurl's work, so a
 * handle serves one transfer after another. */
struct handle {
	const struct endpoint *endpoint;
	CURL *easy;
	CURLU *url;
	struct curl_slist *headers; /* all but the key's */
};

struct bulk {
	struct bulk_request request;
	size_t n_bytes, n_read; /* the size of the body, and how much of it libcurl has taken */
};

struct transfer {
	LIST_ENTRY(transfer) link;
	struct client *client;
	struct shard *shard; /* NULL: the transfer has ended */
	struct handle handle;
	/* First node of the header list. Its text is stored in `key` so that we can wipe it. */
	struct curl_slist key_header;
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
	int epoll_fd; /* contains all libcurl descriptors */
	struct watch *watch;
	struct shard *shard;
	int n_shard;
	struct sock *sock; /* indexed by descriptor */
	int n_sock;
	CURLSH *sessions; /* lets a new transfer resume an earlier TLS session */
	LIST_HEAD(, transfer) open;
	struct handle spare[SPARE_HANDLES_MAX];
	int n_spare;
};

/* --- transfer callbacks --- */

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
	long status = 0;

	if (str_trim((struct str){p, size * n}).n == 0) {
		curl_easy_getinfo(t->handle.easy, CURLINFO_RESPONSE_CODE, &status);
		t->has_headers |= status >= HTTP_OK;
	}
	return size * n;
}

static size_t on_body(char *p, size_t size, size_t n, void *owner)
{
	struct transfer *t = owner;

	if (t->stream)
		return stream_read(t->stream, (struct str){p, size * n}) ? size * n : 0;
	buf_put(&t->body, p, size * n);
	return t->body.full ? 0 : size * n;
}

static size_t on_bulk_body(char *p, size_t size, size_t n, void *owner)
{
	struct transfer *t = owner;
	long status = 0;

	curl_easy_getinfo(t->handle.easy, CURLINFO_RESPONSE_CODE, &status);
	if (status != HTTP_OK || !t->bulk->request.sink)
		return on_body(p, size, n, owner);
	return fwrite(p, 1, size * n, t->bulk->request.sink);
}

static size_t on_bulk_read(char *p, size_t size, size_t n, void *owner)
{
	struct bulk *bulk = owner;
	const struct bulk_request *r = &bulk->request;
	const size_t at = bulk->n_read, tail_at = r->head.n + r->source_bytes;

	if (at == bulk->n_bytes)
		return 0;
	if (at >= r->head.n && at < tail_at) {
		const ssize_t got = pread(fileno(r->source), p, MIN(size * n, tail_at - at),
					  (off_t)(at - r->head.n));
		if (got <= 0)
			return CURL_READFUNC_ABORT;
		bulk->n_read += (size_t)got;
	} else {
		const struct str part = at < r->head.n ? str_sub(r->head, at, size * n)
						       : str_sub(r->tail, at - tail_at, size * n);
		memcpy(p, part.p, part.n);
		bulk->n_read += part.n;
	}
	return bulk->n_read - at;
}

/* --- sockets and timers --- */

static struct sock *sock_at(struct client *client, int fd)
{
	if (fd >= client->n_sock) {
		int n = fd < SOCKS_MIN ? SOCKS_MIN : 2 * fd;
		client->sock = mem_must(realloc(client->sock, sizeof(*client->sock) * (size_t)n));
		memset(client->sock + client->n_sock, 0,
		       sizeof(*client->sock) * (size_t)(n - client->n_sock));
		client->n_sock = n;
	}
	return &client->sock[fd];
}

static void sock_register(struct client *client, int fd, uint32_t events)
{
	struct sock *s = &client->sock[fd];
	struct epoll_event e = {.events = events, .data.fd = fd};
	int op = !events ? EPOLL_CTL_DEL : s->registered ? EPOLL_CTL_MOD : EPOLL_CTL_ADD;

	if (events == s->registered)
		return;
	s->registered = events;
	if (epoll_ctl(client->epoll_fd, op, fd, &e) < 0)
		BUG("epoll_ctl of libcurl's socket %d: %m", fd);
}

static int on_interest(CURL *easy, curl_socket_t fd, int what, void *owner, void *unused)
{
	struct shard *shard = owner;
	struct sock *s = sock_at(shard->client, fd);

	s->shard = shard;
	s->wanted = 0;
	if (what == CURL_POLL_IN || what == CURL_POLL_INOUT)
		s->wanted |= EPOLLIN;
	if (what == CURL_POLL_OUT || what == CURL_POLL_INOUT)
		s->wanted |= EPOLLOUT;
	if (s->wanted || !s->is_connection)
		sock_register(shard->client, fd, s->wanted);
	return 0;
}

static curl_socket_t on_open(void *owner, curlsocktype purpose, struct curl_sockaddr *to)
{
	int fd = socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol);

	if (fd < 0)
		return CURL_SOCKET_BAD;
	*sock_at(owner, fd) = (struct sock){.is_connection = true};
	return fd;
}

static int on_close(void *owner, curl_socket_t fd)
{
	*sock_at(owner, fd) = (struct sock){0};
	return close(fd); /* also removes it from the epoll set */
}

static void on_events(void *owner, int watched)
{
	struct client *client = owner;
	struct epoll_event event[EVENTS_PER_WAKE];
	const int n = epoll_wait(client->epoll_fd, event, EVENTS_PER_WAKE, 0);
	int n_running;

	for (int i = 0; i < n; i++) {
		int fd = event[i].data.fd;
		uint32_t e = event[i].events;
		struct sock *s = &client->sock[fd];
		if (!s->wanted) {
			/* The peer closed an idle connection. libcurl notices before a reuse. */
			if (s->registered)
				sock_register(client, fd, 0);
			continue;
		}
		if (e & (EPOLLERR | EPOLLHUP)) /* libcurl gets the error when it reads */
			e |= EPOLLIN | EPOLLOUT;
		curl_multi_socket_action(s->shard->multi, fd,
					 (e & EPOLLIN ? CURL_CSELECT_IN : 0) |
						 (e & EPOLLOUT ? CURL_CSELECT_OUT : 0),
					 &n_running);
	}
}

static void on_timeout(void *owner)
{
	struct shard *s = owner;
	s->is_due = true;
}

static int on_timer_change(CURLM *multi, long timeout_ms, void *owner)
{
	struct shard *s = owner;

	if (timeout_ms < 0) {
		timer_stop(s->timer);
	} else if (timeout_ms == 0) {
		s->is_due = true;
		reactor_wake(s->client->reactor);
	} else {
		timer_start(s->timer, timeout_ms, 0);
	}
	return 0;
}

/* --- transfer lifecycle --- */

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
	EASY_SET(easy, CURLOPT_SHARE, client->sessions);
	EASY_SET(easy, CURLOPT_USERAGENT, "draftmill/" DRAFTMILL_VERSION);
	EASY_SET(easy, CURLOPT_POST, 1L);
	EASY_SET(easy, CURLOPT_PREREQFUNCTION, on_send);
	EASY_SET(easy, CURLOPT_HEADERFUNCTION, on_header);
	EASY_SET(easy, CURLOPT_WRITEFUNCTION, on_body);
	EASY_SET(easy, CURLOPT_BUFFERSIZE, (long)RECEIVE_BYTES);
	EASY_SET(easy, CURLOPT_UPLOAD_BUFFERSIZE, (long)UPLOAD_BYTES);
	EASY_SET(easy, CURLOPT_OPENSOCKETFUNCTION, on_open);
	EASY_SET(easy, CURLOPT_OPENSOCKETDATA, client);
	EASY_SET(easy, CURLOPT_CLOSESOCKETFUNCTION, on_close);
	EASY_SET(easy, CURLOPT_CLOSESOCKETDATA, client);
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
	return handle_new(client, e, "application/json");
}

/* A handle is not kept after a failure, nor with a proxy login, which may be renewed. */
static void handle_return(struct client *client, struct handle *h, bool has_succeeded)
{
	EASY_SET(h->easy, CURLOPT_ERRORBUFFER, (char *)NULL);
	if (has_succeeded && !h->endpoint->proxy_login.p && client->n_spare < SPARE_HANDLES_MAX)
		client->spare[client->n_spare++] = *h;
	else
		handle_free(h);
}

static void set_headers(struct transfer *t, const struct endpoint *e)
{
	struct curl_slist *first = t->handle.headers;

	if (e->key.p) {
		const char *slot = strstr(e->key_header, KEY_SLOT);
		buf_printf(&t->key, "%.*s%.*s%s", (int)(slot - e->key_header), e->key_header,
			   STR_ARG(e->key), slot + strlen(KEY_SLOT));
		t->key_header = (struct curl_slist){.data = t->key.p, .next = first};
		first = &t->key_header;
	}
	EASY_SET(t->handle.easy, CURLOPT_HTTPHEADER, first);
}

static struct transfer *transfer_new(struct client *client, struct handle handle, client_done *done,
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
	buf_init(&t->body, RESPONSE_BYTES_MAX);
	if (e->stream_api)
		t->stream = stream_new(e->stream_api, RESPONSE_BYTES_MAX);
	set_headers(t, e);
	EASY_SET(t->handle.easy, CURLOPT_PRIVATE, t);
	EASY_SET(t->handle.easy, CURLOPT_ERRORBUFFER, t->why);
	EASY_SET(t->handle.easy, CURLOPT_PREREQDATA, t);
	EASY_SET(t->handle.easy, CURLOPT_HEADERDATA, t);
	EASY_SET(t->handle.easy, CURLOPT_WRITEDATA, t);
	return t;
}

/* Fills the shards in order, so that a light load reuses a few connections. */
static struct shard *choose_shard(struct client *client)
{
	struct shard *least = client->shard;

	for (struct shard *s = client->shard; s < client->shard + client->n_shard; s++) {
		if (s->n_open < SHARD_CONNECTIONS)
			return s;
		if (s->n_open < least->n_open)
			least = s;
	}
	return least;
}

static struct transfer *attach(struct transfer *t)
{
	LIST_INSERT_HEAD(&t->client->open, t, link);
	t->shard = choose_shard(t->client);
	t->shard->n_open++;
	CURLMcode rc = curl_multi_add_handle(t->shard->multi, t->handle.easy);
	if (rc != CURLM_OK)
		BUG("curl_multi_add_handle: %s", curl_multi_strerror(rc));
	return t;
}

struct transfer *client_post(struct client *client, const struct endpoint *e, struct buf *body,
			     int64_t timeout_ms, client_done *done, void *owner)
{
	struct transfer *t = transfer_new(client, handle_take(client, e), done, owner);
	long limit_ms = timeout_ms < 1 ? 1 : timeout_ms > LONG_MAX ? LONG_MAX : (long)timeout_ms;

	t->request = *body;
	buf_init(body, body->max);
	EASY_SET(t->handle.easy, CURLOPT_POSTFIELDS, buf_view(&t->request).p);
	EASY_SET(t->handle.easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)t->request.n);
	EASY_SET(t->handle.easy, CURLOPT_TIMEOUT_MS, limit_ms);
	return attach(t);
}

struct transfer *client_send(struct client *client, const struct endpoint *e,
			     const struct bulk_request *request, client_done *done, void *owner)
{
	struct transfer *t =
		transfer_new(client, handle_new(client, e, request->content_type), done, owner);
	const size_t n_bytes = request->head.n + request->source_bytes + request->tail.n;
	CURL *easy = t->handle.easy;

	t->bulk = mem_new(struct bulk);
	*t->bulk = (struct bulk){.request = *request, .n_bytes = n_bytes};
	buf_init(&t->body, BULK_RESPONSE_BYTES_MAX);
	if (strcmp(request->method, "POST") == 0) {
		EASY_SET(easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)n_bytes);
	} else {
		EASY_SET(easy, CURLOPT_HTTPGET, 1L);
		EASY_SET(easy, CURLOPT_CUSTOMREQUEST, request->method);
	}
	EASY_SET(easy, CURLOPT_READFUNCTION, on_bulk_read);
	EASY_SET(easy, CURLOPT_READDATA, t->bulk);
	EASY_SET(easy, CURLOPT_WRITEFUNCTION, on_bulk_body);
	EASY_SET(easy, CURLOPT_BUFFERSIZE, (long)BULK_BUFFER_BYTES);
	EASY_SET(easy, CURLOPT_UPLOAD_BUFFERSIZE, (long)BULK_BUFFER_BYTES);
	EASY_SET(easy, CURLOPT_TIMEOUT, (long)BULK_TIMEOUT_S);
	EASY_SET(easy, CURLOPT_LOW_SPEED_LIMIT, (long)STALL_BYTES_PER_S);
	EASY_SET(easy, CURLOPT_LOW_SPEED_TIME, STALL_S + (long)(n_bytes >> 20));
	/* If a reused connection were closed, we could not tell whether the request arrived. */
	EASY_SET(easy, CURLOPT_FRESH_CONNECT, 1L);
	EASY_SET(easy, CURLOPT_FORBID_REUSE, 1L);
	return attach(t);
}

struct reactor *client_reactor(const struct client *client)
{
	return client->reactor;
}

size_t client_transfer_bytes(const struct endpoint *e)
{
	return TRANSFER_BYTES + (strncasecmp(e->url, "https:", strlen("https:")) ? 0 : TLS_BYTES);
}

static void detach(struct transfer *t)
{
	curl_multi_remove_handle(t->shard->multi, t->handle.easy);
	t->shard->n_open--;
	t->shard = NULL;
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
	if (!t || !t->shard) /* within its own callback, deliver() frees it */
		return;
	detach(t);
	transfer_free(t, false);
}

static bool is_always_kept(struct str name)
{
	static const char *const kept[] = {"content-type",   "date",	     "retry-after",
					   "retry-after-ms", "x-request-id", "request-id",
					   "location"};

	for (size_t i = 0; i < sizeof(kept) / sizeof(kept[0]); i++)
		if (str_is(name, kept[i]))
			return true;
	return false;
}

/* The audit trail stores these headers. Those about rate limits would add several hundred bytes to
 * each call, so they are kept only if they matter. */
static void keep_headers(struct transfer *t, long status)
{
	struct buf limits = BUF(KEPT_HEADER_BYTES);
	struct curl_header *h = NULL;

	while ((h = curl_easy_nextheader(t->handle.easy, CURLH_HEADER, -1, h))) {
		char lower[HEADER_NAME_BYTES];
		struct str name = {lower, 0};

		for (; h->name[name.n] && name.n < sizeof(lower); name.n++)
			lower[name.n] = (char)tolower((unsigned char)h->name[name.n]);
		const bool is_limit = http_is_rate_limit_header(name);

		if ((is_limit || is_always_kept(name)) && text_is_utf8(name) &&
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

static void deliver(struct transfer *t, CURLcode rc)
{
	struct http_response response = {0};
	enum sent sent = SENT_WHOLE;
	const char *why = t->why;
	long status = 0;

	if (!t->has_headers)
		sent = endpoint_sent(t->handle.endpoint, t->handle.easy, t->n_send_attempts > 0,
				     t->why);
	if (sent == SENT_MAYBE && t->bulk && t->bulk->n_read < t->bulk->n_bytes)
		sent = SENT_NOTHING;
	if (!t->why[0] && rc != CURLE_OK)
		why = curl_easy_strerror(rc);
	if (sent == SENT_WHOLE) {
		curl_easy_getinfo(t->handle.easy, CURLINFO_RESPONSE_CODE, &status);
		keep_headers(t, status);
		response.status = (int)status;
		response.headers = buf_view(&t->headers);
		response.body = buf_view(&t->body);
		response.whole = rc == CURLE_OK;
		if (t->stream)
			stream_end(t->stream, &response);
	}
	detach(t);
	t->done(t->owner, sent, &response, clock_mono_ms() - t->begin_ms, why);
	transfer_free(t, rc == CURLE_OK);
}

static void on_turn(void *owner)
{
	struct client *client = owner;
	int n;

	for (struct shard *s = client->shard; s < client->shard + client->n_shard; s++) {
		if (s->is_due) {
			s->is_due = false;
			curl_multi_socket_action(s->multi, CURL_SOCKET_TIMEOUT, 0, &n);
		}
		for (CURLMsg *msg; (msg = curl_multi_info_read(s->multi, &n));) {
			struct transfer *t = NULL;
			curl_easy_getinfo(msg->easy_handle, CURLINFO_PRIVATE, (char **)&t);
			deliver(t, msg->data.result);
			reactor_wake(client->reactor); /* the callback may have queued work */
		}
	}
}

struct response client_read_response(struct arena *a, const struct model *model,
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
	model->api->response(http, clock_unix_ms(), a, &response);
	if (response.detail.p && credential && credential_is_quoted(credential, response.detail))
		response.detail = STR_OF("(it quotes the key)");
	if (http->status == HTTP_NOT_FOUND)
		response.detail =
			arena_printf(a, "%s: %.*s", endpoint->url, STR_ARG(response.detail));
	return response;
}

/* --- the client --- */

static void shard_open(struct client *client, struct shard *s)
{
	s->client = client;
	s->timer = timer_new(client->reactor, on_timeout, s);
	s->multi = mem_must(curl_multi_init());
	curl_multi_setopt(s->multi, CURLMOPT_MAXCONNECTS,
			  (long)SHARD_CONNECTIONS + IDLE_CONNECTIONS);
	curl_multi_setopt(s->multi, CURLMOPT_SOCKETFUNCTION, on_interest);
	curl_multi_setopt(s->multi, CURLMOPT_SOCKETDATA, s);
	curl_multi_setopt(s->multi, CURLMOPT_TIMERFUNCTION, on_timer_change);
	curl_multi_setopt(s->multi, CURLMOPT_TIMERDATA, s);
}

/* Each call needs a connection, and more calls can be in flight than the usual soft limit of
 * 1,024. */
static void raise_file_limit(void)
{
	struct rlimit files;

	if (getrlimit(RLIMIT_NOFILE, &files) != 0)
		return;
	files.rlim_cur = files.rlim_max;
	setrlimit(RLIMIT_NOFILE, &files);
}

struct client *client_open(struct reactor *r, int n_connections)
{
	struct client *client = mem_new(struct client);

	if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
		BUG("libcurl cannot start");
	raise_file_limit();
	client->reactor = r;
	client->sessions = mem_must(curl_share_init());
	curl_share_setopt(client->sessions, CURLSHOPT_SHARE, CURL_LOCK_DATA_SSL_SESSION);
	client->n_shard = (n_connections + SHARD_CONNECTIONS - 1) / SHARD_CONNECTIONS;
	client->shard = mem_must(calloc((size_t)client->n_shard, sizeof(*client->shard)));
	client->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	if (client->epoll_fd < 0)
		BUG("client_open: %m");
	for (int i = 0; i < client->n_shard; i++)
		shard_open(client, &client->shard[i]);
	client->watch = watch_new(r, client->epoll_fd, on_events, client);
	watch_set(client->watch, WATCH_READ);
	reactor_turn(r, on_turn, client);
	return client;
}

void client_free(struct client *client)
{
	if (!client)
		return;
	reactor_turn_end(client->reactor, client);
	while (!LIST_EMPTY(&client->open))
		client_drop(LIST_FIRST(&client->open));
	while (client->n_spare > 0)
		handle_free(&client->spare[--client->n_spare]);
	for (int i = 0; i < client->n_shard; i++) {
		curl_multi_cleanup(client->shard[i].multi);
		timer_close(client->shard[i].timer);
	}
	curl_share_cleanup(client->sessions);
	watch_close(client->watch);
	close(client->epoll_fd);
	curl_global_cleanup();
	free(client->shard);
	free(client->sock);
	free(client);
}

void client_library(struct buf *out)
{
	buf_puts(out, curl_version());
}
