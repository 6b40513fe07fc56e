/*
 * base/server/web.c - serves the monitoring endpoints with libmicrohttpd on the event loop. The
 * oldest client is disconnected at its deadline, or when a new client needs its slot.
 */
#include "base/server/web.h"

#include "base/memory.h"
#include "base/os/clock.h"
#include "base/os/log.h"
#include "framing.h"
#include "listener.h"

#include <errno.h>
#include <microhttpd.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <sys/queue.h>
#include <sys/resource.h>

enum {
	CLIENTS_MAX = 1024,
	CLIENTS_SPARE = 32,   /* slots for new clients while the oldest are being closed */
	FILES_PER_CLIENT = 4, /* clients get a quarter of the file descriptor limit */
	LIFE_MS = 10000,
	REQUEST_BYTES_MAX = 8 << 10,
	RESPONSE_BYTES_MAX = 4 << 20,
};

struct client { /* a connection */
	TAILQ_ENTRY(client) link;
	int fd;
	int64_t until_mono_ms;
};

struct web {
	struct MHD_Daemon *daemon;
	struct watch *watch;	      /* on the daemon's epoll descriptor */
	struct timer *timer;	      /* fires at the oldest client's deadline */
	TAILQ_HEAD(, client) clients; /* the oldest first */
	unsigned int n_clients, max_clients;
	web_fn *answer;
	void *owner;
};

/* ---- the address ---- */

enum status web_check(const char *listen, struct err *err)
{
	struct addrinfo *address = NULL;
	enum status status = listener_parse(listen, &address, err);

	if (address)
		freeaddrinfo(address);
	return status;
}

static void log_address(int fd)
{
	struct sockaddr_storage own;
	socklen_t n = sizeof(own);
	char host[NI_MAXHOST], port[NI_MAXSERV];

	if (getsockname(fd, (struct sockaddr *)&own, &n) == 0 &&
	    getnameinfo((struct sockaddr *)&own, n, host, sizeof(host), port, sizeof(port),
			NI_NUMERICHOST | NI_NUMERICSERV) == 0)
		log_info("metrics_listening", L_STR("ip", host),
			 L_INT("port", strtol(port, NULL, 10)));
}

/* ---- requests ---- */

/* The connection is closed after each response, so that no client can hold on to a slot. */
static enum MHD_Result on_request(void *owner, struct MHD_Connection *c, const char *path,
				  const char *method, const char *version, const char *upload,
				  size_t *n_upload, void **state)
{
	struct web *w = owner;
	struct buf body = BUF(RESPONSE_BYTES_MAX);
	unsigned int status = MHD_HTTP_METHOD_NOT_ALLOWED;
	struct MHD_Response *r;
	enum MHD_Result result;

	if (framing_is_ambiguous(c)) {
		status = MHD_HTTP_BAD_REQUEST;
		buf_puts(&body, FRAMING_ERROR "\n");
	} else if (strcmp(method, MHD_HTTP_METHOD_GET) == 0 ||
		   strcmp(method, MHD_HTTP_METHOD_HEAD) == 0) {
		status = (unsigned int)w->answer(w->owner, path, &body);
	} else {
		buf_puts(&body, "GET or HEAD\n");
	}
	r = mem_must(MHD_create_response_from_buffer(body.n, (void *)buf_view(&body).p,
						     MHD_RESPMEM_MUST_COPY));
	buf_release(&body);
	MHD_add_response_header(r, MHD_HTTP_HEADER_CONNECTION, "close");
	MHD_add_response_header(r, MHD_HTTP_HEADER_CACHE_CONTROL, "no-store");
	MHD_add_response_header(r, MHD_HTTP_HEADER_CONTENT_TYPE,
				"text/plain; version=0.0.4; charset=utf-8");
	if (status == MHD_HTTP_METHOD_NOT_ALLOWED)
		MHD_add_response_header(r, MHD_HTTP_HEADER_ALLOW, "GET, HEAD");
	result = MHD_queue_response(c, status, r);
	MHD_destroy_response(r);
	return result;
}

static void on_connection(void *owner, struct MHD_Connection *c, void **socket_context,
			  enum MHD_ConnectionNotificationCode what)
{
	struct web *w = owner;
	struct client *client = *socket_context;

