/*
 * llm/client.h - sends HTTP POSTs to model APIs, with libcurl on the event loop.
 *
 * One post is at most one request: neither this module nor libcurl sends it again, because the
 * provider might bill it twice. Redirects are not followed. Plain http is for loopback only.
 */
#ifndef LLM_CLIENT_H
#define LLM_CLIENT_H

#include "base/buf.h"
#include "base/err.h"
#include "base/os/reactor.h"
#include "llm/api/api.h"

#define KEY_SLOT "{key}"

struct client;
struct transfer;   /* one request and its response */
struct credential; /* llm/credential.h */

enum { RESPONSE_BYTES_MAX = 256 << 10 }; /* a longer body is cut, and is then not `whole` */

/* All that is needed to post to one model. It may change between posts. */
struct endpoint {
	const char *url;
	const char *const *header; /* "Name: value", NULL at the end; Content-Type is added */
	const char *key_header;	   /* "Authorization: Bearer {key}" */
	struct str key;		   /* absent: none is sent. Never log it */
	const char *ca_file;	   /* NULL: the system's certificates */
	const char *client_cert;   /* a PEM file that holds the private key too; NULL: none */
	const char *proxy;	   /* NULL: as the environment says. Not used for loopback */
	struct str proxy_login;	   /* USER:PASSWORD, not escaped; absent: none. Never log it */
	const char *no_proxy;	   /* NULL: as the environment says, unless `proxy` is set */
	int64_t connect_timeout_ms;
};

/* How far a request got. */
enum sent {
	SENT_WHOLE,   /* a response came, with at least all its headers */
	SENT_NOTHING, /* no byte of the request left: DNS, connect or TLS failed */
	SENT_REFUSED, /* the proxy refused our login or the host, or the server our certificate */
	SENT_MAYBE,   /* cut or timed out before the response's headers; it may be billed */
};

/*
 * Reports the end of a transfer. It never runs inside client_post(). @response is empty unless
 * SENT_WHOLE. @why is libcurl's message, or "". Both are valid only during the callback.
 *
 * A body without Content-Length or chunks ends with the connection (RFC 9112, 6.3). It counts as
 * `whole` even if it was cut; only its JSON can tell.
 */
typedef void client_done(void *owner, enum sent, const struct http_response *response,
			 int64_t latency_ms, const char *why);

/* ST_INVALID: the URL is neither https nor http to a loopback address. */
enum status endpoint_check(const struct endpoint *, struct err *err) MUST_CHECK;

/* @n_connections is the expected peak, at least 1. Also raises the limit of open files. */
struct client *client_open(struct reactor *, int n_connections);

/* Drops all open transfers. NULL is allowed. */
void client_free(struct client *);

/*
 * Starts a request and calls back once, unless client_drop() comes first. The endpoint must pass
 * endpoint_check() and outlive the transfer. This takes @body over and leaves it empty.
 */
struct transfer *client_post(struct client *, const struct endpoint *, struct buf *body,
			     int64_t timeout_ms, client_done *, void *owner);

/* Ends a transfer without its callback. NULL is allowed. */
void client_drop(struct transfer *);

/* Turns the arguments of client_done into a response in @a. Its detail never quotes the key.
 * @credential is NULL for a tool. */
struct response client_read_response(struct arena *a, const struct model *,
				     const struct credential *, const struct endpoint *, enum sent,
				     const struct http_response *, const char *why);

/* Appends libcurl's name and version, for `draftmill --version`. */
void client_library(struct buf *out);

#endif
