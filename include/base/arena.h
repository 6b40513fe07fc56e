/*
 * base/arena.h - an allocator for memory that is freed all at once, such as that of one job.
 *
 * No allocation returns NULL: when memory runs out, the process aborts. That is safe, because a
 * restart goes on from the trail. An arena is not thread-safe.
 */
#ifndef BASE_ARENA_H
#define BASE_ARENA_H

#include "base/buf.h"

struct arena;

struct arena *arena_new(void);
void arena_free(struct arena *); /* NULL is fine */

/* Returns zeroed memory that is aligned for any type. @size may be 0. */
void *arena_alloc(struct arena *, size_t size);
#define arena_array(arena, type, count)                                                            \
	((type *)arena_alloc((arena), sizeof(type) * (size_t)(count)))

/* The strings that the next four functions return are followed by a NUL. */

/* Copies a string. The absent string stays absent. */
struct str arena_str(struct arena *, struct str);
/* Copies the content of a buffer, and releases the buffer. */
struct str arena_take(struct arena *, struct buf *);
struct str arena_printf(struct arena *, const char *format, ...) PRINTF_LIKE(2, 3);
/* Writes @n bytes as lower-case hexadecimal digits. */
struct str arena_hex(struct arena *, const void *p, size_t n);

/* Returns how many bytes the arena has taken from malloc(). */
size_t arena_bytes(const struct arena *);

#endif
