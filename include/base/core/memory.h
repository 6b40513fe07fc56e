/*
 * base/core/memory.h - helpers for malloc() that abort when memory runs out. That is safe, because
 * jobs resume from the audit trail after a restart.
 */
#ifndef BASE_MEMORY_H
#define BASE_MEMORY_H

#include "base/core/status.h"

#include <stdlib.h>

static inline void *mem_must(void *memory)
{
	if (!memory)
		BUG("out of memory");
	return memory;
}

/* Allocates one zeroed @type. The caller frees it with free(). */
#define mem_new(type) ((type *)mem_must(calloc(1, sizeof(type))))

/* Grows @array, which has @n items and capacity @cap, if it has no space for one more item. */
#define mem_grow(array, n, cap)                                                                    \
	do {                                                                                       \
		if ((n) == (cap)) {                                                                \
			(cap) = (cap) ? (cap) * 2 : 16;                                            \
			(array) = mem_must(realloc((array), (size_t)(cap) * sizeof(*(array))));    \
		}                                                                                  \
	} while (0)

#endif
