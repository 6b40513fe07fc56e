/*
 * base/server/site.h - the HTTP server of the web UI, on loopback or a Unix socket.
 *
 * Each connection has its own thread, so callbacks may block and may run concurrently. Beyond 256
 * connections, a new one evicts the one that has waited longest for a complete request.
 */
#ifndef BASE_SERVER_SITE_H
#define BASE_SERVER_SITE_H

#include "base/arena.h"
#include "base/err.h"

#include <sys/types.h>

enum { SITE_FIELDS_MAX = 32, SITE_FORM_BYTES_MAX = 8 << 20, SITE_FILE_BYTES_MAX = 64 << 20 };

struct site;

struct site_pair {
	const char *name, *value;
};

/* An uploaded file, which has no name in the file system. The server closes it. */
struct site_file {
	int fd;
	size_t n; /* bytes; above SITE_FILE_BYTES_MAX, the file is incomplete */
};

/* A body that is produced while it is sent. */
struct site_stream {
	/* Returns the number of bytes, 0 at the end, or -1 to break the connection. */
	ssize_t (*read)(void *owner, char *out, size_t max);
	void (*close)(void *owner); /* always called, once */
	void *owner;
};

/* A request and its response. Strings are static or in the arena, which the server frees. */
struct exchange {
	struct arena *a;
	const char *method, *path;
	/* From the form of a POST, or else the query string. Valid UTF-8, with unique names. */
	struct site_pair field[SITE_FIELDS_MAX];
	int n_field;
	/* If admit() sets this, the body must be a multipart form with at most one file. */
	bool expects_file;
	struct site_file file;

	int status; /* 0: no response yet */
	struct str body;
	struct site_stream stream; /* if it is set, it is sent instead of `body` */
	const char *type;	   /* NULL: plain text */
	const char *file_name;	   /* makes it a download; needs no quoting. NULL: none */
	const char *location;	   /* NULL: none */
	const char *cookie;	   /* the value of Set-Cookie; NULL: none */
	bool immutable;		   /* cacheable for a year; otherwise not cacheable */
};

struct site_setup {
	const char *listen;		 /* IP:PORT on loopback; port 0 picks a free port */
	const char *socket_path;	 /* if set, used instead; the socket gets mode 0660 */
	const struct site_pair *headers; /* added to each response; ends with a NULL name */
	/* Runs before the body is read, without fields. Sets a response to reject the request. */
	void (*admit)(void *owner, struct exchange *);
	void (*answer)(void *owner, struct exchange *);
	void *owner;
};

/* Borrows the pointers in the setup. ST_INVALID: invalid address. ST_DOWN: address in use. */
enum status site_open(const struct site_setup *, struct site **out, struct err *err) MUST_CHECK;
void site_free(struct site *); /* waits for running callbacks; accepts NULL */
/* Returns "http://127.0.0.1:8640/" or "unix:PATH". Valid until site_free(). */
const char *site_address(const struct site *);

/* Returns the absent string if the request has no such header, or several. */
struct str site_header(struct exchange *, const char *name);
/* Returns NULL if the request has no such cookie. */
const char *site_cookie(struct exchange *, const char *name);
/* Returns NULL if the request has no such field. */
const char *site_field(const struct exchange *, const char *name);
/* Returns the user ID of the local peer, or -1 if the kernel does not report it. */
int64_t site_peer_user(struct exchange *);
/* Sets a plain-text response. */
void site_reject(struct exchange *, int status, const char *text);

#endif
