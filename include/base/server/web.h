/*
 * base/server/web.h - the HTTP server for monitoring, on the event loop.
 *
 * Only GET and HEAD are supported; other methods get 405. A connection is closed after one
 * response, or 10 s after it was accepted. Beyond 1,024 connections, or a quarter of the file
 * descriptor limit if that is less, a new one evicts the oldest. Request headers may total 8 KiB.
 */
#ifndef BASE_SERVER_WEB_H
#define BASE_SERVER_WEB_H

#include "base/buf.h"
#include "base/err.h"
#include "base/os/reactor.h"

struct web;

/* Writes a plain-text body and returns the HTTP status. @path excludes the query string. */
typedef int web_fn(void *owner, const char *path, struct buf *body);

/* @listen is IP:PORT, such as 127.0.0.1:9464 or [::1]:9464. Port 0 picks and logs a free port.
 * ST_INVALID: @listen is malformed. ST_DOWN: the port is in use, or the address is not local. */
enum status web_open(struct reactor *, const char *listen, web_fn *, void *owner, struct web **out,
		     struct err *err) MUST_CHECK;
void web_free(struct web *); /* not from its callback; accepts NULL */

/* Validates @listen without opening a socket. */
enum status web_check(const char *listen, struct err *err) MUST_CHECK;

/* Writes libmicrohttpd's name and version, for `draftmill --version`. */
void web_library(struct buf *out);

#endif
