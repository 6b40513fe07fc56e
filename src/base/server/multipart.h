/*
 * base/server/multipart.h - reads a multipart form with one file, in bounded space and time.
 */
#ifndef BASE_SERVER_MULTIPART_H
#define BASE_SERVER_MULTIPART_H

#include "base/server/http_server.h"

#include <microhttpd.h>

struct multipart;

/* Returns NULL after it has rejected the request. */
struct multipart *multipart_begin(struct MHD_Connection *, struct http_exchange *);
/* Returns false if the connection must be closed. */
bool multipart_add(struct multipart *, struct str bytes);
/* Sets exchange.file, or rejects the request. Returns the fields in URL encoding, valid until
 * multipart_free(). The value of the file's field is the name of the file. */
struct str multipart_end(struct multipart *, struct http_exchange *);
void multipart_free(struct multipart *); /* closes the file; accepts NULL */

#endif
