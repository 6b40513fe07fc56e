/*
 * tests/unit/fake_http.h - an HTTP server that responds with preset bytes. It runs in a thread and
 * serves one connection at a time.
 */
#ifndef FAKE_HTTP_H
#define FAKE_HTTP_H

#include <pthread.h>
#include <stdatomic.h>
#include <stddef.h>

enum fake_then { KEEP, CLOSE, HANG, DEAF }; /* DEAF: closes before it reads a request */

struct fake_act { /* what the server does for one request */
	const char *response;
	size_t n_response;
	enum fake_then then;
};
#define SAY(text) (text), sizeof(text) - 1

struct fake_http {
	int fd, port;
	pthread_t thread;
	const struct fake_act *act; /* NULL: not started */
	size_t n_act;
	atomic_int n_requests, n_responses; /* an empty response counts too */
	atomic_int n_connections, n_closed;
	char request[2 << 20]; /* the last one, NUL-terminated */
};

int fake_http_listen(int backlog, int *port); /* on loopback */
void fake_http_start(struct fake_http *, const struct fake_act *, size_t n_act);
void fake_http_end(struct fake_http *); /* call after the clients have disconnected */

#endif
