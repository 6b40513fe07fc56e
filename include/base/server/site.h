/*
 * base/server/site.h - the HTTP server of the web UI, on loopback or a Unix socket.
 *
 * Each connection has a thread, so callbacks may block and may run at the same time. The server
 * keeps 256 connections. One more displaces the one that has gone longest without a whole request.
 */
#ifndef BASE_SERVER_SITE_H
#define BASE_SERVER_SITE_H

#include "base/arena.h"
#include "base/err.h"

enum { SITE_FIELDS_MAX = 32, SITE_FORM_BYTES_MAX = 8 << 20 };

struct site;

struct site_pair {
	const char *name, *value;
};

/* A request and its answer. All strings are static or live in the arena, which the server frees. */
struct exchange {
	struct arena *a;
	const char *method, *path;
	/* From a POST's form, or else from the query. They are UTF-8, and no name occurs twice. */
	struct site_pair field[SITE_FIELDS_MAX];
	int n_field;

	int status; /* 0: not answered yet */
	struct str body;
	const char *type;     /* NULL: plain text */
	const char *location; /* NULL: none */
	bool immutable;	      /* it may be cached for a year; otherwise never */
};

struct site_setup {
	const char *listen;		 /* IP:PORT on loopback; port 0 takes a free one */
	const char *socket_path;	 /* if set, used instead; the socket gets mode 0660 */
	const struct site_pair *headers; /* sent with each answer; a NULL name ends them */
	/* Runs before any body is read, and sees no fields. It refuses by setting an answer. */
	void (*admit)(void *owner, struct exchange *);
	void (*answer)(void *owner, struct exchange *);
	void *owner;
};

/* Borrows what the setup points to. ST_INVALID: the address is wrong. ST_DOWN: it is taken. */
enum status site_open(const struct site_setup *, struct site **out, struct err *err) MUST_CHECK;
void site_free(struct site *); /* waits for running callbacks; NULL is fine */
/* Returns "http://127.0.0.1:8640/" or "unix:PATH". It lives as long as the site. */
const char *site_address(const struct site *);

/* Returns the absent string if the request has no such header, or several. */
struct str site_header(struct exchange *, const char *name);
/* Returns NULL if the request has no such field. */
const char *site_field(const struct exchange *, const char *name);
/* Returns the id of the local user who opened the connection, or -1 if the kernel does not tell. */
int64_t site_peer_user(struct exchange *);
/* Answers with plain text. */
void site_refuse(struct exchange *, int status, const char *text);

#endif
