/*
 * base/core/vector.h - examines 16 bytes at once, with the vector extensions of GCC and Clang.
 */
#ifndef BASE_VECTOR_H
#define BASE_VECTOR_H

#include <endian.h>
#include <limits.h>
#include <stdint.h>
#include <string.h>

enum { VECTOR_BYTES = 16 };

/* Operators apply to each byte, and a comparison sets all bits of the bytes for which it holds.
 * Bytes that are not ASCII are negative. */
typedef signed char byte_vector __attribute__((vector_size(VECTOR_BYTES)));

static inline byte_vector vector_at(const char *p)
{
	byte_vector b;

	memcpy(&b, p, sizeof(b));
	return b;
}

/* Returns the index of the first byte that is not zero, or VECTOR_BYTES. */
static inline size_t vector_first(byte_vector marks)
{
	uint64_t half[2];

	memcpy(half, &marks, sizeof(half));
	if (!(half[0] | half[1]))
		return VECTOR_BYTES;
	return half[0] ? (size_t)__builtin_ctzll(le64toh(half[0])) / CHAR_BIT
		       : (size_t)__builtin_ctzll(le64toh(half[1])) / CHAR_BIT + sizeof(*half);
}

#endif
