/*
 * base/server/web.h - the HTTP server for monitoring, on the event loop.
 *
 * It answers GET and HEAD; other methods get 405. A connection ends after one answer, or 10 s after
 * it was accepted. The server keeps 1,024 connections, or a quarter of the file descriptor limit if
 * that is less. One more displaces the oldest. A request's line and headers have at most 8 KiB.
 */
#ifndef BASE_SERVER_WEB_H
#define BASE_SERVER_WEB_H

#include "base/buf.h"
#include "base/err.h"
#include "base/os/reactor.h"

struct web;

/* Writes a plain-text body and returns the HTTP status. @path comes without the query. */
typedef int web_fn(void *owner, const char *path, struct buf *body);

/* @listen is IP:PORT, such as 127.0.0.1:9464 or [::1]:9464. Port 0 takes a free one, and logs it.
 * ST_INVALID: @listen has another form. ST_DOWN: the port is taken, or the address is not ours. */
enum status web_open(struct reactor *, const char *listen, web_fn *, void *owner, struct web **out,
		     struct err *err) MUST_CHECK;
void web_free(struct web *); /* not from its callback; NULL is fine */

/* Checks the form of @listen, without opening it. */
enum status web_check(const char *listen, struct err *err) MUST_CHECK;

/* Writes libmicrohttpd's name and version, for `draftmill --version`. */
void web_library(struct buf *out);

#endif
