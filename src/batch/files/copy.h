/*
 * batch/files/copy.h - a seekable view of a pipe or of a gzip file's content, for rowfile.c.
 *
 * The source is copied to a temporary file only as far as the view is read. So input that is
 * refused is not first copied to its end, which may never come.
 */
#ifndef BATCH_FILES_COPY_H
#define BATCH_FILES_COPY_H

#include "base/core/err.h"

#include <stdint.h>
#include <stdio.h>

struct copy {
	FILE *view; /* a read fails once `status` is not ST_OK */
	FILE *temporary;
	int64_t n_bytes;    /* in the temporary file */
	enum status status; /* ST_INVALID: a gzip file is damaged or too large. ST_DOWN: I/O. */
	struct err why;

	FILE *source;
	struct gzip *gzip;
	int64_t at; /* of the view */
	bool is_complete;
};

/* Borrows @source, and reads it from its current position. */
struct copy *copy_open(FILE *source, bool is_gzip);
void copy_close(struct copy *); /* accepts NULL */

/* Copies until the temporary file has @n_bytes, the source ends, or an error occurs. */
void copy_fill(struct copy *, int64_t n_bytes);

#endif
