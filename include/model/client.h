/*
 * model/client.h - HTTP POSTs to model APIs, over libcurl on the loop. One request is one request: nothing is resent here, also not by
 * libcurl in silence; redirects are not followed; https only, except to loopback addresses.
 */
#ifndef MODEL_CLIENT_H
#define MODEL_CLIENT_H

#include "base/buf.h"
#include "base/err.h"
#include "base/os/reactor.h"
#include "model/wire/wire.h"

#define KEY_SLOT "{key}"

struct client;
struct transfer;

enum { REPLY_BYTES_MAX = 256 << 10 }; /* of a body, decoded; a longer one is not whole */

/* A provider, ready to post to. What it says may change between posts. */
struct endpoint {
	const char *url; /* whole, with the wire's path */
	const char *const *
		header; /* "Name: value", without the key; NULL at the end. Content-Type is added */
	const char *key_header;	 /* "Authorization: Bearer {key}" */
	struct str key;		 /* absent: none is sent. Never logged */
	const char *ca_file;	 /* NULL: the system's */
	const char *client_cert; /* PEM, the key in it; NULL: none */
	const char *proxy; /* NULL: as libcurl finds it in the environment. Never for loopback */
	struct str proxy_login; /* USER:PASSWORD as they are; absent: none. Never logged */
	const char *no_proxy;	/* NULL: as in the environment */
	int64_t connect_timeout_ms;
};

enum sent {
	SENT_WHOLE, /* there is an HTTP reply, all its headers at least; look at its status and `whole` */
	SENT_NOTHING, /* no byte of the request left: resolve, connect, TLS */
	SENT_REFUSED, /* the same, by our fault: the proxy refuses its login or the host, the server our certificate */
	SENT_MAYBE, /* cut, or out of time after the request and before a reply's headers: may be billed */
};

/* @reply is empty unless SENT_WHOLE. Its body is `whole` if it ended as its framing says. Without Content-Length and chunks
 * that is the connection's end (RFC 9112, section 6.3), which a cut looks like too: whether such a body is complete, its JSON
 * tells. @reply and @why (libcurl's words; "" if none) are borrowed for the call. Never runs inside client_post(). */
typedef void client_done(void *owner, enum sent, const struct http_reply *reply, int64_t latency_ms,
			 const char *why);

/* ST_INVALID: the URL's scheme is refused. */
enum status endpoint_check(const struct endpoint *, struct err *err) MUST_CHECK;

/* Raises the process's limit of open files as far as it may: a connection a call. */
struct client *client_open(struct reactor *, int n_connections);
void client_free(struct client *); /* drops what is open; NULL is fine */

/* The endpoint is borrowed until the transfer's end; what is on the wire does not heed a change. @body is taken (moved; the caller's buf is left
 * empty). One callback, unless client_drop() comes first. */
struct transfer *client_post(struct client *, const struct endpoint *, struct buf *body,
			     int64_t timeout_ms, client_done *, void *owner);
void client_drop(struct transfer *); /* no callback follows; NULL is fine */

/* libcurl's name and version, for `draftmill --version`. */
void client_library(struct buf *out);

#endif
