/*
 * io/llm/http_pool.c - runs concurrent transfers with libcurl's multi interface.
 *
 *  1. http_pool_add() puts a transfer into a shard, which is one multi handle.
 *  2. libcurl tells on_interest() which sockets to wait for. They are in a private epoll set, and
 *     the event loop watches only that set.
 *  3. on_events() lets libcurl read and write.
 *  4. Once per loop iteration, on_turn() handles timeouts and reports the finished transfers.
 */
#include "http_pool.h"

#include "base/core/memory.h"
#include "endpoint.h"

#include <sys/epoll.h>
#include <sys/resource.h>
#include <unistd.h>

enum {
	/* libcurl's cost per transfer grows with the number of connections in the multi handle. */
	SHARD_CONNECTIONS = 32,
	IDLE_CONNECTIONS = 8, /* extra connections that a shard may cache */
	SOCKS_MIN = 64,
	EVENTS_PER_WAKE = 256,
};

struct shard {
	struct http_pool *pool;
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

struct http_pool {
	struct reactor *reactor;
	http_pool_done *done;
	int epoll_fd; /* contains all libcurl descriptors */
	struct watch *watch;
	struct shard *shard;
	int n_shard;
	struct sock *sock; /* indexed by descriptor */
	int n_sock;
	CURLSH *sessions; /* lets a new transfer resume an earlier TLS session */
};

/* ---- sockets and timers ---- */

static struct sock *sock_at(struct http_pool *pool, int fd)
{
	if (fd >= pool->n_sock) {
		int n = fd < SOCKS_MIN ? SOCKS_MIN : 2 * fd;
		pool->sock = mem_must(realloc(pool->sock, sizeof(*pool->sock) * (size_t)n));
		memset(pool->sock + pool->n_sock, 0,
		       sizeof(*pool->sock) * (size_t)(n - pool->n_sock));
		pool->n_sock = n;
	}
	return &pool->sock[fd];
}

static void sock_register(struct http_pool *pool, int fd, uint32_t events)
{
	struct sock *s = &pool->sock[fd];
	struct epoll_event e = {.events = events, .data.fd = fd};
	int op = !events ? EPOLL_CTL_DEL : s->registered ? EPOLL_CTL_MOD : EPOLL_CTL_ADD;

	if (events == s->registered)
		return;
	s->registered = events;
	if (epoll_ctl(pool->epoll_fd, op, fd, &e) < 0)
		BUG("epoll_ctl of libcurl's socket %d: %m", fd);
}

static int on_interest(CURL *easy, curl_socket_t fd, int what, void *owner, void *unused)
{
	struct shard *shard = owner;
	struct sock *s = sock_at(shard->pool, fd);

	s->shard = shard;
	s->wanted = 0;
	if (what == CURL_POLL_IN || what == CURL_POLL_INOUT)
		s->wanted |= EPOLLIN;
	if (what == CURL_POLL_OUT || what == CURL_POLL_INOUT)
		s->wanted |= EPOLLOUT;
	if (s->wanted || !s->is_connection)
		sock_register(shard->pool, fd, s->wanted);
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
	struct http_pool *pool = owner;
	struct epoll_event event[EVENTS_PER_WAKE];
	const int n = epoll_wait(pool->epoll_fd, event, EVENTS_PER_WAKE, 0);
	int n_running;

	for (int i = 0; i < n; i++) {
		int fd = event[i].data.fd;
		uint32_t e = event[i].events;
		struct sock *s = &pool->sock[fd];
		if (!s->wanted) {
			/* The peer closed an idle connection. libcurl notices before a reuse. */
			if (s->registered)
				sock_register(pool, fd, 0);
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
		reactor_wake(s->pool->reactor);
	} else {
		timer_start(s->timer, timeout_ms, 0);
	}
	return 0;
}

/* ---- transfers ---- */

void http_pool_prepare(struct http_pool *pool, CURL *easy)
{
	EASY_SET(easy, CURLOPT_SHARE, pool->sessions);
	EASY_SET(easy, CURLOPT_OPENSOCKETFUNCTION, on_open);
	EASY_SET(easy, CURLOPT_OPENSOCKETDATA, pool);
	EASY_SET(easy, CURLOPT_CLOSESOCKETFUNCTION, on_close);
	EASY_SET(easy, CURLOPT_CLOSESOCKETDATA, pool);
}

/* Fills the shards in order, so that a light load reuses a few connections. */
static struct shard *choose_shard(struct http_pool *pool)
{
	struct shard *least = pool->shard;

	for (struct shard *s = pool->shard; s < pool->shard + pool->n_shard; s++) {
		if (s->n_open < SHARD_CONNECTIONS)
			return s;
		if (s->n_open < least->n_open)
			least = s;
	}
	return least;
}

struct shard *http_pool_add(struct http_pool *pool, CURL *easy)
{
	struct shard *s = choose_shard(pool);
	const CURLMcode rc = curl_multi_add_handle(s->multi, easy);

	if (rc != CURLM_OK)
		BUG("curl_multi_add_handle: %s", curl_multi_strerror(rc));
	s->n_open++;
	return s;
}

void http_pool_remove(struct shard *s, CURL *easy)
{
	curl_multi_remove_handle(s->multi, easy);
	s->n_open--;
}

static void on_turn(void *owner)
{
	struct http_pool *pool = owner;
	int n;

	for (struct shard *s = pool->shard; s < pool->shard + pool->n_shard; s++) {
		if (s->is_due) {
			s->is_due = false;
			curl_multi_socket_action(s->multi, CURL_SOCKET_TIMEOUT, 0, &n);
		}
		for (CURLMsg *msg; (msg = curl_multi_info_read(s->multi, &n));) {
			pool->done(msg->easy_handle, msg->data.result);
			reactor_wake(pool->reactor); /* the callback may have queued work */
		}
	}
}

/* ---- the pool ---- */

static void shard_open(struct http_pool *pool, struct shard *s)
{
	s->pool = pool;
	s->timer = timer_new(pool->reactor, on_timeout, s);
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

struct http_pool *http_pool_new(struct reactor *r, int n_connections, http_pool_done *done)
{
	struct http_pool *pool = mem_new(struct http_pool);

	if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
		BUG("libcurl cannot start");
	raise_file_limit();
	pool->reactor = r;
	pool->done = done;
	pool->sessions = mem_must(curl_share_init());
	curl_share_setopt(pool->sessions, CURLSHOPT_SHARE, CURL_LOCK_DATA_SSL_SESSION);
	pool->n_shard = (n_connections + SHARD_CONNECTIONS - 1) / SHARD_CONNECTIONS;
	pool->shard = mem_must(calloc((size_t)pool->n_shard, sizeof(*pool->shard)));
	pool->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
	if (pool->epoll_fd < 0)
		BUG("epoll_create1: %m");
	for (int i = 0; i < pool->n_shard; i++)
		shard_open(pool, &pool->shard[i]);
	pool->watch = watch_new(r, pool->epoll_fd, on_events, pool);
	watch_set(pool->watch, WATCH_READ);
	reactor_turn(r, on_turn, pool);
	return pool;
}

void http_pool_free(struct http_pool *pool)
{
	reactor_turn_end(pool->reactor, pool);
	for (int i = 0; i < pool->n_shard; i++) {
		curl_multi_cleanup(pool->shard[i].multi);
		timer_close(pool->shard[i].timer);
	}
	curl_share_cleanup(pool->sessions);
	watch_close(pool->watch);
	close(pool->epoll_fd);
	curl_global_cleanup();
	free(pool->shard);
	free(pool->sock);
	free(pool);
}
