/*
 * base/decode.c - feeds a file through iconv in chunks, and finds the first invalid byte.
 */
#include "base/decode.h"
#include "base/memory.h"
#include "utf8.h"

#include <errno.h>
#include <iconv.h>

enum { IN_BYTES = 1 << 16, OUT_BYTES = 1 << 17 };

struct decode {
	FILE *f;
	const char *encoding;
	iconv_t iconv;
	int64_t done_bytes; /* bytes of the file that precede `in` */
	bool begun;	    /* past the first character, so no byte order mark can follow */
	size_t n_in;
	char in[IN_BYTES]; /* read, not decoded yet */
	char out[OUT_BYTES];
};

/* A suffix such as //IGNORE would let iconv drop characters. An empty name would mean the encoding
 * of the locale. We reject both. */
static iconv_t open_strict(const char *encoding)
{
	if (!*encoding || strchr(encoding, '/'))
		return (iconv_t)-1;
	return iconv_open("UTF-8", encoding);
}

bool decode_supports(const char *encoding)
{
	iconv_t probe = open_strict(encoding);

	if (probe == (iconv_t)-1)
		return false;
	(void)iconv_close(probe);
	return true;
}

struct decode *decode_new(FILE *f, const char *encoding)
{
	struct decode *d = mem_new(struct decode);

	d->f = f;
	d->encoding = encoding;
	d->iconv = open_strict(encoding);
	if (d->iconv == (iconv_t)-1)
		BUG("unsupported encoding '%s'", encoding);
	return d;
}

void decode_free(struct decode *d)
{
	if (!d)
		return;
	(void)iconv_close(d->iconv);
	free(d);
}

/* Converts `in` to at most @n_free bytes of `out`, and returns the number written. *from is where
 * iconv stopped in the input, and *result is its return value. */
static size_t run_iconv(struct decode *d, size_t n_free, char **from, size_t *result)
{
	char *to = d->out;
	size_t n_left = d->n_in;

	*from = d->in;
	*result = iconv(d->iconv, from, &n_left, &to, &n_free);
	if (d->n_in == 0) /* at the end of the file, flush the state of a stateful encoding */
		(void)iconv(d->iconv, NULL, NULL, &to, &n_free);
	return (size_t)(to - d->out);
}

/* Converts what has been read, and returns the number of bytes in `out`. Sets *is_stuck at an
 * invalid byte. An incomplete character is invalid only at the end of the file. */
static size_t convert(struct decode *d, bool *is_stuck)
{
	char *from;
	size_t result, n = run_iconv(d, sizeof(d->out), &from, &result);
	size_t n_valid = utf8_valid_prefix((struct str){d->out, n});

	*is_stuck = result == (size_t)-1 && (errno == EILSEQ || (errno == EINVAL && feof(d->f)));
	/* iconv accepts code points above U+10FFFF. Run it again, up to the first of them. */
	if (n_valid < n) {
		(void)run_iconv(d, n_valid, &from, &result);
		*is_stuck = n_valid == 0;
	}
	d->n_in -= (size_t)(from - d->in);
	d->done_bytes += from - d->in;
	memmove(d->in, from, d->n_in);
	return n_valid;
}

enum status decode_next(struct decode *d, struct str *out, struct err *err)
{
	bool is_stuck = false, is_end;

	*out = STR_OF("");
	do {
		d->n_in += fread(d->in + d->n_in, 1, sizeof(d->in) - d->n_in, d->f);
		if (ferror(d->f))
			return err_set(err, ST_DOWN, "%s", strerror(errno));
		is_end = d->n_in == 0;
		*out = (struct str){d->out, convert(d, &is_stuck)};
		if (out->n && !d->begun) {
			d->begun = true;
			if (str_starts(*out, UTF8_BOM))
				*out = str_sub(*out, strlen(UTF8_BOM), out->n);
		}
	} while (out->n == 0 && !is_end && !is_stuck);
	if (out->n || !is_stuck)
		return ST_OK;
	return err_set(err, ST_INVALID,
		       "byte %lld of the file (0x%02x) is not %s; "
		       "set --encoding, such as CP932, windows-1252 or UTF-16",
		       (long long)d->done_bytes, (unsigned char)d->in[0], d->encoding);
}

int64_t decode_bytes(const struct decode *d)
{
	return d->done_bytes;
}
