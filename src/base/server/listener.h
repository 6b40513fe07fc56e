/*
 * base/server/listener.h - listening sockets, and identification of the peer's user.
 */
#ifndef BASE_SERVER_LISTENER_H
#define BASE_SERVER_LISTENER_H

#include "base/core/buf.h"
#include "base/core/err.h"

#include <netdb.h>

/* Parses IP:PORT. The caller frees *out with freeaddrinfo(). ST_INVALID: @text is malformed. */
enum status listener_parse(const char *text, struct addrinfo **out, struct err *err);

/* Both open a non-blocking socket, which the caller closes, and write its address to @url.
 * ST_INVALID: the address is not allowed. ST_DOWN: it cannot be used now. */
enum status listener_on_port(const char *text, bool allows_remote, int *fd, struct buf *url,
			     struct err *err);
enum status listener_on_path(const char *path, int *fd, struct buf *url, struct err *err);

/* The user id of the local peer of a connection, or -1. */
int64_t listener_peer_user(int connection);

#endif
