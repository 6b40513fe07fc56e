#include "base/memory.h"
#include "base/os/clock.h"
#include "base/text.h"
#include "endpoint.h"

#include <curl/curl.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/queue.h>
#include <sys/resource.h>
#include <unistd.h>

/* libcurl's cost a transfer grows with the connections of a multi handle, so they are spread over several. */
enum { SHARD_CONNECTIONS = 128, IDLE_CONNECTIONS = 32 };
enum { EVENTS_A_WAKE = 256, KEPT_HEADER_BYTES = 2048, KEY_HEADER_BYTES = 2 << 20 };
/* Of libcurl's buffers, each transfer has its own. */
enum { RECEIVE_BYTES = 4096, UPLOAD_BYTES = 16384 };

struct shard {
	struct client *models;
	CURLM *multi;
	struct timer *timer;
	int n_open;
	bool due; /* libcurl's timeout is over: it is to be told in this turn */
};

/* A descriptor of libcurl's. A connection's socket stays in the epoll set between transfers, until libcurl closes it; its
 * resolver's come and go unannounced, so they leave the set with the interest in them. */
struct sock {
	struct shard *shard;
	bool lasting;
	uint32_t wanted, registered; /* EPOLLIN, EPOLLOUT */
};

struct transfer {
	LIST_ENTRY(transfer) link; /* of those that are open */
	struct client *models;
	struct shard *shard; /* NULL: it is over */
	const struct endpoint *endpoint;
	CURL *easy;
	struct curl_slist *header, key_header; /* the key's is before the others, and wiped */
	struct buf request, key, headers, body;
	int n_sendings;	  /* how often libcurl was about to send the request */
	bool has_headers; /* of the final reply, all of them */
	int64_t begin_ms;
	client_done *done;
	void *owner;
	char why[CURL_ERROR_SIZE];
};

struct client {
	struct reactor *reactor;
	int epoll_fd; /* libcurl's descriptors: one watch of the loop for all of them */
	struct watch *watch;
	struct shard *shard;
	int n_shard;
	struct sock *sock; /* by descriptor */
	int n_sock;
	CURLSH *sessions; /* of TLS: each transfer has a handle of its own, which would begin without one */
	LIST_HEAD(, transfer) open;
};

/* --- what libcurl calls during a transfer --- */

/* Called before a request is sent; the second time libcurl wants to send it again in silence, because a kept connection
 * died before the reply. That may buy the answer twice. */
static int on_send(void *owner, char *remote_ip, char *local_ip, int remote_port, int local_port)
{
	struct transfer *t = owner;
	return t->n_sendings++ ? CURL_PREREQFUNC_ABORT : CURL_PREREQFUNC_OK;
}

/* An empty line ends them; those of a 1xx are not the reply's. */
static size_t on_header(char *p, size_t size, size_t n, void *owner)
{
	struct transfer *t = owner;
	long status = 0;

	if (str_trim((struct str){p, size * n}).n == 0) {
		curl_easy_getinfo(t->easy, CURLINFO_RESPONSE_CODE, &status);
		t->has_headers |= status >= 200;
	}
	return size * n;
}

static size_t on_body(char *p, size_t size, size_t n, void *owner)
{
	struct transfer *t = owner;

	buf_put(&t->body, p, size * n);
	return t->body.full ? 0 : size * n;
}

/* --- descriptors and time --- */

static struct sock *sock_at(struct client *m, int fd)
{
	if (fd >= m->n_sock) {
		int n = fd < 64 ? 64 : 2 * fd;
		m->sock = mem_must(realloc(m->sock, sizeof(*m->sock) * (size_t)n));
		memset(m->sock + m->n_sock, 0, sizeof(*m->sock) * (size_t)(n - m->n_sock));
		m->n_sock = n;
	}
	return &m->sock[fd];
}

static void sock_register(struct client *m, int fd, uint32_t events)
{
	struct sock *s = &m->sock[fd];
	struct epoll_event e = {.events = events, .data.fd = fd};
	int op = !events ? EPOLL_CTL_DEL : s->registered ? EPOLL_CTL_MOD : EPOLL_CTL_ADD;

	if (events == s->registered)
		return;
	s->registered = events;
	if (epoll_ctl(m->epoll_fd, op, fd, &e) < 0)
		BUG("epoll_ctl of libcurl's socket %d: %m", fd);
}

