/*
 * batch/files/copy.c - copies or decompresses a stream on demand, behind a FILE of its own.
 */
#include "copy.h"

#include "base/core/memory.h"
#include "base/os/file.h"
#include "base/os/gzip.h"

#include <errno.h>
#include <unistd.h>

#define INFLATED_BYTES_MAX (INT64_C(4) << 30) /* protects the temporary directory */

enum { PIECE_BYTES = 64 << 10 };

static enum status io_failed(struct copy *c)
{
	return err_set(&c->why, ST_DOWN, "cannot create a temporary copy: %s", strerror(errno));
}

static enum status copy_piece(struct copy *c)
{
	char bytes[PIECE_BYTES];
	struct str piece = {bytes, 0};
	enum status status = ST_OK;

	if (c->gzip)
		status = gzip_next(c->gzip, &piece, &c->why);
	else
		piece.n = fread(bytes, 1, sizeof(bytes), c->source);
	if (status != ST_OK)
		return status;
	if (ferror(c->source) || fwrite(piece.p, 1, piece.n, c->temporary) != piece.n ||
	    fflush(c->temporary) != 0)
		return io_failed(c);
	c->n_bytes += (int64_t)piece.n;
	c->is_complete = piece.n == 0;
	return ST_OK;
}

void copy_fill(struct copy *c, int64_t n_bytes)
{
	while (c->status == ST_OK && !c->is_complete && c->n_bytes < n_bytes)
		c->status = copy_piece(c);
}

static ssize_t read_view(void *copy, char *out, size_t n)
{
	struct copy *c = copy;

	copy_fill(c, c->at + (int64_t)n);
	const ssize_t got = c->status == ST_OK ? pread(fileno(c->temporary), out, n, c->at) : -1;

	if (got > 0)
		c->at += got;
	return got;
}

static int seek_view(void *copy, off64_t *offset, int whence)
{
	struct copy *c = copy;

	if (whence == SEEK_END)
		BUG("the end of a copy is not known");
	c->at = *offset + (whence == SEEK_CUR ? c->at : 0);
	*offset = c->at;
	return 0;
}

struct copy *copy_open(FILE *source, bool is_gzip)
{
	const cookie_io_functions_t functions = {.read = read_view, .seek = seek_view};
	struct copy *c = mem_new(struct copy);

	c->temporary = file_temporary();
	if (!c->temporary)
		c->status = io_failed(c);
	c->source = source;
	c->gzip = is_gzip ? gzip_new(source, INFLATED_BYTES_MAX) : nullptr;
	c->view = mem_must(fopencookie(c, "r", functions));
	return c;
}

void copy_close(struct copy *c)
{
	if (!c)
		return;
	(void)fclose(c->view);
	if (c->temporary)
		(void)fclose(c->temporary);
	gzip_free(c->gzip);
	free(c);
}
