/*
 * io/llm/http_pool.h - a connection pool that runs libcurl's easy handles on the event loop.
 */
#ifndef LLM_HTTP_POOL_H
#define LLM_HTTP_POOL_H

#include "base/os/reactor.h"

#include <curl/curl.h>

struct http_pool;
struct shard; /* the part of the pool that runs a transfer */

/* Called from the event loop when a transfer has ended. It must call http_pool_remove(). */
typedef void http_pool_done(CURL *easy, CURLcode result);

/* @n_connections is the expected peak, at least 1. Also raises the open file limit. */
struct http_pool *http_pool_new(struct reactor *, int n_connections, http_pool_done *);
void http_pool_free(struct http_pool *); /* after all its easy handles */

/* Makes a new easy handle use the pool's sockets and TLS sessions. */
void http_pool_prepare(struct http_pool *, CURL *easy);
/* Starts the transfer of a prepared handle. */
struct shard *http_pool_add(struct http_pool *, CURL *easy);
/* Aborts the transfer, unless it has ended. The handle can then be reused. */
void http_pool_remove(struct shard *, CURL *easy);

#endif