static int on_interest(CURL *easy, curl_socket_t fd, int what, void *owner, void *unused)
{
	struct shard *shard = owner;
	struct sock *s = sock_at(shard->models, fd);

	s->shard = shard;
	s->wanted = what == CURL_POLL_REMOVE
			    ? 0
			    : (what & CURL_POLL_IN ? (uint32_t)EPOLLIN : 0) |
				      (what & CURL_POLL_OUT ? (uint32_t)EPOLLOUT : 0);
	if (s->wanted || !s->lasting)
		sock_register(shard->models, fd, s->wanted);
	return 0;
}

static curl_socket_t on_open(void *owner, curlsocktype purpose, struct curl_sockaddr *to)
{
	int fd = socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol);

	if (fd < 0)
		return CURL_SOCKET_BAD;
	*sock_at(owner, fd) = (struct sock){.lasting = true};
	return fd;
}

static int on_close(void *owner, curl_socket_t fd)
{
	*sock_at(owner, fd) = (struct sock){0};
	return close(fd); /* leaves the epoll set by that */
}

static void on_events(void *owner, int watched)
{
	struct client *m = owner;
	struct epoll_event event[EVENTS_A_WAKE];
	int n = epoll_wait(m->epoll_fd, event, EVENTS_A_WAKE, 0), n_running;

	for (int i = 0; i < n; i++) {
		int fd = event[i].data.fd;
		uint32_t e = event[i].events;
		struct sock *s = &m->sock[fd];
		if (!s->wanted) { /* the peer closed an idle connection; libcurl sees it before it reuses it */
			if (s->registered)
				sock_register(m, fd, 0);
			continue;
		}
		if (e & (EPOLLERR | EPOLLHUP)) /* libcurl learns the error by reading */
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
	s->due = true;
}

static int on_timer_change(CURLM *multi, long timeout_ms, void *owner)
{
	struct shard *s = owner;

	if (timeout_ms < 0) {
		timer_stop(s->timer);
	} else if (timeout_ms == 0) {
		s->due = true;
		reactor_again(s->models->reactor);
	} else {
		timer_start(s->timer, timeout_ms, 0);
	}
	return 0;
}

/* --- a transfer's life --- */

static void add_header(struct transfer *t, const char *line)
{
	t->header = mem_must(curl_slist_append(t->header, line));
}

static void set_headers(struct transfer *t, const struct endpoint *e)
{
	struct curl_slist *first;

	add_header(t, "Content-Type: application/json");
	add_header(t, "Expect:"); /* none: some servers let a large POST wait a second for it */
	for (const char *const *h = e->header; h && *h; h++)
		add_header(t, *h);
	first = t->header;
	if (e->key.p) {
		const char *slot = strstr(e->key_header, KEY_SLOT);
		buf_printf(&t->key, "%.*s%.*s%s", (int)(slot - e->key_header), e->key_header,
			   STR_ARG(e->key), slot + strlen(KEY_SLOT));
		t->key_header = (struct curl_slist){.data = t->key.p, .next = first};
		first = &t->key_header;
	}
	easy_must(curl_easy_setopt(t->easy, CURLOPT_HTTPHEADER, first));
}

static struct transfer *transfer_new(struct client *m, const struct endpoint *e)
{
	struct transfer *t = mem_new(struct transfer);
	struct err err;

	if (endpoint_check(e, &err) != ST_OK)
		BUG("an endpoint that was not checked: %s", err.text);
	t->easy = mem_must(curl_easy_init());
	t->models = m;
	t->endpoint = e;
	buf_init(&t->key, KEY_HEADER_BYTES);
	buf_init(&t->headers, KEPT_HEADER_BYTES);
	buf_init(&t->body, REPLY_BYTES_MAX);
	endpoint_apply(e, t->easy);
	set_headers(t, e);
	easy_must(curl_easy_setopt(t->easy, CURLOPT_PRIVATE, t));
	easy_must(curl_easy_setopt(t->easy, CURLOPT_SHARE, m->sessions));
	easy_must(curl_easy_setopt(t->easy, CURLOPT_ERRORBUFFER, t->why));
	easy_must(curl_easy_setopt(t->easy, CURLOPT_USERAGENT, "draftmill/" DRAFTMILL_VERSION));
	easy_must(curl_easy_setopt(t->easy, CURLOPT_POST, 1L));
	easy_must(curl_easy_setopt(t->easy, CURLOPT_PREREQFUNCTION, on_send));
	easy_must(curl_easy_setopt(t->easy, CURLOPT_PREREQDATA, t));
	easy_must(curl_easy_setopt(t->easy, CURLOPT_HEADERFUNCTION, on_header));
	easy_must(curl_easy_setopt(t->easy, CURLOPT_HEADERDATA, t));
	easy_must(curl_easy_setopt(t->easy, CURLOPT_WRITEFUNCTION, on_body));
	easy_must(curl_easy_setopt(t->easy, CURLOPT_WRITEDATA, t));
	easy_must(curl_easy_setopt(t->easy, CURLOPT_BUFFERSIZE, (long)RECEIVE_BYTES));
	easy_must(curl_easy_setopt(t->easy, CURLOPT_UPLOAD_BUFFERSIZE, (long)UPLOAD_BYTES));
	easy_must(curl_easy_setopt(t->easy, CURLOPT_OPENSOCKETFUNCTION, on_open));
	easy_must(curl_easy_setopt(t->easy, CURLOPT_OPENSOCKETDATA, m));
	easy_must(curl_easy_setopt(t->easy, CURLOPT_CLOSESOCKETFUNCTION, on_close));
	easy_must(curl_easy_setopt(t->easy, CURLOPT_CLOSESOCKETDATA, m));
	return t;
}

/* The first with room: while few are in flight they share few connections. */
static struct shard *shard_for_one(struct client *m)
{
	struct shard *least = m->shard;

	for (struct shard *s = m->shard; s < m->shard + m->n_shard; s++) {
		if (s->n_open < SHARD_CONNECTIONS)
			return s;
		if (s->n_open < least->n_open)
			least = s;
	}
	return least;
}

struct transfer *client_post(struct client *m, const struct endpoint *e, struct buf *body,
			     int64_t timeout_ms, client_done *done, void *owner)
{
	struct transfer *t = transfer_new(m, e);
	long limit_ms = timeout_ms < 1 ? 1 : timeout_ms > LONG_MAX ? LONG_MAX : (long)timeout_ms;

	t->request = *body;
	buf_init(body, body->max);
	t->begin_ms = clock_mono_ms();
	t->done = done;
	t->owner = owner;
	easy_must(curl_easy_setopt(t->easy, CURLOPT_POSTFIELDS, buf_view(&t->request).p));
	easy_must(curl_easy_setopt(t->easy, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)t->request.n));
	easy_must(curl_easy_setopt(t->easy, CURLOPT_TIMEOUT_MS, limit_ms));

	LIST_INSERT_HEAD(&m->open, t, link);
	t->shard = shard_for_one(m);
	t->shard->n_open++;
	CURLMcode rc = curl_multi_add_handle(t->shard->multi, t->easy);
	if (rc != CURLM_OK)
		BUG("curl_multi_add_handle: %s", curl_multi_strerror(rc));
	return t;
}

