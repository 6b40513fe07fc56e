/*
 * base/server/http_server.h - the HTTP server, for the web UI and for a worker's monitoring.
 *
 * Each connection has one request and its own thread, so callbacks may block and may run
 * concurrently. Beyond 256 connections, a new one evicts the one that has waited longest for a
 * complete request. The threads block all signals.
 */
#ifndef BASE_SERVER_HTTP_SERVER_H
#define BASE_SERVER_HTTP_SERVER_H

#include "base/core/arena.h"
#include "base/core/buf.h"
#include "base/core/err.h"

#include <sys/types.h>

enum { HTTP_FIELDS_MAX = 2100, HTTP_FORM_BYTES_MAX = 8 << 20, HTTP_FILE_BYTES_MAX = 64 << 20 };

struct http_server;

struct http_pair {
	const char *name, *value;
};

/* An uploaded file, which has no name in the file system. The server closes it. */
struct http_file {
	int fd;
	size_t n; /* bytes; above HTTP_FILE_BYTES_MAX, the file is incomplete */
};

/* A body that is produced while it is sent. */
struct http_stream {
	/* Returns the number of bytes, 0 at the end, or -1 to break the connection. */
	ssize_t (*read)(void *owner, char *out, size_t max);
	void (*close)(void *owner); /* always called, once */
	void *owner;
};

/* A request and its response. Strings are static or in the arena, which the server frees. */
struct http_exchange {
	struct arena *a;
	const char *method, *path;
	/* From the form of a POST, or else the query string. Valid UTF-8, with unique names. */
	struct http_pair field[HTTP_FIELDS_MAX];
	int n_field;
	/* If admit() sets this, the body must be a multipart form with at most one file. */
	bool expects_file;
	struct http_file file;

	int status; /* 0: no response yet */
	struct str body;
	struct http_stream stream;	 /* if it is set, it is sent instead of `body` */
	const char *type;		 /* NULL: plain text */
	const char *file_name;		 /* makes it a download; needs no quoting. NULL: none */
	const char *location;		 /* NULL: none */
	const char *cookie;		 /* the value of Set-Cookie; NULL: none */
	const struct http_pair *headers; /* replace those of the setup that have their names */
	bool immutable;			 /* cacheable for a year; otherwise not cacheable */
};

struct http_server_setup {
	const char *listen;		 /* IP:PORT; port 0 picks a free port */
	bool allows_remote;		 /* `listen` need not be a loopback address */
	const char *socket_path;	 /* if set, used instead; the socket gets mode 0660 */
	const struct http_pair *headers; /* added to each response; ends with a NULL name */
	/* Runs before the body is read, without fields. If it sets a response, answer() is not
	 * called. */
	void (*admit)(void *owner, struct http_exchange *);
	void (*answer)(void *owner, struct http_exchange *);
	void *owner;
};

/* Borrows the pointers in the setup. ST_INVALID: invalid address. ST_DOWN: address in use. */
enum status http_server_open(const struct http_server_setup *, struct http_server **out,
			     struct err *err);
void http_server_free(struct http_server *); /* waits for running callbacks; accepts NULL */
/* Returns "http://127.0.0.1:8640/" or "unix:PATH". Valid until http_server_free(). */
const char *http_server_address(const struct http_server *);
int http_server_port(const struct http_server *); /* of a server that listens on IP:PORT */

/* Returns the absent string if the request has no such header, or several. */
struct str http_exchange_header(struct http_exchange *, const char *name);
/* Returns NULL if the request has no such cookie. */
const char *http_exchange_cookie(struct http_exchange *, const char *name);
/* Returns NULL if the request has no such field. */
const char *http_exchange_field(const struct http_exchange *, const char *name);
/* Returns the user ID of the local peer, or -1 if the kernel does not report it. */
int64_t http_exchange_peer_user(struct http_exchange *);
/* Returns the port that the request arrived on. The server must listen on IP:PORT. */
int http_exchange_port(struct http_exchange *);
/* Sets a plain-text response. */
void http_exchange_reject(struct http_exchange *, int status, const char *text);

/* Whether @listen has the form IP:PORT, such as 127.0.0.1:9464 or [::1]:9464. */
bool http_server_is_address(const char *listen);
/* Writes libmicrohttpd's name and version, for `draftmill --version`. */
void http_server_library(struct buf *out);

#endif
