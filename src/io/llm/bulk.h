/*
 * io/llm/bulk.h - HTTP requests with any method, whose bodies may be too large for memory.
 */
#ifndef LLM_BULK_H
#define LLM_BULK_H

#include "io/llm/client.h"

#include <curl/curl.h>
#include <stdio.h>

struct bulk_request {
	const char *method;
	/* The body of a POST is `head`, the first `source_bytes` of `source`, and `tail`. */
	const char *content_type; /* NULL: none */
	struct str head, tail;
	FILE *source;
	size_t source_bytes;
	FILE *sink; /* receives the body of a response with status 200; NULL: the callback does */
};

/* ---- in client.c, for batch.c ---- */

/*
 * Like client_post(), but it times out when the transfer stalls, and accepts a response of several
 * megabytes. A request whose body was not sent to its end counts as SENT_NOTHING. The endpoint and
 * whatever @request points to are borrowed until the callback starts.
 */
struct transfer *client_send(struct client *, const struct endpoint *,
			     const struct bulk_request *request, client_done *, void *owner);

struct reactor *client_reactor(const struct client *);

/* ---- in bulk.c, for client.c ---- */

struct bulk {
	struct bulk_request request;
	size_t n_bytes, n_read; /* the size of the body, and how much of it libcurl has taken */
};

/* Sets the method, body, buffers and timeouts of @easy. The caller frees the result after @easy. */
struct bulk *bulk_new(const struct bulk_request *, CURL *easy);

#endif