/* Takes @t out of libcurl's hands and off the open ones. */
static void leave(struct transfer *t)
{
	curl_multi_remove_handle(t->shard->multi, t->easy);
	t->shard->n_open--;
	t->shard = NULL;
	LIST_REMOVE(t, link);
	buf_release(&t->request);
}

static void transfer_free(struct transfer *t)
{
	curl_easy_cleanup(t->easy);
	curl_slist_free_all(t->header);
	if (t->key.p)
		explicit_bzero(t->key.p, t->key.n);
	buf_release(&t->key);
	buf_release(&t->headers);
	buf_release(&t->body);
	free(t);
}

void client_drop(struct transfer *t)
{
	if (!t || !t->shard) /* none, or within its own callback */
		return;
	leave(t);
	transfer_free(t);
}

static void keep_headers(struct transfer *t)
{
	static const char *const kept[] = {"content-type",   "date",	     "retry-after",
					   "retry-after-ms", "x-request-id", "request-id",
					   "location"};
	struct curl_header *h = NULL;

	while ((h = curl_easy_nextheader(t->easy, CURLH_HEADER, -1, h)))
		for (size_t i = 0; i < sizeof(kept) / sizeof(kept[0]); i++)
			if (!strcasecmp(h->name, kept[i]) && text_is_utf8(str_c(h->value)))
				buf_printf(&t->headers, "%s: %s\n", kept[i], h->value);
}

