/*
 * tests/lib/pg_pool.c - hands the PostgreSQL session of a client that has left to the next client.
 *
 *   pg_pool SOCKET SERVER_SOCKET RESET_QUERY
 *
 * A new session spends most of its CPU time on reading the catalog, compiling routines and planning
 * their queries, and the tests start thousands of processes. This program prints a line when it
 * listens, and then relays each client to one session. The server must trust every login.
 *
 * A session is kept only if its client left between two transactions, with every query answered.
 * Otherwise it is closed, as it would be without a pool. PgBouncer 1.18 is no substitute, because
 * it also keeps a session that still owes results to a worker's pipeline.
 */
#include <arpa/inet.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/queue.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

enum { PACKET_BYTES_MAX = 4096, CHUNK_BYTES = 65536 };
enum { HEAD_BYTES = 5 };	 /* of a message: its type and its length */
enum { STARTUP_HEAD_BYTES = 8 }; /* of a client's first packet: its length and the version */
enum { PROTOCOL_MAJOR = 3 };

struct packet {
	size_t n;
	char bytes[PACKET_BYTES_MAX];
};

/* The position within the messages of one direction. */
struct stream {
	char head[HEAD_BYTES];
	size_t n_head, n_left;
};

struct session {
	SLIST_ENTRY(session) link;
	int server, client;
	struct packet startup, greeting;
	atomic_int n_unanswered;
	atomic_bool is_in_transaction, is_resetting;
	bool is_reset;
};

static const char *server_path, *reset_query;
static pthread_mutex_t idle_lock = PTHREAD_MUTEX_INITIALIZER;
static SLIST_HEAD(, session) idle;

static void require(bool condition, const char *what)
{
	if (!condition) {
		perror(what);
		_exit(1);
	}
}

static bool write_all(int fd, const char *bytes, size_t n)
{
	for (ssize_t n_written; n > 0; bytes += n_written, n -= (size_t)n_written) {
		n_written = write(fd, bytes, n);
		if (n_written < 0)
			return false;
	}
	return true;
}

static bool read_all(int fd, char *bytes, size_t n)
{
	return recv(fd, bytes, n, MSG_WAITALL) == (ssize_t)n;
}

static size_t get_length(const char *at)
{
	uint32_t length;

	memcpy(&length, at, sizeof length);
	return ntohl(length);
}

static void put_length(char *at, size_t n)
{
	const uint32_t length = htonl((uint32_t)n);

	memcpy(at, &length, sizeof length);
}

/* Advances *at to the end of the current message, and returns its type. Returns 0 if the message
 * continues after @end. */
static char end_message(struct stream *s, const char **at, const char *end)
{
	while (s->n_head < HEAD_BYTES) {
		if (*at == end)
			return 0;
		s->head[s->n_head++] = *(*at)++;
		if (s->n_head == HEAD_BYTES)
			s->n_left = get_length(s->head + 1) - sizeof(uint32_t);
	}
	const size_t n = MIN(s->n_left, (size_t)(end - *at));

	*at += n;
	s->n_left -= n;
	if (s->n_left > 0)
		return 0;
	s->n_head = 0;
	return s->head[0];
}

/* ---- logging in ---- */

/* Leaves out application_name, which would otherwise outlast a reset. draftmill sets it again. */
static bool read_startup(int client, struct packet *startup)
{
	char *bytes = startup->bytes;

	if (!read_all(client, bytes, sizeof(uint32_t)))
		return false;
	startup->n = get_length(bytes);
	if (startup->n < STARTUP_HEAD_BYTES || startup->n > PACKET_BYTES_MAX - 2 ||
	    !read_all(client, bytes + sizeof(uint32_t), startup->n - sizeof(uint32_t)))
		return false;
	if (get_length(bytes + sizeof(uint32_t)) >> 16 != PROTOCOL_MAJOR)
		return true; /* a request to cancel a query, which the server answers by closing */
	for (char *name = bytes + STARTUP_HEAD_BYTES; name < bytes + startup->n && *name;) {
		char *value = name + strlen(name) + 1, *next = value + strlen(value) + 1;

		if (strcmp(name, "application_name") == 0 && next < bytes + startup->n) {
			memmove(name, next, (size_t)(bytes + startup->n - next));
			startup->n -= (size_t)(next - name);
			put_length(bytes, startup->n);
			break;
		}
		name = next;
	}
	return true;
}

static struct sockaddr_un address_of(const char *path)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};

	snprintf(address.sun_path, sizeof address.sun_path, "%s", path);
	return address;
}

/* Collects the server's greeting, or else its refusal. Returns whether the session is ready. */
static bool log_in(struct session *s)
{
	const struct sockaddr_un address = address_of(server_path);
	struct packet *greeting = &s->greeting;
	struct stream stream = {0};

	if (connect(s->server, (const struct sockaddr *)&address, sizeof address) != 0 ||
	    !write_all(s->server, s->startup.bytes, s->startup.n))
		return false;
	for (const char *at = greeting->bytes;;) {
		const ssize_t n = read(s->server, greeting->bytes + greeting->n,
				       PACKET_BYTES_MAX - greeting->n);
		if (n <= 0)
			return false;
		greeting->n += (size_t)n;
		while (at < greeting->bytes + greeting->n) {
			if (end_message(&stream, &at, greeting->bytes + greeting->n) == 'Z')
				return true;
		}
	}
}

