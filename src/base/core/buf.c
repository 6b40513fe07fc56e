/*
 * base/core/buf.c - grows a buffer by doubling, and formats numbers into it.
 */
#include "base/core/buf.h"
#include "base/core/memory.h"

#include <stdarg.h>
#include <stdio.h>

enum { FIRST_BYTES = 1024 };

void buf_init(struct buf *b, size_t max_bytes)
{
	*b = (struct buf)BUF(max_bytes);
}

void buf_release(struct buf *b)
{
	free(b->p);
	buf_init(b, b->max);
}

void buf_truncate(struct buf *b, size_t n)
{
	if (n >= b->n)
		return;
	b->n = n;
	b->p[n] = '\0';
}

void buf_clear(struct buf *b)
{
	b->n = 0;
	b->full = false;
	if (b->p)
		b->p[0] = '\0';
}

bool buf_reserve(struct buf *b, size_t n)
{
	if (b->max == 0)
		BUG("buf without a limit");
	if (n > b->max - b->n) {
		b->full = true;
		return false;
	}
	if (b->n + n < b->cap)
		return true;
	size_t cap = b->cap ? b->cap : FIRST_BYTES;
	while (cap <= b->n + n)
		cap *= 2;
	if (cap > b->max)
		cap = b->max + 1;
	b->p = mem_must(realloc(b->p, cap));
	b->cap = cap;
	return true;
}

void buf_printf(struct buf *b, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	int n = vsnprintf(b->p ? b->p + b->n : nullptr, b->p ? b->cap - b->n : 0, format, args);
	va_end(args);
	if (n < 0)
		BUG("buf_printf: bad format '%s'", format);
	if (b->n + (size_t)n < b->cap && b->n + (size_t)n <= b->max) { /* it fit on the first try */
		b->n += (size_t)n;
		return;
	}
	if (b->p)
		b->p[b->n] = '\0'; /* undo the partial write */
	if (!buf_reserve(b, (size_t)n))
		return;
	va_start(args, format);
	vsnprintf(b->p + b->n, (size_t)n + 1, format, args);
	va_end(args);
	b->n += (size_t)n;
}

void buf_int(struct buf *b, int64_t n)
{
	char text[sizeof("-9223372036854775808")];
	size_t at = sizeof(text);
	uint64_t rest = n < 0 ? -(uint64_t)n : (uint64_t)n;

	do
		text[--at] = (char)('0' + rest % 10);
	while (rest /= 10);
	if (n < 0)
		text[--at] = '-';
	buf_put(b, text + at, sizeof(text) - at);
}

void buf_decimal(struct buf *b, int64_t value, int64_t scale)
{
	int64_t rest = value % scale;

	buf_int(b, value / scale);
	if (rest)
		buf_putc(b, '.');
	for (; rest; rest = rest * 10 % scale)
		buf_int(b, rest * 10 / scale);
}

void buf_number(struct buf *b, int64_t n)
{
	if (n < 1000) {
		buf_int(b, n);
		return;
	}
	buf_number(b, n / 1000);
	buf_printf(b, ",%03d", (int)(n % 1000));
}

void buf_hex(struct buf *b, const void *p, size_t n)
{
	if (n > SIZE_MAX / 2 || !buf_reserve(b, 2 * n))
		return;
	hex_text(p, n, b->p + b->n);
	b->n += 2 * n;
}

struct str buf_view(const struct buf *b)
{
	return b->p ? (struct str){b->p, b->n} : STR_OF("");
}
