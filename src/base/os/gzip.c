/*
 * base/os/gzip.c - reads and writes gzip with zlib. It does not use gzread(), which silently
 * ignores anything that follows the compressed data.
 */
#include "base/os/gzip.h"

#include <errno.h>
#include <string.h>
#include <zlib.h>

enum { PIECE_BYTES = 64 << 10, GZIP_WINDOW_BITS = 16 + MAX_WBITS, MEMORY_LEVEL = 8 };

static enum status io_failed(struct err *err)
{
	return err_set(err, ST_DOWN, "cannot decompress it to a temporary file: %s",
		       strerror(errno));
}

static enum status inflate_all(z_stream *z, FILE *in, int64_t bytes_max, FILE *out, struct err *err)
{
	unsigned char packed[PIECE_BYTES], plain[PIECE_BYTES];
	int64_t n_bytes = 0;
	int result = Z_OK;

	while (result == Z_OK || result == Z_STREAM_END) {
		if (z->avail_in == 0) {
			z->next_in = packed;
			z->avail_in = (unsigned)fread(packed, 1, sizeof(packed), in);
		}
		if (ferror(in))
			return io_failed(err);
		if (result == Z_STREAM_END && z->avail_in == 0)
			return fflush(out) == 0 ? ST_OK : io_failed(err);
		if (result == Z_STREAM_END)
			inflateReset(z);
		z->next_out = plain;
		z->avail_out = sizeof(plain);
		result = inflate(z, Z_NO_FLUSH);

		const size_t n = sizeof(plain) - z->avail_out;
		n_bytes += (int64_t)n;
		if (n_bytes > bytes_max)
			return ERR_CODE(err, ST_INVALID, "gzip_too_large",
					"the gzip file expands to over %lld MiB; split it",
					(long long)(bytes_max >> 20));
		if (fwrite(plain, 1, n, out) != n)
			return io_failed(err);
	}
	return ERR_CODE(err, ST_INVALID, "gzip_damaged",
			"the gzip file is truncated or damaged; create it again");
}

enum status gzip_inflate(FILE *in, int64_t bytes_max, FILE **out, struct err *err)
{
	z_stream z = {0};
	FILE *plain = tmpfile();

	if (!plain)
		return io_failed(err);
	if (inflateInit2(&z, GZIP_WINDOW_BITS) != Z_OK)
		BUG("cannot initialize zlib");
	const enum status status = inflate_all(&z, in, bytes_max, plain, err);

	inflateEnd(&z);
	if (status == ST_OK)
		*out = plain;
	else
		(void)fclose(plain);
	return status;
}

void gzip_deflate(struct buf *data)
{
	z_stream z = {.next_in = (Bytef *)data->p, .avail_in = (unsigned)data->n};

	if (deflateInit2(&z, Z_BEST_SPEED, Z_DEFLATED, GZIP_WINDOW_BITS, MEMORY_LEVEL,
			 Z_DEFAULT_STRATEGY) != Z_OK)
		BUG("cannot initialize zlib");
	struct buf packed = BUF(deflateBound(&z, data->n));

	buf_reserve(&packed, packed.max);
	z.next_out = (Bytef *)packed.p;
	z.avail_out = (unsigned)packed.max;
	if (deflate(&z, Z_FINISH) != Z_STREAM_END)
		BUG("zlib has exceeded its own bound");
	packed.n = z.total_out;
	packed.p[packed.n] = '\0';
	deflateEnd(&z);
	buf_release(data);
	*data = packed;
}
