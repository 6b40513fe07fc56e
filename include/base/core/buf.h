/*
 * base/core/buf.h - a byte buffer that grows up to a limit.
 *
 * A write that would exceed the limit is dropped entirely, and sets `full` until buf_clear(). The
 * caller can therefore check once at the end instead of after each write:
 *
 *	struct buf b = BUF(1 << 20);
 *	buf_printf(&b, "%d", n);
 *	if (b.full) ...
 *	buf_release(&b);
 */
#ifndef BASE_BUF_H
#define BASE_BUF_H

#include "base/core/status.h"
#include "base/core/str.h"

struct buf {
	char *p;       /* NULL before the first write, then NUL-terminated */
	size_t n, cap; /* bytes used, bytes allocated */
	size_t max;    /* upper limit for n; must not be 0 */
	bool full;     /* a write was dropped */
};

#define BUF(max_bytes) {nullptr, 0, 0, (max_bytes), false}

void buf_init(struct buf *, size_t max_bytes);
void buf_release(struct buf *); /* frees the memory; the buffer stays usable, with its limit */
void buf_clear(struct buf *);	/* empties the buffer, and keeps the memory */
void buf_truncate(struct buf *, size_t n); /* keeps at most the first @n bytes */

/* Reserves space for @n more bytes and a NUL. If that would exceed the limit, sets `full` and
 * returns false. */
bool buf_reserve(struct buf *, size_t n);

/* These four are inline, because a job makes thousands of writes of a few bytes. */
static inline void buf_put(struct buf *b, const void *p, size_t n)
{
	const bool fits = n < b->cap - b->n && n <= b->max - b->n;

	if (!fits && !buf_reserve(b, n))
		return;
	char *const end = b->p + b->n;
	b->n += n;
	if (n)
		memcpy(end, p, n);
	end[n] = '\0';
}

static inline void buf_str(struct buf *b, struct str s)
{
	buf_put(b, s.p, s.n);
}

static inline void buf_puts(struct buf *b, const char *c)
{
	buf_put(b, c, strlen(c));
}

static inline void buf_putc(struct buf *b, char c)
{
	buf_put(b, &c, 1);
}

void buf_printf(struct buf *, const char *format, ...) PRINTF_LIKE(2, 3);
/* Writes @n in decimal, several times faster than buf_printf(). */
void buf_int(struct buf *, int64_t n);
/* Writes @value / @scale as the shortest decimal: 1500 / 1000 is "1.5". @scale is a power of ten.
 * @value must not be negative. */
void buf_decimal(struct buf *, int64_t value, int64_t scale);
/* Writes @n with thousands separators: "1,234,567". @n must not be negative. */
void buf_number(struct buf *, int64_t n);
/* Writes @n bytes as lower-case hexadecimal digits. */
void buf_hex(struct buf *, const void *p, size_t n);

/* Returns the content, which is never the absent string. It is valid until the next write. */
struct str buf_view(const struct buf *);

#endif