static void deliver(struct transfer *t, CURLcode rc)
{
	struct http_reply reply = {0};
	enum sent sent = SENT_WHOLE;
	const char *why = t->why;
	long status = 0;

	if (!t->has_headers)
		sent = endpoint_sent(t->endpoint, t->easy, t->n_sendings > 0, t->why);
	if (!t->why[0] && rc != CURLE_OK)
		why = curl_easy_strerror(rc);
	if (sent == SENT_WHOLE) {
		curl_easy_getinfo(t->easy, CURLINFO_RESPONSE_CODE, &status);
		keep_headers(t);
		reply.status = (int)status;
		reply.headers = buf_view(&t->headers);
		reply.body = buf_view(&t->body);
		reply.whole = rc == CURLE_OK;
	}
	leave(t);
	t->done(t->owner, sent, &reply, clock_mono_ms() - t->begin_ms, why);
	transfer_free(t);
}

static void on_turn(void *owner)
{
	struct client *m = owner;
	int n;

	for (struct shard *s = m->shard; s < m->shard + m->n_shard; s++) {
		if (s->due) {
			s->due = false;
			curl_multi_socket_action(s->multi, CURL_SOCKET_TIMEOUT, 0, &n);
		}
		for (CURLMsg *msg; (msg = curl_multi_info_read(s->multi, &n));) {
			struct transfer *t = NULL;
			curl_easy_getinfo(msg->easy_handle, CURLINFO_PRIVATE, (char **)&t);
			deliver(t, msg->data.result);
			reactor_again(m->reactor); /* turns before this one have work by that */
		}
	}
}

/* --- all of them --- */

static void shard_open(struct client *m, struct shard *s)
{
	s->models = m;
	s->timer = timer_new(m->reactor, on_timeout, s);
	s->multi = mem_must(curl_multi_init());
	curl_multi_setopt(s->multi, CURLMOPT_MAXCONNECTS,
			  (long)SHARD_CONNECTIONS + IDLE_CONNECTIONS);
	curl_multi_setopt(s->multi, CURLMOPT_SOCKETFUNCTION, on_interest);
	curl_multi_setopt(s->multi, CURLMOPT_SOCKETDATA, s);
	curl_multi_setopt(s->multi, CURLMOPT_TIMERFUNCTION, on_timer_change);
	curl_multi_setopt(s->multi, CURLMOPT_TIMERDATA, s);
}

/* A connection a call: the usual soft limit of 1,024 is less than the jobs in flight. */
static void raise_descriptors(void)
{
	struct rlimit files;

	if (getrlimit(RLIMIT_NOFILE, &files) != 0)
		return;
	files.rlim_cur = files.rlim_max;
	setrlimit(RLIMIT_NOFILE, &files);
}

struct client *client_open(struct reactor *r, int n_connections)
{
	struct client *m = mem_new(struct client);

	if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
		BUG("libcurl cannot start");
	raise_descriptors();
	m->reactor = r;
	m->sessions = mem_must(curl_share_init());
	curl_share_setopt(m->sessions, CURLSHOPT_SHARE, CURL_LOCK_DATA_SSL_SESSION);
	m->n_shard = (n_connections + SHARD_CONNECTIONS - 1) / SHARD_CONNECTIONS;
	m->shard = mem_must(calloc((size_t)m->n_shard, sizeof(*m->shard)));
	m->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	if (m->epoll_fd < 0)
		BUG("client_open: %m");
	for (int i = 0; i < m->n_shard; i++)
		shard_open(m, &m->shard[i]);
	m->watch = watch_new(r, m->epoll_fd, on_events, m);
	watch_set(m->watch, WATCH_READ);
	reactor_turn(r, on_turn, m);
	return m;
}

void client_free(struct client *m)
{
	if (!m)
		return;
	reactor_turn_end(m->reactor, m);
	while (!LIST_EMPTY(&m->open))
		client_drop(LIST_FIRST(&m->open));
	for (int i = 0; i < m->n_shard; i++) {
		curl_multi_cleanup(m->shard[i].multi);
		timer_close(m->shard[i].timer);
	}
	curl_share_cleanup(m->sessions);
	watch_close(m->watch);
	close(m->epoll_fd);
	curl_global_cleanup();
	free(m->shard);
	free(m->sock);
	free(m);
}

void client_library(struct buf *out)
{
	buf_puts(out, curl_version());
}
