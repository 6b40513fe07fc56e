/*
 * base/server/framing.h - detects requests whose end a proxy might see elsewhere than we do.
 */
#ifndef BASE_SERVER_FRAMING_H
#define BASE_SERVER_FRAMING_H

#include <microhttpd.h>
#include <stdbool.h>

#define FRAMING_ERROR "Send either one Content-Length or Transfer-Encoding: chunked."

/* If this returns true, respond with 400 before the body is read, which closes the connection.
 * Otherwise the body could smuggle a second request past the proxy (RFC 9112, section 6.3). */
bool framing_is_ambiguous(struct MHD_Connection *);

#endif
