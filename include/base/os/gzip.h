/*
 * base/os/gzip.h - compresses and decompresses gzip data (RFC 1952).
 */
#ifndef BASE_OS_GZIP_H
#define BASE_OS_GZIP_H

#include "base/core/buf.h"
#include "base/core/err.h"

#include <stdint.h>
#include <stdio.h>

#define GZIP_MAGIC "\x1F\x8B" /* the first bytes of a gzip file */

struct gzip;

/* Borrows @in, the rest of which may be several concatenated gzip files. */
struct gzip *gzip_new(FILE *in, int64_t bytes_max);
void gzip_free(struct gzip *); /* accepts NULL */

/* Decompresses a piece, which is valid until the next call, and empty at the end. ST_INVALID: the
 * data is damaged or truncated, or expands to over @bytes_max. ST_DOWN: an I/O error. */
enum status gzip_next(struct gzip *, struct str *out, struct err *err);

/* Decompresses all into a temporary file. The caller closes *out, which is at its end. */
enum status gzip_inflate(FILE *in, int64_t bytes_max, FILE **out, struct err *err);

/* Compresses the content of a buffer, at the fastest level. */
void gzip_deflate(struct buf *);

#endif