/* Returns the latest idle session with this login, or NULL. One that has something to say was ended
 * by the server, and is skipped. */
static struct session *take_idle(const struct packet *startup)
{
	struct session *s;

	pthread_mutex_lock(&idle_lock);
	SLIST_FOREACH(s, &idle, link) {
		if (s->startup.n == startup->n &&
		    memcmp(s->startup.bytes, startup->bytes, startup->n) == 0 &&
		    poll(&(struct pollfd){.fd = s->server, .events = POLLIN}, 1, 0) == 0) {
			SLIST_REMOVE(&idle, s, session, link);
			break;
		}
	}
	pthread_mutex_unlock(&idle_lock);
	return s;
}

/* ---- relaying ---- */

/* Runs in a thread of its own, until the session has been reset or closed. */
static void *relay_responses(void *session)
{
	struct session *s = session;
	struct stream stream = {0};
	char chunk[CHUNK_BYTES];

	for (ssize_t n; (n = read(s->server, chunk, sizeof chunk)) > 0;) {
		const bool is_resetting = s->is_resetting;

		for (const char *at = chunk; at < chunk + n;) {
			const char type = end_message(&stream, &at, chunk + n);

			if (is_resetting && (type == 'E' || type == 'Z')) {
				s->is_reset = type == 'Z';
				return NULL;
			}
			if (type ==
			    'Z') { /* ReadyForQuery, which ends with the transaction's state */
				s->is_in_transaction = at[-1] != 'I';
				s->n_unanswered--;
			}
		}
		if (!is_resetting)
			write_all(s->client, chunk, (size_t)n);
	}
	shutdown(s->client, SHUT_RDWR);
	return NULL;
}

/* Runs until the client leaves. Returns whether its last message was a whole Query or Sync. The
 * server answers each of those with one ReadyForQuery. */
static bool relay_requests(struct session *s)
{
	struct stream stream = {0};
	char chunk[CHUNK_BYTES];
	bool is_synced = true;

	for (ssize_t n; (n = read(s->client, chunk, sizeof chunk)) > 0;) {
		const char *at = chunk;

		while (at < chunk + n && (stream.n_head > 0 || *at != 'X')) { /* X is Terminate */
			const char type = end_message(&stream, &at, chunk + n);

			is_synced = type == 'Q' || type == 'S';
			s->n_unanswered += is_synced;
		}
		if (!write_all(s->server, chunk, (size_t)(at - chunk)))
			return false;
		if (at < chunk + n)
			break;
	}
	return is_synced;
}

static bool send_reset(struct session *s)
{
	const size_t n = strlen(reset_query) + 1;
	char head[HEAD_BYTES] = {'Q'};

	s->is_resetting = true;
	put_length(head + 1, sizeof(uint32_t) + n);
	return write_all(s->server, head, sizeof head) && write_all(s->server, reset_query, n);
}

/* Returns whether the session can serve another client. */
static bool relay(struct session *s, int client)
{
	pthread_t responses;

	s->client = client;
	s->is_resetting = s->is_reset = false;
	require(pthread_create(&responses, NULL, relay_responses, s) == 0, "pthread_create");
	if (!relay_requests(s) || s->n_unanswered != 0 || s->is_in_transaction || !send_reset(s))
		shutdown(s->server, SHUT_RDWR);
	pthread_join(responses, NULL);
	return s->is_reset;
}

static void serve_login(int client, const struct packet *startup)
{
	struct session *s = take_idle(startup);
	bool is_ready = s != NULL;

	if (!s) {
		s = calloc(1, sizeof *s);
		require(s != NULL, "calloc");
		s->startup = *startup;
		s->server = socket(AF_UNIX, SOCK_STREAM, 0);
		require(s->server >= 0, "socket");
		is_ready = log_in(s);
	}
	write_all(client, s->greeting.bytes, s->greeting.n);
	if (is_ready && relay(s, client)) {
		pthread_mutex_lock(&idle_lock);
		SLIST_INSERT_HEAD(&idle, s, link);
		pthread_mutex_unlock(&idle_lock);
	} else {
		close(s->server);
		free(s);
	}
}

static void *serve(void *client)
{
	struct packet startup = {0};

	if (read_startup(*(int *)client, &startup))
		serve_login(*(int *)client, &startup);
	close(*(int *)client);
	free(client);
	return NULL;
}

int main(int argc, char **argv)
{
	if (argc != 4) {
		fputs("usage: pg_pool SOCKET SERVER_SOCKET RESET_QUERY\n", stderr);
		return 2;
	}
	const struct sockaddr_un address = address_of(argv[1]);
	const int listener = socket(AF_UNIX, SOCK_STREAM, 0);

	server_path = argv[2];
	reset_query = argv[3];
	signal(SIGPIPE, SIG_IGN);
	unlink(argv[1]);
	require(listener >= 0, "socket");
	require(bind(listener, (const struct sockaddr *)&address, sizeof address) == 0, argv[1]);
	require(chmod(argv[1], S_IRUSR | S_IWUSR) == 0 && listen(listener, SOMAXCONN) == 0,
		argv[1]);
	puts("listening");
	fflush(stdout);
	for (;;) {
		int *client = malloc(sizeof *client);
		pthread_t thread;

		require(client != NULL, "malloc");
		*client = accept(listener, NULL, NULL);
		require(*client >= 0, "accept");
		require(pthread_create(&thread, NULL, serve, client) == 0, "pthread_create");
		pthread_detach(thread);
	}
}
