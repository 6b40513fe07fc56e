/*
 * io/llm/client.h - sends HTTP POST requests to LLM APIs, using libcurl on the event loop.
 *
 * A request is sent at most once: neither this module nor libcurl retries it, because the provider
 * might bill it twice. Redirects are not followed.
 */
#ifndef LLM_CLIENT_H
#define LLM_CLIENT_H

#include "base/core/buf.h"
#include "base/core/err.h"
#include "base/os/reactor.h"
#include "io/llm/api/api.h"

struct call; /* loop/step.h */

#define KEY_SLOT "{key}"

struct client;
struct transfer;   /* one request and its response */
struct credential; /* llm/credential.h */

/* A larger response would not fit into the critic's prompt. */
enum { RESPONSE_BYTES_MIN = 256 << 10, RESPONSE_BYTES_MAX = 8 << 20 };

/* Returns the size limit of the response to a call with this output cap, between those two. */
size_t client_response_limit(int64_t max_output_tokens);

/* Everything needed to send a request to one model. Once it has been used, only its key and proxy
 * login may change, because the client remembers it by its address. */
struct endpoint {
	const char *url;
	const char *const *header; /* "Name: value", NULL-terminated; Content-Type is added */
	const char *content_type;  /* of client_post(); NULL: JSON */
	const char *key_header;	   /* "Authorization: Bearer {key}" */
	struct str key;		   /* absent: none is sent. Never log it */
	const char *ca_file;	   /* NULL: the system's certificates */
	const char *client_cert;   /* PEM file that includes the private key; NULL: none */
	const char *proxy;	   /* NULL: the environment's, for https. Not used for loopback */
	struct str proxy_login;	   /* USER:PASSWORD, not escaped; absent: none. Never log it */
	int64_t connect_timeout_ms;
	bool is_vendors;		  /* the API's own server, and no gateway or local one */
	const struct llm_api *stream_api; /* folds a streamed response; NULL: no streaming */
};

/* How far a request got. */
enum sent {
	SENT_WHOLE,   /* a response arrived, with at least its complete headers */
	SENT_NOTHING, /* nothing was sent: DNS, connect or TLS failed */
	SENT_DENIED,  /* the proxy rejected our login or the host, or the server our certificate */
	SENT_MAYBE,   /* disconnected or timed out before the response headers; may be billed */
};

/*
 * Called when a transfer ends, but never from inside client_post(). @response is empty unless the
 * result is SENT_WHOLE. @why is libcurl's message, or "". Both are valid only during the callback.
 *
 * A body without Content-Length or chunked encoding ends with the connection (RFC 9112, 6.3). It is
 * reported as `whole` even if it was truncated; only parsing the JSON can detect that.
 */
typedef void client_done(void *owner, enum sent, const struct http_response *response,
			 int64_t latency_ms, const char *why);

/* ST_INVALID: the URL is not an http or https URL with a host. */
enum status endpoint_check(const struct endpoint *, struct err *err);
/* Whether the host of a URL, such as "[::1]", is this machine. */
bool endpoint_is_loopback(const char *host);
/* Whether requests to @url leave this host unencrypted. */
bool endpoint_is_cleartext(const char *url);

/* @n_connections is the expected peak, at least 1. Also raises the open file limit. */
struct client *client_open(struct reactor *, int n_connections);

/* Drops all open transfers. NULL is allowed. */
void client_free(struct client *);

/*
 * Starts a request and calls back once, unless client_drop() is called first. The endpoint must
 * pass endpoint_check() and outlive the client. Takes ownership of @body's contents. @header is
 * one more "Name: value" or NULL, and is borrowed until the transfer ends. A response's body is cut
 * after @response_limit bytes, and is then not `whole`.
 */
struct transfer *client_post(struct client *, const struct endpoint *, struct buf *body,
			     const char *header, int64_t timeout_ms, size_t response_limit,
			     client_done *, void *owner);

/* Returns the memory that a transfer and its connection need, besides the two bodies. */
size_t client_transfer_bytes(const struct endpoint *);

/* Cancels a transfer without running its callback. NULL is allowed. */
void client_drop(struct transfer *);

/* Converts the arguments of client_done into a response allocated in @a. Its detail never contains
 * the API key, and its size and usage are plausible. @credential is NULL for a tool. */
struct response client_read_response(struct arena *a, const struct call *,
				     const struct credential *, const struct endpoint *, enum sent,
				     const struct http_response *, const char *why);

/* Appends libcurl's name and version, for `draftmill --version`. */
void client_library(struct buf *out);

#endif
