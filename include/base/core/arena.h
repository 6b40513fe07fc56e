/*
 * base/core/arena.h - an allocator for memory that is freed all at once, such as that of one job.
 *
 * Allocation never returns NULL: the process aborts when memory runs out. That is safe, because
 * jobs resume from the audit trail after a restart. An arena is not thread-safe.
 */
#ifndef BASE_ARENA_H
#define BASE_ARENA_H

#include "base/core/buf.h"

#include <stdarg.h>

struct arena;

struct arena *arena_new(void);
void arena_free(struct arena *); /* accepts NULL */

/* Returns zeroed memory that is aligned for any type. @size may be 0. */
void *arena_alloc(struct arena *, size_t size);
#define arena_array(arena, type, count)                                                            \
	((type *)arena_alloc((arena), sizeof(type) * (size_t)(count)))

/* The following functions return NUL-terminated strings. */

/* Copies a string. The absent string is returned as is. */
struct str arena_str(struct arena *, struct str);
/* Copies the content of a buffer, and releases the buffer. */
struct str arena_take(struct arena *, struct buf *);
struct str arena_printf(struct arena *, const char *format, ...) PRINTF_LIKE(2, 3);
struct str arena_vprintf(struct arena *, const char *format, va_list args) PRINTF_LIKE(2, 0);
/* Writes @n in decimal. */
struct str arena_int(struct arena *, int64_t n);
/* Writes @n bytes as lower-case hexadecimal digits. */
struct str arena_hex(struct arena *, const void *p, size_t n);

/* Returns the number of bytes that the arena has obtained from malloc(). */
size_t arena_bytes(const struct arena *);

#endif
