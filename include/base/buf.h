/*
 * base/buf.h - a byte buffer that grows up to a limit.
 *
 * A write that would pass the limit is dropped as a whole, and sets `full` until buf_clear(). So a
 * caller need not check each write. It checks once, at the end:
 *
 *	struct buf b = BUF(1 << 20);
 *	buf_printf(&b, "%d", n);
 *	if (b.full) ...
 *	buf_release(&b);
 */
#ifndef BASE_BUF_H
#define BASE_BUF_H

#include "base/status.h"
#include "base/str.h"

struct buf {
	char *p;       /* NULL before the first write, then NUL-terminated */
	size_t n, cap; /* bytes used, bytes allocated */
	size_t max;    /* the limit of n; it must not be 0 */
	bool full;     /* a write was dropped */
};

#define BUF(max_bytes)                                                                             \
	{                                                                                          \
		NULL, 0, 0, (max_bytes), false                                                     \
	}

void buf_init(struct buf *, size_t max_bytes);
void buf_release(struct buf *); /* frees the memory; the buffer stays usable, with its limit */
void buf_clear(struct buf *);	/* empties the buffer, and keeps the memory */

void buf_put(struct buf *, const void *p, size_t n);
void buf_str(struct buf *, struct str);
void buf_puts(struct buf *, const char *c);
void buf_putc(struct buf *, char c);
void buf_printf(struct buf *, const char *format, ...) PRINTF_LIKE(2, 3);
/* Writes @value / @scale as the shortest decimal: 1500 / 1000 is "1.5". @scale is a power of ten.
 * @value must not be negative. */
void buf_decimal(struct buf *, int64_t value, int64_t scale);
/* Writes @n with thousands separators: "1,234,567". It must not be negative. */
void buf_number(struct buf *, int64_t n);
/* Writes @n bytes as lower-case hexadecimal digits. */
void buf_hex(struct buf *, const void *p, size_t n);

/* Returns the content, which is never the absent string. It is valid until the next write. */
struct str buf_view(const struct buf *);

#endif