	if (what == MHD_CONNECTION_NOTIFY_STARTED) {
		*socket_context = client = mem_new(struct client);
		client->fd =
			MHD_get_connection_info(c, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
		client->until_mono_ms = clock_mono_ms() + LIFE_MS;
		TAILQ_INSERT_TAIL(&w->clients, client, link);
		w->n_clients++;
		/* The kernel also drops a response that the client does not read. */
		setsockopt(client->fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &(int){LIFE_MS}, sizeof(int));
	} else {
		TAILQ_REMOVE(&w->clients, client, link);
		w->n_clients--;
		free(client);
	}
}

/* Does one round of work, so that a flood of clients cannot starve the jobs on the event loop. */
static void serve(void *owner)
{
	struct web *w = owner;
	const unsigned int n_before = w->n_clients;
	const struct client *client;
	MHD_UNSIGNED_LONG_LONG ms;

	MHD_run(w->daemon);

	const int64_t now = clock_mono_ms();
	unsigned int n = w->n_clients;
	TAILQ_FOREACH(client, &w->clients, link) {
		if (client->until_mono_ms > now && n <= w->max_clients)
			break;
		shutdown(client->fd, SHUT_RDWR); /* the next round closes it */
		n--;
	}
	/* A full daemon resumes listening one round after a slot is freed. It has no timeouts
	 * configured, so it reports one only when it has work left. While it is full, new clients
	 * cannot wake it, so the timer does. */
	if (w->n_clients < n_before || w->n_clients > w->max_clients ||
	    MHD_get_timeout(w->daemon, &ms) == MHD_YES)
		timer_start(w->timer, 1, 0);
	else if (client)
		timer_start(w->timer, client->until_mono_ms - now, 0);
	else
		timer_stop(w->timer);
}

static void on_ready(void *owner, int events)
{
	serve(owner);
}

/* ---- the server ---- */

/* Returns NULL with errno set on failure. */
static struct MHD_Daemon *start(struct web *w, const struct addrinfo *a)
{
	const unsigned flags = MHD_USE_EPOLL | (a->ai_family == AF_INET6 ? MHD_USE_DUAL_STACK : 0);
	struct rlimit files;

	w->max_clients = CLIENTS_MAX;
	if (getrlimit(RLIMIT_NOFILE, &files) == 0 &&
	    files.rlim_cur / FILES_PER_CLIENT < CLIENTS_MAX)
		w->max_clients = (unsigned int)(files.rlim_cur / FILES_PER_CLIENT);
	return MHD_start_daemon(flags, 0, NULL, NULL, on_request, w, MHD_OPTION_SOCK_ADDR,
				a->ai_addr, MHD_OPTION_LISTEN_BACKLOG_SIZE, (unsigned int)SOMAXCONN,
				MHD_OPTION_NOTIFY_CONNECTION, on_connection, w,
				MHD_OPTION_CONNECTION_LIMIT, w->max_clients + CLIENTS_SPARE,
				MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)REQUEST_BYTES_MAX,
				MHD_OPTION_END);
}

enum status web_open(struct reactor *reactor, const char *listen, web_fn *answer, void *owner,
		     struct web **out, struct err *err)
{
	struct addrinfo *address = NULL;
	struct web *w;

	if (listener_parse(listen, &address, err) != ST_OK)
		return ST_INVALID;
	w = mem_new(struct web);
	w->answer = answer;
	w->owner = owner;
	TAILQ_INIT(&w->clients);
	w->daemon = start(w, address);
	if (!w->daemon)
		(void)err_set(err, ST_DOWN, "%s: %s", listen, strerror(errno));
	freeaddrinfo(address);
	if (!w->daemon) {
		free(w);
		return ST_DOWN;
	}
	log_address(MHD_get_daemon_info(w->daemon, MHD_DAEMON_INFO_LISTEN_FD)->listen_fd);
	w->timer = timer_new(reactor, serve, w);
	w->watch = watch_new(reactor,
			     MHD_get_daemon_info(w->daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd,
			     on_ready, w);
	watch_set(w->watch, WATCH_READ);
	*out = w;
	return ST_OK;
}

void web_free(struct web *w)
{
	if (!w)
		return;
	watch_close(w->watch);
	timer_close(w->timer);
	MHD_stop_daemon(w->daemon);
	free(w);
}

void web_library(struct buf *out)
{
	buf_printf(out, "libmicrohttpd %s", MHD_get_version());
}
